/* The removed messages of a room, compared with a plain list of all its messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/uncounted.h"

enum { MESSAGES = 3 * UNCOUNTED_MAX };

static struct uncounted uncounted;
static bool is_uncounted[MESSAGES + 1];
static uint64_t newest;

static void remove_message(uint64_t seq)
{
    uncounted_set(&uncounted, newest, seq, true);
    is_uncounted[seq] = true;
}

static void counts_are_right_for_the_newest_messages(void **state)
{
    (void)state;
    for (newest = 1; newest <= MESSAGES; newest++) {
        uint64_t first = newest < UNCOUNTED_MAX ? 1 : newest - UNCOUNTED_MAX + 1, count = 0;
        uncounted_set(&uncounted, newest, newest, false);
        if (newest % 3 == 0) remove_message(newest - newest % 5);
        if (newest % 7 == 0) remove_message(first + newest % 2);
        for (uint64_t seq = newest; seq >= first; seq--) {
            count += is_uncounted[seq];
            assert_true(uncounted_has(&uncounted, newest, seq) == is_uncounted[seq]);
            assert_int_equal(uncounted_from(&uncounted, newest, seq), count);
        }
        assert_int_equal(uncounted_from(&uncounted, newest, 1), count);
        assert_int_equal(uncounted_from(&uncounted, newest, newest + 1), 0);
    }
}

static void other_messages_change_nothing(void **state)
{
    (void)state;
    struct uncounted none = {.bits = {0}}, some = none;
    uncounted_set(&some, 1000, 1000 - UNCOUNTED_MAX, true);
    uncounted_set(&some, 1000, 1001, true);
    assert_memory_equal(&some, &none, sizeof some);
    assert_false(uncounted_has(&some, 0, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_are_right_for_the_newest_messages),
        cmocka_unit_test(other_messages_change_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
