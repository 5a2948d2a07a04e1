#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "chat/read_model.h"
#include "promise.h"

static bool add(struct recent_messages *recent, uint64_t seq)
{
    char text[32];
    int len = snprintf(text, sizeof text, "message %llu", (unsigned long long)seq);
    struct event event = {.number = seq + 10,
                          .seq = seq,
                          .room = slice_of("tea"),
                          .sender = slice_of("Maja"),
                          .body = slice_make(text, (size_t)len)};
    struct shared *bytes = event_encode(&event);
    bool added = recent_add(recent, bytes, &event);
    shared_unref(bytes);
    memset(text, '#', sizeof text); /* overwrites the caller's bytes */
    return added;
}

static void the_newest_messages_stay_in_order(void **state)
{
    (void)state;
    struct recent_messages recent;
    recent_init(&recent);
    assert_true(recent_whole(&recent));
    for (uint64_t seq = 1; seq <= 3 * RECENT_MAX; seq++) {
        assert_true(add(&recent, seq));
        assert_int_equal(recent.count, seq < RECENT_MAX ? seq : RECENT_MAX);
        assert_true(recent_whole(&recent) == (seq <= RECENT_MAX));
        assert_true(recent_at(&recent, recent.count - 1)->event.seq == seq);
    }
    for (size_t place = 0; place < recent.count; place++)
        assert_true(recent_at(&recent, place)->event.seq == 2 * RECENT_MAX + 1 + place);
    recent_close(&recent);
}

static void a_message_points_to_its_own_bytes(void **state)
{
    (void)state;
    struct recent_messages recent;
    recent_init(&recent);
    assert_true(add(&recent, 1));
    const struct message *message = recent_at(&recent, 0);
    assert_true(slice_is(message->event.body, "message 1"));
    assert_true(message->event.body.at > message->bytes->bytes);
    assert_true(message->event.body.at < message->bytes->bytes + message->bytes->len);
    recent_close(&recent);
}

static void a_known_message_is_not_added_again(void **state)
{
    (void)state;
    struct recent_messages recent;
    recent_init(&recent);
    for (uint64_t seq = 1; seq <= 5; seq++)
        assert_true(add(&recent, seq));
    assert_false(add(&recent, 5));
    assert_false(add(&recent, 1));
    assert_int_equal(recent.count, 5);
    assert_true(add(&recent, 6));
    recent_close(&recent);
}

static void a_tail_can_begin_in_the_middle_of_a_room(void **state)
{
    (void)state;
    struct recent_messages recent;
    recent_init(&recent);
    for (uint64_t seq = 1; seq <= 5; seq++)
        assert_true(add(&recent, seq));
    recent_reset(&recent, 100);
    assert_int_equal(recent.count, 0);
    assert_false(add(&recent, 99));
    assert_true(add(&recent, 100));
    assert_false(recent_whole(&recent));
    recent_close(&recent);
    recent_close(&recent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE("P2", the_newest_messages_stay_in_order),
        cmocka_unit_test(a_message_points_to_its_own_bytes),
        PROMISE("P8", a_known_message_is_not_added_again),
        cmocka_unit_test(a_tail_can_begin_in_the_middle_of_a_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
