/* A rate limit for each sender. The leader applies it, by its monotonic clock.
 *
 * A sender may send `burst` messages at once, and then one every window_ms / burst. This is a token
 * bucket. Buckets are not in the log, so a new leader starts with full ones. Full buckets are
 * removed, so memory depends on the senders of the last few windows.
 *
 * A message that is sent again was counted before, perhaps by another leader. When its sender's
 * bucket is empty, it takes a token from a reserve of the same size. Anybody can claim to send a
 * message again, so the reserve refills before the bucket does: over time nobody can send more with
 * it than without. One thread.
 */
#pragma once
#include "chat/ids.h"

struct rate_bucket;

struct rate {
    struct rate_bucket *buckets; /* a uthash */
    uint32_t burst;              /* 0 = no limit */
    uint32_t window_ms;
    uint64_t swept_ms;
};

void rate_init(struct rate *rate, uint32_t burst, uint32_t window_ms);
void rate_close(struct rate *rate);
/* Takes one token and returns 0, or returns the time in ms until there is one. */
uint32_t rate_take(struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms);
/* The same for a message that is sent again: uses the reserve if the bucket is empty. */
uint32_t rate_take_again(struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms);
/* Returns what rate_take or, with `is_again`, rate_take_again would return, but takes no token. */
uint32_t rate_wait(const struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms,
                   bool is_again);
/* Returns a token that was taken. */
void rate_refund(struct rate *rate, const struct sender_id *sender_id);
/* The number of buckets. Some may have become full since the last sweep. */
uint32_t rate_senders(const struct rate *rate);
