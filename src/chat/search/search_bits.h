/* The bits that a text sets in the Bloom filters for search (store/search_filter.h), and those that
 * a search needs.
 *
 * They are hashes of each run of 2 to 5 code points without a blank. Chinese, Japanese, Korean and
 * emoji have short words, so there runs of 1 and 2 count instead. The filter of a single event is
 * small, so it gets only runs of up to 3. A text that matches a search has the bits that the search
 * needs. Pure.
 */
#pragma once
#include "chat/search/search.h"

enum { SEARCH_BITS = 65536, SEARCH_EVENT_BITS = 256 };

struct search_bits {
    uint64_t words[SEARCH_BITS / 64];       /* for the filter of a block */
    uint64_t event[SEARCH_EVENT_BITS / 64]; /* for that of an event */
};

struct search_hash {
    uint64_t seed;
    uint64_t key; /* for search_bit_place */
};

/* Moves a bit to a place that nobody can tell without the key. The key 0 leaves it where it is. */
static inline uint16_t search_bit_place(uint16_t place, uint64_t key)
{
    uint64_t sum = (key ^ place) * UINT64_C(0x9e3779b97f4a7c15);
    return key == 0 ? place
                    : (uint16_t)(((sum ^ sum >> 32) + key) * UINT64_C(0xd6e8feb86659fd93) >> 48);
}

static inline void search_bits_set(uint64_t *words, size_t place)
{
    words[place / 64] |= UINT64_C(1) << place % 64;
}

/* Adds a message's text, folded in all the ways that a search may compare it. Uses `scratch`. */
void search_bits_add_text(struct search_bits *bits, struct search_hash hash, struct slice text,
                          struct buf *scratch);

/* What a search needs of one size of filter: for each word, all bits of one of its spellings. */
struct search_needs {
    size_t size;       /* of the filter, in bits */
    struct buf places; /* uint16_t: for each spelling the number of its bits, and then these */
    size_t words_count;
    struct {
        size_t end; /* index in `places` */
        bool may_be_missing;
    } words[SEARCH_WORDS_MAX];
};

void search_needs_init(struct search_needs *of_block, struct search_needs *of_event,
                       const struct search *search, uint64_t seed);
void search_needs_close(struct search_needs *needs);

/* Asks 64 filters at once. `rows[place * stride]` has the bit at this place of each. Returns those
 * of `filters` that may have a match in a room with this key. */
uint64_t search_needs_met(const struct search_needs *needs, const uint64_t *rows, size_t stride,
                          uint64_t filters, uint64_t key);
