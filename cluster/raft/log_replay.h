/* Turns the end of a Raft log on disk into events, as if all its entries were committed. A node
 * acknowledges a command before its event is in the store, so only the log may have the last ones.
 * Changes nothing on disk. Blocks.
 */
#pragma once
#include "chat/chat.h"

struct event_meta;
struct log_check_found;

struct log_replay {
    struct chat *chat; /* has the events of all entries up to `index`, and takes the later ones */
    uint64_t index;    /* of the last entry that was read */
    /* Gets a reference to the event's bytes. event->index is its entry. */
    void (*on_event)(void *owner, const struct event *event, struct shared *bytes);
    void *owner;
    struct errmsg *errmsg;
};

/* Returns the last entry whose events a store with these marks has. The log may begin after the
 * snapshot. If the store has all of the snapshot's events, the entries in between made none. */
uint64_t log_replay_start(const struct log_check_found *log, const struct event_meta *meta);

/* Stops at the end of the log, or at an entry that it cannot read. Returns 0, ERR_IO, ERR_TOO_LARGE
 * for an entry of a newer release, or ERR_CLOSED if the log continues from events that the chat
 * lacks. */
int log_replay(struct log_replay *replay, const char *raft_dir);
