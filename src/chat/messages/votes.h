/* A vote in a poll (poll.h). The body of vote_set lists the chosen options in rising order, such as
 * "1,3". An empty body takes the vote back. The message keeps each choice as a reaction with the
 * option's digit. Pure.
 */
#pragma once
#include "base/buf.h"

enum { POLL_OPTIONS_MAX = 10 };

/* Reads a body. Bit 0 of `chosen` is the first option. Returns false if the body is invalid. */
bool votes_read(unsigned *chosen, struct slice body);
/* Appends the body for these bits. */
void votes_add(struct buf *out, unsigned chosen);

/* The emoji of an option: a keycap from 1 to 10. Place 0 is the first option. */
struct slice votes_digit(size_t place);

static inline bool votes_has(unsigned chosen, size_t place)
{
    return (chosen >> place & 1U) != 0;
}
