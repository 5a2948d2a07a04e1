/* Reads the history in data that `--replace` has moved aside (cli/old_data.h): the events in its
 * store, and then those that are only in its Raft log.
 *
 * Damage is a usual reason for a restore, so this checks the store's file before LMDB reads it. It
 * repairs and changes nothing. One thread.
 */
#pragma once
#include "store/event_store.h"

struct old_history {
    const char *dir; /* the caller's */
    struct event_store *store;
    struct event_meta meta;
};

/* Returns 0, or an error of the store. */
int old_history_open(struct old_history *old, const char *dir, struct errmsg *errmsg);
/* Accepts zeros. */
void old_history_close(struct old_history *old);

typedef void (*old_event_fn)(void *owner, const struct event *event, struct slice bytes);

/* Passes on all readable events after the number `after`, in order. Returns 0 only if those are all
 * that the node had. */
int old_history_read(struct old_history *old, uint64_t after, old_event_fn on_event, void *owner,
                     struct errmsg *errmsg);
