/* Replaces this node's damaged events (store/mend.h) by copies from other nodes.
 *
 * A round goes through all flaws, and asks one member after another for each, with RPC_EVENTS_ASK.
 * A message gets a placeholder if no member has a copy, or if none has sent one for ten seconds.
 * Later rounds still ask for it. Any other event ends the node once all members have answered that
 * they have no copy.
 */
#pragma once
#include "cluster/net/rpc.h"
#include "store/mend.h"

struct node;

struct mender {             /* only node_mend.c changes it */
    struct mending mending; /* its flaw has the number 0 between rounds */
    bool is_writing;        /* the event store has `mending` */
    size_t asked, lacking;  /* members that were tried for this flaw, and those without a copy */
    uint64_t peer;          /* the member whose response is awaited; 0: none */
    uint64_t requests;      /* sent so far */
    uint64_t due_ms;        /* the deadline of that response, or the start of the next round */
    uint64_t reported;      /* the event that the last report has named; 0: none is damaged */
};

void node_mend_tick(struct node *node, uint64_t now_ms);
/* Takes an RPC_EVENTS. Returns false if it is not the awaited response, or is invalid. */
bool node_mend_heard(struct node *node, const struct rpc_frame *frame);
