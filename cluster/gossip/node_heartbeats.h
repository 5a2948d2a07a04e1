/* Sends this node's status heartbeats and presence to the others, and notices who falls silent
 * (heartbeat.h). */
#pragma once
#include "cluster/gossip/heartbeat.h"
#include "cluster/net/rpc.h"

struct node;

struct own_status {   /* only node_heartbeats.c changes it */
    uint64_t sent_ms; /* when the last status heartbeat was sent */
    uint64_t browsers, disk_bytes;
};

struct heartbeat node_own_heartbeat(const struct node *node);
void node_heartbeats_tick(struct node *node, uint64_t now_ms);
/* Sends a status heartbeat at once, because the other node drops our raft messages until it has
 * one. */
void node_greet(struct node *node, uint64_t peer);
int node_on_heartbeat(struct node *node, const struct rpc_frame *frame);
