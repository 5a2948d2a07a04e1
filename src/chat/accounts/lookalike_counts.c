#include "chat/accounts/lookalike_counts.h"

#include <assert.h>
#include <string.h>

#include "base/crypto.h"

enum { SLOTS_MIN = 16 };

struct slot {
    uint64_t look;  /* 0 = the slot is free */
    uint32_t count; /* at 0 the slot stays taken, until the next rebuild */
};

struct table {    /* a hash table with linear probing, so that a copy is one memcpy */
    size_t size;  /* a power of two */
    size_t taken; /* at most half of the slots */
    struct slot slots[];
};

static struct shared *counts_new(size_t size)
{
    struct shared *counts = shared_new(sizeof(struct table) + size * sizeof(struct slot));
    struct table *table = memset(counts->bytes, 0, counts->len);
    table->size = size;
    return counts;
}

/* Returns the place of the look, or else that of a free slot for it. */
static size_t place_of(const struct table *table, uint64_t look)
{
    size_t place = (size_t)hash_keyed(&look, sizeof look) & (table->size - 1);
    while (table->slots[place].look != look && table->slots[place].look != 0)
        place = (place + 1) & (table->size - 1);
    return place;
}

static struct shared *rebuild(const struct table *old)
{
    size_t used = 0, size = SLOTS_MIN;
    for (size_t i = 0; i < old->size; i++)
        used += old->slots[i].count > 0;
    while (size < 4 * used)
        size *= 2;
    struct shared *counts = counts_new(size);
    struct table *table = (void *)counts->bytes;
    table->taken = used;
    for (size_t i = 0; i < old->size; i++) {
        const struct slot *slot = &old->slots[i];
        if (slot->count > 0) table->slots[place_of(table, slot->look)] = *slot;
    }
    return counts;
}

/* Returns a table that nobody else has, with room for another look. */
static struct table *make_writable(struct shared **counts)
{
    if (*counts == NULL) *counts = counts_new(SLOTS_MIN);
    struct shared *old = *counts;
    struct table *table = (void *)old->bytes;
    bool is_full = table->taken == table->size / 2;
    if (!is_full && atomic_load(&old->references) == 1) return table;
    *counts = is_full ? rebuild(table) : shared_copy(shared_slice(old));
    shared_unref(old);
    return (void *)(*counts)->bytes;
}

void lookalike_counts_add(struct shared **counts, uint64_t look)
{
    if (look == 0) return;
    struct table *table = make_writable(counts);
    struct slot *slot = &table->slots[place_of(table, look)];
    table->taken += slot->look == 0;
    slot->look = look;
    slot->count++;
}

void lookalike_counts_remove(struct shared **counts, uint64_t look)
{
    if (look == 0) return;
    struct table *table = make_writable(counts);
    struct slot *slot = &table->slots[place_of(table, look)];
    assert(slot->count > 0);
    slot->count--;
}

uint32_t lookalike_counts_get(const struct shared *counts, uint64_t look)
{
    if (counts == NULL) return 0;
    const struct table *table = (const void *)counts->bytes;
    return table->slots[place_of(table, look)].count;
}
