/* Times each change of leader (struct failover in status.h).
 *
 * The new leader measures all steps on its monotonic clock, and sends the result in its status
 * heartbeats for as long as it leads. So every node shows the same figures, also one with a wrong
 * clock, or one that was away during the election.
 *
 * For the domain thread.
 */
#pragma once
#include "cluster/gossip/heartbeat.h"

struct node;

/* Only node_failover.c changes it. Times are in ms, by raft's clock; 0: unknown. */
struct failover_timer {
    int64_t silent_at;    /* the old leader's last message */
    int64_t noticed_at;   /* when this node gave that leader up */
    int64_t elected_at;   /* when this node last became leader */
    uint64_t old_leader;  /* its id; 0: unknown */
    bool is_handover;     /* the old leader has asked this node to take over */
    struct failover last; /* of the last term that this node led */
};

/* Call it at the end of each turn of the loop. */
void node_failover_step(struct node *node);
/* Adds the time since this node heard a leader and, on the leader, how its term began. */
void node_failover_report(const struct node *node, struct heartbeat *heartbeat);
/* Returns the leader that other nodes follow while this node has none, or 0. */
uint64_t node_unreached_leader(const struct node *node);
