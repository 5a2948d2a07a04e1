#include "chat/uncounted.h"

/* The oldest seq that has a bit. */
static uint64_t first_of(uint64_t newest)
{
    return newest < UNCOUNTED_MAX ? 1 : newest - UNCOUNTED_MAX + 1;
}

static bool has_bit(uint64_t newest, uint64_t seq)
{
    return seq >= first_of(newest) && seq <= newest;
}

static uint64_t word_of(const struct uncounted *uncounted, uint64_t seq)
{
    return uncounted->bits[seq % UNCOUNTED_MAX / 64];
}

void uncounted_set(struct uncounted *uncounted, uint64_t newest, uint64_t seq, bool is_uncounted)
{
    uint64_t bit = UINT64_C(1) << seq % 64, *word = &uncounted->bits[seq % UNCOUNTED_MAX / 64];
    if (!has_bit(newest, seq)) return;
    *word = is_uncounted ? *word | bit : *word & ~bit;
}

bool uncounted_has(const struct uncounted *uncounted, uint64_t newest, uint64_t seq)
{
    if (seq > 0 && seq <= uncounted->gone_seq) return true;
    return has_bit(newest, seq) && (word_of(uncounted, seq) >> seq % 64 & 1) != 0;
}

uint64_t uncounted_from(const struct uncounted *uncounted, uint64_t newest, uint64_t seq)
{
    uint64_t count = 0, gone = uncounted->gone_seq < newest ? uncounted->gone_seq : newest;
    if (seq == 0) seq = 1;
    if (seq <= gone) count = gone + 1 - seq;
    seq += count;
    if (seq < first_of(newest)) seq = first_of(newest);
    for (; seq <= newest; seq = (seq | 63) + 1) { /* a word in each step */
        uint64_t word = word_of(uncounted, seq) >> seq % 64, left = newest - seq + 1;
        if (left < 64) word &= (UINT64_C(1) << left) - 1;
        count += (uint64_t)__builtin_popcountll(word);
    }
    return count;
}
