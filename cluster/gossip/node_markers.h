/* Exchanges read markers with other nodes; marker_sync.h decides when. */
#pragma once
#include "cluster/net/rpc.h"

struct node;

void node_markers_tick(struct node *node, uint64_t now_ms);
/* Our link to `peer` is up. Messages may have been lost, so begin again. */
void node_markers_linked(struct node *node, uint64_t peer);
int node_on_markers_ask(struct node *node, const struct rpc_frame *frame);
int node_on_markers(struct node *node, const struct rpc_frame *frame);
