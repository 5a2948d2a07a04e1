/* Can this node do its part? It checks whether it is up to date, whether its disk has room, and
 * whether its log and its event store make progress. It logs each problem. If the node leads, it
 * hands leadership to a healthy voter.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/node.h"

/* The map is low when less than a tenth of it is free. It is full when only a reserve is left, for
 * the events that are acknowledged but not stored yet: a sixteenth, up to STORE_LAG_BYTES_MAX. */
enum { MAP_LOW_PART = 10, MAP_RESERVE_PART = 16 };

/* NOT_YET_READY ---> READY <---> NO_LONGER_READY */
enum readiness { NOT_YET_READY, READY, NO_LONGER_READY };

/* Any of these may follow any other. */
enum disk_room { DISK_HAS_ROOM, DISK_IS_LOW, DISK_IS_FULL };

struct fitness { /* only node_disk.c changes it */
    enum readiness readiness;
    enum disk_room disk;     /* on the file system */
    enum disk_room map;      /* below store.map_size */
    uint64_t free_bytes;     /* on the file system; UINT64_MAX: not measured yet */
    struct store_use store;  /* as last reported; zeros: not yet */
    uint64_t slow_logged_ms; /* when a slow disk was last logged; 0: never */
    unsigned disk_low_tries; /* to hand leadership over since the disk is low */
    uint64_t log_stuck_ms;   /* when a stuck log was last logged; 0: it grows */
    uint64_t store_moved_ms; /* when the event store last reported a commit */
    bool is_store_stuck;
    uint64_t store_handed_ms; /* when a leader with a stuck store last tried to hand over */
};

/* Has this node applied everything but `slack` entries of what its leader has committed? */
bool node_is_up_to_date(const struct node *node, uint64_t slack);
/* Readiness, as it was last reported. */
bool node_is_ready(const struct node *node);
bool node_has_been_ready(const struct node *node);
/* Makes this node not ready, and reports it at once, so that nobody reads a healthy status before
 * the next tick. */
void node_drop_readiness(struct node *node);

/* Do too many voters have a full disk, so that nothing can be committed? */
bool node_lacks_room(const struct node *node);

void node_fitness_tick(struct node *node, uint64_t now_ms);
