/* Removes the texts of removed messages from raft's log.
 *
 * The log keeps entries for the other nodes. In a quiet chat that can take years, because raft
 * deletes a file of its log only once the file is complete and a snapshot covers it. So
 * WIPE_AFTER_MS after a message was removed, or after the start, each node lets raft write a
 * snapshot, which completes the file, and another one after the next entry, which deletes it. If
 * nobody writes, a barrier (barrier.h) is that entry.
 *
 * A member that was away meanwhile may find the log too short. It then fetches the events, as after
 * any long absence (node_gap.h).
 */
#pragma once
#include "cluster/requests.h"

struct node;

struct log_wipe {
    uint64_t due_ms; /* of the next step; 0: the log has no text of a removed message */
    uint64_t goal;   /* entries up to here must leave the disk; 0: not determined yet */
    bool is_late;    /* another message was removed after `goal` was determined */
    bool wants_snapshot;
    bool is_asking; /* for a barrier */
    struct barrier_request barrier;
};

/* Call it after raft has started. */
void node_wipe_start(struct node *node);
/* An event has removed a message. */
void node_wipe_plan(struct node *node);
void node_wipe_tick(struct node *node, uint64_t now_ms);
