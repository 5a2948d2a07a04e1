/* The date by which a node deletes, when the wall clock jumps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include <cmocka.h>

#include "base/clock.h"
#include "store/trusted_date.h"

static const int64_t hour = 3600000, day = 86400000, today = 1800000000000;

static struct trusted_date date;
static int64_t passed_ms, slept_ms, jumped_ms;

/* The kernel's clocks. A sleep stops only the monotonic one, and a jump moves only the date. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_clock_gettime(clockid_t which, struct timespec *now);
int __wrap_clock_gettime(clockid_t which, struct timespec *now)
{
    int64_t ms = passed_ms;
    if (which != CLOCK_MONOTONIC) ms += slept_ms;
    if (which == CLOCK_REALTIME) ms += today + jumped_ms;
    *now = (struct timespec){ms / 1000, ms % 1000 * 1000000};
    return 0;
}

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
    passed_ms = slept_ms = jumped_ms = 0;
    return (int)error_with(0);
}

static void after_a_day_the_date_gains_one_day_each_day(void **state)
{
    (void)state;
    assert_int_equal(error_with(365 * day), 0);
    passed_ms += day;
    assert_int_equal(error_with(365 * day), 0);
    passed_ms += 2 * hour;
    assert_int_equal(error_with(365 * day), 2 * hour);
    passed_ms = 366 * day - 1;
    assert_int_equal(error_with(365 * day), 365 * day - 1);
    assert_int_equal(trusted_date_meets_ms(date), today + 366 * day + 365 * day);
    passed_ms += hour;
    assert_int_equal(error_with(365 * day), 365 * day);
    assert_int_equal(trusted_date_meets_ms(date), 0);
}

/* A copy in another thread may not have looked for days. */
static void a_second_jump_keeps_only_what_the_date_has_gained(void **state)
{
    (void)state;
    assert_int_equal(error_with(10 * day), 0);
    passed_ms += 4 * day;
    assert_int_equal(error_with(400 * day), 3 * day);
    passed_ms += day;
    assert_int_equal(error_with(400 * day), 3 * day);
    passed_ms += 1000 * day;
    assert_int_equal(error_with(800 * day), 400 * day);
}

static void a_clock_that_returns_after_days_is_trusted(void **state)
{
    (void)state;
    assert_int_equal(error_with(365 * day), 0);
    passed_ms += 3 * day;
    assert_int_equal(error_with(365 * day), 2 * day);
    assert_int_equal(error_with(0), 0);
    assert_int_equal(date.ahead_ms, 0);
}

static void a_jump_is_unconfirmed_for_a_day(void **state)
{
    (void)state;
    int64_t wall_ms = clock_wall_ms();
    int64_t offset_ms = wall_ms - (int64_t)clock_boot_ms();
    struct trusted_date steady = {.offset_ms = offset_ms};
    struct trusted_date unseen = {.offset_ms = offset_ms - 2 * day};
    struct trusted_date recent = {offset_ms, 400 * day, wall_ms + hour, 400 * day, 0};
    struct trusted_date lasting = {offset_ms, 400 * day, wall_ms - hour, 400 * day, 0};
    assert_false(trusted_date_is_unconfirmed(steady));
    assert_true(trusted_date_is_unconfirmed(unseen));
    assert_true(trusted_date_is_unconfirmed(recent));
    assert_false(trusted_date_is_unconfirmed(lasting));
}

static void a_sleep_is_not_a_jump(void **state)
{
    (void)state;
    slept_ms = 60 * hour;
    assert_int_equal(trusted_date_now(date), today + slept_ms);
    assert_false(trusted_date_is_unconfirmed(date));
    jumped_ms = 2 * day;
    assert_int_equal(trusted_date_now(date), today + slept_ms);
}

static void only_a_long_outage_holds_older_work(void **state)
{
    (void)state;
    struct trusted_date weekend = trusted_date_load("/nonexistent", today - 3 * day);
    struct trusted_date month = trusted_date_load("/nonexistent", today - 31 * day);
    assert_int_equal(trusted_date_holds_before(weekend, today), 0);
    assert_in_range(trusted_date_holds_before(month, today), today - 30 * day, today - hour);
}

static void a_jump_holds_only_the_work_from_before_it(void **state)
{
    (void)state;
    for (int jumps = 0; jumps < 2; jumps++) {
        passed_ms += hour;
        int64_t left_ms = clock_wall_ms();
        jumped_ms += 3 * day;
        (void)error_with(jumped_ms);
        passed_ms += hour;
        assert_in_range(trusted_date_holds_before(date, clock_wall_ms()), left_ms - 10, left_ms);
    }
    assert_int_equal(trusted_date_holds_before(date, today + passed_ms), 0); /* it is outvoted */
    passed_ms += day;
    assert_int_equal(trusted_date_holds_before(date, clock_wall_ms()), 0);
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
    passed_ms += day + hour;
    assert_int_equal(error_with(100 * day), hour);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(after_a_day_the_date_gains_one_day_each_day, set_up),
        cmocka_unit_test_setup(a_second_jump_keeps_only_what_the_date_has_gained, set_up),
        cmocka_unit_test_setup(a_clock_that_returns_after_days_is_trusted, set_up),
        cmocka_unit_test_setup(a_jump_is_unconfirmed_for_a_day, set_up),
        cmocka_unit_test_setup(a_sleep_is_not_a_jump, set_up),
        cmocka_unit_test_setup(only_a_long_outage_holds_older_work, set_up),
        cmocka_unit_test_setup(a_jump_holds_only_the_work_from_before_it, set_up),
        cmocka_unit_test_setup(a_small_step_and_a_step_back_count_at_once, set_up),
        cmocka_unit_test_setup(a_second_jump_does_not_confirm_the_first, set_up),
        cmocka_unit_test_setup(a_clock_that_returns_ends_the_wait, set_up),
        cmocka_unit_test_setup(a_partial_return_neither_ends_nor_prolongs_the_wait, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
