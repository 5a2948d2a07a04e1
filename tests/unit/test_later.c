/* The rows of Later are the same on a node that replays the history after an erasure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "projections/later.h"

static void apply(struct projections *projections, enum event_kind kind, uint64_t about,
                  const char *body)
{
    struct event event = {.kind = kind,
                          .number = projections->number + 1,
                          .room = slice_of("tea"),
                          .about = about,
                          .body = slice_from(body),
                          .is_erased = body == NULL};
    struct fact fact = {.event = &event, .about = {.number = about, .seq = about}};
    projections_apply(projections, &fact, NULL);
}

/* A list overflows and shrinks to one message, which is edited and later removed. */
static struct later_list_row list_after(const char *edit)
{
    struct projections projections;
    projections_init(&projections);
    for (uint64_t number = 1; number <= LATER_MAX + 1; number++)
        apply(&projections, EVENT_LATER_SET, number, "0");
    for (uint64_t number = 2; number <= LATER_MAX; number++)
        apply(&projections, EVENT_LATER_SET, number, "no");
    apply(&projections, EVENT_MESSAGE_EDITED, 1, edit);
    apply(&projections, EVENT_LATER_SET, 2, "0");
    apply(&projections, EVENT_MESSAGE_REMOVED, 1, "");
    struct later_list_row list = {.person = 0};
    list = *(const struct later_list_row *)tree_find(&projections.tables[TABLE_LATER_LISTS], &list);
    projections_close(&projections);
    return list;
}

static void an_erased_edit_leaves_the_same_list(void **state)
{
    (void)state;
    struct later_list_row live = list_after("cake"), replayed = list_after(NULL);
    assert_int_equal(live.count, 1);
    assert_memory_equal(&live, &replayed, sizeof live);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_erased_edit_leaves_the_same_list)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
