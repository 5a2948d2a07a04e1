/* The event `number` is at place number % ring_size of the ring, so nothing moves when the oldest
 * is removed. The slots are a hash table with linear probing, at most half full. When an entry is
 * removed, later ones move back into the hole, so there are no tombstones.
 *
 * A slot has half of its id's hash. That is enough to tell where it belongs and, nearly always,
 * whether it is the right one, so a search hardly ever reads the ring, which is larger than a
 * processor's cache. Ring and slots double in size until the ring has events_max places. Strangers
 * choose the ids, so the hash has a secret key (hash_keyed).
 */
#include "chat/dedup.h"

#include <assert.h>

#include "base/crypto.h"
#include "base/mem.h"

enum { WINDOW_FIRST_SIZE = 64 };

void dedup_init(struct dedup *window, size_t events_max)
{
    assert(events_max > 0 && events_max < UINT32_MAX / 4);
    *window = (struct dedup){.first = 1, .last = 0, .events_max = events_max};
}

void dedup_close(struct dedup *window)
{
    mem_free(window->ring);
    mem_free(window->slots);
    dedup_init(window, window->events_max);
}

void dedup_reset(struct dedup *window, uint64_t next)
{
    assert(next > 0);
    dedup_close(window);
    window->first = next;
    window->last = next - 1;
}

static uint32_t hash_of(const struct command_id *id)
{
    return (uint32_t)hash_keyed(id->bytes, sizeof id->bytes);
}

static size_t home(const struct dedup *window, uint32_t hash)
{
    return hash & (window->slots_size - 1);
}

static size_t next_slot(const struct dedup *window, size_t slot)
{
    return (slot + 1) & (window->slots_size - 1);
}

static struct known_command *entry_of(const struct dedup *window, uint64_t number)
{
    return &window->ring[number % window->ring_size];
}

static void slot_put(struct dedup *window, uint64_t number)
{
    uint32_t hash = hash_of(&entry_of(window, number)->id);
    size_t slot = home(window, hash);
    while (window->slots[slot].place != 0)
        slot = next_slot(window, slot);
    window->slots[slot] =
        (struct dedup_slot){.place = (uint32_t)(number % window->ring_size) + 1, .hash = hash};
}

static void slot_drop(struct dedup *window, uint64_t number)
{
    uint32_t wanted = (uint32_t)(number % window->ring_size) + 1;
    size_t hole = home(window, hash_of(&entry_of(window, number)->id));
    while (window->slots[hole].place != wanted)
        hole = next_slot(window, hole);

    /* An entry may move into the hole unless its home is between the hole and the entry. */
    size_t mask = window->slots_size - 1;
    size_t slot = hole;
    for (;;) {
        slot = next_slot(window, slot);
        if (window->slots[slot].place == 0) break;
        size_t from = home(window, window->slots[slot].hash);
        if (((slot - from) & mask) < ((slot - hole) & mask)) continue;
        window->slots[hole] = window->slots[slot];
        hole = slot;
    }
    window->slots[hole].place = 0;
}

static void grow(struct dedup *window)
{
    struct known_command *old = window->ring;
    size_t old_size = window->ring_size;
    size_t size = old_size == 0 ? WINDOW_FIRST_SIZE : 2 * old_size;
    if (size > window->events_max) size = window->events_max;

    window->slots_size = 2;
    while (window->slots_size < 2 * size)
        window->slots_size *= 2;
    mem_free(window->slots);
    window->slots = mem_new_array(window->slots_size, sizeof *window->slots);
    window->ring = mem_new_array(size, sizeof *window->ring);
    window->ring_size = size;
    for (uint64_t number = window->first; old_size > 0 && number <= window->last; number++) {
        *entry_of(window, number) = old[number % old_size];
        slot_put(window, number);
    }
    mem_free(old);
}

void dedup_add(struct dedup *window, uint64_t number, const struct command_id *id, uint64_t content)
{
    assert(number == window->last + 1);
    uint64_t count = number - window->first;
    if (count == window->events_max)
        slot_drop(window, window->first++);
    else if (count == window->ring_size)
        grow(window);
    *entry_of(window, number) =
        (struct known_command){.id = *id, .number = number, .content = content};
    window->last = number;
    slot_put(window, number);
}

const struct known_command *dedup_find(const struct dedup *window, const struct command_id *id)
{
    if (window->slots_size == 0) return NULL;
    uint32_t hash = hash_of(id);
    size_t slot = home(window, hash);
    for (; window->slots[slot].place != 0; slot = next_slot(window, slot)) {
        if (window->slots[slot].hash != hash) continue;
        const struct known_command *entry = &window->ring[window->slots[slot].place - 1];
        if (command_id_equal(&entry->id, id)) return entry;
    }
    return NULL;
}
