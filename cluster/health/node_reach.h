/* A leader that cannot reach a running node hands leadership over to a voter that can. Otherwise
 * that node would serve nobody until the link is repaired.
 *
 * The successor must also reach every node that the leader reaches. So each handover is an
 * improvement, and leadership does not flap. If it comes back for another reason, the next attempt
 * waits twice as long.
 *
 * For the domain thread.
 */
#pragma once
#include <stdint.h>

struct node;

struct reach {          /* only node_reach.c changes it */
    uint64_t better_id; /* the voter that reaches more nodes than this one; 0 = none */
    uint64_t since_ms;  /* clock_ms since which this node has led, and that voter was better */
    unsigned attempts;  /* handovers since this node last reached every node that another does */
};

void node_reach_tick(struct node *node, uint64_t now_ms);
