/* Immutable bytes with a reference count, which several threads may read.
 *
 * The thread that makes them fills them before it shares them. After that nobody changes them. The
 * last thread to drop its reference frees them.
 */
#pragma once
#include <stdatomic.h>

#include "base/slice.h"

struct shared {
    atomic_uint references;
    size_t len;
    char bytes[];
};

/* One reference, and `len` bytes for the caller to fill. */
struct shared *shared_new(size_t len);
/* One reference to a copy of `text`. */
struct shared *shared_copy(struct slice text);
struct shared *shared_ref(struct shared *shared);
/* Accepts NULL. */
void shared_unref(struct shared *shared);
/* Drops one reference to each. */
void shared_unref_all(struct shared *const *all, size_t count);

static inline struct slice shared_slice(const struct shared *shared)
{
    return slice_make(shared->bytes, shared->len);
}

static inline struct slice shared_slice_or_empty(const struct shared *shared)
{
    return shared == NULL ? slice_make(NULL, 0) : shared_slice(shared);
}
