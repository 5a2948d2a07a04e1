/* Outgoing webhooks: delivers events to the endpoints of endpoints.h, in order and at least once.
 *
 * The leader sends, on one thread. Each endpoint has at most one request in flight, so a slow one
 * delays no other. Requests follow Standard Webhooks 1.0.0:
 *
 *     webhook-id: see webhook_id.h. A rescued event is skipped unless it keeps its id
 *     webhook-timestamp: seconds since 1970
 *     webhook-signature: v1,BASE64 of the HMAC-SHA-256 of "id.timestamp.body" with the key
 *
 * Only a 2xx status counts as delivered. After a failure the event is retried with exponential
 * backoff, or after Retry-After if that is longer. After 410 Gone this leader stops retrying.
 *
 * Each endpoint's cursor goes into the raft log once a second (store/webhook_cursors.h), and a new
 * leader continues there. A copy travels with the read markers (store/read_markers.h). It brings a
 * follower's `webhooks skip` to the leader.
 *
 * The cursor waits, and the endpoint is stuck, while it names a room that is missing or that its
 * bot cannot read, and while it is held (endpoints.h).
 *
 * A new endpoint starts at the moment when a leader first saw it. Its cursor may still be on
 * another node, so the leader waits WEBHOOK_NEW_MS.
 */
#pragma once
#include "store/event_store.h"
#include "store/read_markers.h"
#include "store/webhook_cursors.h"
#include "webhooks/endpoints.h"

enum {
    WEBHOOK_TIMEOUT_MS = 15 * 1000, /* of one request */
    WEBHOOK_BACKOFF_MIN_MS = 1000,
    WEBHOOK_BACKOFF_MAX_MS = 5 * 60 * 1000,
    WEBHOOK_RETRY_AFTER_MAX_S = 24 * 3600,
    WEBHOOK_NEW_MS = 10 * 1000,
    WEBHOOK_STUCK_MS = 20 * 1000 /* events wait this long without progress: the endpoint is stuck */
};

struct accounts;
struct webhooks;

struct webhook_status {
    char name[BOT_NAME_MAX + 1];
    uint64_t next;         /* number of the first event that is not delivered; 0 = not known yet */
    bool is_stuck;         /* every node can tell this from the cursor, not only the leader */
    struct errmsg problem; /* why delivery waits; only the leader knows of a failed request */
};

/* Starts the thread, without endpoints. Returns 0, or another code with the reason. */
int webhooks_start(struct webhooks **out, struct event_store *store, struct errmsg *errmsg);
/* Replaces the endpoints as soon as no request is in flight, and frees `endpoints`. An endpoint
 * with a known name keeps its cursor. Any thread. */
void webhooks_set(struct webhooks *webhooks, struct endpoints *endpoints);
/* Cancels running requests; the next leader sends their events again. */
void webhooks_stop(struct webhooks *webhooks);

/* ---- for the domain thread; `webhooks` is NULL while the node stops ---- */

/* `stored` is the number of the newest event in the event store. Returns whether this node now
 * sends events to an endpoint. */
bool webhooks_update(struct webhooks *webhooks, bool is_leader, uint64_t stored);
/* Keeps a reference to the accounts, for the names of senders. */
void webhooks_set_accounts(struct webhooks *webhooks, struct accounts *accounts);
/* Merges the cursors with those of the log and of other nodes, and adds those to `unsaved` that are
 * ahead of the log. Call it once a second. */
void webhooks_sync(struct webhooks *webhooks, struct read_markers *markers,
                   const struct webhook_cursors *saved, struct webhook_cursors *unsaved);
/* Moves an endpoint's cursor past the event `number`. Works on any node. */
void webhooks_skip(struct webhooks *webhooks, const char *name, uint64_t number);
/* Returns the number of endpoints. */
size_t webhooks_status(struct webhooks *webhooks, struct webhook_status status[ENDPOINTS_MAX]);
