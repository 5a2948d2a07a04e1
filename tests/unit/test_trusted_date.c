/* The date by which a node deletes, when the wall clock jumps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/trusted_date.h"

static const int64_t hour = 3600000, day = 86400000, today = 1800000000000;

static struct trusted_date date;
static int64_t passed_ms;

/* Returns how far the trusted date is from the true one, with a clock that is wrong by wrong_ms. */
static int64_t error_with(int64_t wrong_ms)
{
    int64_t true_ms = today + passed_ms;
    return trusted_date_update(&date, true_ms + wrong_ms, (uint64_t)passed_ms) - true_ms;
}

static int set_up(void **state)
{
    (void)state;
    date = (struct trusted_date){0};
    passed_ms = 0;
    return (int)error_with(0);
}

static void a_jump_counts_when_it_has_lasted_a_day(void **state)
{
    (void)state;
    assert_int_equal(error_with(day + 1), 0);
    passed_ms += day - 1;
    assert_int_equal(error_with(day + 1), 0);
    passed_ms++;
    assert_int_equal(error_with(day + 1), day + 1);
}

static void a_small_step_and_a_step_back_count_at_once(void **state)
{
    (void)state;
    assert_int_equal(error_with(day), day);
    assert_int_equal(error_with(-400 * day), -400 * day);
}

static void a_second_jump_does_not_confirm_the_first(void **state)
{
    (void)state;
    assert_int_equal(error_with(400 * day), 0);
    passed_ms += 23 * hour;
    assert_int_equal(error_with(402 * day), 0);
    passed_ms += 23 * hour;
    assert_int_equal(error_with(402 * day), 0);
}

static void a_clock_that_returns_ends_the_wait(void **state)
{
    (void)state;
    assert_int_equal(error_with(400 * day), 0);
    passed_ms += 23 * hour;
    assert_int_equal(error_with(0), 0);
    assert_int_equal(date.until_ms, 0);
    passed_ms += 2 * hour;
    assert_int_equal(error_with(400 * day), 0);
}

static void a_partial_return_neither_ends_nor_prolongs_the_wait(void **state)
{
    (void)state;
    assert_int_equal(error_with(400 * day), 0);
    assert_int_equal(error_with(100 * day), 0);
    passed_ms += day;
    assert_int_equal(error_with(100 * day), 100 * day);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_jump_counts_when_it_has_lasted_a_day, set_up),
        cmocka_unit_test_setup(a_small_step_and_a_step_back_count_at_once, set_up),
        cmocka_unit_test_setup(a_second_jump_does_not_confirm_the_first, set_up),
        cmocka_unit_test_setup(a_clock_that_returns_ends_the_wait, set_up),
        cmocka_unit_test_setup(a_partial_return_neither_ends_nor_prolongs_the_wait, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
