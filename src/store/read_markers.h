/* Read markers: how far each person has read each room.
 *
 * A position is the seq of the first message that a person has not seen. The messages of a room
 * are numbered without gaps, so of 120 messages somebody at 101 has 20 unread, less those that were
 * removed (projections/lines.h). Somebody who opened a room before anybody wrote there is at 1.
 * chat/messages/read_marker.h says how a room is marked as unread, and which markers belong to no
 * room.
 *
 * Positions only rise. To merge two tables, take the higher values of each position. So nodes can
 * exchange positions in any order and as often as they like, and all end up with the same table.
 * That is why positions need neither raft nor the history. A lost position costs nobody a message:
 * a badge is wrong until its owner reads that room again.
 *
 * Anybody can get a new person's id by opening a page without a cookie, so the table is bounded.
 * Each position has a last day, which moves on while its owner reads:
 *
 *   READ_KEPT_NAMELESS_DAYS   the reader has no name
 *   READ_KEPT_FIRST_DAYS      the reader has a name, and has read the room on one day only
 *   READ_KEPT_DAYS            the reader came back on another day
 *
 * After that day the position is dropped. Beyond READ_ROOMS_MAX positions of a person, or
 * READ_BUCKET_MAX in a bucket, the one with the earliest last day is dropped. Beyond
 * READ_VISITORS_MAX in all, that happens in the largest bucket. So thousands of invented ids push
 * out each other, not the people who come back. Days are counted by the time of the newest message,
 * which all nodes agree on.
 *
 * An account's positions last, because without them old mentions would be unread again. Their last
 * day is millennia ahead, and READ_VISITORS_MAX does not apply. At the other limits only markers of
 * single threads are evicted, and projections/read_threads.h replaces them. The others are
 * permanent, as is that of a thread which was marked as unread. Their last day is later than any
 * other's, so they are evicted last. Permanent markers may exceed the limits, up to
 * READ_BUCKET_FULL.
 *
 * A person who logs in for the first time gets the positions of the visitor that their browser was
 * before (markers_ahead).
 *
 * The domain thread owns the table. Other threads look into copies of its buckets, which they
 * share (struct markers_view, node/worker/page_markers.h).
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"
#include "base/shared.h"
#include "chat/messages/read_marker.h"

/* A position as it is in memory, in the file and between nodes, little-endian:
 *
 *   person's id 16 | room's key 8 | seq u64 | last day u32, since 1970 | CRC-32C of the 36 bytes
 */
enum {
    READ_RECORD_SIZE = 40,
    READ_BUCKET_FULL = 50000 /* positions; such a bucket takes no new one unless it can evict */
};

struct chat;

/* Does this record have a valid checksum and seq? */
bool markers_is_sound(const char *record);

struct read_markers {
    struct buf buckets[READ_BUCKETS]; /* records, sorted by person and room */
    uint64_t digests[READ_BUCKETS];   /* equal for equal buckets, on every node */
    bool is_changed[READ_BUCKETS];    /* since the web threads got the last copy */
    size_t count;                     /* positions in all buckets */
    size_t visitors_max;              /* READ_VISITORS_MAX; tests lower it */
    uint32_t day;                     /* of the newest message, since 1970 */
    uint32_t kept_day;                /* positions with an earlier last day are dropped */
    struct buf news; /* records raised by markers_raise; the sender to other nodes empties it */
    struct buf evicted[READ_BUCKETS]; /* accounts' records; markers_offer_evicted empties them */
    struct buf unsaved;               /* records raised in any way; markers_file.h empties it */
};

struct read_markers *markers_new(void);
void markers_free(struct read_markers *markers);

/* Sets the day of the newest message, and that of the trusted date (trusted_date.h). Drops the
 * positions that have ended before both. */
void markers_set_day(struct read_markers *markers, uint32_t day, uint32_t trusted_day);

/* This person has seen all messages of the room before `seq`. A position never falls. */
void markers_raise(struct read_markers *markers, const struct sender_id *sender_id, bool has_name,
                   const struct room_key *room, uint64_t seq);

/* The same for a person with an account. */
void markers_raise_lasting(struct read_markers *markers, const struct sender_id *sender_id,
                           const struct room_key *room, uint64_t seq);

/* This person wrote message `seq` of the room. It counts as seen if all messages before it do. */
void markers_wrote(struct read_markers *markers, const struct sender_id *sender_id,
                   const struct room_key *room, uint64_t seq);

/* Merges records from elsewhere. Leaves out damaged ones and returns their number. */
size_t markers_merge(struct read_markers *markers, struct slice records);

struct evicted_marker { /* of a thread */
    struct sender_id person;
    uint64_t thread, position;
};

/* Calls `take` for each person with evicted markers, and passes those up to position `highest`.
 * They are forgotten if it returns true. It may raise markers. */
void markers_offer_evicted(struct read_markers *markers, uint64_t highest,
                           bool (*take)(void *owner, const struct evicted_marker *all,
                                        size_t count),
                           void *owner);

/* Lowers positions that lie beyond the end of their room, and drops those of rooms that are gone.
 * `end` returns 0 for these, else the seq after the last one. */
void markers_shorten(struct read_markers *markers,
                     uint64_t (*end)(const void *owner, const struct room_key *room),
                     const void *owner);
/* Shortens the table to the rooms of `chat`. After `recover` or `restore`, positions may be ahead
 * of the history, and new messages would count as read. */
void markers_fit(struct read_markers *markers, const struct chat *chat);

/* Drops all positions, also from the file, because they may belong to another history. */
void markers_clear(struct read_markers *markers);

size_t markers_count(const struct read_markers *markers); /* positions */
/* This person's position in the room. 0 = nothing is known. */
uint64_t markers_position(const struct read_markers *markers, const struct sender_id *sender_id,
                          const struct room_key *room);

/* ---- looking, on any thread ---- */

struct markers_view {                     /* what one thread sees of the table */
    struct shared *buckets[READ_BUCKETS]; /* copies; NULL = empty */
};

size_t markers_bucket(const struct sender_id *sender_id);
/* The seqs of all this person's positions, added up. Changes when a position rises. */
uint64_t markers_sum(const struct markers_view *view, const struct sender_id *sender_id);
/* Calls `take` for each position of `sender_id` that is higher than that of `other` in the same
 * room. Returns their number. */
size_t markers_ahead(const struct markers_view *view, const struct sender_id *sender_id,
                     const struct sender_id *other,
                     void (*take)(void *owner, const struct room_key *room, uint64_t seq),
                     void *owner);
/* This person's position in the room. 0 = nothing is known. */
uint64_t markers_up_to(const struct markers_view *view, const struct sender_id *sender_id,
                       const struct room_key *room);
