#include "pages/missed.h"

#include "pages/inbox.h"
#include "pages/unread.h"

/* Returns 0 if the message is not among the page's newest ones. */
static uint64_t seq_of(const struct room_shared *shared, uint64_t number)
{
    for (size_t i = shared->lines_count; i > 0; i--) {
        if (shared->lines[i - 1].number == number) return shared->lines[i - 1].seq;
    }
    return 0;
}

/* Returns the open room's counts. They may already include newer messages than the page. */
static struct sidebar_room open_room(const struct live *live, const struct room_shared *shared)
{
    const struct room_card *card = catalog_find(live_catalog(live->host), shared->room);
    if (card == NULL) return *sidebar_open_room(&shared->sidebar);
    return (struct sidebar_room){.messages = card->messages, .removals = card->removals};
}

static void put_line(struct missed *missed, const struct live *live,
                     const struct room_shared *shared, uint64_t from)
{
    struct sidebar_room room = open_room(live, shared);
    uint64_t gone_seq = shared->state.gone_seq;
    if (from != 0 && from <= gone_seq) from = gone_seq + 1;
    while (removals_has(&room.removals, room.messages, from))
        from++;
    if (from == 0 || from > shared->seq) return;
    uint64_t count = shared->seq + 1 - from;
    missed->from = from;
    missed->count = count - removals_from(&room.removals, room.messages, from) +
                    removals_from(&room.removals, room.messages, shared->seq + 1);
    missed->at = 0;
    size_t lines = shared->lines_count;
    if (count <= lines) missed->at = shared->lines[lines - count].number;
}

static uint64_t unseen_from(const struct live *live)
{
    struct room_id id;
    room_id_of(&id, live_route_room(&live->address));
    struct room_key room = room_key_of_id(&id);
    return first_unread(reader_position(live, &room), account_membership(live_account(live), &id));
}

/* Somebody who is here for the first time has missed what came after they joined, or after they
 * were mentioned. Otherwise nothing. */
static void begin_first_visit(struct live *live, const struct room_shared *shared)
{
    struct room_key room;
    struct inbox inbox;
    size_t first;
    room_key_of(&room, shared->room);
    if (reader_position(live, &room) != 0) return;
    uint64_t from = unseen_from(live) == 0 ? shared->seq + 1 : unseen_from(live);
    inbox_read(&inbox, live, false);
    if (inbox_of_room(&inbox, &room, &first) > 0 && inbox.items[first].mention.seq < from)
        from = inbox.items[first].mention.seq;
    inbox_close(&inbox);
    reader_saw(live, from - 1);
}

void missed_begin(struct missed *missed, struct live *live, const struct room_shared *shared)
{
    *missed = (struct missed){.is_away = false};
    bool is_back = live->is_rejoin && !live->is_patch;
    if (live->state != LIVE_DEAD) {
        reader_enter(live);
        /* The previous node may have died before it sent this position to the others. */
        uint64_t seen = is_back ? seq_of(shared, live->read) : 0;
        if (seen > 0) reader_saw(live, seen);
        if (!is_back) begin_first_visit(live, shared);
        reader_set_looks(live, live->is_patch || !live->has_say);
    }
    put_line(missed, live, shared, unseen_from(live));
    if (is_back && live->line > 0) *missed = (struct missed){.from = 1, .at = live->line};
    missed_look(missed, live, shared);
}

void missed_mark_unread(struct missed *missed, struct live *live, const struct room_shared *shared,
                        const struct event *message)
{
    reader_mark_unread(live, message->seq);
    put_line(missed, live, shared, message->seq);
    missed->at = message->number;
}

void missed_looked(struct missed *missed, struct live *live, const struct room_shared *shared,
                   const struct live_info *info)
{
    uint64_t seen = info->number == 0 ? 0 : seq_of(shared, info->number);
    missed->is_away = info->is_away;
    bool awaits_first = shared->seq == 0 && !info->is_away; /* has no number to report */
    reader_set_looks(live, info->number > 0 || awaits_first);
    if (seen > 0) reader_saw(live, seen);
}

void missed_look(struct missed *missed, struct live *live, const struct room_shared *shared)
{
    if (live->state != LIVE_DEAD && !live->has_say) { /* does not report what is in sight */
        reader_saw(live, shared->seq);
        return;
    }
    uint64_t from = missed->from;
    if (missed->count > 0 && from <= shared->state.gone_seq) { /* the line's message is gone */
        missed_end(missed);
        put_line(missed, live, shared, from);
    }
    from = unseen_from(live);
    if (reader_looks(live)) return;
    struct sidebar_room room = open_room(live, shared);
    bool is_unseen = missed->count > 0 && missed->from >= from;
    if (is_unseen && removals_has(&room.removals, room.messages, missed->from)) missed_end(missed);
    bool is_free = missed->from == 0 || (missed->is_away && missed->from < from);
    if (is_free) put_line(missed, live, shared, from);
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
