/* The projection of threads: their replies, and who follows them.
 *
 * People follow a thread that they began or have replied in, and each thread in a direct
 * conversation of theirs. Leaving the room ends that, until they reply again. Following depends
 * only on the heads of events, so removing a reply does not change it.
 */
#include "chat/changes.h"
#include "chat/membership.h"
#include "projections/projections.h"

static void follow(struct projecting *p, uint64_t person, uint64_t since)
{
    struct follower_row key = {.person = person, .room = p->room.room, .thread = p->event->thread};
    const struct leaver_row *leaver = tree_find(
        &p->tables[TABLE_LEAVERS], &(struct leaver_row){.person = person, .room = key.room});
    if ((leaver != NULL && leaver->number > since) ||
        tree_find(&p->tables[TABLE_FOLLOWERS], &key) != NULL)
        return;
    struct follower_row *row = tree_open(&p->tables[TABLE_FOLLOWERS], &key);
    row->since = since;
}

static void add_reply(struct projecting *p)
{
    const struct event *reply = p->event;
    struct tree_range partners =
        tree_range(&p->tables[TABLE_PARTNERS], &(struct partner_row){.room = p->room.room}, 1);
    for (const struct partner_row *partner; (partner = tree_next(&partners)) != NULL;)
        follow(p, partner->person, reply->thread);
    follow(p, short_id(&p->first->sender_id), reply->thread);
    follow(p, short_id(&reply->sender_id), reply->number);
    if (reply->is_erased || reply->thread <= p->room.gone_number) return;
    struct reply_row row = {.room = p->room.room,
                            .thread = reply->thread,
                            .number = reply->number,
                            .sender = short_id(&reply->sender_id),
                            .seq = reply->is_broadcast ? reply->seq : 0};
    *(struct reply_row *)tree_open(&p->tables[TABLE_REPLIES], &row) = row;
    projecting_note(p, CHANGED_THREAD, row.thread);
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
    projecting_note(p, CHANGED_ROOM, 0);
}

void project_threads(struct projecting *p)
{
    const struct event *event = p->event;
    if (is_message(event) && event->thread != 0) add_reply(p);
    if (changes_is_removal(event) && p->about->thread != 0) remove_reply(p);
    if (event->kind == EVENT_MEMBER_REMOVED) leave(p);
    if (p->gone_seq != 0) cut(p);
}
