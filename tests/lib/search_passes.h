/* Whether the Bloom filters of one text let a search through. */
#pragma once
#include "chat/search/search_bits.h"

static inline bool needs_are_met(const struct search_needs *needs, const uint64_t *words,
                                 uint64_t key)
{
    static uint64_t rows[SEARCH_BITS];
    const uint16_t *places = (const void *)needs->places.at;
    for (size_t i = 0; i < needs->places.len / sizeof *places; i++) { /* no other row is read */
        size_t place = search_bit_place(places[i], key) % needs->size;
        rows[place] = words[place / 64] >> place % 64 & 1;
    }
    return search_needs_met(needs, rows, 1, 1, key) == 1;
}

static inline bool search_passes(const struct search *search, struct search_hash hash,
                                 struct slice text, struct buf *scratch)
{
    struct search_bits bits = {.words = {0}};
    struct search_needs of_block, of_event;
    search_bits_add_text(&bits, hash, text, scratch);
    search_needs_init(&of_block, &of_event, search, hash.seed);
    bool passes = needs_are_met(&of_block, bits.words, hash.key) &&
                  needs_are_met(&of_event, bits.event, hash.key);
    search_needs_close(&of_block);
    search_needs_close(&of_event);
    return passes;
}
