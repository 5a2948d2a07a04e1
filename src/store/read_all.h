/* Reads the event store without asking who may see what.
 *
 * Nothing that is read here may reach a client, except an operator. So scripts/check-layers.sh
 * lists the files that may include this header: replication, the message cache, the read models,
 * the push thread, deduplication, shared settings, rooms' ids, backups and offline commands. Others
 * use the checked readers of event_store.h, whose rules for transactions and errors also hold here.
 */
#pragma once
#include "store/event_store.h"

/* Is there anything to delete? A message may have files and no text, or get its text later. */
static inline bool event_has_content(const struct event *event)
{
    return event->body.len > 0 || event->files.len > 0 || is_streamed(event);
}

/* Reads one event, or returns ERR_NOT_FOUND. `bytes`, which may be NULL, is set to its encoded
 * form. */
int event_reader_get(struct event_reader *reader, uint64_t number, struct event *event,
                     struct slice *bytes);

/* Reads up to `limit` events from `number` on, in order. Those that a cut hides come erased, and
 * so do the traces of erased people (traces.h). */
int event_reader_from(struct event_reader *reader, uint64_t number, size_t limit, event_fn on_event,
                      void *owner);

/* Reads encoded events below the number `before`, newest first, without checking them, until on_row
 * returns false. 0 = from the newest on. */
int event_reader_back(struct event_reader *reader, uint64_t before,
                      bool (*on_row)(void *owner, uint64_t number, struct slice bytes),
                      void *owner);

/* The same from `number` on, oldest first. This one stops at a flaw (mend.h). */
int event_reader_rows(struct event_reader *reader, uint64_t number,
                      bool (*on_row)(void *owner, uint64_t number, struct slice bytes),
                      void *owner);

/* Begins the read again. An offline store, which must have no other reader, is mapped anew: so a
 * pass over a long history does not keep all of it in memory. */
int event_reader_renew(struct event_reader *reader);

/* Reads up to `limit` messages of a room before the seq `before_seq`, newest first. 0 = from the
 * newest on. This and the next two functions set event->changes. */
int event_reader_room_before(struct event_reader *reader, struct slice room, uint64_t before_seq,
                             size_t limit, event_fn on_event, void *owner);

/* Reads up to `limit` messages of a room after the number `after`, oldest first. */
int event_reader_room_after(struct event_reader *reader, struct slice room, uint64_t after,
                            size_t limit, event_fn on_event, void *owner);

/* Reads the message with this number. Returns ERR_NOT_FOUND if there is no such event, or if it is
 * not a message. `bytes` may be NULL. */
int event_reader_message(struct event_reader *reader, uint64_t number, struct event *event,
                         struct slice *bytes);

/* Reads a room's state (chat/rooms/room.h). */
int event_reader_room_state(struct event_reader *reader, struct slice room, struct slice *state);

int event_reader_deletions(struct event_reader *reader, struct deletions *deletions);
/* Finds the last settings_shared, or sets `number` to 0. `text` is empty if there is none, or if it
 * is erased: after an import, or while the node still lacks a later one. */
int event_reader_settings(struct event_reader *reader, uint64_t *number, struct slice *text);
/* Has a cut deleted this event's body? event_reader_get, _back and _rows may still return it. */
bool event_reader_hides(struct event_reader *reader, const struct event *event);

typedef bool (*room_fn)(void *owner, const struct chat_room *room);

/* Calls on_room for each room, in any order, until it returns false. Their `last` is NULL. */
int event_reader_rooms(struct event_reader *reader, room_fn on_room, void *owner);
