/* The simulation itself: a seed repeats its run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "run.h"

/* Everything that happens draws from the same random numbers. */
static uint64_t end_of(struct run_options options, struct checker_report *report)
{
    static struct run_result result;
    run_seed(&options, &result);
    if (!result.is_good) fail_msg("%s: %s", result.error, result.words);
    *report = result.report;
    return result.counts.schedule.random;
}

static void a_seed_repeats_its_run(void **state)
{
    struct checker_report first, again, other;
    uint64_t end = end_of((struct run_options){.seed = 1}, &first);
    assert_int_equal(end_of((struct run_options){.seed = 1}, &again), end);
    assert_memory_equal(&first, &again, sizeof first);
    assert_int_not_equal(end_of((struct run_options){.seed = 2}, &other), end);
}

static void a_seed_with_files_repeats_its_run(void **state)
{
    struct checker_report report;
    const struct run_options options = {.seed = 3, .files = FILES_ALWAYS};
    assert_int_equal(end_of(options, &report), end_of(options, &report));
}

/* In the first one, founders joined the new cluster with empty logs, so nobody could be elected. In
 * the second, a snapshot began before the log was cut. */
static void seeds_that_once_failed_are_good(void **state)
{
    struct checker_report report;
    end_of((struct run_options){.seed = 3545274, .stays_open = true, .files = FILES_NEVER},
           &report);
    end_of((struct run_options){.seed = 3500439, .stays_open = true, .files = FILES_NEVER},
           &report);
}

/* An only voter is emptied and founds a cluster again. Then it gets an image of that one back. */
static void a_log_of_another_cluster_is_no_copy(void **state)
{
    struct checker_report report;
    end_of((struct run_options){.seed = 201515}, &report);
}

/* A file error is due just when the checker looks for the copies of a file. */
static void file_errors_spare_the_checker(void **state)
{
    struct checker_report report;
    end_of((struct run_options){.seed = 301202}, &report);
}

/* An only voter has a bad bit in a message with a file, and then promotes another node. */
static void nobody_can_fetch_the_file_of_a_destroyed_event(void **state)
{
    struct checker_report report;
    end_of((struct run_options){.seed = 301019}, &report);
}

/* Two nodes boot, and know the emptied third one only at the address of its clone. */
static void a_cluster_recovers_after_a_whole_boot_wait(void **state)
{
    struct checker_report report;
    end_of((struct run_options){.seed = 302330}, &report);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_seed_repeats_its_run),
        cmocka_unit_test(a_seed_with_files_repeats_its_run),
        cmocka_unit_test(seeds_that_once_failed_are_good),
        cmocka_unit_test(a_log_of_another_cluster_is_no_copy),
        cmocka_unit_test(file_errors_spare_the_checker),
        cmocka_unit_test(nobody_can_fetch_the_file_of_a_destroyed_event),
        cmocka_unit_test(a_cluster_recovers_after_a_whole_boot_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
