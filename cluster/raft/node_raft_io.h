/* Sends raft's messages to other nodes and receives theirs. They have links of their own, so that a
 * large message does not delay the status heartbeats that show that this node is up. raft_uv only
 * writes the disk.
 */
#pragma once
#include <raft/uv.h>

#include "base/buf.h"

struct node;

struct raft_messages {    /* only node_raft_io.c changes it */
    raft_io_recv_cb take; /* raft's; NULL until raft starts */
    struct buf head;      /* of the message that is being sent */
    struct raft_uv_transport null_transport;
    struct raft_io real; /* raft_uv's own functions */
};

/* raft_uv needs a transport, even if it only writes the disk. */
struct raft_uv_transport null_transport(void);

void node_raft_io_open(struct node *node);
/* Initialises node->io: raft_uv for the disk, our links for messages. Returns 0 or a raft error. */
int node_raft_io_init(struct node *node, const char *path);
