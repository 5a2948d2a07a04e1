/* A bucket is stored as the time at which it will be full again. Taking a token moves that time by
 * what one token needs to grow. If it would then be more than a whole bucket ahead, there is no
 * token. With the reserve it may be two buckets ahead.
 */
#include "chat/rate.h"

#include "base/hash_table.h"
#include "base/mem.h"

struct rate_bucket {
    struct sender_id sender_id;
    uint64_t full_us;
    UT_hash_handle hh;
};

void rate_init(struct rate *rate, uint32_t burst, uint32_t window_ms)
{
    *rate = (struct rate){.burst = burst, .window_ms = window_ms};
}

static void drop(struct rate *rate, struct rate_bucket *bucket)
{
    HASH_DEL(rate->buckets, bucket);
    mem_free(bucket);
}

void rate_close(struct rate *rate)
{
    struct rate_bucket *bucket;
    struct rate_bucket *next;
    HASH_ITER(hh, rate->buckets, bucket, next)
        drop(rate, bucket);
    rate->buckets = NULL;
}

static void sweep(struct rate *rate, uint64_t now_ms)
{
    struct rate_bucket *bucket;
    struct rate_bucket *next;
    HASH_ITER(hh, rate->buckets, bucket, next)
        if (bucket->full_us <= now_ms * 1000) drop(rate, bucket);
    rate->swept_ms = now_ms;
}

static struct rate_bucket *find(const struct rate *rate, const struct sender_id *sender_id)
{
    struct rate_bucket *bucket = NULL;
    HASH_FIND(hh, rate->buckets, sender_id, sizeof *sender_id, bucket);
    return bucket;
}

static uint64_t token_us(const struct rate *rate)
{
    return (uint64_t)rate->window_ms * 1000 / rate->burst;
}

/* Returns 0 if taking a token leaves the bucket at most `buckets_max` times its size away from
 * full. Otherwise returns the time in ms until it does. A NULL bucket is full. */
static uint32_t wait_for(const struct rate *rate, const struct rate_bucket *bucket, uint64_t now_ms,
                         uint64_t buckets_max)
{
    if (bucket == NULL || bucket->full_us < now_ms * 1000) return 0;
    uint64_t ahead_us = bucket->full_us - now_ms * 1000 + token_us(rate);
    uint64_t ahead_us_max = token_us(rate) * rate->burst * buckets_max;
    return ahead_us > ahead_us_max ? (uint32_t)((ahead_us - ahead_us_max + 999) / 1000) : 0;
}

static uint32_t take(struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms,
                     uint64_t buckets_max)
{
    if (rate->burst == 0 || rate->window_ms == 0) return 0;
    if (now_ms - rate->swept_ms >= rate->window_ms) sweep(rate, now_ms);

    struct rate_bucket *bucket = find(rate, sender_id);
    uint32_t wait_ms = wait_for(rate, bucket, now_ms, buckets_max);
    if (wait_ms > 0) return wait_ms;
    if (bucket == NULL) {
        bucket = mem_new(sizeof *bucket);
        bucket->sender_id = *sender_id;
        HASH_ADD(hh, rate->buckets, sender_id, sizeof bucket->sender_id, bucket);
    }
    if (bucket->full_us < now_ms * 1000) bucket->full_us = now_ms * 1000;
    bucket->full_us += token_us(rate);
    return 0;
}

uint32_t rate_wait(const struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms,
                   bool is_again)
{
    return wait_for(rate, find(rate, sender_id), now_ms, is_again ? 2 : 1);
}

uint32_t rate_take(struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms)
{
    return take(rate, sender_id, now_ms, 1);
}

uint32_t rate_take_again(struct rate *rate, const struct sender_id *sender_id, uint64_t now_ms)
{
    return take(rate, sender_id, now_ms, 2);
}

void rate_refund(struct rate *rate, const struct sender_id *sender_id)
{
    struct rate_bucket *bucket = find(rate, sender_id);
    if (bucket != NULL && bucket->full_us >= token_us(rate)) bucket->full_us -= token_us(rate);
}

uint32_t rate_senders(const struct rate *rate)
{
    return HASH_COUNT(rate->buckets);
}
