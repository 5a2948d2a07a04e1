/* Reads events for another node that lacks them (backfill.h), on libuv's pool, so that the domain
 * thread never waits for the disk.
 *
 * There is one read at a time for each peer, and at most BACKFILL_READS_MAX in all. Further
 * requests are answered BUSY. If an event cannot be read, the response is DAMAGED. The store
 * itself reports the damage. A placeholder (store/mend.h) is sent like any event.
 */
#pragma once
#include <uv.h>

#include "cluster/replicate/backfill.h"
#include "store/event_store.h"

enum { BACKFILL_READS_MAX = 4 };

struct backfill_read_handler {
    void *owner;
    /* Sends the body of an RPC_EVENTS, which is borrowed. */
    void (*reply)(void *owner, uint64_t peer, uint64_t request, struct slice body);
};

struct backfill_read;

struct backfill_read *backfill_read_new(uv_loop_t *loop, struct event_store *store,
                                        const struct backfill_read_handler *handler);
/* Takes the body of an RPC_EVENTS_ASK. Returns 0 or ERR_FORMAT. */
int backfill_read_ask(struct backfill_read *reads, uint64_t peer, uint64_t request,
                      struct slice body);
uint64_t backfill_read_events(const struct backfill_read *reads); /* sent so far */
/* Sends no more answers. When the reads have ended, frees everything and calls on_stopped. */
void backfill_read_stop(struct backfill_read *reads, void (*on_stopped)(void *owner), void *owner);
