/* The command ids of the last WINDOW_EVENTS events, to find duplicates.
 *
 * The window depends only on the log, so all nodes that have applied the same events have the same
 * one. It is a ring of entries with a hash table; a new event removes the oldest. It grows up to
 * 2^17 entries, which take about 7 MB. For the domain thread.
 */
#pragma once
#include "chat/ids.h"

struct known_command {
    struct command_id id;
    uint64_t number;
    uint64_t content; /* event_content; 0 = its body was erased */
};

struct dedup_slot {
    uint32_t place; /* index in the ring + 1; 0 = free */
    uint32_t hash;  /* lower half of the id's hash */
};

struct dedup {
    struct known_command *ring;
    struct dedup_slot *slots; /* linear probing */
    size_t ring_size, slots_size;
    uint64_t first, last; /* numbers of the oldest and newest event; first > last = empty */
    size_t events_max;    /* WINDOW_EVENTS, smaller in tests */
};

void dedup_init(struct dedup *window, size_t events_max);
void dedup_close(struct dedup *window);
/* Empties the window; the next event must have the number `next`. */
void dedup_reset(struct dedup *window, uint64_t next);
/* `number` must be last + 1. */
void dedup_add(struct dedup *window, uint64_t number, const struct command_id *id,
               uint64_t content);
/* NULL if unknown. */
const struct known_command *dedup_find(const struct dedup *window, const struct command_id *id);
