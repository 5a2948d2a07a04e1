/* Notices that this node's history is not the cluster's. node_fork.h says what follows.
 *
 * A status heartbeat carries the number and the digest of the newest event. If the digests of an
 * event differ for DIFFERS_MS, the node that a majority contradicts gives way. Without a majority,
 * a follower believes its leader. A node that lacks events notices a difference when the events
 * that it fetches do not continue its own.
 *
 * If even the first event differs, the transport allows no link. The node exits with 3 once most
 * voters have shown that. */
#pragma once
#include "cluster/gossip/heartbeat.h"

/* Call it after each status heartbeat. */
void node_digests_heard(const struct node *node, struct neighbour *from);
void node_digests_tick(struct node *node, uint64_t now_ms);
/* For the transport: the first bytes of the first event's digest, or 0 if that is unknown. */
uint64_t node_origin(void *owner);
