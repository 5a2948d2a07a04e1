/* The sorted tree of the projections, compared with a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "projections/tree.h"

enum { GROUPS = 8, ITEMS = 1500, VERSIONS = 6 };

struct row { /* long, so that the tree gets three levels */
    uint64_t group, item;
    uint64_t value, padding[9];
};

struct version {
    struct tree tree;
    uint64_t values[GROUPS][ITEMS]; /* 0 = no row */
};

static uint64_t draw(uint64_t below)
{
    static uint64_t state = 1;
    state = state * 6364136223846793005U + 1442695040888963407U;
    return (state >> 33) % below;
}

static void check_group(const struct version *version, uint64_t group, uint64_t from)
{
    struct tree_range range =
        tree_range(&version->tree, &(struct row){.group = group, .item = from}, 1);
    for (uint64_t item = from; item < ITEMS; item++) {
        const struct row *found =
            tree_find(&version->tree, &(struct row){.group = group, .item = item});
        assert_int_equal(found == NULL ? 0 : found->value, version->values[group][item]);
        if (found != NULL) assert_ptr_equal(tree_next(&range), found);
    }
    assert_null(tree_next(&range));
}

static void check(const struct version *version)
{
    uint64_t count = 0;
    for (uint64_t group = 0; group < GROUPS; group++) {
        check_group(version, group, 0);
        check_group(version, group, draw(ITEMS));
        for (size_t item = 0; item < ITEMS; item++)
            count += version->values[group][item] != 0;
    }
    assert_int_equal(version->tree.count, count);
}

static void change(struct version *version, bool adds)
{
    struct row key = {.group = draw(GROUPS), .item = draw(ITEMS)};
    uint64_t *value = &version->values[key.group][key.item];
    if (adds) {
        struct row *row = tree_open(&version->tree, &key);
        assert_int_equal(row->value, *value);
        row->value = *value = 1 + draw(1000);
    } else {
        assert_int_equal(tree_drop(&version->tree, &key), *value != 0);
        *value = 0;
    }
}

static void copies_keep_their_rows_while_the_table_grows_and_shrinks(void **state)
{
    static const unsigned adds_of_100[VERSIONS] = {100, 80, 50, 0, 0, 90};
    struct version *all = mem_new_array(VERSIONS + 1, sizeof *all), *now = &all[VERSIONS];
    (void)state;
    now->tree = (struct tree)TREE_OF(row, item);
    for (size_t i = 0; i < VERSIONS; i++) {
        for (size_t k = 0; k < 30000; k++)
            change(now, draw(100) < adds_of_100[i]);
        all[i] = *now;
        all[i].tree = tree_copy(&now->tree);
    }
    for (size_t i = 0; i <= VERSIONS; i++) {
        check(&all[i]);
        tree_close(&all[i].tree);
    }
    mem_free(all);
}

static void appended_rows_must_rise_and_can_be_changed(void **state)
{
    struct version *from = mem_new(sizeof *from), *to = mem_new(sizeof *to);
    (void)state;
    from->tree = (struct tree)TREE_OF(row, item);
    for (size_t i = 0; i < 20000; i++)
        change(from, true);
    *to = *from;
    to->tree = (struct tree)TREE_OF(row, item);
    struct tree_range range = tree_range(&from->tree, &(struct row){.group = 0}, 0);
    for (struct slice rows; (rows = tree_next_rows(&range)).len > 0;) {
        assert_true(tree_append(&to->tree, (const void *)rows.at, rows.len / sizeof(struct row)));
        assert_false(tree_append(&to->tree, (const void *)rows.at, 1));
    }
    const struct row falling[] = {{.group = GROUPS, .item = 2}, {.group = GROUPS, .item = 1}};
    assert_false(tree_append(&to->tree, (const void *)falling, 2));
    check(to);
    for (size_t i = 0; i < 20000; i++)
        change(to, i % 2 == 0);
    check(to);
    tree_close(&from->tree);
    tree_close(&to->tree);
    mem_free(from);
    mem_free(to);
}

static void a_large_table_is_loaded_into_nodes_that_are_used_again(void **state)
{
    enum { ROWS = 80000 }; /* more than three huge pages */
    struct tree tree = TREE_OF(row, item);
    (void)state;
    for (uint64_t round = 1; round <= 2; round++) {
        for (uint64_t i = 0; i < ROWS; i++)
            assert_true(tree_append(&tree, (void *)&(struct row){.item = i, .value = round}, 1));
        struct tree copy = tree_copy(&tree);
        for (uint64_t i = 0; i < ROWS; i++)
            assert_true(i % 1000 == 0 || tree_drop(&tree, &(struct row){.item = i}));
        struct tree_range range = tree_range(&copy, &(struct row){.item = 0}, 0);
        for (uint64_t i = 0; i < ROWS; i++) {
            const struct row *row = tree_next(&range);
            assert_true(row->item == i && row->value == round);
        }
        assert_int_equal(tree.count, ROWS / 1000);
        tree_close(&copy);
        tree_close(&tree);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_keep_their_rows_while_the_table_grows_and_shrinks),
        cmocka_unit_test(appended_rows_must_rise_and_can_be_changed),
        cmocka_unit_test(a_large_table_is_loaded_into_nodes_that_are_used_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
