/* A model of the accounts and their permissions. A second, simple implementation of
 * those rules, for the checker. Nothing expires here, because a run is too short for that. */
#pragma once
#include "checker.h"

/* Applies the events in order, and reports those that break a rule. Returns the state that each
 * line about a person must have, by its place. The caller frees it. */
uint64_t *people_replay(struct checker *checker, const struct checker_line *lines, size_t count);
