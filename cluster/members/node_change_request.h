/* Requests to change the members. Any node takes one, and forwards it to the leader, which carries
 * it out (node_change.h).
 *
 *   RPC_CHANGE         kind u8 | name text | address text | patience ms u32
 *   RPC_CHANGE_REPLY   result u8 | word text | sentence text
 */
#pragma once
#include "cluster/net/rpc.h"

struct change_request;
struct node;

struct change_requests {              /* only node_change_request.c changes it */
    struct change_request *forwarded; /* they wait for the leader's response */
    uint64_t count;                   /* since the process started */
};

void node_requests_tick(struct node *node, uint64_t now_ms);
/* Answers all requests UNKNOWN, and ends the changes, too. */
void node_requests_close(struct node *node);
/* Our link to `peer` is gone. */
void node_requests_link_lost(struct node *node, uint64_t peer);

int node_on_change(struct node *node, const struct rpc_frame *frame);
int node_on_change_reply(struct node *node, const struct rpc_frame *frame);
