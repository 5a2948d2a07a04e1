/* A model of who is in which private room. A second, simple implementation of those rules, for the
 * checker. A deactivated person stays a member, but an erased one does not. The model does not
 * judge who may manage a room. */
#pragma once
#include "checker.h"

/* Applies the events in order, and reports those that break a rule. Returns the members after each
 * event, by its number. The caller frees them. */
struct checker_readers *rooms_replay(struct checker *checker, const struct checker_line *lines,
                                     size_t count);

/* Compares whom a node let read after event `number` with the members at that time. */
void rooms_compare(struct checker *checker, const struct checker_readers *members, unsigned node,
                   uint64_t number, const struct checker_readers *readers);
