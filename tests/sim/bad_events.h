/* Bad bits in single events of a node's store, and the checks that they were repaired. */
#pragma once
#include "simulation.h"

/* Flips a bit of this event at a running node. Returns false if the node cannot read the event. */
bool bad_events_flip(struct computer *victim, uint64_t number);
/* The random fault. */
void bad_events_strike(struct computer *victim);
/* Does this computer's disk have an event that a fault has damaged? A placeholder is not one. */
bool bad_events_are_on_disk(const struct computer *computer);
/* Has a fault damaged this event, and does no voter with usable data have a sound copy? */
bool bad_events_is_destroyed(struct simulation *simulation, uint64_t number);
/* Is there such an event? */
bool bad_events_lack_a_copy(struct simulation *simulation);
/* Call it at rest. Complains if a store is still damaged, or has an erased text again. */
void bad_events_check(struct simulation *simulation);
