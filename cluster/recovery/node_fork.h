/* Saves what only this node has, before raft cuts it from the log or a healing deletes it. The
 * rescue then sends it (node_rescue.h). There are two cases.
 *
 * The log's end. The node does not know whether its last entries were committed. A cut of them is
 * ordinary if a leader has replaced them in the next terms, because that leader had all committed
 * entries. Nobody has seen them then, and a webhook has repeated its message under a new id. But
 * after a jump of the term (node_doubt.h), the node applies them to a copy of its chat and saves
 * the events. It starts again, which drops its read markers, and then allows the cut.
 *
 * A fork. The node has committed entries or events that its cluster lacks. It heals with the cause
 * `fork` (node_rejoin.h), and does not know yet where the histories part. So it saves its last
 * events and those of its log, and shows the members the first of them. If their history has
 * another one there, it saves more. They admit it only when RESCUE has all that they lack.
 *
 * The node exits with 3 and keeps its data if it may not heal, or if even the first event differs.
 * For the domain thread, which it blocks.
 */
#pragma once
#include <raft.h>

#include "cluster/members/membership.h"

struct node;

struct forking {             /* only node_fork.c changes it */
    struct log_end examined; /* a log that ends here has nothing more to save */
    uint64_t saved_events;   /* of the old history's end, while it heals; 0: none */
    uint64_t saved_ms;       /* clock_ms */
};

/* Call it at the start, before the node asks anybody. */
void node_fork_start(struct node *node);
/* Returns false if raft must not get this message, because it would cut entries that count. */
bool node_fork_allows(struct node *node, const struct raft_message *message);

/* This node's history is not its cluster's. Begins to heal and returns, or ends the process like
 * node_fatal_data. `has_own_log` is false if raft has already taken the cluster's entries. */
void node_forked(struct node *node, bool has_own_log, const char *reason);
/* The members do not admit this healing node, because of its former history. Saves more of that,
 * or ends the process. */
void node_fork_refused(struct node *node, const struct membership_response *response);
