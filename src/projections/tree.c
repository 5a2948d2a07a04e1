#include "projections/tree.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>

#include "base/mem.h"

enum { NODE_WORDS = 254, HUGE_PAGE = 2 * 1024 * 1024 };

/* A leaf has rows. A branch has entries: a key, and a child with no row below that key. The first
 * child also takes all lower rows. No node is empty, but nodes are never merged. */
struct tree_node {
    atomic_uint references;
    uint16_t count;
    bool is_leaf, is_in_huge_page;
    union {
        uint64_t words[NODE_WORDS];
        struct tree_node *next_spare;
    };
};

static_assert(sizeof(struct tree_node *) <= sizeof(uint64_t), "an entry's last word is its child");

/* ---- memory ---- */

/* Page faults are most of the time that loading a large tree takes, so tree_append gets its nodes
 * from huge pages. Those are never freed: any tree uses their nodes again. */
static pthread_mutex_t spare_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct tree_node *spare;

static void ensure_spare(void)
{
    pthread_mutex_lock(&spare_mutex);
    if (spare == NULL) {
        struct tree_node *nodes = mem_aligned(HUGE_PAGE, HUGE_PAGE);
        (void)madvise(nodes, HUGE_PAGE, MADV_HUGEPAGE);
        for (size_t i = HUGE_PAGE / sizeof *nodes; i-- > 0;) {
            nodes[i].next_spare = spare;
            spare = &nodes[i];
        }
    }
    pthread_mutex_unlock(&spare_mutex);
}

static struct tree_node *node_new(bool is_leaf)
{
    pthread_mutex_lock(&spare_mutex);
    struct tree_node *taken = spare;
    if (taken != NULL) spare = taken->next_spare;
    pthread_mutex_unlock(&spare_mutex);
    struct tree_node *node = taken != NULL ? taken : mem_grow(NULL, sizeof *node);
    atomic_init(&node->references, 1);
    node->count = 0;
    node->is_leaf = is_leaf;
    node->is_in_huge_page = taken != NULL;
    return node;
}

static void node_free(struct tree_node *node)
{
    if (!node->is_in_huge_page) {
        mem_free(node);
        return;
    }
    pthread_mutex_lock(&spare_mutex);
    node->next_spare = spare;
    spare = node;
    pthread_mutex_unlock(&spare_mutex);
}

/* ---- nodes ---- */

static size_t width_of(const struct tree *tree, const struct tree_node *node)
{
    return node->is_leaf ? tree->words : tree->keys + 1;
}

static uint64_t *item_at(const struct tree *tree, struct tree_node *node, size_t place)
{
    return node->words + place * width_of(tree, node);
}

static struct tree_node *child_at(const struct tree *tree, struct tree_node *node, size_t place)
{
    struct tree_node *child;
    memcpy((void *)&child, item_at(tree, node, place) + tree->keys, sizeof(void *));
    return child;
}

static void set_child(const struct tree *tree, struct tree_node *node, size_t place,
                      struct tree_node *child)
{
    memcpy(item_at(tree, node, place) + tree->keys, (void *)&child, sizeof(void *));
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static void node_unref(const struct tree *tree, struct tree_node *node)
{
    if (node == NULL || atomic_fetch_sub(&node->references, 1) > 1) return;
    for (size_t i = 0; !node->is_leaf && i < node->count; i++)
        node_unref(tree, child_at(tree, node, i));
    node_free(node);
}

/* Returns the node, or a copy if another tree has it, too. Its parent must be this tree's own. */
static struct tree_node *make_own(const struct tree *tree, struct tree_node *node)
{
    if (atomic_load(&node->references) == 1) return node;
    struct tree_node *copy = node_new(node->is_leaf);
    copy->count = node->count;
    memcpy(copy->words, node->words, node->count * width_of(tree, node) * sizeof *node->words);
    for (size_t i = 0; !node->is_leaf && i < node->count; i++)
        atomic_fetch_add(&child_at(tree, node, i)->references, 1);
    node_unref(tree, node);
    return copy;
}

static struct tree_node *own_child(const struct tree *tree, struct tree_node *node, size_t place)
{
    struct tree_node *child = make_own(tree, child_at(tree, node, place));
    set_child(tree, node, place, child);
    return child;
}

/* Adds a row or an entry with this key, and zeros after it. */
static uint64_t *insert(const struct tree *tree, struct tree_node *node, size_t place,
                        const uint64_t *key)
{
    size_t width = width_of(tree, node);
    uint64_t *item = item_at(tree, node, place);
    memmove(item + width, item, (node->count++ - place) * width * sizeof *item);
    memset(item, 0, width * sizeof *item);
    memcpy(item, key, tree->keys * sizeof *item);
    return item;
}

static void erase(const struct tree *tree, struct tree_node *node, size_t place)
{
    size_t width = width_of(tree, node);
    uint64_t *item = item_at(tree, node, place);
    memmove(item, item + width, (--node->count - place) * width * sizeof *item);
}

struct tree tree_copy(const struct tree *tree)
{
    if (tree->root != NULL) atomic_fetch_add(&tree->root->references, 1);
    return *tree;
}

void tree_close(struct tree *tree)
{
    node_unref(tree, tree->root);
    tree->root = NULL;
    tree->count = 0;
}

/* ---- reading ---- */

static int compare(const uint64_t *a, const uint64_t *b, size_t words)
{
    for (size_t i = 0; i < words; i++)
        if (a[i] != b[i]) return a[i] < b[i] ? -1 : 1;
    return 0;
}

/* In a leaf: the first row from `key` on, or after it. In a branch: the child for `key`. */
static size_t place_of(const struct tree *tree, struct tree_node *node, const uint64_t *key,
                       bool is_after)
{
    size_t low = !node->is_leaf, high = node->count;
    int least = is_after || !node->is_leaf;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(item_at(tree, node, middle), key, tree->keys) < least)
            low = middle + 1;
        else
            high = middle;
    }
    return low - !node->is_leaf;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static bool seek(struct tree_range *range, struct tree_node *node, const uint64_t *key,
                 bool is_after)
{
    const struct tree *tree = range->tree;
    size_t place = place_of(tree, node, key, is_after);
    if (node->is_leaf) {
        range->next = item_at(tree, node, place);
        range->end = item_at(tree, node, node->count);
        return place < node->count;
    }
    while (place < node->count && !seek(range, child_at(tree, node, place), key, is_after))
        place++;
    return place < node->count;
}

struct tree_range tree_range(const struct tree *tree, const void *key, unsigned fixed)
{
    struct tree_range range = {.tree = tree, .fixed = fixed};
    assert(tree->keys <= TREE_KEYS_MAX && fixed <= tree->keys);
    memcpy(range.from, key, tree->keys * sizeof *range.from);
    if (tree->root == NULL || !seek(&range, tree->root, range.from, false)) range.next = NULL;
    return range;
}

/* Goes on to the next leaf if this one is done. Returns false at the end of the tree. */
static bool has_more(struct tree_range *range)
{
    const struct tree *tree = range->tree;
    if (range->next != NULL && range->next == range->end &&
        !seek(range, tree->root, range->end - tree->words, true))
        range->next = NULL;
    return range->next != NULL;
}

const void *tree_next(struct tree_range *range)
{
    if (!has_more(range) || compare(range->next, range->from, range->fixed) != 0) return NULL;
    range->next += range->tree->words;
    return range->next - range->tree->words;
}

struct slice tree_next_rows(struct tree_range *range)
{
    if (!has_more(range)) return slice_make(NULL, 0);
    struct slice rows = slice_make(range->next, (size_t)(range->end - range->next) * 8);
    range->next = range->end;
    return rows;
}

const void *tree_first(const struct tree *tree, const void *key, unsigned fixed)
{
    struct tree_range range = tree_range(tree, key, fixed);
    return tree_next(&range);
}

const void *tree_find(const struct tree *tree, const void *key)
{
    return tree_first(tree, key, tree->keys);
}

/* ---- writing ---- */

static size_t space_in(const struct tree *tree, const struct tree_node *node)
{
    return NODE_WORDS / width_of(tree, node) - node->count;
}

/* Moves the upper half of a full child into a new one. If rows arrive at the end of the tree, it
 * moves only the last, so that nodes stay full. */
static void split(const struct tree *tree, struct tree_node *node, size_t place, bool is_at_end)
{
    struct tree_node *left = own_child(tree, node, place), *right = node_new(left->is_leaf);
    right->count = is_at_end ? 1 : left->count / 2;
    left->count -= right->count;
    memcpy(right->words, item_at(tree, left, left->count),
           right->count * width_of(tree, left) * sizeof *left->words);
    insert(tree, node, place + 1, right->words);
    set_child(tree, node, place + 1, right);
}

/* Returns the leaf for `key`, as the tree's own, and with space for a row. */
static struct tree_node *open_leaf(struct tree *tree, const uint64_t *key)
{
    struct tree_node *node = tree->root == NULL ? node_new(true) : make_own(tree, tree->root);
    bool is_last = true;
    tree->root = node;
    if (space_in(tree, node) == 0) {
        tree->root = node_new(false);
        insert(tree, tree->root, 0, node->words);
        set_child(tree, tree->root, 0, node);
    }
    for (node = tree->root; !node->is_leaf;) {
        size_t place = place_of(tree, node, key, false);
        struct tree_node *child = child_at(tree, node, place);
        is_last &= place + 1 == node->count;
        if (space_in(tree, child) == 0) {
            const uint64_t *last = item_at(tree, child, child->count - 1U);
            split(tree, node, place, is_last && compare(key, last, tree->keys) > 0);
            place = place_of(tree, node, key, false);
        }
        node = own_child(tree, node, place);
    }
    return node;
}

void *tree_open(struct tree *tree, const void *key)
{
    uint64_t own[TREE_KEYS_MAX]; /* `key` may point into the tree */
    memcpy(own, key, tree->keys * sizeof *own);
    struct tree_node *leaf = open_leaf(tree, own);
    size_t place = place_of(tree, leaf, own, false);
    uint64_t *row = item_at(tree, leaf, place);
    if (place < leaf->count && compare(row, own, tree->keys) == 0) return row;
    tree->count++;
    return insert(tree, leaf, place, own);
}

bool tree_append(struct tree *tree, const uint64_t *rows, size_t count)
{
    if (count > 0 && tree_first(tree, rows, 0) != NULL) return false;
    for (size_t i = 1; i < count; i++)
        if (compare(rows + (i - 1) * tree->words, rows + i * tree->words, tree->keys) >= 0)
            return false;
    while (count > 0) {
        if (tree->count * tree->words * sizeof *rows > HUGE_PAGE) ensure_spare();
        struct tree_node *leaf = open_leaf(tree, rows);
        size_t taken = space_in(tree, leaf) < count ? space_in(tree, leaf) : count;
        memcpy(item_at(tree, leaf, leaf->count), rows, taken * tree->words * sizeof *rows);
        leaf->count += (uint16_t)taken;
        tree->count += taken;
        rows += taken * tree->words;
        count -= taken;
    }
    return true;
}

/* Frees the node and returns false if nothing is left in it.
 * NOLINTNEXTLINE(misc-no-recursion): as deep as the tree */
static bool drop_below(const struct tree *tree, struct tree_node *node, const uint64_t *key)
{
    size_t place = place_of(tree, node, key, false);
    if (node->is_leaf || !drop_below(tree, own_child(tree, node, place), key))
        erase(tree, node, place);
    if (node->count > 0) return true;
    node_free(node);
    return false;
}

bool tree_drop(struct tree *tree, const void *key)
{
    uint64_t own[TREE_KEYS_MAX];
    memcpy(own, key, tree->keys * sizeof *own);
    if (tree_find(tree, own) == NULL) return false;
    tree->root = make_own(tree, tree->root);
    if (!drop_below(tree, tree->root, own)) tree->root = NULL;
    tree->count--;
    return true;
}
