#include "pages/missed.h"

#include "pages/unread.h"

/* Returns 0 if the message is not among the page's newest ones. */
static uint64_t seq_of(const struct room_shared *shared, uint64_t number)
{
    for (size_t i = shared->lines_count; i > 0; i--) {
        if (shared->lines[i - 1].number == number) return shared->lines[i - 1].seq;
    }
    return 0;
}

/* The room may already have newer messages than the page. */
static uint64_t removed_from(const struct room_shared *shared, uint64_t from)
{
    const struct sidebar_room *room = sidebar_open_room(&shared->sidebar);
    return removals_from(&room->removals, room->messages, from) -
           removals_from(&room->removals, room->messages, shared->seq + 1);
}

static void put_line(struct missed *missed, const struct room_shared *shared, uint64_t from)
{
    const struct sidebar_room *room = sidebar_open_room(&shared->sidebar);
    while (removals_has(&room->removals, room->messages, from))
        from++;
    if (from == 0 || from > shared->seq) return;
    uint64_t count = shared->seq + 1 - from;
    missed->from = from;
    missed->count = count - removed_from(shared, from);
    missed->at = 0;
    size_t lines = shared->lines_count;
    if (count <= lines) missed->at = shared->lines[lines - count].number;
}

static uint64_t unseen_from(const struct live *live)
{
    struct room_key room;
    room_key_of(&room, live_route_room(&live->address));
    return reader_unseen_from(live, &room);
}

void missed_begin(struct missed *missed, struct live *live, const struct room_shared *shared)
{
    *missed = (struct missed){.is_away = false};
    bool is_back = live->is_rejoin && !live->is_patch;
    if (live->state != LIVE_DEAD) {
        /* The previous node may have died before it sent this position to the others. */
        uint64_t seen = is_back ? seq_of(shared, live->read) : 0;
        if (seen > 0) reader_saw(live, seen);
        /* Somebody who is here for the first time has missed nothing yet. */
        if (!is_back && unseen_from(live) == 0) reader_saw(live, shared->seq);
        reader_set_looks(live, live->is_patch || !live->has_say);
    }
    put_line(missed, shared, unseen_from(live));
    if (is_back && live->line > 0) *missed = (struct missed){.from = 1, .at = live->line};
    missed_look(missed, live, shared);
}

void missed_looked(struct missed *missed, struct live *live, const struct room_shared *shared,
                   const struct live_info *info)
{
    uint64_t seen = info->number == 0 ? 0 : seq_of(shared, info->number);
    missed->is_away = info->is_away;
    reader_set_looks(live, info->number > 0);
    if (seen > 0) reader_saw(live, seen);
}

void missed_look(struct missed *missed, struct live *live, const struct room_shared *shared)
{
    if (live->state != LIVE_DEAD && !live->has_say) { /* does not report what is in sight */
        reader_saw(live, shared->seq);
        return;
    }
    uint64_t from = unseen_from(live);
    if (reader_looks(live)) return;
    const struct sidebar_room *room = sidebar_open_room(&shared->sidebar);
    bool is_unseen = missed->count > 0 && missed->from >= from;
    if (is_unseen && removals_has(&room->removals, room->messages, missed->from))
        missed_end(missed);
    bool is_free = missed->from == 0 || (missed->is_away && missed->from < from);
    if (is_free) put_line(missed, shared, from);
}

void missed_older(struct missed *missed, const struct message *messages, size_t count)
{
    for (size_t i = 0; i < count && missed->at == 0; i++) {
        if (messages[i].event.seq == missed->from) missed->at = messages[i].event.number;
    }
}

void missed_end(struct missed *missed)
{
    bool is_away = missed->is_away;
    *missed = (struct missed){.is_away = is_away};
}
