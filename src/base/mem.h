/* Memory allocation that never returns NULL: without memory the process aborts.
 *
 * The other nodes then take over, and base/limits.h keeps this from happening. Only mem.c calls
 * malloc and its relatives. jansson and raft get their memory here too. Where another library runs
 * out of memory and its caller could mistake that for a result, the caller ends in mem_exhausted.
 */
#pragma once
#include <stddef.h>

/* Zeroed. */
void *mem_new(size_t size);
/* Zeroed, count * size bytes, with a check for overflow. */
void *mem_new_array(size_t count, size_t size);
/* Like realloc: bytes beyond the old size are not set. */
void *mem_grow(void *at, size_t size);
void *mem_copy(const void *at, size_t size);
/* Copies `len` bytes and adds a NUL. */
char *mem_string(const char *at, size_t len);
/* Like aligned_alloc. */
void *mem_aligned(size_t alignment, size_t size);
/* Reports the failure on standard error and aborts. */
_Noreturn void mem_exhausted(size_t size);
/* Accepts NULL. */
void mem_free(void *at);

/* Makes room for one more item in an array that has `count` items and room for `*capacity`.
 * Returns the array, which may have moved. */
static inline void *mem_room(void *items, size_t count, size_t *capacity, size_t item_size)
{
    if (count < *capacity) return items;
    *capacity = *capacity == 0 ? 16 : 2 * *capacity;
    return mem_grow(items, *capacity * item_size);
}

/* The struct of `type` whose `member` is at `pointer`. */
#define CONTAINER_OF(pointer, type, member) \
    ((type *)(void *)((char *)(pointer)-offsetof(type, member)))
