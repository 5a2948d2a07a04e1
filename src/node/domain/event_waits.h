/* Joins that wait until this node has caught up with what their page has already seen.
 *
 * Many pages may join at once when a node has died, and each can claim any event number. So all
 * steps are cheap: joins are in a heap by number and in a list by deadline. At most
 * REACH_WAITING_MAX wait; further ones are returned at once, with `reached` unset. Each page has at
 * most one entry. Domain thread.
 */
#pragma once
#include "node/thread_messages.h"

struct event_waits {
    struct event_wait *waiting;    /* by deadline, the earliest first */
    struct event_wait **by_number; /* a heap, the smallest number first */
    struct event_wait *by_who;     /* a uthash */
    size_t count, size;
};

void event_waits_close(struct event_waits *reach); /* frees the waiting thread messages */

/* Owns the thread message until event_waits_next returns it, after SEEN_HOLD_MS at the latest. */
void event_waits_add(struct event_waits *reach, struct event_wait *msg, uint64_t now_ms);

/* Frees the thread message of a page that has gone, if there is one. */
void event_waits_drop(struct event_waits *reach, const struct waiting_view *view);

/* Removes and returns a thread message that must be answered now, or returns NULL. Sets its
 * `reached`. `number` is that of the newest applied event. */
struct event_wait *event_waits_next(struct event_waits *reach, uint64_t number, uint64_t now_ms);
