/* The rows of Later are the same on a node that replays the history after an erasure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "projections/later.h"

static uint32_t format = DATA_FORMAT_NEWEST;
static bool is_message_erased;

static void apply(struct projections *projections, enum event_kind kind, uint64_t about,
                  const char *body)
{
    struct event event = {.kind = kind,
                          .version = format,
                          .number = projections->number + 1,
                          .room = slice_of("tea"),
                          .about = about,
                          .body = slice_from(body),
                          .is_erased = body == NULL};
    struct fact fact = {.event = &event,
                        .about = {.number = about, .seq = about, .is_erased = is_message_erased}};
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

/* Two messages are saved, one of them with a reminder. Both expire. */
static size_t shown_after_expiry(uint32_t in_format, bool is_replayed)
{
    struct projections projections;
    size_t count = 0;
    format = in_format;
    is_message_erased = is_replayed;
    projections_init(&projections);
    apply(&projections, EVENT_LATER_SET, 1, "5000");
    apply(&projections, EVENT_LATER_SET, 2, "0");
    apply(&projections, EVENT_MESSAGES_EXPIRED, 2, "2 1");
    struct tree_range items =
        tree_range(&projections.tables[TABLE_LATER], &(struct later_row){0}, 0);
    for (const struct later_row *item; (item = tree_next(&items)) != NULL;)
        count += !item->is_erased;
    projections_close(&projections);
    return count;
}

static void a_reminder_outlives_its_message_from_format_8_on(void **state)
{
    (void)state;
    for (int is_replayed = 0; is_replayed < 2; is_replayed++) {
        assert_int_equal(shown_after_expiry(FORMAT_KEPT_REMINDERS - 1, is_replayed), 0);
        assert_int_equal(shown_after_expiry(FORMAT_KEPT_REMINDERS, is_replayed), 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_erased_edit_leaves_the_same_list),
        cmocka_unit_test(a_reminder_outlives_its_message_from_format_8_on)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
