/* Which of a room's newest messages were removed. Removed messages do not count as unread.
 *
 * Unread counts are made from seqs (store/read_markers.h), which a removed message keeps. Each room
 * has a bit for each of its newest REMOVALS_MAX messages, so a count takes a few steps, however
 * many people read the room. Older removed messages count. To notice it, somebody must have missed
 * more than REMOVALS_MAX messages.
 *
 * Pure.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum { REMOVALS_MAX = 256 };

struct removals {
    uint64_t gone_seq; /* all messages up to this seq count as removed: deletions.h */
    uint64_t bits[REMOVALS_MAX / 64]; /* the message with this seq: bit seq % REMOVALS_MAX */
};

/* `newest` is the seq of the room's last message. Call it for each new message too, because it
 * gets the bit of an older one. */
void removals_set(struct removals *removals, uint64_t newest, uint64_t seq, bool is_removed);
bool removals_has(const struct removals *removals, uint64_t newest, uint64_t seq);
/* Returns the number of removed messages from this seq on. */
uint64_t removals_from(const struct removals *removals, uint64_t newest, uint64_t seq);
