/* Binary search for a key that a sorted array may lack. Pure. */
#pragma once

#include <stddef.h>

/* The place of the first item that is not below `key`, or `count`. Takes bsearch's arguments. */
static inline size_t sorted_place(const void *key, const void *items, size_t count, size_t size,
                                  int (*compare)(const void *key, const void *item))
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(key, (const char *)items + middle * size) > 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}
