/* The hash by which names are compared. It ignores case and the shape of apostrophes and blanks.
 * If two names have the same hash, a mention of one is a mention of both. Pure. */
#pragma once
#include "base/text.h"

static inline uint32_t name_simple(uint32_t point)
{
    enum { APOSTROPHE = 0x2019 /* phones type it for ' */, WIDE_BLANK = 0x3000, HARD_BLANK = 0xa0 };
    if (point < 0x80) return point >= 'A' && point <= 'Z' ? point + ('a' - 'A') : point;
    if (point == APOSTROPHE) return '\'';
    if (point == HARD_BLANK || point == WIDE_BLANK) return ' ';
    return text_lower_point(point);
}

/* FNV-1a, but over code points. */
#define NAME_HASH_EMPTY UINT64_C(0xcbf29ce484222325)

static inline uint64_t name_hash_on(uint64_t hash, uint32_t point)
{
    return (hash ^ name_simple(point)) * 0x100000001b3U;
}

static inline uint64_t name_hash(struct slice name)
{
    uint64_t hash = NAME_HASH_EMPTY;
    while (name.len > 0)
        hash = name_hash_on(hash, text_next(&name));
    return hash;
}
