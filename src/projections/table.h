/* A sorted table of rows with a fixed size. A copy costs nothing, and can go to another thread.
 *
 * A row is a struct of uint64_t. Its first members are its key. The table is a B+ tree whose nodes
 * are counted: a change copies the nodes above its row if another table has them, too. So one
 * thread can go on writing while others read earlier versions, without a lock.
 *
 * A pointer to a row is valid until that table changes. Pure.
 */
#pragma once
#include "base/slice.h"

enum { TABLE_KEYS_MAX = 4 };

struct table_node;

struct table {
    unsigned keys, words; /* of a row */
    uint64_t count;
    struct table_node *root; /* NULL if it is empty */
};

/* An empty table of `struct row`, whose key ends with the member `last_key`. */
#define TABLE_OF(row, last_key)                                                         \
    {                                                                                   \
        .keys = offsetof(struct row, last_key) / 8 + 1, .words = sizeof(struct row) / 8 \
    }

struct table table_copy(const struct table *table);
/* Leaves it empty. */
void table_close(struct table *table);

/* ---- `key` is a row of which only the key is set ---- */

/* Returns NULL if there is no such row. */
const void *table_find(const struct table *table, const void *key);
/* Returns the row for writing. A new one has zeros after its key. */
void *table_open(struct table *table, const void *key);
/* Returns false if there is no such row. */
bool table_drop(struct table *table, const void *key);

struct table_range {
    const struct table *table;
    const uint64_t *next, *end; /* within one node */
    uint64_t from[TABLE_KEYS_MAX];
    unsigned fixed;
};

/* The rows from `key` on, as long as their first `fixed` members are those of `key`. */
struct table_range table_range(const struct table *table, const void *key, unsigned fixed);
/* Returns NULL after the last one. */
const void *table_next(struct table_range *range);
/* The first row of that range, or NULL. */
const void *table_first(const struct table *table, const void *key, unsigned fixed);

/* ---- for files ---- */

/* Like table_next for a range with nothing fixed, but takes many rows. Empty after the last. */
struct slice table_next_rows(struct table_range *range);
/* Adds rows at the end. Returns false, and adds nothing, unless their keys keep rising. */
bool table_append(struct table *table, const uint64_t *rows, size_t count);
