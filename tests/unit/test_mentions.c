/* The index of mentions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/mentions.h"

enum { KARI = 11, OLA, PER };

struct found {
    size_t count;
    struct mention newest, oldest;
};

static bool take(void *owner, const struct mention *mention)
{
    struct found *found = owner;
    if (found->count++ == 0) found->newest = *mention;
    found->oldest = *mention;
    return true;
}

static struct found find(struct mentions *mentions, uint64_t target)
{
    struct found found = {.count = 0};
    mentions_each(mentions, target, take, &found);
    return found;
}

static size_t set(struct mentions *mentions, struct mention mention, struct mention_targets targets)
{
    mentions_set(mentions, &mention, &targets);
    return targets.count;
}

static void an_edit_adds_and_drops_mentions_but_not_the_reply(void **state)
{
    struct mentions *mentions = mentions_new();
    (void)state;
    assert_int_equal(set(mentions, (struct mention){.number = 5, .since = 5},
                         (struct mention_targets){2, 1, {KARI, OLA}}),
                     2);
    assert_int_equal(set(mentions, (struct mention){.number = 5, .since = 8},
                         (struct mention_targets){2, 0, {OLA, PER}}),
                     1);
    assert_int_equal(find(mentions, OLA).newest.since, 5);
    assert_int_equal(find(mentions, PER).newest.since, 8);
    assert_int_equal(set(mentions, (struct mention){.number = 5, .since = 9},
                         (struct mention_targets){.count = 0}),
                     0);
    assert_int_equal(find(mentions, OLA).count + find(mentions, PER).count, 0);
    assert_int_equal(find(mentions, KARI).count, 1);
    assert_true(mentions_remove(mentions, 5));
    assert_int_equal(find(mentions, KARI).count, 0);
    assert_false(mentions_remove(mentions, 5));
    mentions_free(mentions);
}

static void a_flood_in_one_room_leaves_the_mentions_of_others(void **state)
{
    struct mentions *mentions = mentions_new();
    (void)state;
    for (uint64_t number = 1; number <= 3 * MENTIONS_KEPT; number++)
        set(mentions, (struct mention){.number = number, .room = {{number == 1}}},
            (struct mention_targets){1, 0, {KARI}});
    struct found found = find(mentions, KARI);
    assert_int_equal(found.count, MENTIONS_KEPT);
    assert_int_equal(found.newest.number, 3 * MENTIONS_KEPT);
    assert_int_equal(found.oldest.number, 1);
    mentions_free(mentions);
}

static void invented_names_do_not_grow_the_index_for_ever(void **state)
{
    struct mentions *mentions = mentions_new();
    const uint64_t last = MENTIONED_MAX / MENTION_TARGETS_MAX + 1;
    (void)state;
    for (uint64_t number = 1; number <= last; number++) {
        struct mention_targets targets = {.count = MENTION_TARGETS_MAX};
        for (size_t i = 0; i < targets.count; i++)
            targets.all[i] = number * 1000 + i;
        set(mentions, (struct mention){.number = number}, targets);
    }
    assert_int_equal(find(mentions, 1000).count, 0);
    assert_int_equal(find(mentions, 2000).count + find(mentions, last * 1000).count, 2);
    mentions_free(mentions);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_edit_adds_and_drops_mentions_but_not_the_reply),
        cmocka_unit_test(a_flood_in_one_room_leaves_the_mentions_of_others),
        cmocka_unit_test(invented_names_do_not_grow_the_index_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
