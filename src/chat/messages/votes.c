#include "chat/messages/votes.h"

#include <assert.h>

bool votes_read(unsigned *chosen, struct slice body)
{
    uint64_t previous = 0;
    *chosen = 0;
    while (body.len > 0) {
        uint64_t option = 0;
        if (previous != 0 && !slice_take(&body, ",")) return false;
        struct slice digits = slice_first(body, slice_find(body, ','));
        if (!slice_to_u64(digits, &option) || digits.at[0] == '0' || option <= previous ||
            option > POLL_OPTIONS_MAX)
            return false;
        *chosen |= 1U << (option - 1);
        previous = option;
        body = slice_skip(body, digits.len);
    }
    return true;
}

void votes_add(struct buf *out, unsigned chosen)
{
    size_t start = out->len;
    for (size_t place = 0; place < POLL_OPTIONS_MAX; place++) {
        if (!votes_has(chosen, place)) continue;
        if (out->len > start) buf_add_char(out, ',');
        buf_add_u64(out, place + 1);
    }
}

struct slice votes_digit(size_t place)
{
    static const char *const digits[POLL_OPTIONS_MAX] = {
        "1\uFE0F\u20E3", "2\uFE0F\u20E3", "3\uFE0F\u20E3", "4\uFE0F\u20E3", "5\uFE0F\u20E3",
        "6\uFE0F\u20E3", "7\uFE0F\u20E3", "8\uFE0F\u20E3", "9\uFE0F\u20E3", "\U0001F51F"};
    assert(place < POLL_OPTIONS_MAX);
    return slice_from(digits[place]);
}
