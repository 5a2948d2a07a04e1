/* Edits, removals and reactions in the rooms that a web thread shows. */
#include "base/clock.h"
#include "base/mem.h"
#include "live/say.h"
#include "node/worker/rooms_internal.h"
#include "pages/pages.h"

/* Reads a message from the store. Returns false if it is not there. */
static bool read_message(struct rooms *rooms, uint64_t number, struct message *message)
{
    struct event_reader *reader = rooms->thread->reader;
    struct event event;
    struct slice bytes;
    if (event_reader_begin(reader, NULL) != 0) return false;
    bool is_found = event_reader_message(reader, number, &event, &bytes) == 0;
    if (is_found) {
        struct shared *copy = shared_copy(bytes);
        message_keep(message, copy, &event);
        shared_unref(copy);
    }
    event_reader_end(reader);
    return is_found;
}

bool room_find_quoted(void *owner, uint64_t number, struct message *message)
{
    return read_message(owner, number, message);
}

static void send_changed(struct rooms *rooms, struct room *room, const struct message *message)
{
    struct zone_topic *topic;
    DL_FOREACH(room->topics, topic) {
        room_shared_change(topic->topic.shared, message, clock_wall_ms());
        topic_broadcast_updates(&topic->topic, rooms->host, &rooms->scratch);
        room_shared_settle(topic->topic.shared);
        topic_stream_changed(&topic->topic);
    }
}

static const struct message *find_recent(const struct recent_messages *recent, uint64_t number)
{
    for (size_t i = recent->count; i > 0; i--)
        if (recent_at(recent, i - 1)->event.number == number) return recent_at(recent, i - 1);
    return NULL;
}

/* Sends a changed message that is older than the tail, because some pages may show it. Returns
 * false if the store does not have the change yet. */
static bool send_older(struct rooms *rooms, struct room *room, const struct changed *changed)
{
    struct event_reader *reader = rooms->thread->reader;
    struct event_meta meta;
    struct message message;
    if (room->topics == NULL) return true;
    if (event_reader_begin(reader, &meta) != 0) return true;
    event_reader_end(reader);
    if (meta.number < changed->since) return false;
    if (read_message(rooms, changed->number, &message)) {
        send_changed(rooms, room, &message);
        message_drop(&message);
    }
    return true;
}

/* Sends the tail's replies to a message again, because they quote it. */
static void send_replies(struct rooms *rooms, struct room *room, uint64_t number)
{
    for (size_t i = 0; i < room->recent.count; i++) {
        const struct message *message = recent_at(&room->recent, i);
        if (message->event.about == number) send_changed(rooms, room, message);
    }
}

static void tell_removed(const struct room *room, uint64_t number)
{
    const struct zone_topic *topic;
    DL_FOREACH(room->topics, topic)
        say_removed(&topic->topic, number);
}

void room_send_changes(struct rooms *rooms, struct room *room)
{
    size_t left = 0;
    for (size_t i = 0; i < room->changed_count; i++) {
        const struct changed changed = room->changed[i];
        const struct message *message = find_recent(&room->recent, changed.number);
        if (message != NULL)
            send_changed(rooms, room, message);
        else if (!send_older(rooms, room, &changed))
            room->changed[left++] = changed; /* rooms_sweep tries again */
        if (changed.has_new_text) send_replies(rooms, room, changed.number);
        if (changed.is_removed) tell_removed(room, changed.number);
    }
    room->changed_count = left;
}

void room_change(struct room *room, const struct event *event)
{
    bool is_removed = event->kind == EVENT_MESSAGE_REMOVED;
    bool has_new_text = is_removed || event->kind == EVENT_MESSAGE_EDITED;
    recent_change(&room->recent, event);
    for (size_t i = 0; i < room->changed_count; i++) {
        if (room->changed[i].number != event->about) continue;
        room->changed[i].since = event->number;
        room->changed[i].has_new_text |= has_new_text;
        room->changed[i].is_removed |= is_removed;
        return;
    }
    if (room->changed_count == room->changed_size) {
        room->changed_size = room->changed_size == 0 ? 16 : 2 * room->changed_size;
        room->changed = mem_grow(room->changed, room->changed_size * sizeof *room->changed);
    }
    room->changed[room->changed_count++] = (struct changed){.number = event->about,
                                                            .since = event->number,
                                                            .has_new_text = has_new_text,
                                                            .is_removed = is_removed};
}

bool rooms_read(struct rooms *rooms, struct slice name, uint64_t number, struct message *message)
{
    const struct room *room = rooms_find(rooms, name);
    const struct message *recent = room == NULL ? NULL : find_recent(&room->recent, number);
    if (recent != NULL) {
        *message = message_copy(recent);
        return true;
    }
    if (!read_message(rooms, number, message)) return false;
    if (slice_equal(message->event.room, name)) return true;
    message_drop(message);
    return false;
}
