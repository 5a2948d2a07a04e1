/* Parses a duration: a whole number and its unit, such as "250ms", "30s", "5m", "12h" or "7d".
 *
 * The caller names the units that it accepts, and checks the range. Pure.
 */
#pragma once
#include "base/slice.h"

enum duration_units {
    DURATION_MS = 1 << 0,
    DURATION_S = 1 << 1,
    DURATION_M = 1 << 2,
    DURATION_H = 1 << 3,
    DURATION_D = 1 << 4,
    DURATION_BARE = 1 << 5, /* a number without a unit is seconds */
    DURATION_ANY = (1 << 6) - 1
};

/* `units` is a set of enum duration_units. Returns false for any other text, and on overflow. */
bool duration_read(uint64_t *ms, struct slice text, unsigned units);
