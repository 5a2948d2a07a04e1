/* Reads the messages of a thread, or a room's pinned ones. The caller may read the room.
 *
 * Call these between event_reader_begin and event_reader_end, on any thread. They return 0 or an
 * error of the reader.
 */
#pragma once
#include "chat/messages/changes.h"
#include "store/event_store.h"

struct message_numbers { /* in ascending order; event_reader_one reads the messages */
    size_t count;
    uint64_t all[1 + REPLIES_MAX];
};

/* Lists the first message and the replies of the thread that has the message `number`. Returns
 * ERR_NOT_FOUND unless the room has that message. */
int threads_list(struct message_numbers *out, struct event_reader *reader,
                 const struct room_access *room, uint64_t number);
int threads_list_pins(struct message_numbers *out, struct event_reader *reader,
                      const struct room_access *room);
