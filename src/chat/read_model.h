/* The newest messages of a room, in order and without a gap, as pages show them.
 *
 * A message cache is a ring of up to RECENT_MAX messages. The domain thread has one for each room
 * that a page on this node shows. Each web thread has a copy for the rooms of its own pages. The
 * copies share the bytes of the messages. One thread for each cache.
 */
#pragma once
#include "base/limits.h"
#include "chat/event.h"

struct message {                    /* one event, decoded; its slices point into these bytes */
    struct shared *bytes, *changes; /* changes: of event.changes, or NULL */
    struct event event;
};

/* Keeps a reference to `bytes`, which contain the event, and a copy of event->changes. The slices
 * of `event` may point elsewhere, as those of chat_apply do. */
void message_keep(struct message *message, struct shared *bytes, const struct event *event);
/* The same with a copy of `bytes`, such as those that the store lends. */
void message_keep_copy(struct message *message, struct slice bytes, const struct event *event);
/* Releases what message_keep has kept. */
void message_drop(struct message *message);
/* Makes another reference to the same bytes. */
struct message message_copy(const struct message *message);
/* Applies a reply in this message's thread, or its removal. */
void message_change_thread(struct message *message, const struct event *event);

struct recent_messages {
    struct message *ring; /* RECENT_MAX places, allocated at the first message */
    size_t first, count;
    uint64_t next_seq;              /* of the next message; 1 for an empty room */
    uint64_t gone_seq, gone_number; /* as in the room's state; only web threads set them */
};

void recent_init(struct recent_messages *recent);
void recent_close(struct recent_messages *recent);
/* Empties the cache; the next message must have this seq. */
void recent_reset(struct recent_messages *recent, uint64_t next_seq);
/* Adds the next message and keeps a reference to its bytes. Returns false if the cache has had that
 * seq already. A seq above next_seq fails an assertion. */
bool recent_add(struct recent_messages *recent, struct shared *bytes, const struct event *event);
/* If the event has a thread, applies it to that thread's first message, if the cache has it. */
void recent_change_thread(struct recent_messages *recent, const struct event *event);
/* Applies an event that changes a message. Returns the message, or NULL if the cache does not have
 * it. */
const struct message *recent_change(struct recent_messages *recent, const struct event *change);
/* Marks the messages that are gone (deletions.h) as removed. Returns true if that changes one of
 * the cache, or one that they quote. */
bool recent_cut(struct recent_messages *recent, uint64_t gone_seq, uint64_t gone_number);
/* Place 0 is the oldest message that the cache has. */
const struct message *recent_at(const struct recent_messages *recent, size_t place);
/* The place of the first message with a number above `number`, or recent->count. */
size_t recent_above(const struct recent_messages *recent, uint64_t number);
/* Does it have the room's first message? */
bool recent_whole(const struct recent_messages *recent);
