#include "projections/summary.h"

#include "base/mem.h"
#include "base/sorted.h"
#include "chat/messages/read_marker.h"

/* ---- the filter ---- */

/* An id is a hash already. */
static unsigned bit_of(uint64_t room, unsigned which)
{
    return (room >> (16 * which)) % SUMMARY_FILTER_BITS;
}

static void add_to_filter(struct summary *summary, uint64_t room)
{
    for (unsigned i = 0; i < 2; i++)
        summary->filter[bit_of(room, i) / 64] |= UINT64_C(1) << bit_of(room, i) % 64;
}

bool summary_may_have(const struct summary *summary, uint64_t room)
{
    for (unsigned i = 0; i < 2; i++)
        if ((summary->filter[bit_of(room, i) / 64] >> bit_of(room, i) % 64 & 1) == 0) return false;
    return true;
}

/* ---- rows ---- */

/* The place of the room's row, or of the next one. */
static size_t place_of(const struct summary *summary, uint64_t room)
{
    return sorted_place(&room, summary->rows, summary->count, sizeof *summary->rows, compare_u64);
}

struct unread summary_of(const struct summary *summary, uint64_t room)
{
    size_t place = place_of(summary, room);
    bool has_row = place < summary->count && summary->rows[place].room == room;
    return has_row ? summary->rows[place].unread : (struct unread){.messages = 0};
}

static bool has_any(struct unread unread)
{
    return unread.messages + unread.mentions + unread.replies + unread.reminders > 0;
}

static bool put(struct summary *summary, uint64_t room, struct unread unread)
{
    struct unread before = summary_of(summary, room);
    if (memcmp(&before, &unread, sizeof unread) == 0) return false;
    summary->total.messages += unread.messages - before.messages;
    summary->total.mentions += unread.mentions - before.mentions;
    summary->total.replies += unread.replies - before.replies;
    summary->total.replies_in_room += unread.replies_in_room - before.replies_in_room;
    summary->total.named += unread.named - before.named;
    summary->total.reminders += unread.reminders - before.reminders;
    size_t place = place_of(summary, room), size = sizeof *summary->rows;
    if (!has_any(before)) {
        summary->rows = mem_grow(summary->rows, (summary->count + 1) * size);
        memmove(&summary->rows[place + 1], &summary->rows[place],
                (summary->count++ - place) * size);
    }
    summary->rows[place] = (struct summary_row){room, unread};
    if (!has_any(unread))
        memmove(&summary->rows[place], &summary->rows[place + 1],
                (--summary->count - place) * size);
    return true;
}

static bool count_row(struct summary *summary, const struct inbox_reader *reader, uint64_t room)
{
    add_to_filter(summary, room);
    return put(summary, room, inbox_count(reader, room));
}

void summary_load(struct summary *summary, const struct inbox_reader *reader)
{
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    inbox_rooms(&rooms, reader);
    const uint64_t *all = (const void *)rooms.at;
    *summary = (struct summary){.count = 0};
    for (size_t i = 0; i < rooms.len / sizeof *all; i++)
        count_row(summary, reader, all[i]);
}

void summary_close(struct summary *summary)
{
    mem_free(summary->rows);
}

/* Only in a direct conversation, or without a position, do lines and mentions affect each other. */
struct unread summary_recount(const struct summary *summary, const struct inbox_reader *reader,
                              uint64_t room)
{
    struct unread unread = summary_of(summary, room);
    const struct room_row *row = projections_room(reader->projections, room);
    if (row == NULL) return unread;
    const struct membership *membership = account_membership(reader->account, &row->id);
    if (membership == NULL ? reader->account != NULL : (membership->flags & MEMBERSHIP_MUTED) != 0)
        return unread;
    struct room_key key = room_key_of_id(&row->id);
    uint64_t position = reader->position(reader, &key), from = first_unread(position, membership);
    if (row->is_direct || (from == 0 && unread.mentions > 0)) return inbox_count(reader, room);
    unread.messages = from == 0 ? 0 : inbox_count_lines(reader, row, position, from);
    return unread;
}

/* ---- following ---- */

bool summary_concerns(const struct summary *summary, const struct inbox_reader *reader,
                      const struct projection_change *change)
{
    bool is_for_known = change->kind == CHANGED_LINES || change->kind == CHANGED_THREAD;
    if (is_for_known && !summary_may_have(summary, change->room)) return false;
    if (change->kind == CHANGED_LINES) {
        const struct room_row *row = projections_room(reader->projections, change->room);
        if (reader->account == NULL) return has_any(summary_of(summary, change->room));
        return row != NULL && account_membership(reader->account, &row->id) != NULL;
    }
    if (change->kind == CHANGED_THREAD) {
        struct follower_row key = {
            .person = short_id(reader->id), .room = change->room, .thread = change->subject};
        return tree_find(&reader->projections->tables[TABLE_FOLLOWERS], &key) != NULL ||
               summary_of(summary, change->room).replies > 0;
    }
    for (size_t i = 0; change->kind == CHANGED_TARGET && i < reader->targets_count; i++)
        if (reader->targets[i].target == change->subject) return true;
    return change->kind == CHANGED_ROOM;
}

bool summary_follow(struct summary *summary, const struct inbox_reader *reader,
                    const struct projection_change *change)
{
    if (!summary_concerns(summary, reader, change)) return false;
    if (change->kind == CHANGED_ROOM && !summary_may_have(summary, change->room)) return false;
    if (change->kind != CHANGED_LINES) return count_row(summary, reader, change->room);
    return put(summary, change->room, summary_recount(summary, reader, change->room));
}

/* A marker that is not a room's can only make mentions and replies read. The exceptions are the
 * first marker_of_all in an open cluster, and that of a thread which was marked as unread. */
bool summary_follow_marker(struct summary *summary, const struct inbox_reader *reader,
                           const struct room_key *risen)
{
    if (projections_room(reader->projections, short_id(risen)) != NULL)
        return count_row(summary, reader, short_id(risen));
    if ((reader->account == NULL && room_key_equal(risen, &marker_of_all)) ||
        marker_has_gone_back(reader->position(reader, risen))) {
        summary_close(summary);
        summary_load(summary, reader);
        return true;
    }
    bool has_changed = false;
    for (size_t i = summary->count; i-- > 0;) {
        struct summary_row row = summary->rows[i];
        if (row.unread.mentions + row.unread.replies > 0)
            has_changed |= count_row(summary, reader, row.room);
    }
    return has_changed;
}
