/* The projection of milestones: the few events from which chat/rooms/bot_rooms.h gets the same
 * result as from the whole history.
 *
 * They are the events that create a bot, add or remove one, or rename or delete a room. Between two
 * of these in a room, they are also its first use, and each bot's first and last message.
 *
 * The rows have only numbers, and depend on no body that can be erased. A start reads the events
 * from the store, so an erased title stays unknown.
 */
#include "chat/accounts/account.h"
#include "projections/projections.h"

static bool is_bot(const struct projecting *p, const struct sender_id *id)
{
    return tree_find(&p->tables[TABLE_BOTS], &(struct bot_row){short_id(id)}) != NULL;
}

static bool lists_bot(const struct projecting *p)
{
    struct id_list ids;
    if (!id_list_read(&ids, p->event->body)) return false;
    for (size_t i = 0; i < ids.count; i++)
        if (is_bot(p, &ids.ids[i])) return true;
    return false;
}

static void add_milestone(const struct projecting *p)
{
    tree_open(&p->tables[TABLE_MILESTONES], &(struct milestone_row){p->event->number});
}

static void take_use(const struct projecting *p)
{
    const struct event *event = p->event;
    struct writer_row key = {.is_private = p->room.is_private, .room = p->room.room};
    if (is_message(event) && event->about == 0 && event->thread == 0 &&
        is_bot(p, &event->sender_id))
        key.bot = short_id(&event->sender_id);
    bool is_first = tree_find(&p->tables[TABLE_WRITERS], &key) == NULL;
    if (!is_first && key.bot == ANYBODY) return;
    struct writer_row *row = tree_open(&p->tables[TABLE_WRITERS], &key);
    tree_drop(&p->tables[TABLE_MILESTONES], &(struct milestone_row){row->last});
    row->last = is_first ? 0 : event->number;
    add_milestone(p);
}

/* Deleting a public room frees its names. They can be erased, and any public room's key may be
 * among them. So the writers of all public rooms begin again. */
static void take_change(const struct projecting *p)
{
    struct tree *writers = &p->tables[TABLE_WRITERS];
    struct writer_row key = {.is_private = p->room.is_private, .room = p->room.room};
    bool frees_names = p->event->kind == EVENT_ROOM_DELETED && !key.is_private;
    if (frees_names) key.room = 0;
    for (const void *row; (row = tree_first(writers, &key, frees_names ? 1 : 2)) != NULL;)
        tree_drop(writers, row);
    add_milestone(p);
}

void project_bots(struct projecting *p)
{
    struct account_body body;
    if (general_kind(p->event->kind) != EVENT_ACCOUNT_CREATED) return;
    if (!account_body_read(&body, p->event->kind, p->event->body) || body.role != ROLE_BOT) return;
    tree_open(&p->tables[TABLE_BOTS], &(struct bot_row){short_id(&p->event->account)});
    add_milestone(p);
}

void project_milestones(struct projecting *p)
{
    enum event_kind kind = p->event->kind;
    bool moves_bot = (kind == EVENT_MEMBERS_ADDED || kind == EVENT_MEMBER_REMOVED) && lists_bot(p);
    if (kind == EVENT_MESSAGE_SENT || kind == EVENT_ROOM_CREATED) take_use(p);
    if (kind == EVENT_ROOM_RENAMED || kind == EVENT_ROOM_DELETED || moves_bot) take_change(p);
}
