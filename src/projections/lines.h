/* The projection of lines: one bit for each message that counts as unread in its room.
 *
 * A reply that only a thread shows does not count, nor does a removed or deleted message. The
 * projections lag behind the newest events, so a seq after the room's end is not known yet.
 *
 * Each line is also among those of its sender, because it does not count for them.
 */
#pragma once
#include "projections/projections.h"

/* The number of lines from this seq on. `sender` may be ANYBODY. */
uint64_t lines_count(const struct projections *projections, uint64_t room, uint64_t sender,
                     uint64_t seq);
/* The first seq from this one on that counts, or that is not known yet. */
uint64_t lines_next(const struct projections *projections, uint64_t room, uint64_t seq);
bool lines_has(const struct projections *projections, uint64_t room, uint64_t sender, uint64_t seq);
bool lines_any(const struct projections *projections, uint64_t room);
