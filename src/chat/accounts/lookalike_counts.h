/* Counts how many accounts have a name with each look (accounts.c). A look is a hash other than 0.
 *
 * Copies of the table of accounts share the counts. A change copies them, unless the caller has the
 * only reference. NULL has no looks. Pure.
 */
#pragma once
#include "base/shared.h"

/* These ignore the look 0. */
void lookalike_counts_add(struct shared **counts, uint64_t look);
void lookalike_counts_remove(struct shared **counts, uint64_t look);

uint32_t lookalike_counts_get(const struct shared *counts, uint64_t look);
