/* Missing events. A node that was away for long may find that the log no longer has all of them. It
 * then fetches them from other nodes, and every node answers such requests.
 *
 * fsm.h finds the gap, and backfill.h and backfill_read.h decide what to request and to answer.
 * This file connects them to the node, and logs the progress.
 */
#pragma once
#include "cluster/net/rpc.h"
#include "cluster/status.h"

struct node;

struct gap { /* only node_gap.c changes it */
    struct backfill *backfill;
    struct backfill_read *reader; /* reads events for other nodes; NULL once stopped */
    bool is_open;                 /* this node lacks events */
    uint64_t from;                /* the last event before the gap */
    uint64_t goal;                /* the last event that backfill was asked for; 0: none */
    uint64_t opened_ms;
    uint64_t logged_ms; /* when progress was last logged */
    uint64_t rejected;  /* the last event that did not continue this node's history; 0: none */
};

void node_gap_start(struct node *node);
/* Ends the reader, which may take a moment, and then calls on_stopped. */
void node_gap_stop(struct node *node, void (*on_stopped)(void *owner));

void node_gap_changed(void *owner); /* the FSM's on_gap */
void node_gap_tick(struct node *node, uint64_t now_ms);
void node_gap_status(const struct node *node, struct cluster_status *status);

int node_on_events_ask(struct node *node, const struct rpc_frame *frame);
int node_on_events(struct node *node, const struct rpc_frame *frame);
