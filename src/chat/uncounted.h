/* Which of a room's newest messages do not count as unread: removed ones, and replies that only a
 * thread shows.
 *
 * Unread counts are made from seqs (store/read_markers.h), which such messages have, too. Each room
 * has a bit for each of its newest UNCOUNTED_MAX messages, so a count takes a few steps, however
 * many people read the room. Older ones count. To notice it, somebody must have missed more than
 * UNCOUNTED_MAX messages.
 *
 * Pure.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum { UNCOUNTED_MAX = 256 };

struct uncounted {
    uint64_t gone_seq;                 /* all messages up to this seq are gone: deletions.h */
    uint64_t bits[UNCOUNTED_MAX / 64]; /* the message with this seq: bit seq % UNCOUNTED_MAX */
};

/* `newest` is the seq of the room's last message. Call it for each new message too, because it
 * gets the bit of an older one. */
void uncounted_set(struct uncounted *uncounted, uint64_t newest, uint64_t seq, bool is_uncounted);
bool uncounted_has(const struct uncounted *uncounted, uint64_t newest, uint64_t seq);
/* Returns the number of such messages from this seq on. */
uint64_t uncounted_from(const struct uncounted *uncounted, uint64_t newest, uint64_t seq);
