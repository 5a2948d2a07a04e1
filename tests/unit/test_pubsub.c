#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "demo.h"
#include "promise.h"

static struct demo demo;

static int start(void **state)
{
    (void)state;
    demo_init(&demo);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    demo_close(&demo);
    return 0;
}

static void join(char name, const char *room)
{
    struct buf frame;
    buf_init(&frame, 4096);
    demo_open(&demo, name, slice_of("ann"));
    buf_printf(&frame,
               "[\"4\",\"4\",\"lv:lt\",\"phx_join\",{\"url\":\"http://h/%s\",\"session\":\"", room);
    demo_session(&demo, &frame, slice_of("ann"));
    buf_add(&frame, slice_of("\"}]"));
    assert_int_equal(demo_receive(&demo, name, buf_slice(&frame)), 0);
    buf_close(&frame);
}

static struct topic *topic_of(char name)
{
    return demo_browser(&demo, name)->socket.channel.live->topic;
}

static void all_readers_get_the_same_bytes(void **state)
{
    (void)state;
    join('A', "lobby");
    join('B', "lobby");
    join('C', "cup");
    demo_say(&demo, slice_of("lobby"), slice_of("bob"), slice_of("hi"));
    struct shared *frame = demo_browser(&demo, 'A')->last;
    assert_non_null(frame);
    assert_ptr_equal(frame, demo_browser(&demo, 'B')->last);
    assert_null(demo_browser(&demo, 'C')->last);
}

static void readers_come_and_go_in_any_order(void **state)
{
    (void)state;
    for (char name = 'A'; name <= 'E'; name++)
        join(name, "lobby");
    struct topic *topic = topic_of('A');
    assert_int_equal(topic->readers_count, 5);
    demo_shut(&demo, 'C');
    demo_shut(&demo, 'E');
    demo_shut(&demo, 'A');
    assert_int_equal(topic->readers_count, 2);
    size_t before = demo_browser(&demo, 'B')->frames_count;
    demo_say(&demo, slice_of("lobby"), slice_of("bob"), slice_of("hi"));
    assert_int_equal(demo_browser(&demo, 'B')->frames_count, before + 1);
    assert_int_equal(demo_browser(&demo, 'D')->frames_count, before + 1);
    demo_shut(&demo, 'B');
    demo_shut(&demo, 'D');
    assert_null(topic->readers);
    assert_int_equal(topic->readers_count, 0);
}

static void nothing_is_sent_when_nothing_changed(void **state)
{
    (void)state;
    join('A', "lobby");
    demo_away(&demo, slice_of("lobby"), 2);
    size_t before = demo_browser(&demo, 'A')->frames_count;
    demo_away(&demo, slice_of("lobby"), 2);
    assert_int_equal(demo_browser(&demo, 'A')->frames_count, before);
}

static void changes_made_while_nobody_reads_are_not_lost(void **state)
{
    (void)state;
    join('A', "lobby");
    demo_away(&demo, slice_of("lobby"), 2);
    demo_shut(&demo, 'A');
    demo_away(&demo, slice_of("lobby"), 0);
    join('B', "lobby");
    demo_away(&demo, slice_of("lobby"), 2);
    assert_true(slice_is(
        shared_slice(demo_browser(&demo, 'B')->last),
        "[null,null,\"lv:lt\",\"diff\",{\"5\":{\"0\":\"2\",\"s\":[\"<p class=\\\"strip\\\">"
        "\",\" away</p>\"]}}]"));
}

static void joins_share_the_encoded_stream_until_it_changes(void **state)
{
    (void)state;
    join('A', "lobby");
    struct shared *first = topic_of('A')->stream_json;
    assert_non_null(first);
    join('B', "lobby");
    assert_ptr_equal(topic_of('B')->stream_json, first);
    demo_say(&demo, slice_of("lobby"), slice_of("bob"), slice_of("hi"));
    assert_null(topic_of('A')->stream_json);
    join('C', "lobby");
    assert_non_null(topic_of('A')->stream_json);
}

static void a_diff_that_does_not_fit_makes_all_readers_join_again(void **state)
{
    struct buf small;
    (void)state;
    join('A', "lobby");
    join('B', "lobby");
    struct topic *topic = topic_of('A');
    demo_say(&demo, slice_of("lobby"), slice_of("bob"), slice_of("hi"));
    buf_init(&small, 40);
    buf_reset(&demo.out);
    assert_false(topic_broadcast(topic, &demo.fake.host.live, &small));
    assert_null(topic->readers);
    assert_null(demo_browser(&demo, 'A')->socket.channel.live);
    assert_non_null(strstr(demo.out.at, "phx_error"));
    buf_close(&small);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P2", all_readers_get_the_same_bytes, start, stop),
        TEST(readers_come_and_go_in_any_order),
        TEST(nothing_is_sent_when_nothing_changed),
        TEST(changes_made_while_nobody_reads_are_not_lost),
        TEST(joins_share_the_encoded_stream_until_it_changes),
        PROMISE_WITH("P8", a_diff_that_does_not_fit_makes_all_readers_join_again, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
