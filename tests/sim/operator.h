/* The people who run a simulated cluster. They change its members with the requests that `livetea
 * members` makes, start what has stopped, and do what a node says when it refuses to start. */
#pragma once
#include "simulation.h"

/* Sends a request about this computer to some member. Returns false if none is up. */
bool operator_ask(struct simulation *simulation, enum change_kind kind, unsigned place);
/* Asks until it is done, for at most `for_ms`. */
bool operator_change(struct simulation *simulation, enum change_kind kind, unsigned place,
                     uint64_t for_ms);
/* Takes the list of members from the leader. */
void operator_look(struct simulation *simulation);
unsigned operator_count(const struct simulation *simulation);

/* Adds an empty computer as a voter. */
void operator_grow(struct simulation *simulation);
/* Removes a member for good, and switches its computer off. */
void operator_shrink(struct simulation *simulation, unsigned place);
/* Replaces a node whose data is lost or useless: removes the member, empties its directory, and
 * lets it join. This is what data_dir_rejoin_words says. */
void operator_rejoin(struct simulation *simulation, unsigned place);
/* Starts every node that should be up, and repeats requests that led to nothing. A node that exited
 * with code 3 has to rejoin, except in a random run in which it should have healed. */
void operator_tend(struct simulation *simulation);
/* Runs `livetea go-on` on this computer. Returns false if its node refuses. */
bool operator_go_on(struct computer *computer);
/* In seeds that use go-on, does that for each node that waits, and lets the nodes run. */
void operator_end_waits(struct simulation *simulation);
/* Asks some node for a backup. It must have everything that was acknowledged before. */
void operator_backup(struct simulation *simulation);
