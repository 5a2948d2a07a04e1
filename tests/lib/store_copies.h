/* Checks that each copy of a store fixture's history has the same accounts and rooms. */
#pragma once
#include "store_fixture.h"

/* Writes the events that the store does not have yet. */
void store_the_rest(struct fixture *fixture);
void has_same_accounts(struct fixture *fixture, const struct chat *other);
/* Stores the rest. Then restarts and rebuilds the store, copies it as another node would, and
 * exports and imports it. An event about an account must be erased exactly if it is replaced. */
void check_all_copies(struct fixture *fixture);
