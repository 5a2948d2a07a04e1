#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/upgrade/formats.h"

static void a_switch_says_which_format(void **state)
{
    (void)state;
    char entry[FORMAT_SWITCH_SIZE];
    uint32_t format = 0;
    format_switch_encode(entry, 7);
    assert_memory_equal(entry, "LTEAFORM\7\0\0\0\0\0\0\0\0\0\0\0", 20);
    assert_true(format_switch_decode(&format, slice_make(entry, sizeof entry)));
    assert_int_equal(format, 7);
    assert_false(format_switch_decode(&format, slice_make(entry, sizeof entry - 8)));
    for (size_t i = 0; i < sizeof entry; i++) {
        entry[i] ^= 1;
        assert_false(format_switch_decode(&format, slice_make(entry, sizeof entry)));
        entry[i] ^= 1;
    }
}

static void report(struct peer_progress *progress, uint64_t id, uint8_t formats_max)
{
    const struct heartbeat heartbeat = {.formats_max = formats_max};
    peer_progress_note(progress, id, &heartbeat);
}

/* This node is tea-1. */
static void a_format_is_common_once_everyone_has_reported_it(void **state)
{
    (void)state;
    const char *oldest;
    struct peer_progress progress = {.count = 0};
    const struct change_view members = {.members_count = 3,
                                        .members = {{.id = 1, .name = "tea-1"},
                                                    {.id = 2, .name = "tea-2"},
                                                    {.id = 3, .name = "tea-3"}}};
    report(&progress, 2, DATA_FORMAT_NEWEST);
    assert_int_equal(formats_common(&members, 1, &progress, &oldest), 1);
    assert_string_equal(oldest, "tea-3"); /* has not reported yet */
    report(&progress, 3, 1);
    assert_int_equal(formats_common(&members, 1, &progress, &oldest), 1);
    report(&progress, 3, DATA_FORMAT_NEWEST + 1);
    assert_int_equal(formats_common(&members, 1, &progress, &oldest), DATA_FORMAT_NEWEST);
    assert_null(oldest);
    report(&progress, 2, 1); /* back to the release before */
    assert_int_equal(formats_common(&members, 1, &progress, &oldest), 1);
    assert_string_equal(oldest, "tea-2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_switch_says_which_format),
        cmocka_unit_test(a_format_is_common_once_everyone_has_reported_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
