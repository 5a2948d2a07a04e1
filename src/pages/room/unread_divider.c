#include "pages/room/unread_divider.h"

#include "pages/unread/read_marks.h"
#include "projections/lines.h"

bool divider_find(const struct live *live, uint64_t number, struct message *message)
{
    const struct room_shared *shared = live->topic->shared;
    return body_cache_find(shared->bodies, number, message);
}

static bool is_last_line(const struct room_shared *shared, uint64_t number)
{
    return shared->lines_count > 0 && shared->lines[shared->lines_count - 1].number == number;
}

/* Returns the seq up to which somebody has read who sees this message, or 0 if the message is not
 * among the page's newest ones. The last line also stands for later messages that have no line. */
static uint64_t seq_of(const struct room_shared *shared, uint64_t number)
{
    if (is_last_line(shared, number)) return shared->seq;
    for (size_t i = shared->lines_count; i > 0; i--) {
        if (shared->lines[i - 1].number == number) return shared->lines[i - 1].seq;
    }
    return 0;
}

/* Returns 0 if the room has no such message. */
static uint64_t find_seq(const struct live *live, uint64_t number)
{
    struct message message;
    if (number == 0 || !divider_find(live, number, &message)) return 0;
    uint64_t seq = message.event.seq;
    message_drop(&message);
    return seq;
}

/* The seq of the last message that may have a line above this message's, or 0. */
static uint64_t seq_above(const struct live *live, const struct room_shared *shared,
                          uint64_t number)
{
    for (size_t i = 1; i < shared->lines_count; i++) {
        if (shared->lines[i].number == number) return shared->lines[i - 1].seq;
    }
    uint64_t seq = find_seq(live, number);
    return seq == 0 ? 0 : seq - 1;
}

/* Returns the number of the first line at or after seq `from`. Returns 0 if there is none, or if it
 * may be older than these lines. They may be in either order. */
static uint64_t line_from(const struct room_shared *shared, uint64_t from, bool is_at_start)
{
    uint64_t number = 0;
    bool is_covered = is_at_start;
    for (size_t i = 0; i < shared->lines_count; i++) {
        const struct line *line = &shared->lines[i];
        is_covered |= line->seq <= from;
        if (line->seq >= from && (number == 0 || line->number < number)) number = line->number;
    }
    return is_covered ? number : 0;
}

static uint64_t next_line(const struct live *live, uint64_t seq)
{
    struct room_key room = room_key_of(route_room(live->route));
    return reader_next_line(live, &room, seq);
}

/* The projections may be ahead of the page, or behind it. Then the page has the other lines. */
static uint64_t count_lines(const struct live *live, const struct room_shared *shared,
                            uint64_t from)
{
    const struct projections *projections = page_host(live->host)->projections;
    uint64_t room = reader_room(live);
    const struct room_row *known = projections_room(projections, room);
    uint64_t unknown = known == NULL || known->seq < from ? from : known->seq + 1;
    uint64_t person = short_id(&live->session->principal.id), end = shared->seq + 1;
    uint64_t count = lines_count(projections, room, ANYBODY, from) -
                     lines_count(projections, room, ANYBODY, end);
    count -= lines_count(projections, room, person, from + 1) -
             lines_count(projections, room, person, end);
    if (shared->lines_count >= PAGE_MESSAGES && shared->lines[0].seq > unknown)
        count += shared->lines[0].seq - unknown;
    for (size_t i = 0; i < shared->lines_count; i++)
        count += shared->lines[i].seq >= unknown;
    return count;
}

static void put_line(struct divider *divider, const struct live *live,
                     const struct room_shared *shared, uint64_t from)
{
    if (from == 0) return;
    from = next_line(live, from > shared->state.gone_seq ? from : shared->state.gone_seq + 1);
    if (from > shared->seq) return;
    if (shared->lines_count > 0 && from > shared->lines[shared->lines_count - 1].seq) return;
    divider->from = from;
    divider->count = count_lines(live, shared, from);
    divider->at = line_from(shared, from, false);
}

static uint64_t unseen_from(const struct live *live)
{
    struct room_id id = room_id_of(route_room(live->route));
    struct room_key room = room_key_of_id(&id);
    return first_unread(reader_position(live, &room), account_membership(page_account(live), &id));
}

/* Moves the marker to the end of the held run, or else the line to the gap. */
static void pass_run(struct divider *divider, struct live *live, const struct room_shared *shared)
{
    uint64_t from = unseen_from(live), line = divider->from, at = divider->at;
    if (from == 0 || divider->above < from || next_line(live, from) > divider->above) {
        reader_saw(live, divider->held);
        divider->held = 0;
        return;
    }
    put_line(divider, live, shared, from);
    if (divider->at == 0 && divider->from == line) divider->at = at;
    if (divider->at == 0) divider->at = page_number(live, shared->room, divider->from);
}

/* Takes a run that begins at the message with the number `from`, and ends at `seq`. */
static void take_run(struct divider *divider, struct live *live, const struct room_shared *shared,
                     uint64_t from, uint64_t seq)
{
    if (seq == 0) return;
    live->reader->run_from = from;
    divider->above = seq_above(live, shared, from);
    divider->held = seq;
    pass_run(divider, live, shared);
}

/* New messages count as read only for a reader who has seen all earlier ones. */
static void update_looks(const struct divider *divider, struct live *live,
                         const struct room_shared *shared)
{
    bool awaits_first = shared->seq == 0 && !divider->is_away; /* has no number to report */
    reader_set_looks(live, (divider->looked > 0 && !divider_has_gap(divider)) || awaits_first);
}

static void keep_lowest(void *seq, const struct inbox_item *item)
{
    if (item->seq < *(uint64_t *)seq) *(uint64_t *)seq = item->seq;
}

/* Somebody who is here for the first time has missed what came after they joined, or after they
 * were mentioned. Otherwise nothing. */
static void begin_first_visit(struct live *live, const struct room_shared *shared)
{
    struct room_key room = room_key_of(shared->room);
    if (reader_position(live, &room) != 0) return;
    uint64_t from = unseen_from(live) == 0 ? shared->seq + 1 : unseen_from(live);
    struct inbox_reader reader = reader_inbox(live);
    inbox_each(&reader, short_id(&room), INBOX_MENTIONS, keep_lowest, &from);
    reader_saw(live, from - 1);
}

void divider_begin(struct divider *divider, struct live *live, const struct room_shared *shared)
{
    *divider = (struct divider){.is_away = false};
    bool is_back = live->is_rejoin && !live->is_patch;
    if (live->state != LIVE_DEAD) {
        uint64_t run_from = live->reader->run_from;
        reader_enter(live);
        /* The previous node may have died before it sent this position to the others. */
        if (is_back) divider_read(divider, live, shared, run_from, live->reader->read);
        if (!is_back) begin_first_visit(live, shared);
        /* Until the script reports, assume that a room without news opens at its end. */
        bool is_at_end =
            live->is_patch && live->route->number == 0 && unseen_from(live) > shared->seq;
        reader_set_looks(live, is_at_end || !live->reader->has_say);
    }
    put_line(divider, live, shared, unseen_from(live));
    /* A page that was at the end, and has missed more than it shows now, gets a new line. */
    bool has_skipped = live->reader->read > 0 && divider->count >= PAGE_MESSAGES;
    if (is_back && live->reader->line > 0 && !has_skipped && !divider_has_gap(divider))
        *divider = (struct divider){.from = 1, .at = live->reader->line};
    divider_look(divider, live, shared);
}

void divider_mark_unread(struct divider *divider, struct live *live,
                         const struct room_shared *shared, const struct event *message)
{
    reader_mark_unread(live, message->seq);
    divider->held = 0;
    put_line(divider, live, shared, message->seq);
    divider->at = message->number;
}

/* Messages without a line do not change what the script reports. A reader at the end has missed
 * none of them. */
static void pass_lineless(const struct divider *divider, struct live *live,
                          const struct room_shared *shared)
{
    bool is_at_end =
        shared->lines_count == 0 ? divider->looked > 0 : is_last_line(shared, divider->looked);
    if (is_at_end && divider->looked < shared->newest) reader_saw(live, shared->seq);
}

void divider_looked(struct divider *divider, struct live *live, const struct room_shared *shared,
                    const struct page_info *info)
{
    uint64_t seen = info->number == 0 ? 0 : seq_of(shared, info->number);
    divider->is_away = info->is_away;
    divider->looked = info->number;
    if (seen == 0) seen = find_seq(live, info->number);
    take_run(divider, live, shared, info->run_from, seen);
    update_looks(divider, live, shared);
    if (reader_looks(live)) pass_lineless(divider, live, shared);
}

struct run {
    uint64_t from, to;
};

static bool is_in_run(const void *owner, const struct inbox_item *item)
{
    const struct run *run = owner;
    return item->thread == 0 && item->number >= run->from && item->number <= run->to;
}

void divider_read(struct divider *divider, struct live *live, const struct room_shared *shared,
                  uint64_t from, uint64_t number)
{
    uint64_t seen = seq_of(shared, number);
    take_run(divider, live, shared, from, seen != 0 ? seen : find_seq(live, number));
    if (from == 0 || number == 0) return;
    struct run run = {.from = from, .to = number};
    read_marks_read_edits(live, (struct edit_choice){reader_room(live), is_in_run, &run});
}

void divider_read_all(struct divider *divider, struct live *live, const struct room_shared *shared)
{
    reader_saw(live, shared->seq);
    read_marks_read_edits(live, edits_in_room(reader_room(live)));
    divider->held = 0;
    divider_end(divider);
    update_looks(divider, live, shared);
}

void divider_look(struct divider *divider, struct live *live, const struct room_shared *shared)
{
    if (live->state != LIVE_DEAD && !live->reader->has_say) { /* does not report what is in sight */
        reader_saw(live, shared->seq);
        return;
    }
    if (divider_has_gap(divider)) { /* another page, or a removal, may have closed it */
        pass_run(divider, live, shared);
        update_looks(divider, live, shared);
        if (divider_has_gap(divider)) return;
    }
    uint64_t from = divider->from;
    if (divider->count > 0 && from <= shared->state.gone_seq) { /* the line's message is gone */
        divider_end(divider);
        put_line(divider, live, shared, from);
    }
    if (reader_looks(live)) {
        pass_lineless(divider, live, shared);
        return;
    }
    from = unseen_from(live);
    bool is_unseen = divider->count > 0 && divider->from >= from;
    if (is_unseen && next_line(live, divider->from) != divider->from) divider_end(divider);
    bool is_free = divider->from == 0 || (divider->is_away && divider->from < from);
    if (is_free)
        put_line(divider, live, shared, from);
    else if (is_unseen && divider->at == 0) /* until the line appears, a button shows the count */
        divider->count = count_lines(live, shared, divider->from);
}

void divider_older(struct divider *divider, const struct room_shared *history, bool is_at_start)
{
    if (divider->from != 0 && divider->at == 0)
        divider->at = line_from(history, divider->from, is_at_start);
}

void divider_end(struct divider *divider)
{
    if (!divider_has_gap(divider)) divider->from = divider->at = divider->count = 0;
}
