#include "projections/later.h"

#include "base/not_zeroed.h"
#include "base/words.h"
#include "chat/messages/changes.h"
#include "chat/rooms/membership.h"

/* ---- rows ---- */

static const struct later_row *find(const struct tree *tables, uint64_t person, uint64_t room,
                                    uint64_t number)
{
    return tree_find(&tables[TABLE_LATER],
                     &(struct later_row){.person = person, .room = room, .number = number});
}

static struct later_list_row *open_list(struct projecting *p, uint64_t person)
{
    return tree_open(&p->tables[TABLE_LATER_LISTS], &(struct later_list_row){.person = person});
}

static void note(const struct projecting *p, const struct later_row *item)
{
    struct projecting in_room = {.news = p->news, .room.room = item->room};
    projecting_note(&in_room, CHANGED_TARGET, item->person);
}

static void drop(struct projecting *p, struct later_row item)
{
    tree_drop(&p->tables[TABLE_LATER], &item);
    tree_drop(&p->tables[TABLE_SAVERS], &(struct saver_row){item.room, item.number, item.person});
    tree_drop(&p->tables[TABLE_TIMERS],
              &(struct timer_row){item.due_ms, item.person, item.room, item.number});
    tree_drop(&p->tables[TABLE_HELD], &(struct held_row){item.person, item.room, item.number});
    struct later_list_row *list = open_list(p, item.person);
    if (--list->count == 0) tree_drop(&p->tables[TABLE_LATER_LISTS], list);
    note(p, &item);
}

static void put(struct projecting *p, struct later_row item)
{
    const struct later_row *old = tree_find(&p->tables[TABLE_LATER], &item);
    open_list(p, item.person)->count++; /* first, so that the list outlasts its only item */
    if (old != NULL) drop(p, *old);
    *(struct later_row *)tree_open(&p->tables[TABLE_LATER], &item) = item;
    tree_open(&p->tables[TABLE_SAVERS], &(struct saver_row){item.room, item.number, item.person});
    if (item.is_held)
        tree_open(&p->tables[TABLE_HELD], &(struct held_row){item.person, item.room, item.number});
    if (item.due_ms != 0 && item.due_since == 0)
        tree_open(&p->tables[TABLE_TIMERS],
                  &(struct timer_row){item.due_ms, item.person, item.room, item.number});
    note(p, &item);
}

/* ---- saving and becoming due ---- */

static bool was_due(const struct event *event, uint64_t due_ms)
{
    return slice_starts(event->body, slice_of("0")) && due_ms != 0 &&
           due_ms <= (uint64_t)event->at_ms;
}

static void set(struct projecting *p)
{
    const struct event *event = p->event;
    struct later_row item = {.person = short_id(&event->sender_id),
                             .room = p->room.room,
                             .number = event->about,
                             .owner = event->sender_id,
                             .saved = event->number,
                             .is_erased =
                                 p->about->is_erased && event->about > p->room.gone_number};
    const struct later_row *old = tree_find(&p->tables[TABLE_LATER], &item);
    if (!slice_to_u64(event->body, &item.due_ms)) {
        if (old != NULL) drop(p, *old);
    } else if (old == NULL && open_list(p, item.person)->count == LATER_MAX) {
        open_list(p, item.person)->refused = event->number;
    } else if (old == NULL || old->due_ms != item.due_ms) {
        if (was_due(event, item.due_ms)) {
            item.due_since = item.number; /* not after its first notice, so none is missing */
            item.since_ms = item.due_ms;
        }
        put(p, item);
    }
}

/* Returns the item that the event names, or NULL if it is gone or has another time now. */
static const struct later_row *named_by(const struct tree *tables, const struct event *event)
{
    struct room_key room = room_key_of(event->room);
    struct slice body = event->body;
    struct sender_id owner;
    uint64_t due_ms;
    if (!slice_to_bytes(slice_cut(&body, ' '), &owner, sizeof owner) ||
        !slice_to_u64(body, &due_ms) || due_ms == 0)
        return NULL;
    const struct later_row *item = find(tables, short_id(&owner), short_id(&room), event->about);
    return item != NULL && item->due_ms == due_ms ? item : NULL;
}

static void make_due(struct projecting *p)
{
    const struct later_row *row = named_by(p->tables, p->event);
    if (row == NULL || row->due_ms > (uint64_t)p->event->at_ms) return;
    bool is_released = row->is_held && p->event->kind == EVENT_LATER_DUE;
    if (row->due_since != 0 && !is_released) return;
    struct later_row item = *row;
    item.due_since = p->event->number;
    item.since_ms = (uint64_t)p->event->at_ms;
    item.is_held = p->event->kind == EVENT_LATER_HELD;
    put(p, item);
}

static void set_time_back(struct projecting *p)
{
    struct later_row item = {.person = 0};
    for (const struct later_row *row; (row = tree_first(&p->tables[TABLE_LATER], &item, 0)) != NULL;
         item.number++) {
        item = *row;
        if (item.due_since == 0 || item.due_ms <= (uint64_t)p->event->at_ms) continue;
        item.due_since = item.since_ms = 0;
        item.is_held = false;
        put(p, item);
    }
}

/* ---- losing items ---- */

static bool outlives_message(const struct later_row *item, const struct event *event)
{
    return event->kind == EVENT_MESSAGES_EXPIRED && event->version >= FORMAT_KEPT_REMINDERS &&
           item->due_ms != 0;
}

/* For the messages from `first` to `last`. An erased edit only announces a removal. */
static void end_messages(struct projecting *p, uint64_t first, uint64_t last)
{
    struct tree savers = tree_copy(&p->tables[TABLE_SAVERS]);
    struct tree_range range = tree_range(&savers, &(struct saver_row){p->room.room, first, 0}, 1);
    for (const struct saver_row *row; (row = tree_next(&range)) != NULL && row->number <= last;) {
        struct later_row item = *find(p->tables, row->person, row->room, row->number);
        item.is_erased = p->event->kind == EVENT_MESSAGE_EDITED;
        if (item.is_erased || outlives_message(&item, p->event))
            put(p, item);
        else
            drop(p, item);
    }
    tree_close(&savers);
}

/* Drops the person's items in the event's room, or all of them if the event has no room. */
static void drop_own(struct projecting *p, const struct sender_id *id)
{
    const struct later_row key = {.person = short_id(id), .room = p->room.room}, *row;
    unsigned fixed = is_roomless_kind(p->event->kind) ? 1 : 2;
    while ((row = tree_first(&p->tables[TABLE_LATER], &key, fixed)) != NULL)
        drop(p, *row);
}

/* The last checkpoint may have the person's items, even if none is left now. */
static void erase_owner(struct projecting *p)
{
    drop_own(p, &p->event->account);
    if (p->news != NULL) p->news->has_erased = true;
}

void project_later(struct projecting *p)
{
    const struct event *event = p->event;
    NOT_ZEROED struct id_list leavers;
    if (event->kind == EVENT_LATER_SET) set(p);
    if (is_due_kind(event->kind)) make_due(p);
    if (event->kind == EVENT_TIME_SET_BACK) set_time_back(p);
    if (event->kind == EVENT_ACCOUNT_ERASED) erase_owner(p);
    if (event->kind == EVENT_MEMBER_REMOVED && p->room.is_private &&
        id_list_read(&leavers, event->body) && leavers.count > 0)
        drop_own(p, leavers.ids);
    if (changes_is_removal(event)) end_messages(p, event->about, event->about);
    if (p->gone_seq != 0) end_messages(p, 0, p->room.gone_number);
}

/* ---- reading ---- */

const struct later_row *later_made_due(const struct projections *projections,
                                       const struct event *event)
{
    if (event->kind != EVENT_LATER_DUE) return NULL;
    const struct later_row *item = named_by(projections->tables, event);
    return item != NULL && item->due_since == event->number && !item->is_erased ? item : NULL;
}

struct wording later_expired_wording(uint8_t language)
{
    return (struct wording){.text = slice_from(tr(language, "This message was deleted.")),
                            .language = language};
}

bool later_is_full(const struct projections *projections, const struct sender_id *person)
{
    const struct later_list_row key = {.person = short_id(person)};
    const struct later_list_row *list = tree_find(&projections->tables[TABLE_LATER_LISTS], &key);
    return list != NULL && list->count == LATER_MAX;
}

bool later_was_refused(const struct projections *projections, const struct command *command,
                       uint64_t number)
{
    struct room_key room = room_key_of(command->room);
    const struct later_list_row key = {.person = short_id(&command->sender_id)};
    const struct later_list_row *list = tree_find(&projections->tables[TABLE_LATER_LISTS], &key);
    if (list == NULL || slice_is(command->text, "no") ||
        find(projections->tables, key.person, short_id(&room), command->about) != NULL)
        return false;
    return projections->number < number ? list->count == LATER_MAX : list->refused >= number;
}
