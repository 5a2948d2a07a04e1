/* Fetches missing events from any node that has them.
 *
 *   IDLE ---- backfill_want ----> WANTING <----> waits for a response, for a peer that has more
 *     ^                              |           events than we, or for the event store
 *     +-------- goal reached --------+
 *
 * There is one request at a time. The first bytes of a response say where it ends, so the next
 * request leaves at once, and the peer reads while this node still takes in the response.
 *
 * A peer need not lead or be up to date. If it is silent, says that its events are damaged, or
 * sends events that do not continue the history, it gets no request for BACKFILL_SHUN_MS. If it is
 * busy or has no more events, the pause is BACKFILL_PAUSE_MS.
 *
 * Requests begin with BACKFILL_BYTES_FIRST. The size doubles after each quick answer, and halves
 * after one that takes longer than BACKFILL_SLOW_MS. Otherwise the events would delay the status
 * heartbeats on a slow line, and the peer would seem to be away.
 *
 * If too many bytes wait for the event store (backfill_lag), there are no requests. A fetch may
 * end at any event, even because the process ends: the next start continues after the last one
 * stored.
 *
 *   RPC_EVENTS_ASK   from u64 | up to u64 | bytes u32
 *   RPC_EVENTS       status u8 (enum backfill_status) | from u64 | last event of the sender u64
 *                    | count u32 | for each: length u32, an event with its own checksum
 *
 * With BACKFILL_OK there is at least one event, otherwise none.
 *
 * Does not depend on raft or libuv. For the domain thread.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/slice.h"

enum {
    BACKFILL_SHUN_MS = 5000,
    BACKFILL_PAUSE_MS = 100,
    BACKFILL_SLOW_MS = 250,
    BACKFILL_BYTES_FIRST = 64 * 1024, /* of events in the first answer */
    BACKFILL_BYTES_MIN = 8 * 1024,    /* the least; 256 kbit/s are enough for it */
    BACKFILL_PEERS_MAX = 2 * MEMBERS_MAX
};

enum backfill_status {
    BACKFILL_OK,
    BACKFILL_NONE,   /* the peer does not have these events yet */
    BACKFILL_BUSY,   /* it has too many requests */
    BACKFILL_DAMAGED /* it cannot read its own events */
};

struct backfill_peer {
    uint64_t id;     /* not 0 */
    uint64_t number; /* its newest event, by its last status heartbeat */
    bool is_up;
};

struct backfill_handler {
    void *owner;
    /* Sends RPC_EVENTS_ASK. Returns false if there is no link. */
    bool (*ask)(void *owner, uint64_t peer, uint64_t request, uint64_t from, uint64_t up_to,
                uint32_t bytes);
    /* Takes the next event. Returns 0, or an ERR_ code if it does not continue the history. */
    int (*on_event)(void *owner, struct slice bytes, struct errmsg *errmsg);
    /* Called after the last event of each response. */
    void (*on_chunk)(void *owner);
    /* The peer gets no request for BACKFILL_SHUN_MS. */
    void (*on_shunned)(void *owner, uint64_t peer, const char *why);
};

struct backfill;

/* The first request has the id last_id + 1. */
struct backfill *backfill_new(uint64_t last_id, const struct backfill_handler *handler);
void backfill_free(struct backfill *backfill);

/* Events from number + 1 to `goal` are missing; none are if goal <= number. Fetching begins with
 * the next tick. on_event may call this. */
void backfill_want(struct backfill *backfill, uint64_t number, uint64_t goal, uint64_t now_ms);
/* Call it about every 50 ms, with at most BACKFILL_PEERS_MAX peers. */
void backfill_tick(struct backfill *backfill, const struct backfill_peer *peers, size_t peers_count,
                   uint64_t now_ms);
/* Bytes of events that the event store has not written yet. Above BACKFILL_LAG_MAX there are no
 * requests. */
void backfill_lag(struct backfill *backfill, size_t bytes, uint64_t now_ms);
/* Takes the body of an RPC_EVENTS. Returns 0, or ERR_FORMAT if it is damaged. */
int backfill_heard(struct backfill *backfill, uint64_t peer, uint64_t request, struct slice body,
                   uint64_t now_ms);

struct backfill_progress {
    uint64_t peer;              /* the node that sends events now; 0: none */
    uint64_t events_per_second; /* over the last seconds */
    uint64_t events;            /* fetched since the process started */
};

struct backfill_progress backfill_progress(const struct backfill *backfill, uint64_t now_ms);

/* ---- the frames ---- */

void backfill_ask_encode(struct buf *out, uint64_t from, uint64_t up_to, uint32_t bytes);
int backfill_ask_decode(struct slice body, uint64_t *from, uint64_t *up_to, uint32_t *bytes);

enum { BACKFILL_HEAD_SIZE = 1 + 8 + 8 + 4 };

struct backfill_head { /* the first fields of an RPC_EVENTS */
    enum backfill_status status;
    uint64_t from, last;
    uint32_t count;
};

void backfill_head_encode(char out[BACKFILL_HEAD_SIZE], const struct backfill_head *head);
/* Checks that the body has all its events, and sets `events` to them. Returns 0 or ERR_FORMAT. */
int backfill_head_decode(struct backfill_head *head, struct slice body, struct slice *events);
/* Removes the first event from `events` and returns it. */
struct slice backfill_event_take(struct slice *events);
