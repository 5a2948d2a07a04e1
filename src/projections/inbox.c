#include "projections/inbox.h"

#include <assert.h>
#include <stdlib.h>

#include "base/sorted.h"
#include "chat/accounts/all_accounts.h"
#include "chat/messages/read_marker.h"
#include "chat/permissions.h"
#include "projections/later.h"
#include "projections/lines.h"
#include "store/read_markers.h"

struct looking { /* one reader in one room */
    const struct inbox_reader *reader;
    const struct tree *tables;
    const struct room_row *room;
    const struct membership *membership; /* or NULL */
    struct room_key key;
    uint64_t person, position;
    uint64_t all; /* the position of marker_of_all */
    bool is_muted;
    unsigned parts;
    inbox_fn take;
    void *owner;
};

static bool is_name(const struct projections *projections, const struct room_key *marker)
{
    struct mention_row key = {.target = short_id(marker)};
    return tree_first(&projections->tables[TABLE_MENTIONS], &key, 1) != NULL;
}

bool inbox_needs_opening(const struct projections *projections, const struct room_key *marker)
{
    return marker_is_of_start(marker) || is_name(projections, marker);
}

static void add_start(struct inbox_reader *reader, uint64_t number)
{
    if (reader->first_start == 0 || number < reader->first_start) reader->first_start = number;
    if (number > reader->last_start) reader->last_start = number;
}

/* If there are too many, those stay that the person had last. */
static void add_former_name(struct inbox_reader *reader, const struct room_key *marker,
                            uint64_t position)
{
    struct inbox_target former = {.target = short_id(marker), .before = position};
    if (reader->targets_count < sizeof reader->targets / sizeof *reader->targets) {
        reader->targets[reader->targets_count++] = former;
        return;
    }
    struct inbox_target *oldest = &former;
    for (size_t i = 0; i < reader->targets_count; i++)
        if (reader->targets[i].before != 0 && reader->targets[i].before < oldest->before)
            oldest = &reader->targets[i];
    *oldest = former;
}

static void add_marker(void *owner, const struct room_key *marker, uint64_t position)
{
    struct inbox_reader *reader = owner;
    if (marker_is_of_start(marker))
        add_start(reader, marker_number(marker));
    else if (is_name(reader->projections, marker))
        add_former_name(reader, marker, position);
}

void inbox_open(struct inbox_reader *reader)
{
    const struct account *account = accounts_find(reader->accounts, reader->id);
    uint64_t ways[NAME_WAYS];
    if (!accounts_enabled(reader->accounts)) account = NULL;
    reader->account = account;
    reader->first_start = reader->last_start = 0;
    reader->targets[0] = (struct inbox_target){.target = short_id(reader->id)};
    reader->targets[1] = (struct inbox_target){.target = EVERYBODY};
    reader->targets_count = 2;
    if (account == NULL)
        name_ways(ways, reader->name, slice_of(""));
    else
        name_ways(ways, account_name(account), slice_from(account->login));
    for (size_t i = 0; i < NAME_WAYS; i++) {
        uint64_t after = account == NULL ? 0
                         : i == 0        ? account->login_number
                                         : account->name_number;
        if (ways[i] != 0)
            reader->targets[reader->targets_count++] = (struct inbox_target){ways[i], after, 0};
    }
    if (account != NULL && account->former_login[0] != '\0')
        reader->targets[reader->targets_count++] =
            (struct inbox_target){name_hash(slice_from(account->former_login)),
                                  account->former_login_since, account->login_number};
    if (account == NULL && reader->markers != NULL)
        markers_ahead(reader->markers, reader->id, &(struct sender_id){{0}}, add_marker, reader);
}

static uint64_t position_of(const struct inbox_reader *reader, struct room_key key)
{
    return reader->position(reader, &key);
}

static bool may_read(const struct inbox_reader *reader, const struct room_row *room)
{
    return reader_sees_id(reader->account, &room->id, room->is_private != 0);
}

/* Returns false if the room has no events, or if the person may not read it. */
static bool look(struct looking *looking, const struct inbox_reader *reader, uint64_t room)
{
    const struct room_row *row = projections_room(reader->projections, room);
    if (row == NULL) return false;
    const struct membership *membership = account_membership(reader->account, &row->id);
    if (membership == NULL && !may_read(reader, row)) return false;
    uint64_t all = position_of(reader, marker_of_all);
    *looking = (struct looking){.reader = reader,
                                .tables = reader->projections->tables,
                                .room = row,
                                .membership = membership,
                                .key = room_key_of_id(&row->id),
                                .person = short_id(reader->id),
                                .position = position_of(reader, room_key_of_id(&row->id)),
                                .all = all == reader->last_start ? reader->first_start : all,
                                .is_muted = membership != NULL &&
                                            (membership->flags & MEMBERSHIP_MUTED) != 0};
    return true;
}

static bool wants_read(const struct looking *looking, uint64_t since)
{
    return (looking->parts & INBOX_READ) != 0 && since > looking->reader->read_after;
}

/* ---- whom a mention means ---- */

/* "@Priya Patel" means the only person with this name. Otherwise it means the login priya. */
static bool is_meant(const struct inbox_reader *reader, const struct inbox_target *target,
                     const struct mention_row *row)
{
    const struct account *account = reader->account;
    if (row->since <= target->after) return false;
    if (target->before != 0 && row->since >= target->before) return false;
    if (account == NULL || target->after == 0) return true;
    if (target->after == account->name_number)
        return accounts_count_named(reader->accounts, row->target) == 1;
    return row->longer == 0 || row->longer == name_hash(account_name(account)) ||
           accounts_count_named(reader->accounts, row->longer) != 1;
}

/* @all means those who were in the room, and have not muted it. */
static bool is_addressed(const struct looking *looking, uint64_t since)
{
    if (looking->reader->account == NULL) return looking->position != 0;
    return looking->membership != NULL && since > looking->membership->since && !looking->is_muted;
}

static bool concerns(const struct looking *looking, const struct inbox_target *target,
                     const struct mention_row *row)
{
    if (row->sender == looking->person) return false;
    return row->target == EVERYBODY ? is_addressed(looking, row->since)
                                    : is_meant(looking->reader, target, row);
}

/* ---- what is unread ---- */

uint64_t first_unread(uint64_t position, const struct membership *membership)
{
    /* A position of a later generation is higher than any seq. */
    if (membership != NULL && position <= membership->joined_at) return membership->joined_at + 1;
    return marker_seq(position);
}

uint64_t inbox_count_lines(const struct inbox_reader *reader, const struct room_row *room,
                           uint64_t position, uint64_t from)
{
    uint64_t count = lines_count(reader->projections, room->room, ANYBODY, from);
    if (count == 0) return 0;
    from += !room->is_direct && marker_is_back_at(position, from);
    return count - lines_count(reader->projections, room->room, short_id(reader->id), from);
}

uint64_t inbox_range_position(const struct inbox_reader *reader, uint64_t thread)
{
    uint64_t highest = 0;
    for (unsigned level = 0; level < THREAD_LEVELS; level++) {
        uint64_t position = position_of(reader, marker_of_threads(thread, level));
        if (position > highest) highest = position;
    }
    return highest;
}

/* The first unread reply of a thread whose marker is `own`, as far as it matters for the replies up
 * to `number`. */
static uint64_t thread_position(const struct inbox_reader *reader, uint64_t thread, uint64_t own,
                                uint64_t number)
{
    uint64_t range = own > number ? 0 : inbox_range_position(reader, thread);
    return own > range ? marker_seq(own) : range;
}

static bool is_edit_unread(const struct looking *looking, uint64_t edit)
{
    uint64_t own = position_of(looking->reader, marker_of_edits(looking->key));
    return edit >= marker_seq(own) && (edit >= looking->all || marker_has_gone_back(own)) &&
           edit >= marker_seq(position_of(looking->reader, marker_of_edit(edit)));
}

bool inbox_is_edit_unread(const struct inbox_reader *reader, const struct inbox_item *item)
{
    struct looking looking;
    return item->since != item->number && look(&looking, reader, item->room) &&
           is_edit_unread(&looking, item->since);
}

static bool is_mention_unread(const struct looking *looking, const struct mention_row *row)
{
    bool is_new = row->since >= looking->all;
    if (row->thread == 0 && row->seq >= marker_seq(looking->position))
        return is_new || marker_has_gone_back(looking->position);
    if (row->thread != 0) {
        uint64_t own = position_of(looking->reader, marker_of_thread(row->thread));
        if ((is_new || marker_has_gone_back(own)) &&
            row->number >= thread_position(looking->reader, row->thread, own, row->number))
            return true;
    }
    return row->since != row->number && is_edit_unread(looking, row->since);
}

/* The seq from which the room's messages count as unread direct messages, or 0. */
static uint64_t first_direct(const struct looking *looking)
{
    bool wants_all = (looking->parts & INBOX_LINES) != 0 && looking->membership != NULL;
    bool counts = (looking->room->is_direct || wants_all) && !looking->is_muted;
    return counts ? first_unread(looking->position, looking->membership) : 0;
}

/* ---- mentions ---- */

struct named { /* the person's mentions in one room, by thread and number; each message once */
    struct mention_row *all;
    size_t count;
};

static int by_thread(const void *left, const void *right)
{
    const struct mention_row *a = left, *b = right;
    if (a->thread != b->thread) return a->thread < b->thread ? -1 : 1;
    return (a->number > b->number) - (a->number < b->number);
}

/* The later of a message's rows stays, because it is read last. */
static int by_thread_and_age(const void *left, const void *right)
{
    const struct mention_row *a = left, *b = right;
    int order = by_thread(a, b);
    return order != 0 ? order : (a->since < b->since) - (a->since > b->since);
}

/* Without INBOX_READ it may leave out mentions that are read. That saves looking for names. */
static struct named find_named(struct buf *rows, const struct looking *looking)
{
    const struct inbox_reader *reader = looking->reader;
    if (reader->account == NULL && looking->all == 0) return (struct named){.count = 0};
    for (size_t i = 0; i < reader->targets_count; i++) {
        struct mention_row key = {.target = reader->targets[i].target, .room = looking->room->room};
        struct tree_range range = tree_range(&looking->tables[TABLE_MENTIONS], &key, 2);
        for (const struct mention_row *row; (row = tree_next(&range)) != NULL;) {
            bool is_wanted = (!row->is_answer && wants_read(looking, row->since)) ||
                             is_mention_unread(looking, row);
            if (is_wanted && concerns(looking, &reader->targets[i], row))
                buf_append(rows, row, sizeof *row);
        }
    }
    struct named named = {.all = (void *)rows->at};
    size_t count = rows->len / sizeof *named.all;
    if (count > 1) qsort(named.all, count, sizeof *named.all, by_thread_and_age);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || named.all[i].number != named.all[named.count - 1].number)
            named.all[named.count++] = named.all[i];
    return named;
}

/* Returns NULL if the message is not among them. */
static const struct mention_row *named_in(const struct named *named, uint64_t thread,
                                          uint64_t number)
{
    struct mention_row key = {.thread = thread, .number = number};
    if (named->count == 0) return NULL;
    return bsearch(&key, named->all, named->count, sizeof key, by_thread);
}

static void give(const struct looking *looking, struct inbox_item item)
{
    item.room = looking->room->room;
    if (item.is_unread || wants_read(looking, item.since)) looking->take(looking->owner, &item);
}

static void give_mention(const struct looking *looking, const struct mention_row *row)
{
    give(looking, (struct inbox_item){.number = row->number,
                                      .seq = row->thread == 0 ? row->seq : 0,
                                      .thread = row->thread,
                                      .since = row->since,
                                      .is_unread = is_mention_unread(looking, row),
                                      .is_named = true});
}

/* Is it among the unread direct messages anyway? */
static bool is_direct_line(const struct looking *looking, uint64_t seq)
{
    uint64_t from = first_direct(looking), room = looking->room->room;
    const struct projections *projections = looking->reader->projections;
    if (from == 0 || seq < from || !lines_has(projections, room, ANYBODY, seq)) return false;
    bool is_marked = !looking->room->is_direct && marker_is_back_at(looking->position, seq);
    return is_marked || !lines_has(projections, room, looking->person, seq);
}

static void give_mentions(const struct looking *looking, const struct named *named)
{
    for (size_t i = 0; i < named->count && named->all[i].thread == 0; i++)
        if (!is_direct_line(looking, named->all[i].seq)) give_mention(looking, &named->all[i]);
}

static void give_direct(const struct looking *looking)
{
    const struct projections *projections = looking->reader->projections;
    uint64_t seq = first_direct(looking), room = looking->room->room;
    uint64_t count = 0;
    if (seq != 0 && seq <= looking->reader->direct_after) seq = looking->reader->direct_after + 1;
    while (seq != 0 && (seq = lines_next(projections, room, seq)) <= looking->room->seq) {
        if (is_direct_line(looking, seq)) {
            give(looking, (struct inbox_item){.seq = seq, .is_unread = true});
            if (++count == looking->reader->direct_max) return;
        }
        seq++;
    }
}

/* ---- replies ---- */

/* A reply that the room shows does not count if it is an unread mention. It is also read in the
 * room, unless its thread was marked as unread. */
static bool is_left_to_room(const struct looking *looking, const struct named *named,
                            const struct reply_row *row, bool is_marked)
{
    if (row->seq == 0) return false;
    const struct mention_row *mention = named_in(named, 0, row->number);
    if (is_direct_line(looking, row->seq)) return true;
    if (is_marked) return mention != NULL && is_mention_unread(looking, mention);
    return mention != NULL || row->seq < marker_seq(looking->position);
}

static void give_followed(const struct looking *looking, const struct named *named,
                          const struct follower_row *followed)
{
    if (followed->since == NOT_FOLLOWED) return;
    struct reply_row key = {
        .room = followed->room, .thread = followed->thread, .number = followed->since + 1};
    uint64_t own = position_of(looking->reader, marker_of_thread(followed->thread));
    bool is_marked = marker_has_gone_back(own);
    uint64_t wanted =
        wants_read(looking, looking->all) ? looking->reader->read_after : looking->all;
    if (key.number < wanted) key.number = wanted;
    if (is_marked && key.number > marker_seq(own)) key.number = marker_seq(own);
    uint64_t first = key.number;                    /* of other people's replies */
    if (first == followed->since + 1) key.number--; /* their own reply may have made them follow */
    struct tree_range range = tree_range(&looking->tables[TABLE_REPLIES], &key, 2);
    uint64_t read = 0;     /* the thread's position */
    bool is_final = false; /* `read` holds for all later replies */
    for (const struct reply_row *row; (row = tree_next(&range)) != NULL;) {
        struct inbox_item item = {
            .number = row->number, .seq = row->seq, .thread = row->thread, .since = row->number};
        bool is_own = row->sender == looking->person;
        if (is_own && (looking->parts & INBOX_OWN) != 0) give(looking, item);
        if (is_own || row->number < first || named_in(named, row->thread, row->number) != NULL)
            continue;
        if (row->number >= read && !is_final) {
            read = thread_position(looking->reader, row->thread, own, row->number);
            is_final = row->number >= read;
        }
        bool is_ahead = row->number >= read && (is_marked || row->number >= looking->all);
        item.is_unread = is_ahead && !is_left_to_room(looking, named, row, is_marked);
        if (row->finished != 0 && row->seq == 0) {
            item.since = row->finished;
            item.is_unread |= is_edit_unread(looking, row->finished);
        }
        give(looking, item);
    }
}

static void give_replies(const struct looking *looking, const struct named *named)
{
    for (size_t i = 0; i < named->count; i++)
        if (named->all[i].thread != 0) give_mention(looking, &named->all[i]);
    bool has_begun = looking->reader->account != NULL || looking->all != 0;
    bool is_muted = looking->is_muted && (looking->parts & INBOX_MUTED) == 0;
    if ((looking->parts & INBOX_REPLIES) == 0 || is_muted || !has_begun) return;
    struct follower_row key = {.person = looking->person,
                               .room = looking->room->room,
                               .thread = looking->room->gone_number + 1};
    struct tree_range range = tree_range(&looking->tables[TABLE_FOLLOWERS], &key, 2);
    for (const struct follower_row *row; (row = tree_next(&range)) != NULL;)
        give_followed(looking, named, row);
}

/* ---- saved messages ---- */

static struct tree_range saved_in(const struct inbox_reader *reader, uint64_t room)
{
    struct later_row key = {.person = short_id(reader->id), .room = room};
    return tree_range(&reader->projections->tables[TABLE_LATER], &key,
                      room == INBOX_ALL_ROOMS ? 1 : 2);
}

static bool is_shown(const struct inbox_reader *reader, const struct later_row *item)
{
    return !item->is_erased && sender_id_equal(&item->owner, reader->id) &&
           may_read(reader, projections_room(reader->projections, item->room));
}

static int by_due_time(const void *left, const void *right)
{
    const struct later_row *a = left, *b = right;
    if (a->due_ms == b->due_ms) return compare_u64(&b->saved, &a->saved);
    return b->due_ms == 0 || (a->due_ms != 0 && a->due_ms < b->due_ms) ? -1 : 1;
}

void inbox_later(struct buf *items, const struct inbox_reader *reader, uint64_t room)
{
    struct tree_range saved = saved_in(reader, room);
    const struct later_row *item;
    while ((item = tree_next(&saved)) != NULL)
        if (is_shown(reader, item)) buf_append(items, item, sizeof *item);
    if (items->len > 0) qsort(items->at, items->len / sizeof *item, sizeof *item, by_due_time);
}

/* ---- all ---- */

static void give_all(struct looking *looking, unsigned parts, inbox_fn take, void *owner)
{
    LOCAL_BUF(rows, INBOX_ARRAY_MAX);
    looking->parts = parts;
    looking->take = take;
    looking->owner = owner;
    struct named named = find_named(&rows, looking);
    if ((parts & INBOX_MENTIONS) != 0) give_mentions(looking, &named);
    if ((parts & INBOX_DIRECT) != 0) give_direct(looking);
    if ((parts & (INBOX_NAMED | INBOX_REPLIES)) != 0) give_replies(looking, &named);
}

void inbox_each(const struct inbox_reader *reader, uint64_t room, unsigned parts, inbox_fn take,
                void *owner)
{
    struct looking looking;
    if (look(&looking, reader, room)) give_all(&looking, parts, take, owner);
}

static void keep_oldest(void *owner, const struct inbox_item *item)
{
    uint64_t *oldest = owner;
    if (item->since < *oldest) *oldest = item->since;
}

bool inbox_has_items(const struct inbox_reader *reader, uint64_t room, unsigned parts,
                     uint64_t newest)
{
    uint64_t oldest = UINT64_MAX;
    inbox_each(reader, room, parts, keep_oldest, &oldest);
    return oldest <= newest;
}

struct counting {
    struct unread unread;
    bool counts_lines; /* the person is in the room, and has not muted it */
    uint64_t from;     /* seq of the first unread line, else of the first mention, else 0 */
};

/* Gets all mentions before the first reply. */
static void count_item(void *owner, const struct inbox_item *item)
{
    struct counting *counting = owner;
    if (item->thread == 0) {
        counting->unread.mentions++;
        if (counting->from == 0) counting->from = item->seq;
        return;
    }
    counting->unread.replies++;
    counting->unread.named += item->is_named;
    if (counting->counts_lines && counting->from != 0 && item->seq >= counting->from)
        counting->unread.replies_in_room++;
}

struct unread inbox_count(const struct inbox_reader *reader, uint64_t room)
{
    struct looking looking;
    if (!look(&looking, reader, room)) return (struct unread){.messages = 0};
    bool is_in_room = reader->account == NULL || looking.membership != NULL;
    struct counting counting = {.counts_lines = is_in_room && !looking.is_muted,
                                .from = first_unread(looking.position, looking.membership)};
    give_all(&looking, INBOX_MENTIONS | INBOX_REPLIES, count_item, &counting);
    struct tree_range saved = saved_in(reader, room);
    for (const struct later_row *item; (item = tree_next(&saved)) != NULL;)
        counting.unread.reminders += item->due_since != 0 && is_shown(reader, item);
    if (counting.from == 0 || !counting.counts_lines) return counting.unread;
    counting.unread.messages =
        inbox_count_lines(reader, looking.room, looking.position, counting.from);
    if (looking.room->is_direct) counting.unread.mentions += counting.unread.messages;
    return counting.unread;
}

static void add_rooms(struct buf *out, const struct tree *table, uint64_t whose)
{
    uint64_t key[TREE_KEYS_MAX] = {whose}; /* the room is second in these tables */
    for (const uint64_t *row; (row = tree_first(table, key, 1)) != NULL;) {
        buf_append(out, &row[1], sizeof *row);
        if (row[1] == UINT64_MAX) break;
        key[1] = row[1] + 1;
    }
}

void inbox_rooms(struct buf *out, const struct inbox_reader *reader)
{
    const struct account *account = reader->account;
    const struct tree *tables = reader->projections->tables;
    assert(out->len == 0);
    for (size_t i = 0; account != NULL && i < account->memberships_count; i++) {
        uint64_t room = short_id(&account->memberships[i].room);
        buf_append(out, &room, sizeof room);
    }
    for (size_t i = 0; i < reader->targets_count; i++)
        if (account == NULL || reader->targets[i].target != EVERYBODY)
            add_rooms(out, &tables[TABLE_MENTIONS], reader->targets[i].target);
    add_rooms(out, &tables[TABLE_FOLLOWERS], short_id(reader->id));
    add_rooms(out, &tables[TABLE_LATER], short_id(reader->id));
    uint64_t *rooms = (void *)out->at;
    size_t count = out->len / sizeof *rooms, kept = 0;
    if (count > 1) qsort(rooms, count, sizeof *rooms, compare_u64);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || rooms[i] != rooms[kept - 1]) rooms[kept++] = rooms[i];
    buf_truncate(out, kept * sizeof *rooms);
}

static bool follows(const struct inbox_reader *reader, uint64_t room, const struct event *reply)
{
    const struct tree *tables = reader->projections->tables;
    struct follower_row key = {
        .person = short_id(reader->id), .room = room, .thread = reply->thread};
    struct reply_row row = {.room = room, .thread = reply->thread, .number = reply->number};
    const struct follower_row *followed = tree_find(&tables[TABLE_FOLLOWERS], &key);
    struct looking looking;
    return followed != NULL && followed->since < reply->number && look(&looking, reader, room) &&
           !looking.is_muted && tree_find(&tables[TABLE_REPLIES], &row) != NULL;
}

/* Begins with the message's targets, which are the same rows for all readers. */
static bool is_mentioned(const struct inbox_reader *reader, uint64_t room,
                         const struct event *event)
{
    const struct tree *tables = reader->projections->tables;
    struct target_row key = {.room = room,
                             .number = is_message(event) ? event->number : event->about};
    struct looking looking;
    if (tree_first(&tables[TABLE_TARGETS], &key, 2) == NULL) return false;
    for (size_t i = 0; i < reader->targets_count; i++) {
        key.target = reader->targets[i].target;
        if (tree_find(&tables[TABLE_TARGETS], &key) == NULL) continue;
        const struct mention_row *row = tree_find(
            &tables[TABLE_MENTIONS],
            &(struct mention_row){.target = key.target, .room = room, .number = key.number});
        if (row != NULL && !row->is_answer && (is_message(event) || row->since == event->number) &&
            look(&looking, reader, room) && concerns(&looking, &reader->targets[i], row))
            return true;
    }
    return false;
}

bool inbox_concerns(const struct inbox_reader *reader, const struct event *event)
{
    if (event->kind == EVENT_LATER_DUE) {
        const struct later_row *item = later_made_due(reader->projections, event);
        return item != NULL && is_shown(reader, item);
    }
    struct looking looking;
    struct room_key key = room_key_of(event->room);
    uint64_t room = short_id(&key);
    if (sender_id_equal(&event->sender_id, reader->id)) return false;
    if (is_mentioned(reader, room, event)) return true;
    if (!is_message(event)) return false;
    if (event->thread != 0 && follows(reader, room, event)) return true;
    const struct room_row *row = projections_room(reader->projections, room);
    return row != NULL && row->is_direct && look(&looking, reader, room) &&
           is_addressed(&looking, event->number) &&
           lines_has(reader->projections, room, ANYBODY, event->seq);
}

static void append_item(void *items, const struct inbox_item *item)
{
    buf_append(items, item, sizeof *item);
}

void inbox_list(struct buf *items, const struct inbox_reader *reader, unsigned parts)
{
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    inbox_rooms(&rooms, reader);
    const uint64_t *all = (const void *)rooms.at;
    for (size_t i = 0; i < rooms.len / sizeof *all; i++)
        inbox_each(reader, all[i], parts, append_item, items);
}
