#include "chat/rooms/membership.h"

#include <stdlib.h>

#include "chat/rooms/room.h"

/* ---- lists of accounts ---- */

bool id_list_read(struct id_list *list, struct slice text)
{
    enum { HEX = 2 * sizeof(struct sender_id) };
    for (list->count = 0; text.len > 0; text = slice_skip(text, HEX)) {
        struct sender_id *id = &list->ids[list->count];
        if (list->count == ID_LIST_MAX || !slice_to_bytes(slice_first(text, HEX), id, sizeof *id))
            return false;
        if (list->count++ > 0 && id_compare(id - 1, id) >= 0) return false;
    }
    return true;
}

void id_list_add(struct buf *out, const struct id_list *list)
{
    buf_add_hex(out, list->ids, list->count * sizeof *list->ids);
}

bool id_list_has(const struct id_list *list, const struct sender_id *id)
{
    return bsearch(id, list->ids, list->count, sizeof *id, id_compare) != NULL;
}

bool id_list_put(struct id_list *list, const struct sender_id *id)
{
    if (id_list_has(list, id)) return true;
    if (list->count == ID_LIST_MAX) return false;
    size_t place = list->count++;
    for (; place > 0 && id_compare(&list->ids[place - 1], id) > 0; place--)
        list->ids[place] = list->ids[place - 1];
    list->ids[place] = *id;
    return true;
}

/* ---- events ---- */

bool membership_mark_read(unsigned *flag, struct slice body)
{
    struct slice name = slice_skip(body, 1);
    *flag = 0;
    if (slice_is(name, "starred")) *flag = MEMBERSHIP_STARRED;
    if (slice_is(name, "muted")) *flag = MEMBERSHIP_MUTED;
    if (slice_is(name, "hidden")) *flag = MEMBERSHIP_HIDDEN;
    if (slice_is(name, "followed")) *flag = MEMBERSHIP_FOLLOWED;
    if (slice_is(name, "silenced")) *flag = MEMBERSHIP_SILENCED;
    return *flag != 0 && (body.at[0] == '+' || body.at[0] == '-');
}

const char *membership_notify_mark(unsigned flags, struct slice choice)
{
    if (slice_is(choice, "all")) return "+followed";
    if (slice_is(choice, "nothing")) return "+silenced";
    if (!slice_is(choice, "mentions")) return NULL;
    return (flags & MEMBERSHIP_SILENCED) != 0 ? "-silenced" : "-followed";
}

void membership_subjects(struct id_list *ids, const struct event *event)
{
    struct slice list = slice_skip(event->body, event->kind == EVENT_MANAGER_SET ? 1 : 0);
    if (event->kind != EVENT_ROOM_MARKED && id_list_read(ids, list) && ids->count > 0) return;
    ids->count = 1;
    ids->ids[0] = event->sender_id;
}

static void mark(struct membership *membership, const struct event *event)
{
    const unsigned notify = MEMBERSHIP_FOLLOWED | MEMBERSHIP_SILENCED;
    unsigned flag;
    if (!membership_mark_read(&flag, event->body)) return;
    if ((flag & notify) != 0 && event->body.at[0] == '+') membership->flags &= ~notify;
    membership->flags =
        event->body.at[0] == '+' ? membership->flags | flag : membership->flags & ~flag;
    if (flag == MEMBERSHIP_HIDDEN) membership->hidden_at = event->seq;
}

static void set_manager(struct membership *membership, bool is_manager)
{
    const unsigned flag = MEMBERSHIP_MANAGER;
    membership->flags = is_manager ? membership->flags | flag : membership->flags & ~flag;
}

void memberships_demote(struct membership *all, size_t count)
{
    for (size_t i = 0; i < count; i++)
        set_manager(&all[i], false);
}

/* The others see a new direct conversation only once it has a message. */
static unsigned first_flags(const struct sender_id *account, const struct event *event)
{
    if (!room_is_private(event->room)) return 0;
    if (event->kind != EVENT_ROOM_CREATED || event->body.len == 0) return MEMBERSHIP_PRIVATE;
    unsigned flags = MEMBERSHIP_PRIVATE | MEMBERSHIP_DIRECT;
    return sender_id_equal(account, &event->sender_id) ? flags : flags | MEMBERSHIP_HIDDEN;
}

size_t memberships_apply(struct membership *all, size_t count, const struct sender_id *account,
                         const struct event *event)
{
    size_t place = 0;
    struct room_id room = room_id_of(event->room);
    while (place < count && id_compare(&all[place].room, &room) < 0)
        place++;
    bool is_member = place < count && id_compare(&all[place].room, &room) == 0;
    bool joins = event->kind == EVENT_ROOM_CREATED || event->kind == EVENT_MEMBERS_ADDED;
    if (is_member && event->kind == EVENT_ROOM_MARKED) mark(&all[place], event);
    if (is_member && event->kind == EVENT_MANAGER_SET)
        set_manager(&all[place], slice_starts(event->body, slice_of("+")));
    if (is_member && (event->kind == EVENT_MEMBER_REMOVED || event->kind == EVENT_ROOM_DELETED))
        memmove(&all[place], &all[place + 1], (--count - place) * sizeof *all);
    if (is_member || !joins) return count;
    memmove(&all[place + 1], &all[place], (count - place) * sizeof *all);
    all[place] = (struct membership){.room = room,
                                     .since = event->number,
                                     .joined_at = event->seq,
                                     .flags = first_flags(account, event)};
    return count + 1;
}
