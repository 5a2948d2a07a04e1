/* A sorted table of rows with a fixed size. A copy costs nothing, and can go to another thread.
 *
 * A row is a struct of uint64_t. Its first members are its key. The table is a B+ tree whose nodes
 * are counted: a change copies the nodes above its row if another tree has them, too. So one
 * thread can go on writing while others read earlier versions, without a lock.
 *
 * A pointer to a row is valid until that tree changes. No I/O.
 */
#pragma once
#include "base/slice.h"

enum { TREE_KEYS_MAX = 4 };

struct tree_node;

struct tree {
    unsigned keys, words; /* of a row */
    uint64_t count;
    struct tree_node *root; /* NULL if it is empty */
};

/* An empty tree of `struct row`, whose key ends with the member `last_key`. */
#define TREE_OF(row, last_key)                                                          \
    {                                                                                   \
        .keys = offsetof(struct row, last_key) / 8 + 1, .words = sizeof(struct row) / 8 \
    }

struct tree tree_copy(const struct tree *tree);
/* Leaves it empty. */
void tree_close(struct tree *tree);

/* ---- `key` is a row of which only the key is set ---- */

/* Returns NULL if there is no such row. */
const void *tree_find(const struct tree *tree, const void *key);
/* Returns the row for writing. A new one has zeros after its key. */
void *tree_open(struct tree *tree, const void *key);
/* Returns false if there is no such row. */
bool tree_drop(struct tree *tree, const void *key);

struct tree_range {
    const struct tree *tree;
    const uint64_t *next, *end; /* within one node */
    uint64_t from[TREE_KEYS_MAX];
    unsigned fixed;
};

/* The rows from `key` on, as long as their first `fixed` members are those of `key`. */
struct tree_range tree_range(const struct tree *tree, const void *key, unsigned fixed);
/* Returns NULL after the last one. */
const void *tree_next(struct tree_range *range);
/* The first row of that range, or NULL. */
const void *tree_first(const struct tree *tree, const void *key, unsigned fixed);

/* ---- for files ---- */

/* Like tree_next for a range with nothing fixed, but takes many rows. Empty after the last. */
struct slice tree_next_rows(struct tree_range *range);
/* Adds rows at the end. Returns false, and adds nothing, unless their keys keep rising. */
bool tree_append(struct tree *tree, const uint64_t *rows, size_t count);
