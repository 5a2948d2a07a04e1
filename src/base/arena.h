/* Memory for many small texts that are freed together. They do not move.
 *
 * A shared model uses it for the texts that it makes from an overview, until the next overview
 * comes.
 */
#pragma once
#include "base/buf.h"

struct arena_block;

struct arena { /* zeroed = empty */
    struct arena_block *last;
    size_t used; /* bytes used in the last block */
};

/* Returns a copy that is valid until arena_drop. */
struct slice arena_keep(struct arena *arena, struct slice text);
/* The same for a buffer's content. Empties the buffer. */
struct slice arena_move(struct arena *arena, struct buf *text);
/* Returns `size` zeroed bytes, aligned for any type. */
void *arena_take(struct arena *arena, size_t size);
void arena_drop(struct arena *arena);
