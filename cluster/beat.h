/* Beats: each node sends its status to all others four times a second, which also shows that it is
 * alive.
 *
 * A node counts as away if its last beat is older than BEAT_AWAY_MS. If its link to us is gone and
 * it refuses new connections, it counts as away at once.
 *
 * Beats also measure the round trip. Each carries the sender's clock (`sent`). The other node's
 * next beat returns it (`echo`), with the time that it waited there (`held`).
 *
 *   beat   number u64 | applied index u64 | term u64 | leader u64 | state u8 | flags u8
 *          | browsers u64 | disk bytes u64 | uptime ms u64
 *          | sent ns u64 | echo ns u64 (0 = none) | held ns u64 | version text | http url text
 *          | newest format u8 | format u8 | digest of the event `number` 16 | stored index u64
 *          | your term u64 | your stored index u64 | wall clock ms u64
 *          | hears u8, then a raft id u64 each
 *
 * Release 0.1.0 ends after the two texts. New fields go to the end.
 *
 * Does not depend on raft or libuv. For the domain thread.
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"
#include "chat/ids.h"
#include "cluster/node_problems.h"
#include "cluster/reads_exchange.h"

enum { BEAT_EVERY_MS = 250, BEAT_AWAY_MS = 1000 };
enum { /* flags; release 0.2.0 ignores those after BEAT_COPIED */
       BEAT_READY = 1,
       BEAT_CATCHING_UP = 2,
       BEAT_DISK_FULL = 4, /* no room for anything new, on the disk or in the map */
       BEAT_COPIED = 8,
       BEAT_MAP_LOW = 16,
       BEAT_MAP_FULL = 32,
       BEAT_DISK_SLOW = 64,
       BEAT_HAS_RIVAL = 128
};

/* How far a node's log was on disk. It must never be behind that again. Zeros: unknown. */
struct progress_mark {
    uint64_t term, stored;
};

struct beat { /* a node's status */
    uint64_t number, applied_index, term, leader;
    uint8_t state; /* raft's number: 1 follower, 2 candidate, 3 leader */
    uint8_t flags;
    uint64_t browsers, disk_bytes, uptime_ms;
    char version[16];
    char http[URL_MAX + 1];
    bool is_short;         /* sent by release 0.1.0, which leaves out everything below */
    uint8_t formats_max;   /* the newest data format that its program can read; 1 if is_short */
    uint8_t format;        /* the data format that it writes */
    struct digest digest;  /* of the event `number`; zero if there is none */
    uint64_t stored_index; /* committed entries up to here are on its disk */
    int64_t wall_ms;       /* its wall clock; 0 = unknown */
    uint8_t hears_count;
    uint64_t hears[2 * MEMBERS_MAX]; /* the nodes whose beats reach it */
};

struct neighbour { /* what we know of another node */
    uint64_t id;
    char name[NODE_NAME_MAX + 1];
    char address[ADDRESS_MAX + 1]; /* host:port */
    bool is_known;                 /* we have had a beat from it since this process started */
    bool is_away;
    uint64_t heard_ms; /* clock_ms of its last beat; before the first one: when we began to wait */
    struct beat last;
    double rtt_ms;                 /* NaN = not measured */
    uint64_t their_ns;             /* its clock in its last beat, for the echo */
    uint64_t received_ns;          /* our clock when that beat arrived */
    struct progress_mark recalled; /* how far our log was, according to its last beat */
    struct {                       /* its newest event, which we will compare with ours */
        uint64_t number;           /* 0 = none */
        struct digest digest;
    } compared;
    uint64_t first_raft_ms;    /* clock_ms of its first raft message before any beat; 0 = none */
    uint64_t asked_ms;         /* clock_ms of our last question about a refused link; 0 = none */
    uint64_t differs_at;       /* number of an event that differs from ours; 0 = none */
    uint64_t differs_since_ms; /* clock_ms */
    struct reads_peer reads;
    struct sight sight; /* only node_problems.c changes it */
    bool is_form_heard; /* form_state is known */
    int form_state;     /* enum data_dir_state */
};

struct beats {
    struct neighbour neighbours[2 * MEMBERS_MAX]; /* a removed member may stay for a moment */
    size_t count;
};

/* Returns the existing entry if the id is known, or NULL if the table is full. */
struct neighbour *beats_add(struct beats *beats, uint64_t id, const char *name, const char *address,
                            uint64_t now_ms);
/* Starts to wait for beats, so that silence before now does not count. */
void beats_begin(struct beats *beats, uint64_t now_ms);
/* Invalidates pointers into the table. Does nothing if the id is unknown. */
void beats_remove(struct beats *beats, uint64_t id);
/* These return NULL if the node is unknown. */
struct neighbour *beats_find(struct beats *beats, uint64_t id);
const struct neighbour *beats_know(const struct beats *beats, uint64_t id);
const struct neighbour *beats_named(const struct beats *beats, const char *name);

static inline bool neighbour_is_up(const struct neighbour *neighbour)
{
    return neighbour->is_known && !neighbour->is_away;
}

/* `reached` is how far the log of `to` was, as far as we remember. */
void beat_encode(struct buf *out, const struct beat *mine, const struct neighbour *to,
                 const struct progress_mark *reached, uint64_t now_ns);
/* Returns 0, or ERR_FORMAT without changing anything. */
int beat_decode(struct neighbour *from, struct slice body, uint64_t now_ns);

/* Does it count as away? `is_gone` means that there is no link from it, and that it refuses
 * connections. */
bool neighbour_silent(const struct neighbour *neighbour, bool is_gone, uint64_t now_ms);
