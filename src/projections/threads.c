/* The projection of threads: their replies, and who follows them.
 *
 * People follow a thread that they began, replied in or chose to follow, and each thread in a
 * direct conversation of theirs. That depends only on the heads of events, so removing a reply does
 * not change it. They also follow while one of its messages mentions their id: such a mention is a
 * call. Leaving the thread or its room ends all earlier reasons.
 *
 * Most messages never get a reply, so a first message causes rows only after a reply or an edit.
 */
#include "projections/threads.h"

#include "chat/messages/changes.h"
#include "chat/rooms/membership.h"

/* ---- followers ---- */

/* The person's row, or what it would begin with. `left` includes leaving the room. */
static struct follower_row follower_of(const struct tree *tables, uint64_t person, uint64_t room,
                                       uint64_t thread)
{
    struct follower_row row = {person, room, thread, .since = NOT_FOLLOWED, .own = NOT_FOLLOWED};
    const struct follower_row *found = tree_find(&tables[TABLE_FOLLOWERS], &row);
    if (found != NULL) return *found;
    const struct leaver_row *leaver =
        tree_find(&tables[TABLE_LEAVERS], &(struct leaver_row){.person = person, .room = room});
    row.left = leaver == NULL ? 0 : leaver->number;
    return row;
}

/* Computes `since`, and stores the row. Drops an empty row, because a replay may never make it. */
static void settle(struct projecting *p, struct follower_row row)
{
    struct call_row key = {.room = row.room, .thread = row.thread, .person = row.person};
    struct tree_range calls = tree_range(&p->tables[TABLE_CALLS], &key, 3);
    uint64_t before = row.since;
    row.since = row.own;
    for (const struct call_row *call; (call = tree_next(&calls)) != NULL;)
        if (call->since > row.left && call->since < row.since) row.since = call->since;
    tree_drop(&p->tables[TABLE_FOLLOWERS], &row);
    uint64_t left_room = follower_of(p->tables, row.person, row.room, row.thread).left;
    bool is_kept = row.since != NOT_FOLLOWED || row.left != left_room;
    if (is_kept) *(struct follower_row *)tree_open(&p->tables[TABLE_FOLLOWERS], &row) = row;
    if (row.since != before) projecting_note(p, CHANGED_TARGET, row.person);
}

static void follow(struct projecting *p, uint64_t person, uint64_t thread, uint64_t since)
{
    struct follower_row row = follower_of(p->tables, person, p->room.room, thread);
    if (since < row.left || since >= row.own) return;
    row.own = since;
    settle(p, row);
}

static void choose(struct projecting *p)
{
    const struct event *event = p->event;
    uint64_t person = short_id(&event->sender_id);
    if (slice_is(event->body, "yes")) {
        follow(p, person, event->about, event->number);
        return;
    }
    struct follower_row row = follower_of(p->tables, person, p->room.room, event->about);
    row.own = NOT_FOLLOWED;
    row.left = event->number;
    settle(p, row);
    projecting_note(p, CHANGED_TARGET, person); /* a thread without replies had no row */
}

/* ---- calls ---- */

/* Returns the event since which this message calls the person, or 0. */
static uint64_t called_since(const struct tree *tables, uint64_t person, uint64_t room,
                             uint64_t number)
{
    const struct mention_row *row =
        tree_find(&tables[TABLE_MENTIONS],
                  &(struct mention_row){.target = person, .room = room, .number = number});
    return row != NULL && row->is_by_id && row->sender != person ? row->since : 0;
}

static void add_calls(struct projecting *p, uint64_t thread, uint64_t number)
{
    struct tree_range targets = tree_range(
        &p->tables[TABLE_TARGETS], &(struct target_row){.room = p->room.room, .number = number}, 2);
    if (thread <= p->room.gone_number) return;
    for (const struct target_row *row; (row = tree_next(&targets)) != NULL;) {
        struct call_row call = {row->room, thread, row->target, number,
                                called_since(p->tables, row->target, row->room, number)};
        if (call.since == 0 || tree_find(&p->tables[TABLE_CALLS], &call) != NULL) continue;
        *(struct call_row *)tree_open(&p->tables[TABLE_CALLS], &call) = call;
        settle(p, follower_of(p->tables, call.person, call.room, thread));
    }
}

static void drop_call(struct projecting *p, struct call_row call)
{
    tree_drop(&p->tables[TABLE_CALLS], &call);
    settle(p, follower_of(p->tables, call.person, call.room, call.thread));
}

/* After an edit or a removal. */
static void renew_calls(struct projecting *p, const struct event *message)
{
    uint64_t thread = message->thread != 0 ? message->thread : message->number;
    struct call_row call = {.room = p->room.room, .thread = thread};
    for (const struct call_row *row; (row = tree_first(&p->tables[TABLE_CALLS], &call, 2)) != NULL;
         call.number++) {
        call = *row;
        if (call.number == message->number &&
            called_since(p->tables, call.person, call.room, call.number) == 0)
            drop_call(p, call);
    }
    add_calls(p, thread, message->number);
}

/* ---- replies ---- */

static void add_reply(struct projecting *p)
{
    const struct event *reply = p->event;
    struct tree_range partners =
        tree_range(&p->tables[TABLE_PARTNERS], &(struct partner_row){.room = p->room.room}, 1);
    for (const struct partner_row *partner; (partner = tree_next(&partners)) != NULL;)
        follow(p, partner->person, reply->thread, reply->thread);
    follow(p, short_id(&p->first->sender_id), reply->thread, reply->thread);
    follow(p, short_id(&reply->sender_id), reply->thread, reply->number);
    add_calls(p, reply->thread, reply->thread);
    add_calls(p, reply->thread, reply->number);
    if (reply->is_erased || reply->thread <= p->room.gone_number) return;
    struct reply_row row = {.room = p->room.room,
                            .thread = reply->thread,
                            .number = reply->number,
                            .sender = short_id(&reply->sender_id),
                            .seq = reply->is_broadcast ? reply->seq : 0};
    *(struct reply_row *)tree_open(&p->tables[TABLE_REPLIES], &row) = row;
    projecting_note(p, CHANGED_THREAD, row.thread);
}

static void finish_reply(struct projecting *p)
{
    struct reply_row key = {
        .room = p->room.room, .thread = p->about->thread, .number = p->about->number};
    const struct reply_row *row = tree_find(&p->tables[TABLE_REPLIES], &key);
    if (row == NULL || row->finished != 0) return;
    ((struct reply_row *)tree_open(&p->tables[TABLE_REPLIES], &key))->finished = p->event->number;
    projecting_note(p, CHANGED_THREAD, key.thread);
}

static void remove_reply(struct projecting *p)
{
    struct reply_row key = {
        .room = p->room.room, .thread = p->about->thread, .number = p->about->number};
    if (tree_drop(&p->tables[TABLE_REPLIES], &key)) projecting_note(p, CHANGED_THREAD, key.thread);
}

static void cut(struct projecting *p)
{
    const struct reply_row key = {.room = p->room.room}, *row;
    while ((row = tree_first(&p->tables[TABLE_REPLIES], &key, 1)) != NULL &&
           row->thread <= p->room.gone_number)
        tree_drop(&p->tables[TABLE_REPLIES], row);
    const struct call_row first = {.room = p->room.room}, *call;
    while ((call = tree_first(&p->tables[TABLE_CALLS], &first, 1)) != NULL &&
           call->thread <= p->room.gone_number)
        drop_call(p, *call);
}

static void leave(struct projecting *p)
{
    struct id_list people;
    if (!id_list_read(&people, p->event->body) || people.count == 0) return;
    const struct follower_row key = {.person = short_id(people.ids), .room = p->room.room}, *row;
    while ((row = tree_first(&p->tables[TABLE_FOLLOWERS], &key, 2)) != NULL)
        tree_drop(&p->tables[TABLE_FOLLOWERS], row);
    struct leaver_row left = {.person = key.person, .room = key.room, .number = p->event->number};
    *(struct leaver_row *)tree_open(&p->tables[TABLE_LEAVERS], &left) = left;
    projecting_note(p, CHANGED_TARGET, key.person);
}

void project_threads(struct projecting *p)
{
    const struct event *event = p->event;
    if (is_message(event) && event->thread != 0) add_reply(p);
    if (event->kind == EVENT_MESSAGE_EDITED && is_streamed(p->about)) finish_reply(p);
    if (changes_is_removal(event) && p->about->thread != 0) remove_reply(p);
    if (changes_is_removal(event) || event->kind == EVENT_MESSAGE_EDITED) renew_calls(p, p->about);
    if (event->kind == EVENT_THREAD_FOLLOWED) choose(p);
    if (event->kind == EVENT_MEMBER_REMOVED) leave(p);
    if (p->gone_seq != 0) cut(p);
}

bool threads_is_followed(const struct projections *projections, const struct sender_id *id,
                         const struct event *first)
{
    const struct tree *tables = projections->tables;
    struct room_key key = room_key_of(first->room);
    struct follower_row row = follower_of(tables, short_id(id), short_id(&key), first->number);
    bool is_own = sender_id_equal(&first->sender_id, id) ||
                  tree_find(&tables[TABLE_PARTNERS], &(struct partner_row){row.room, row.person});
    return row.since != NOT_FOLLOWED || (is_own && first->number > row.left) ||
           called_since(tables, row.person, row.room, first->number) > row.left;
}
