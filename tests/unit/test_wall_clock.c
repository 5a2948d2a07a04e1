/* The time that a leader gives to new messages when clocks disagree. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/gossip/node_clocks.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND };
static const int64_t hour = 60 * (int64_t)MINUTE, year = 365 * 24 * 60 * (int64_t)MINUTE;
static const int64_t today = 1800000000000;

static struct wall_clock wall;
static uint64_t now_ms;

static int fresh(void **state)
{
    (void)state;
    wall = (struct wall_clock){.offset = 0};
    now_ms = 5000;
    return 0;
}

/* Clocks as distances from the true time. */
static int64_t choose(int64_t own, const int64_t *others, size_t count, int64_t last_ms)
{
    struct wall_clock_view view = {
        .own_ms = today + own, .now_ms = now_ms, .last_ms = last_ms, .others_count = count};
    for (size_t i = 0; i < count; i++)
        view.others_ms[i] = today + others[i];
    return wall_clock_choose(&wall, &view) - today;
}

static void a_clock_that_is_off_is_replaced_by_the_one_in_the_middle(void **state)
{
    (void)state;
    const int64_t right[] = {-300, 200}, one_off[] = {5 * year, 200}, both_off[] = {year, year};
    assert_int_equal(choose(0, right, 2, today), 0);
    assert_int_equal(choose(3 * SECOND, right, 2, today), 3 * SECOND);
    assert_int_equal(choose(5 * year, right, 2, today), 200);
    assert_int_equal(choose(-5 * year, right, 2, today), -300);
    assert_int_equal(choose(0, one_off, 2, today), 0);
    assert_int_equal(choose(5 * year, one_off, 2, today), 5 * year); /* a neighbour confirms it */
    assert_int_equal(choose(0, both_off, 2, today), year);
}

static void of_two_clocks_the_one_nearer_to_the_history_wins(void **state)
{
    (void)state;
    const int64_t right[] = {0}, ahead[] = {year}, behind[] = {-20 * year};
    int64_t yesterday = today - 24 * hour;
    assert_int_equal(choose(year, right, 1, yesterday), 0);
    assert_int_equal(choose(0, ahead, 1, yesterday), 0);
    assert_int_equal(choose(0, behind, 1, yesterday), 0);
    assert_int_equal(choose(-20 * year, right, 1, yesterday), 0);
    assert_int_equal(choose(100, ahead, 1, 0), 100); /* no history: nothing to go by */
}

static void a_lone_node_believes_a_large_jump_only_when_it_lasts(void **state)
{
    (void)state;
    assert_int_equal(choose(0, NULL, 0, today), 0);
    now_ms += MINUTE;
    assert_int_equal(choose(year, NULL, 0, today), MINUTE);
    now_ms += SECOND;
    assert_int_equal(choose(MINUTE + SECOND, NULL, 0, today), MINUTE + SECOND); /* it was short */
    assert_int_equal(choose(year, NULL, 0, today), MINUTE + SECOND);
    now_ms += MINUTE;
    assert_int_equal(choose(year, NULL, 0, today), year);
    now_ms += SECOND;
    assert_int_equal(choose(year + SECOND, NULL, 0, today), year + SECOND);
}

static void a_machine_that_slept_for_a_night_is_believed_at_once(void **state)
{
    (void)state;
    assert_int_equal(choose(0, NULL, 0, today), 0);
    now_ms += SECOND;
    assert_int_equal(choose(9 * hour, NULL, 0, today), 9 * hour);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_clock_that_is_off_is_replaced_by_the_one_in_the_middle, fresh),
        cmocka_unit_test_setup(of_two_clocks_the_one_nearer_to_the_history_wins, fresh),
        cmocka_unit_test_setup(a_lone_node_believes_a_large_jump_only_when_it_lasts, fresh),
        cmocka_unit_test_setup(a_machine_that_slept_for_a_night_is_believed_at_once, fresh),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
