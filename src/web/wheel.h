/* Deadlines of many connections with one timer: a ring of lists, one for each tick.
 *
 * Setting and removing a deadline takes constant time. A deadline need not be moved when a
 * connection makes progress: when it comes up, the owner checks what is really due and sets the
 * next one. One web thread.
 */
#pragma once
#include <stdint.h>

enum { WHEEL_TICK_MS = 250, WHEEL_SLOTS = 512 };

struct wheel_node { /* part of its owner; all zeroes = not set */
    struct wheel_node *prev, *next;
    uint64_t tick;
};

struct wheel {
    uint64_t tick; /* all lists up to this one are done */
    struct wheel_node slots[WHEEL_SLOTS];
};

/* `wheel` must not move in memory. */
void wheel_init(struct wheel *wheel, uint64_t now_ms);

/* Sets a deadline, rounded down to a tick, but not before the next one. A deadline beyond the size
 * of the wheel comes up earlier. */
void wheel_set(struct wheel *wheel, struct wheel_node *node, uint64_t at_ms);
/* The same, but keeps an earlier deadline. */
void wheel_set_sooner(struct wheel *wheel, struct wheel_node *node, uint64_t at_ms);
void wheel_remove(struct wheel_node *node);

/* Removes and returns a node whose time has come, or NULL. */
struct wheel_node *wheel_pop(struct wheel *wheel, uint64_t now_ms);
