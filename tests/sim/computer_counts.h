/* The projections of simulated computers. They run only if the simulation has an oracle. */
#pragma once
#include "computer.h"

/* These are for the computer's process. */
void computer_counts_start(struct computer *computer);
/* The oracle gets each event from the first node that applies it. */
void computer_counts_event(struct computer *computer, const struct event *event);
void computer_counts_stored(struct computer *computer);

/* For a cluster at rest. People read at any node, their markers spread, and then each member's
 * counts must be the oracle's. */
bool simulation_check_counts(struct simulation *simulation, struct errmsg *errmsg);
