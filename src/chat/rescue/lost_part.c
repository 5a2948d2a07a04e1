#include "chat/rescue/lost_part.h"

#include <stdlib.h>

#include "base/mem.h"
#include "chat/body.h"
#include "chat/rooms/room.h"

static int by_number(const void *number, const void *lost)
{
    uint64_t a = *(const uint64_t *)number, b = ((const struct lost_event *)lost)->event.number;
    return (a > b) - (a < b);
}

const struct lost_event *lost_part_find(const struct lost_part *part, uint64_t number)
{
    return bsearch(&number, part->events, part->count, sizeof *part->events, by_number);
}

bool lost_part_ends_with(const struct lost_part *part, const struct lost_event *lost)
{
    return targets_last(&part->targets, target_of(&lost->event, lost->birth)) <= lost->event.number;
}

/* Returns the number of the last event of this kind in the same room, or 0. */
static uint64_t last_in_room(const struct lost_part *part, const struct lost_event *lost,
                             enum event_kind kind, uint64_t about)
{
    return targets_last(&part->targets, (struct target){.kind = kind,
                                                        .room = room_id_of(lost->event.room),
                                                        .birth = lost->birth,
                                                        .about = about});
}

static bool is_message_gone(const struct lost_part *part, const struct lost_event *lost,
                            uint64_t message)
{
    const struct lost_event *expiry =
        lost_part_find(part, last_in_room(part, lost, EVENT_MESSAGES_EXPIRED, 0));
    return (expiry != NULL && expiry->event.about >= message) ||
           last_in_room(part, lost, EVENT_MESSAGE_REMOVED, message) != 0;
}

static bool is_purged(const struct lost_part *part, const struct event *event)
{
    struct target purge = {.kind = EVENT_PURGE_BEGAN, .who = event->sender_id};
    bool has_text =
        is_message(event) || is_edit_kind(event->kind) || event->kind == EVENT_ROOM_DESCRIBED;
    return has_text && targets_last(&part->targets, purge) > event->number;
}

bool lost_part_deletes_in_bulk(const struct lost_part *part, const struct lost_event *lost)
{
    return last_in_room(part, lost, EVENT_ROOM_DELETED, 0) > lost->event.number ||
           is_purged(part, &lost->event);
}

static bool is_change_void(const struct lost_part *part, const struct lost_event *lost)
{
    const struct event *event = &lost->event;
    const struct lost_event *message = lost_part_find(part, event->about);
    if ((message != NULL && message->is_void) || is_message_gone(part, lost, event->about))
        return true;
    if (event->kind == EVENT_TEXT_APPENDED)
        return last_in_room(part, lost, EVENT_PIECES_ERASED, event->about) != 0;
    if (event->kind != EVENT_REACTION_CHANGED) return false;
    struct target removal = target_of(event, lost->birth);
    removal.kind = EVENT_REACTION_REMOVED;
    removal.who = (struct sender_id){{0}};
    return targets_last(&part->targets, removal) > event->number;
}

/* A removal is never void, because the chat may still have its subject. */
static bool is_void(const struct lost_part *part, const struct lost_event *lost)
{
    const struct event *event = &lost->event;
    if (is_roomless_kind(event->kind) || is_removal(event) || event->kind == EVENT_REACTION_REMOVED)
        return false;
    if (lost_part_deletes_in_bulk(part, lost)) return true;
    if (is_message(event)) return event->is_erased || is_message_gone(part, lost, event->number);
    return event->about != 0 && is_change_void(part, lost);
}

static bool is_overruled(const struct lost_part *part, const struct lost_event *lost)
{
    const struct event *event = &lost->event;
    struct id_list people;
    if (event->kind == EVENT_CREDENTIAL_ENDED) return false; /* the next one ends another */
    if (event->kind != EVENT_MEMBERS_ADDED) return !lost_part_ends_with(part, lost);
    struct target target = target_of(event, lost->birth);
    (void)id_list_read(&people, event->body);
    for (size_t i = 0; i < people.count; i++) {
        target.who = people.ids[i];
        if (targets_last(&part->targets, target) > event->number) return true;
    }
    return false;
}

/* Does the history erase the body although the event still counts? */
static bool is_replaced(const struct lost_part *part, const struct lost_event *lost)
{
    const struct event *event = &lost->event;
    bool is_last = lost_part_ends_with(part, lost);
    if (event->kind == EVENT_ROOM_DESCRIBED)
        return !is_last || last_in_room(part, lost, EVENT_DESCRIPTION_REMOVED, event->number) != 0;
    if (event->kind == EVENT_ROOM_RENAMED) return !is_last && room_is_private(event->room);
    if (event->kind == EVENT_SETTINGS_SHARED) return !is_last;
    if (is_item_kind(event->kind)) return !is_last && event->files.len > 0;
    struct target erasure = {.kind = EVENT_ACCOUNT_ERASED, .who = event->account};
    if (is_later_kind(event->kind))
        erasure.who = event->sender_id;
    else if (!is_account_kind(event->kind))
        return false;
    return targets_last(&part->targets, erasure) != 0 ||
           (!is_last &&
            (event_kinds[event->kind].body->newest.size != 0 || event->kind == EVENT_SCHEDULE_SET));
}

void lost_event_erase(struct lost_event *lost)
{
    struct shared *erased = event_erase(&lost->event);
    shared_unref(lost->bytes);
    lost->bytes = erased;
    (void)event_decode(&lost->event, shared_slice(erased), NULL);
}

/* `births` has the number with which each room has begun so far. */
static void add(struct lost_part *part, struct shared *bytes, struct targets *births)
{
    struct lost_event *lost = &part->events[part->count];
    const struct event *event = &lost->event;
    if (event_decode(&lost->event, shared_slice(bytes), NULL) != 0) return;
    part->count++;
    lost->bytes = shared_ref(bytes);
    struct target room = {.room = room_id_of(event->room)};
    if (event->kind == EVENT_ROOM_CREATED) targets_set(births, room, event->number);
    lost->birth = targets_last(births, room);
    if (event->kind == EVENT_ROOM_DELETED) targets_set(births, room, event->number);
    targets_add(&part->targets, event, lost->birth);
}

void lost_part_init(struct lost_part *part, struct shared *const *events, size_t count)
{
    struct targets births = {NULL};
    *part = (struct lost_part){.events = mem_new_array(count + 1, sizeof *part->events)};
    for (size_t i = 0; i < count; i++)
        add(part, events[i], &births);
    targets_close(&births);
    for (size_t i = 0; i < part->count; i++) {
        struct lost_event *lost = &part->events[i];
        lost->is_void = is_void(part, lost);
        lost->is_undone = lost->is_void || is_overruled(part, lost);
        if (!lost->event.is_erased && is_erasable(&lost->event) &&
            (lost->is_void || is_replaced(part, lost)))
            lost_event_erase(lost);
    }
}

void lost_part_close(struct lost_part *part)
{
    for (size_t i = 0; i < part->count; i++)
        shared_unref(part->events[i].bytes);
    mem_free(part->events);
    targets_close(&part->targets);
}
