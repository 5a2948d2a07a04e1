#include "chat/read_model.h"

#include <assert.h>

#include "base/mem.h"
#include "chat/messages/changes.h"

void recent_init(struct recent_messages *recent)
{
    *recent = (struct recent_messages){.next_seq = 1};
}

static void drop_oldest(struct recent_messages *recent)
{
    message_drop(&recent->ring[recent->first]);
    recent->first = (recent->first + 1) % RECENT_MAX;
    recent->count--;
}

void recent_reset(struct recent_messages *recent, uint64_t next_seq)
{
    while (recent->count > 0)
        drop_oldest(recent);
    recent->first = 0;
    recent->next_seq = next_seq;
}

void recent_close(struct recent_messages *recent)
{
    recent_reset(recent, 1);
    mem_free(recent->ring);
    recent->ring = NULL;
}

static void set_changes(struct message *message, struct shared *changes)
{
    struct shared *before = message->changes;
    message->changes = changes;
    message->event.changes = changes == NULL ? slice_make(NULL, 0) : shared_slice(changes);
    shared_unref(before);
}

void message_keep(struct message *message, struct shared *bytes, const struct event *event)
{
    uintptr_t from = (uintptr_t)bytes->bytes;
    uintptr_t room = (uintptr_t)event->room.at; /* all events have a room */
    *message = (struct message){.bytes = shared_ref(bytes), .event = *event};
    if (room < from || room >= from + bytes->len) {
        int rv = event_decode(&message->event, shared_slice(bytes), NULL);
        assert(rv == 0); /* event_encode made the bytes */
        assert(message->event.number == event->number);
    }
    set_changes(message, event->changes.len == 0 ? NULL : shared_copy(event->changes));
}

void message_keep_copy(struct message *message, struct slice bytes, const struct event *event)
{
    struct shared *copy = shared_copy(bytes);
    message_keep(message, copy, event);
    shared_unref(copy);
}

void message_drop(struct message *message)
{
    shared_unref(message->bytes);
    shared_unref(message->changes);
}

struct message message_copy(const struct message *message)
{
    shared_ref(message->bytes);
    if (message->changes != NULL) shared_ref(message->changes);
    return *message;
}

void message_change_thread(struct message *message, const struct event *event)
{
    set_changes(message, changes_apply_to_thread(message->event.changes, event));
}

void recent_change_thread(struct recent_messages *recent, const struct event *event)
{
    for (size_t i = 0; event->thread != 0 && i < recent->count; i++) {
        struct message *message = &recent->ring[(recent->first + i) % RECENT_MAX];
        if (message->event.number == event->thread) message_change_thread(message, event);
    }
}

bool recent_add(struct recent_messages *recent, struct shared *bytes, const struct event *event)
{
    if (event->seq < recent->next_seq) return false;
    assert(event->seq == recent->next_seq);

    if (recent->ring == NULL) recent->ring = mem_new_array(RECENT_MAX, sizeof *recent->ring);
    if (recent->count == RECENT_MAX) drop_oldest(recent);
    message_keep(&recent->ring[(recent->first + recent->count) % RECENT_MAX], bytes, event);
    recent->count++;
    recent->next_seq++;
    return true;
}

const struct message *recent_change(struct recent_messages *recent, const struct event *change)
{
    uint64_t first = recent->next_seq - recent->count;
    if (change->seq < first || change->seq >= recent->next_seq) return NULL;
    struct message *message = &recent->ring[(recent->first + change->seq - first) % RECENT_MAX];
    if (message->event.number != change->about) return NULL;
    set_changes(message, changes_apply(message->event.changes, change));
    return message;
}

bool recent_cut(struct recent_messages *recent, uint64_t gone_seq, uint64_t gone_number)
{
    bool has_changed = false;
    for (size_t i = 0; i < recent->count; i++) {
        struct message *message = &recent->ring[(recent->first + i) % RECENT_MAX];
        const struct event *event = &message->event;
        bool is_cut = event->seq > recent->gone_seq && event->seq <= gone_seq;
        if (is_cut) set_changes(message, shared_copy(changes_of_removed()));
        has_changed |=
            is_cut || (event->about > recent->gone_number && event->about <= gone_number);
        has_changed |= event->thread > recent->gone_number && event->thread <= gone_number;
    }
    recent->gone_seq = gone_seq;
    recent->gone_number = gone_number;
    return has_changed;
}

const struct message *recent_at(const struct recent_messages *recent, size_t place)
{
    assert(place < recent->count);
    return &recent->ring[(recent->first + place) % RECENT_MAX];
}

size_t recent_above(const struct recent_messages *recent, uint64_t number)
{
    size_t place = recent->count;
    while (place > 0 && recent_at(recent, place - 1)->event.number > number)
        place--;
    return place;
}

bool recent_whole(const struct recent_messages *recent)
{
    return recent->next_seq - recent->count == 1;
}
