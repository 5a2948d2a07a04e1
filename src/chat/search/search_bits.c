#include "chat/search/search_bits.h"

#include "base/text.h"

enum { RUN_LONGEST = 5, WIDE_RUN_LONGEST = 2, WIDE_FROM = 0x2E80 };
enum { SHORT_RUN = 3 /* a short word has few runs, so each gets more bits */ };
enum { SPELLING_BITS_MAX = 256 /* a long word has more bits than it needs */ };

static void add_run(struct search_bits *bits, uint64_t sum, bool is_short, uint64_t key)
{
    sum = (sum ^ sum >> 32) * UINT64_C(0xd6e8feb86659fd93);
    sum ^= sum >> 32;
    if (is_short)
        search_bits_set(bits->event, search_bit_place((uint8_t)sum, key) % SEARCH_EVENT_BITS);
    for (unsigned i = 0; i < (is_short ? 4 : 2); i++, sum >>= 16)
        search_bits_set(bits->words, search_bit_place((uint16_t)sum, key));
}

/* A phrase ignores these, so everything here does. */
static bool is_formatting(uint32_t point)
{
    return point == '*' || point == '_' || point == '~' || point == '`' || point == '>';
}

static void add_folded(struct search_bits *bits, struct search_hash hash, struct slice text)
{
    uint64_t sums[RUN_LONGEST + 1] = {hash.seed}; /* of the runs that end here, by their length */
    size_t len = 0, wide = 0; /* code points since a blank; wide ones in a row */
    while (text.len > 0) {
        uint32_t point = (unsigned char)text.at[0];
        if (point < 0x80)
            text = slice_skip(text, 1);
        else
            point = text_next(&text);
        if (point <= ' ') len = wide = 0;
        if (point <= ' ' || is_formatting(point)) continue;
        if (len < RUN_LONGEST) len++;
        wide = point >= WIDE_FROM ? wide + 1 : 0;
        for (size_t run = len; run > 0; run--) {
            sums[run] = (sums[run - 1] ^ point) * UINT64_C(0x9e3779b97f4a7c15);
            if (run <= wide ? run <= WIDE_RUN_LONGEST : run > 1)
                add_run(bits, sums[run], run <= SHORT_RUN, hash.key);
        }
    }
}

void search_bits_add_text(struct search_bits *bits, struct search_hash hash, struct slice text,
                          struct buf *scratch)
{
    for (int way = text_is_ascii(text) ? 1 : 0; way < 2; way++) { /* ASCII folds alike in both */
        buf_reset(scratch);
        search_fold(scratch, &(struct search_word){.is_bare = way == 1}, text);
        add_folded(bits, hash, buf_slice(scratch));
    }
}

/* ---- what a search needs ---- */

struct listing {
    struct search_needs *of_block, *of_event;
    uint64_t seed;
};

static void list_places(struct search_needs *needs, const uint64_t *words)
{
    uint16_t places[1 + SPELLING_BITS_MAX];
    uint16_t count = 0;
    for (size_t i = 0; i < needs->size / 64; i++) {
        for (uint64_t word = words[i]; word != 0 && count < SPELLING_BITS_MAX; word &= word - 1)
            places[++count] = (uint16_t)(64 * i + (size_t)__builtin_ctzll(word));
    }
    places[0] = count;
    buf_append(&needs->places, places, (1 + (size_t)count) * sizeof *places);
}

static void list_spelling(void *owner, struct slice spelling)
{
    const struct listing *listing = owner;
    struct search_bits bits = {.words = {0}};
    add_folded(&bits, (struct search_hash){.seed = listing->seed}, spelling);
    list_places(listing->of_block, bits.words);
    list_places(listing->of_event, bits.event);
}

void search_needs_init(struct search_needs *of_block, struct search_needs *of_event,
                       const struct search *search, uint64_t seed)
{
    struct listing listing = {of_block, of_event, seed};
    *of_block = (struct search_needs){.size = SEARCH_BITS, .words_count = search->words_count};
    *of_event =
        (struct search_needs){.size = SEARCH_EVENT_BITS, .words_count = search->words_count};
    buf_init(&of_block->places, SIZE_MAX / 2);
    buf_init(&of_event->places, SIZE_MAX / 2);
    for (size_t i = 0; i < search->words_count; i++) {
        search_spellings(search, i, list_spelling, &listing);
        of_block->words[i].end = of_block->places.len / sizeof(uint16_t);
        of_event->words[i].end = of_event->places.len / sizeof(uint16_t);
        of_block->words[i].may_be_missing = search_may_lack(search, i);
        of_event->words[i].may_be_missing = search_may_lack(search, i);
    }
}

void search_needs_close(struct search_needs *needs)
{
    buf_close(&needs->places);
}

uint64_t search_needs_met(const struct search_needs *needs, const uint64_t *rows, size_t stride,
                          uint64_t filters, uint64_t key)
{
    const uint16_t *places = (const void *)needs->places.at;
    uint64_t complete = filters; /* have all words so far; the other `filters` lack one */
    for (size_t i = 0, at = 0; filters != 0 && i < needs->words_count; i++) {
        uint64_t with_word = 0;
        for (; at < needs->words[i].end; at += 1 + (size_t)places[at]) {
            uint64_t left = filters & ~with_word;
            for (size_t k = 1; left != 0 && k <= places[at]; k++)
                left &= rows[(search_bit_place(places[at + k], key) & (needs->size - 1)) * stride];
            with_word |= left;
        }
        filters = with_word | (needs->words[i].may_be_missing ? complete : 0);
        complete &= with_word;
    }
    return filters;
}
