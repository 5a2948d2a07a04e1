/* Opens raft, checks its log, and handles what the guard and the FSM report. */
#pragma once
#include <stdbool.h>

struct node;

void node_raft_start(struct node *node, bool must_bootstrap);
void node_raft_close(struct node *node, void (*on_closed)(struct node *node));
/* Keeps raft's log and messages within their limits in bytes. */
void node_bound_log(struct node *node);
