#include "projections/table.h"

#include <assert.h>
#include <stdatomic.h>

#include "base/mem.h"

enum { NODE_WORDS = 254 };

/* A leaf has rows. A branch has entries: a key, and a child with no row below that key. The first
 * child also takes all lower rows. No node is empty, but nodes are never merged. */
struct table_node {
    atomic_uint references;
    uint16_t count;
    bool is_leaf;
    uint64_t words[NODE_WORDS];
};

static_assert(sizeof(struct table_node *) <= sizeof(uint64_t), "an entry's last word is its child");

/* ---- nodes ---- */

static size_t width_of(const struct table *table, const struct table_node *node)
{
    return node->is_leaf ? table->words : table->keys + 1;
}

static uint64_t *item_at(const struct table *table, struct table_node *node, size_t place)
{
    return node->words + place * width_of(table, node);
}

static struct table_node *child_at(const struct table *table, struct table_node *node, size_t place)
{
    struct table_node *child;
    memcpy((void *)&child, item_at(table, node, place) + table->keys, sizeof(void *));
    return child;
}

static void set_child(const struct table *table, struct table_node *node, size_t place,
                      struct table_node *child)
{
    memcpy(item_at(table, node, place) + table->keys, (void *)&child, sizeof(void *));
}

static struct table_node *node_new(bool is_leaf)
{
    struct table_node *node = mem_grow(NULL, sizeof *node);
    atomic_init(&node->references, 1);
    node->count = 0;
    node->is_leaf = is_leaf;
    return node;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static void node_unref(const struct table *table, struct table_node *node)
{
    if (node == NULL || atomic_fetch_sub(&node->references, 1) > 1) return;
    for (size_t i = 0; !node->is_leaf && i < node->count; i++)
        node_unref(table, child_at(table, node, i));
    mem_free(node);
}

/* Returns the node, or a copy if another table has it, too. Its parent must be this table's own. */
static struct table_node *make_own(const struct table *table, struct table_node *node)
{
    if (atomic_load(&node->references) == 1) return node;
    struct table_node *copy = node_new(node->is_leaf);
    copy->count = node->count;
    memcpy(copy->words, node->words, node->count * width_of(table, node) * sizeof *node->words);
    for (size_t i = 0; !node->is_leaf && i < node->count; i++)
        atomic_fetch_add(&child_at(table, node, i)->references, 1);
    node_unref(table, node);
    return copy;
}

static struct table_node *own_child(const struct table *table, struct table_node *node,
                                    size_t place)
{
    struct table_node *child = make_own(table, child_at(table, node, place));
    set_child(table, node, place, child);
    return child;
}

/* Adds a row or an entry with this key, and zeros after it. */
static uint64_t *insert(const struct table *table, struct table_node *node, size_t place,
                        const uint64_t *key)
{
    size_t width = width_of(table, node);
    uint64_t *item = item_at(table, node, place);
    memmove(item + width, item, (node->count++ - place) * width * sizeof *item);
    memset(item, 0, width * sizeof *item);
    memcpy(item, key, table->keys * sizeof *item);
    return item;
}

static void erase(const struct table *table, struct table_node *node, size_t place)
{
    size_t width = width_of(table, node);
    uint64_t *item = item_at(table, node, place);
    memmove(item, item + width, (--node->count - place) * width * sizeof *item);
}

struct table table_copy(const struct table *table)
{
    if (table->root != NULL) atomic_fetch_add(&table->root->references, 1);
    return *table;
}

void table_close(struct table *table)
{
    node_unref(table, table->root);
    table->root = NULL;
    table->count = 0;
}

/* ---- reading ---- */

static int compare(const uint64_t *a, const uint64_t *b, size_t words)
{
    for (size_t i = 0; i < words; i++)
        if (a[i] != b[i]) return a[i] < b[i] ? -1 : 1;
    return 0;
}

/* In a leaf: the first row from `key` on, or after it. In a branch: the child for `key`. */
static size_t place_of(const struct table *table, struct table_node *node, const uint64_t *key,
                       bool is_after)
{
    size_t low = !node->is_leaf, high = node->count;
    int least = is_after || !node->is_leaf;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(item_at(table, node, middle), key, table->keys) < least)
            low = middle + 1;
        else
            high = middle;
    }
    return low - !node->is_leaf;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static bool seek(struct table_range *range, struct table_node *node, const uint64_t *key,
                 bool is_after)
{
    const struct table *table = range->table;
    size_t place = place_of(table, node, key, is_after);
    if (node->is_leaf) {
        range->next = item_at(table, node, place);
        range->end = item_at(table, node, node->count);
        return place < node->count;
    }
    while (place < node->count && !seek(range, child_at(table, node, place), key, is_after))
        place++;
    return place < node->count;
}

struct table_range table_range(const struct table *table, const void *key, unsigned fixed)
{
    struct table_range range = {.table = table, .fixed = fixed};
    assert(table->keys <= TABLE_KEYS_MAX && fixed <= table->keys);
    memcpy(range.from, key, table->keys * sizeof *range.from);
    if (table->root == NULL || !seek(&range, table->root, range.from, false)) range.next = NULL;
    return range;
}

/* Goes on to the next leaf if this one is done. Returns false at the end of the table. */
static bool has_more(struct table_range *range)
{
    const struct table *table = range->table;
    if (range->next != NULL && range->next == range->end &&
        !seek(range, table->root, range->end - table->words, true))
        range->next = NULL;
    return range->next != NULL;
}

const void *table_next(struct table_range *range)
{
    if (!has_more(range) || compare(range->next, range->from, range->fixed) != 0) return NULL;
    range->next += range->table->words;
    return range->next - range->table->words;
}

struct slice table_next_rows(struct table_range *range)
{
    if (!has_more(range)) return slice_make(NULL, 0);
    struct slice rows = slice_make(range->next, (size_t)(range->end - range->next) * 8);
    range->next = range->end;
    return rows;
}

const void *table_first(const struct table *table, const void *key, unsigned fixed)
{
    struct table_range range = table_range(table, key, fixed);
    return table_next(&range);
}

const void *table_find(const struct table *table, const void *key)
{
    return table_first(table, key, table->keys);
}

/* ---- writing ---- */

static size_t space_in(const struct table *table, const struct table_node *node)
{
    return NODE_WORDS / width_of(table, node) - node->count;
}

/* Moves the upper half of a full child into a new one. If rows arrive at the end of the table, it
 * moves only the last, so that nodes stay full. */
static void split(const struct table *table, struct table_node *node, size_t place, bool is_at_end)
{
    struct table_node *left = own_child(table, node, place), *right = node_new(left->is_leaf);
    right->count = is_at_end ? 1 : left->count / 2;
    left->count -= right->count;
    memcpy(right->words, item_at(table, left, left->count),
           right->count * width_of(table, left) * sizeof *left->words);
    insert(table, node, place + 1, right->words);
    set_child(table, node, place + 1, right);
}

/* Returns the leaf for `key`, as the table's own, and with space for a row. */
static struct table_node *open_leaf(struct table *table, const uint64_t *key)
{
    struct table_node *node = table->root == NULL ? node_new(true) : make_own(table, table->root);
    bool is_last = true;
    table->root = node;
    if (space_in(table, node) == 0) {
        table->root = node_new(false);
        insert(table, table->root, 0, node->words);
        set_child(table, table->root, 0, node);
    }
    for (node = table->root; !node->is_leaf;) {
        size_t place = place_of(table, node, key, false);
        struct table_node *child = child_at(table, node, place);
        is_last &= place + 1 == node->count;
        if (space_in(table, child) == 0) {
            const uint64_t *last = item_at(table, child, child->count - 1U);
            split(table, node, place, is_last && compare(key, last, table->keys) > 0);
            place = place_of(table, node, key, false);
        }
        node = own_child(table, node, place);
    }
    return node;
}

void *table_open(struct table *table, const void *key)
{
    uint64_t own[TABLE_KEYS_MAX]; /* `key` may point into the table */
    memcpy(own, key, table->keys * sizeof *own);
    struct table_node *leaf = open_leaf(table, own);
    size_t place = place_of(table, leaf, own, false);
    uint64_t *row = item_at(table, leaf, place);
    if (place < leaf->count && compare(row, own, table->keys) == 0) return row;
    table->count++;
    return insert(table, leaf, place, own);
}

bool table_append(struct table *table, const uint64_t *rows, size_t count)
{
    if (count > 0 && table_first(table, rows, 0) != NULL) return false;
    for (size_t i = 1; i < count; i++)
        if (compare(rows + (i - 1) * table->words, rows + i * table->words, table->keys) >= 0)
            return false;
    while (count > 0) {
        struct table_node *leaf = open_leaf(table, rows);
        size_t taken = space_in(table, leaf) < count ? space_in(table, leaf) : count;
        memcpy(item_at(table, leaf, leaf->count), rows, taken * table->words * sizeof *rows);
        leaf->count += (uint16_t)taken;
        table->count += taken;
        rows += taken * table->words;
        count -= taken;
    }
    return true;
}

/* Frees the node and returns false if nothing is left in it.
 * NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static bool drop_below(const struct table *table, struct table_node *node, const uint64_t *key)
{
    size_t place = place_of(table, node, key, false);
    if (node->is_leaf || !drop_below(table, own_child(table, node, place), key))
        erase(table, node, place);
    if (node->count > 0) return true;
    mem_free(node);
    return false;
}

bool table_drop(struct table *table, const void *key)
{
    uint64_t own[TABLE_KEYS_MAX];
    memcpy(own, key, table->keys * sizeof *own);
    if (table_find(table, own) == NULL) return false;
    table->root = make_own(table, table->root);
    if (!drop_below(table, table->root, own)) table->root = NULL;
    table->count--;
    return true;
}
