/* The format of a read marker's position (store/read_markers.h).
 *
 * A position can only rise. So to mark messages as unread, it goes back to their seq in its lower
 * bits, and to the next generation in its upper bits. Positions of earlier generations no
 * longer count. A marker that has gone back overrules marker_of_all, which cannot go back.
 *
 * Four kinds of marker count events instead of a room's messages. Mentions below them are read:
 *
 *   marker_of_all      in all rooms. It is set by "Mark all as read", and when a browser in an open
 *                      cluster gets a name
 *   marker_of_edits    those that edits have added in one room, to messages that may be read
 *   marker_of_thread   the replies in one thread
 *   marker_of_threads  the replies in a range of threads. It replaces their evicted markers
 *                      (projections/read_threads.h)
 *
 * The marker_of_edits stops at the first unread edit. A later edit that is read gets a
 * marker_of_edit. That is stored like a thread's marker, since no thread has an edit's number.
 *
 * A visitor's page sets the first marker_of_all if its node knows of none. Several pages may do
 * that before gossip arrives, and the highest position wins. So each also leaves a marker_of_start,
 * whose key has that position. If marker_of_all is at the last of these, the first counts instead.
 *
 * A marker_of_name counts events, too. In an open cluster, the mentions of that name below it mean
 * the person, who has taken another name since.
 *
 * Two kinds belong to a bot with an app (api/apps/lease.h). Their keys have its lease's epoch. They
 * are never evicted, and markers_fit drops them, because a new cluster has a new epoch.
 *
 *   MARKER_APP_CURSOR_TAG   the position before which the app has acknowledged everything
 *   MARKER_APP_SEEN_TAG     the newest event that the node of the lease's holder has seen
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

/* Has its owner ever marked something as unread there? */
static inline bool marker_has_gone_back(uint64_t position)
{
    return position != marker_seq(position);
}

/* A message that its sender has marked as unread counts for them, too. */
static inline bool marker_is_back_at(uint64_t position, uint64_t seq)
{
    return marker_has_gone_back(position) && marker_seq(position) == seq;
}

static const struct room_key marker_of_all = {{0}};

static inline struct room_key marker_of_edits(struct room_key room)
{
    for (size_t i = 0; i < sizeof room.bytes; i++)
        room.bytes[i] ^= 0xff;
    return room;
}

static inline struct room_key marker_of_name(uint64_t name_hash)
{
    struct room_key key = {{0}};
    little_store((char *)key.bytes, name_hash, sizeof key.bytes);
    return key;
}

/* These keys are a tag above a number. A thread's number is that of its first message. */
enum {
    MARKER_APP_CURSOR_TAG = 0x7e54c0,
    MARKER_APP_SEEN_TAG = 0x7e54c1,
    MARKER_START_TAG = 0x7e54c2,
    MARKER_THREAD_TAG = 0x7e54c9,
    MARKER_THREADS_TAG = 0x7e54d0, /* plus the level */
    THREAD_LEVELS = 10
};

static inline struct room_key marker_tagged(uint64_t tag, uint64_t number)
{
    struct room_key key = {{0}};
    little_store((char *)key.bytes, tag << MARKER_SEQ_BITS | marker_seq(number), sizeof key.bytes);
    return key;
}

static inline uint64_t marker_tag(const struct room_key *key)
{
    return little_load((const char *)key->bytes, sizeof key->bytes) >> MARKER_SEQ_BITS;
}

static inline uint64_t marker_number(const struct room_key *key)
{
    return marker_seq(little_load((const char *)key->bytes, sizeof key->bytes));
}

static inline struct room_key marker_of_start(uint64_t number)
{
    return marker_tagged(MARKER_START_TAG, number);
}

static inline bool marker_is_of_start(const struct room_key *key)
{
    return marker_tag(key) == MARKER_START_TAG;
}

static inline struct room_key marker_of_thread(uint64_t thread)
{
    return marker_tagged(MARKER_THREAD_TAG, thread);
}

static inline struct room_key marker_of_edit(uint64_t edit)
{
    return marker_of_thread(edit);
}

static inline bool marker_is_of_thread(const struct room_key *key)
{
    return marker_tag(key) == MARKER_THREAD_TAG;
}

/* A range of level 0 is one thread. Each further level joins 8 ranges. */
static inline uint64_t thread_range(uint64_t thread, unsigned level)
{
    return thread >> 3 * level;
}

static inline struct room_key marker_of_threads(uint64_t thread, unsigned level)
{
    return marker_tagged(MARKER_THREADS_TAG + level, thread_range(thread, level));
}

static inline bool marker_is_of_threads(const struct room_key *key)
{
    return marker_tag(key) - MARKER_THREADS_TAG < THREAD_LEVELS;
}
