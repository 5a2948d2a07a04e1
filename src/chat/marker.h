/* The format of a read marker's position (store/read_markers.h).
 *
 * A position can only rise. So to mark messages as unread, it goes back to their seq in its lower
 * bits, and to the next generation in its upper bits. Positions of earlier generations no
 * longer count. Only a cluster with accounts has generations.
 *
 * Three kinds of marker count events instead of a room's messages. Mentions below them are read:
 *
 *   marker_of_all     in all rooms. It is set by "Mark all as read", and when a browser in an open
 *                     cluster gets a name
 *   marker_of_edits   those that edits have added in one room, to messages that may be read already
 *   marker_of_thread  the replies in one thread
 */
#pragma once
#include "base/little_endian.h"
#include "chat/ids.h"

enum { MARKER_SEQ_BITS = 40 };

static inline uint64_t marker_seq(uint64_t position)
{
    return position & ((UINT64_C(1) << MARKER_SEQ_BITS) - 1);
}

/* The position at `seq` in the same generation. */
static inline uint64_t marker_at(uint64_t position, uint64_t seq)
{
    return position - marker_seq(position) + seq;
}

/* The same in the next generation. */
static inline uint64_t marker_back_to(uint64_t position, uint64_t seq)
{
    return marker_at(position, seq) + (UINT64_C(1) << MARKER_SEQ_BITS);
}

static const struct room_key marker_of_all = {{0}};

static inline struct room_key marker_of_edits(struct room_key room)
{
    for (size_t i = 0; i < sizeof room.bytes; i++)
        room.bytes[i] ^= 0xff;
    return room;
}

/* The key is a tag and the number of the thread's first message. */
enum { MARKER_THREAD_TAG = 0x7e54c9 };

static inline struct room_key marker_of_thread(uint64_t thread)
{
    struct room_key key = {{0}};
    little_store((char *)key.bytes,
                 (uint64_t)MARKER_THREAD_TAG << MARKER_SEQ_BITS | marker_seq(thread),
                 sizeof key.bytes);
    return key;
}

static inline bool marker_is_of_thread(const struct room_key *key)
{
    return little_load((const char *)key->bytes, sizeof key->bytes) >> MARKER_SEQ_BITS ==
           MARKER_THREAD_TAG;
}
