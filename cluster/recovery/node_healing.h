/* Keeps what this node has found wrong with its own data, and how far the repair is. Other files
 * do the repairs, and report here. For the domain thread. */
#pragma once
#include "cluster/recovery/healing.h"

struct node;

/* Reports the present state, with whole sentences for an operator. The same report may be repeated
 * at every tick: only a new step is logged. HEALING_DONE stays in the status until the process
 * ends, and HEALING_NONE withdraws the report. */
__attribute__((format(printf, 4, 5))) void node_healing(struct node *node, enum healing_cause cause,
                                                        enum healing_step step, const char *format,
                                                        ...);
/* Adds a step of this or another node to "What happened". */
void node_healing_event(const struct node *node, const char *name, enum healing_cause cause,
                        enum healing_step step);
