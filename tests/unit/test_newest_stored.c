/* Many requests for the store's position cause few reads, and still return recent values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/worker/newest_stored.h"

static struct { /* made up for this test */
    uint64_t number;
    int status;
    unsigned looks;
    bool is_open;
} store;

int __wrap_event_reader_begin(struct event_reader *reader, struct event_meta *meta);

int __wrap_event_reader_begin(struct event_reader *reader, struct event_meta *meta)
{
    assert_null(reader);
    store.looks++;
    store.is_open = store.status == 0;
    *meta = (struct event_meta){.number = store.number};
    return store.status;
}

void __wrap_event_reader_end(struct event_reader *reader);

void __wrap_event_reader_end(struct event_reader *reader)
{
    assert_null(reader);
    assert_true(store.is_open);
    store.is_open = false;
}

static uint64_t number_at(struct newest_stored *newest, uint64_t now_ms)
{
    uint64_t number = 0;
    assert_int_equal(newest_stored(newest, now_ms, &number), 0);
    assert_false(store.is_open);
    return number;
}

static void many_requests_cause_one_read(void **state)
{
    struct newest_stored newest = {.reader = NULL};
    (void)state;
    store.number = 7;
    store.looks = 0;
    for (int i = 0; i < 1000; i++)
        assert_int_equal(number_at(&newest, 100), 7);
    assert_int_equal(store.looks, 1);
    store.number = 8;
    assert_int_equal(number_at(&newest, 100 + NEWEST_STORED_MS - 1), 7);
    assert_int_equal(number_at(&newest, 100 + NEWEST_STORED_MS), 8);
    assert_int_equal(store.looks, 2);
}

/* A loop's clock can begin at 0. */
static void the_first_request_gets_the_current_values(void **state)
{
    struct newest_stored newest = {.reader = NULL};
    (void)state;
    store.number = 3;
    assert_int_equal(number_at(&newest, 0), 3);
}

static void a_failed_read_is_repeated(void **state)
{
    struct newest_stored newest = {.reader = NULL};
    uint64_t number = 0;
    (void)state;
    store.number = 5;
    store.status = ERR_IO;
    assert_int_equal(newest_stored(&newest, 1, &number), ERR_IO);
    store.status = 0;
    assert_int_equal(number_at(&newest, 1), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_requests_cause_one_read),
        cmocka_unit_test(the_first_request_gets_the_current_values),
        cmocka_unit_test(a_failed_read_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
