#include "base/duration.h"

static const struct {
    const char *word;
    unsigned unit;
    uint32_t ms;
} known[] = {{"ms", DURATION_MS, 1},     {"s", DURATION_S, 1000},     {"m", DURATION_M, 60000},
             {"h", DURATION_H, 3600000}, {"d", DURATION_D, 86400000}, {"", DURATION_BARE, 1000}};

bool duration_read(uint64_t *ms, struct slice text, unsigned units)
{
    size_t digits = 0;
    uint64_t number;
    while (digits < text.len && text.at[digits] >= '0' && text.at[digits] <= '9')
        digits++;
    if (!slice_to_u64(slice_first(text, digits), &number)) return false;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if ((units & known[i].unit) != 0 && slice_is(slice_skip(text, digits), known[i].word))
            return !__builtin_mul_overflow(number, known[i].ms, ms);
    }
    return false;
}
