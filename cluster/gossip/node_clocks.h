/* Wall clocks: the time of new messages, and how far other nodes' clocks are from ours
 * (wall_clock.h). */
#pragma once
#include <stdbool.h>

#include "cluster/gossip/wall_clock.h"

struct node;

struct clocks { /* only node_clocks.c changes it */
    struct wall_clock wall;
    uint64_t disbelieved_log_ms; /* when it was last logged that ours is not believed */
    uint64_t future_log_ms;      /* when a message from the future was last logged */
};

/* Returns the time for messages that are proposed now. */
int64_t node_message_time(struct node *node, uint64_t now_ms);
/* Sets *ahead_ms to the node's wall clock minus ours. Returns false if it is unknown. */
bool node_clock_ahead(const struct node *node, uint64_t id, int64_t *ahead_ms);
/* Notices a jump of our clock, even if nobody writes. */
void node_check_clock(struct node *node, uint64_t now_ms);
