/* Splits a long text into messages. Pure. */
#pragma once
#include "base/slice.h"

/* Removes the next message from the front of `rest`, which is valid UTF-8, and returns it. It has
 * at most `code_points_max` characters, and ends with a line or a word if its second half has such
 * an end. Skips messages that would be blank. Returns an empty slice if no message is left. */
struct slice split_next(struct slice *rest, size_t code_points_max);
