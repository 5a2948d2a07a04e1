#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/err.h"
#include "base/wire.h"
#include "cluster/gossip/presence.h"

static const struct slice tea = SLICE("tea"), cake = SLICE("cake");
static const struct sender_id ann = {{1}}, bob = {{2}}, eve = {{3}};

struct pair { /* two nodes and what one tells the other */
    struct presence *here, *there;
    struct buf told;
};

static int setup(void **state)
{
    static struct pair pair;
    pair.here = presence_new();
    pair.there = presence_new();
    buf_init(&pair.told, 8 * 1024 * 1024);
    *state = &pair;
    return 0;
}

static int teardown(void **state)
{
    struct pair *pair = *state;
    presence_free(pair->here);
    presence_free(pair->there);
    buf_close(&pair->told);
    return 0;
}

static bool tell(struct pair *pair, uint64_t now_ms)
{
    buf_reset(&pair->told);
    if (!presence_tell(pair->here, &pair->told, now_ms)) return false;
    assert_int_equal(presence_hear(pair->there, 7, buf_slice(&pair->told), now_ms), 0);
    return true;
}

static void a_person_with_three_pages_is_one_name(void **state)
{
    struct pair *pair = *state;
    struct present list[4];
    for (int i = 0; i < 3; i++)
        presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    presence_enter(pair->here, cake, &ann, slice_of("Ann"));
    assert_int_equal(presence_list(pair->here, tea, list, 4), 2);
    assert_memory_equal(list[0].name, "Ann", 3);
    assert_memory_equal(list[1].name, "Bob", 3);
    assert_int_equal(presence_total(pair->here), 2);
    presence_leave(pair->here, tea, &ann);
    presence_leave(pair->here, tea, &ann);
    assert_int_equal(presence_count(pair->here, tea), 2);
    presence_leave(pair->here, tea, &ann);
    assert_int_equal(presence_count(pair->here, tea), 1);
    assert_int_equal(presence_total(pair->here), 2); /* she still has cake */
}

static void a_nameless_reader_is_not_counted(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, tea, &eve, (struct slice){NULL, 0});
    assert_int_equal(presence_count(pair->here, tea), 0);
    assert_int_equal(presence_total(pair->here), 0);
    presence_enter(pair->here, tea, &eve, slice_of("Eve"));
    assert_int_equal(presence_count(pair->here, tea), 1);
    presence_leave(pair->here, tea, &eve);
    presence_leave(pair->here, tea, &eve);
    presence_leave(pair->here, tea, &eve); /* one too many is no matter */
    assert_int_equal(presence_count(pair->here, tea), 0);
}

static void other_nodes_learn_who_is_here_and_who_left(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_enter(pair->there, tea, &ann, slice_of("Ann")); /* also there */
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    assert_true(tell(pair, 1000));
    assert_int_equal(presence_count(pair->there, tea), 2);
    assert_int_equal(presence_total(pair->there), 2);
    presence_leave(pair->here, tea, &ann);
    presence_leave(pair->here, tea, &bob);
    assert_false(tell(pair, 1099)); /* gathered for a moment */
    assert_true(tell(pair, 1100));
    assert_int_equal(presence_count(pair->there, tea), 1); /* her page there */
}

static void a_person_is_active_while_one_of_their_pages_is(void **state)
{
    struct pair *pair = *state;
    struct sender_id active[2];
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    for (int page = 0; page < 2; page++) {
        presence_enter(pair->here, tea, &ann, slice_of("Ann"));
        presence_active(pair->here, tea, &ann, true);
    }
    presence_active(pair->here, tea, &ann, false);
    assert_true(tell(pair, 1000));
    assert_int_equal(presence_list_active(pair->there, ACTIVE_IN_ROOMS, active), 1);
    assert_memory_equal(&active[0], &ann, sizeof ann);
    presence_active(pair->here, tea, &ann, false);
    presence_active(pair->here, tea, &bob, true);
    assert_true(tell(pair, 1200));
    assert_int_equal(presence_list_active(pair->there, ACTIVE_IN_ROOMS, active), 1);
    assert_memory_equal(&active[0], &bob, sizeof bob);
    presence_enter(pair->there, tea, &bob, slice_of("Bob"));
    presence_expire(pair->there, 20000); /* the node with his active page has died */
    assert_int_equal(presence_list_active(pair->there, ACTIVE_IN_ROOMS, active), 0);
}

static void everything_is_told_every_five_seconds(void **state)
{
    struct pair *pair = *state;
    assert_true(tell(pair, 1000));
    assert_false(tell(pair, 5999));
    assert_true(tell(pair, 6000));
}

static void a_node_that_is_silent_for_ten_seconds_is_forgotten(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    assert_true(tell(pair, 1000));
    presence_expire(pair->there, 10999);
    assert_int_equal(presence_count(pair->there, tea), 1);
    uint64_t version = presence_version(pair->there);
    presence_expire(pair->there, 11000);
    assert_int_equal(presence_count(pair->there, tea), 0);
    assert_true(presence_version(pair->there) > version);
}

static void typing_is_shown_for_five_seconds_and_everywhere(void **state)
{
    struct pair *pair = *state;
    struct present list[1];
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_typing(pair->here, tea, &ann, 1000);
    presence_typing(pair->here, tea, &bob, 1000); /* not in the room: nothing */
    assert_true(tell(pair, 1000));
    assert_int_equal(presence_list(pair->there, tea, list, 1), 1);
    assert_true(list[0].is_typing);
    presence_expire(pair->here, 5999);
    presence_list(pair->here, tea, list, 1);
    assert_true(list[0].is_typing);
    presence_expire(pair->here, 6000);
    presence_list(pair->here, tea, list, 1);
    assert_false(list[0].is_typing);
    assert_true(tell(pair, 6000));
    presence_list(pair->there, tea, list, 1);
    assert_false(list[0].is_typing);
}

/* On each node, whoever serves them: all have the message. */
static void typing_ends_with_the_message(void **state)
{
    struct pair *pair = *state;
    struct present list[2];
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    presence_typing(pair->here, tea, &ann, 1000);
    presence_typing(pair->here, tea, &bob, 1000);
    assert_true(tell(pair, 1000));
    struct presence *nodes[] = {pair->here, pair->there};
    for (size_t i = 0; i < 2; i++) {
        uint64_t version = presence_version(nodes[i]);
        presence_said(nodes[i], cake, &ann);
        presence_said(nodes[i], tea, &eve);
        assert_int_equal(presence_version(nodes[i]), version);
        presence_said(nodes[i], tea, &ann);
        assert_true(presence_version(nodes[i]) > version);
        assert_int_equal(presence_list(nodes[i], tea, list, 2), 2);
        assert_false(list[0].is_typing);
        assert_true(list[1].is_typing);
    }
    presence_typing(pair->here, tea, &ann, 1001); /* the next one */
    presence_list(pair->here, tea, list, 2);
    assert_true(list[0].is_typing);
}

static void a_change_is_told_soon_unless_many_are_here(void **state)
{
    struct pair *pair = *state;
    for (unsigned i = 0; i < 1000; i++) {
        struct sender_id id = {{(uint8_t)i, (uint8_t)(i >> 8), 9}};
        presence_enter(pair->here, tea, &id, slice_of("N"));
    }
    assert_true(tell(pair, 1000));
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    assert_false(tell(pair, 1599));
    assert_true(tell(pair, 1600));
}

static void the_version_moves_only_when_something_can_be_seen(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    uint64_t version = presence_version(pair->here);
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_leave(pair->here, tea, &ann);
    assert_int_equal(presence_version(pair->here), version);
    presence_enter(pair->here, tea, &ann, slice_of("Anne"));
    assert_true(presence_version(pair->here) > version);
}

static size_t online_there(struct pair *pair, uint64_t now_ms)
{
    presence_expire(pair->there, now_ms);
    struct shared *online = presence_online(pair->there);
    size_t count = online->len / sizeof(struct online_person);
    shared_unref(online);
    return count;
}

static bool is_away_there(struct pair *pair, uint64_t now_ms)
{
    (void)tell(pair, now_ms);
    assert_int_equal(online_there(pair, now_ms), 1);
    struct shared *online = presence_online(pair->there);
    bool is_away = ((const struct online_person *)(const void *)online->bytes)->is_away;
    shared_unref(online);
    return is_away;
}

static void people_are_away_five_minutes_after_their_last_activity(void **state)
{
    struct pair *pair = *state;
    struct slice home = slice_of("");
    struct sender_id active;
    presence_enter(pair->here, home, &ann, slice_of("Ann"));
    assert_true(is_away_there(pair, 1000));
    presence_active(pair->here, home, &ann, true);
    assert_false(is_away_there(pair, 2000));
    assert_int_equal(presence_list_active(pair->there, ACTIVE_IN_ROOMS, &active), 0);
    struct shared *before = presence_online(pair->there);
    assert_false(is_away_there(pair, 900000));
    assert_false(is_away_there(pair, 1000000));
    presence_active(pair->here, home, &ann, false);
    assert_false(is_away_there(pair, 1001000));
    assert_false(is_away_there(pair, 1299000));
    /* No page has had to look at the list again. */
    struct shared *after = presence_online(pair->there);
    assert_ptr_equal(before, after);
    shared_unref(before);
    shared_unref(after);
    assert_true(is_away_there(pair, 1301000));
    presence_active(pair->here, home, &ann, true);
    assert_false(is_away_there(pair, 1302000));
}

static void people_are_online_without_a_room_and_for_five_seconds_more(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, slice_of(""), &ann, slice_of("Ann"));
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    assert_true(tell(pair, 1000));
    assert_int_equal(online_there(pair, 2000), 2);
    presence_leave(pair->here, slice_of(""), &ann);
    assert_true(tell(pair, 2000));
    assert_int_equal(presence_total(pair->there), 1);
    assert_int_equal(online_there(pair, 6999), 2);
    assert_int_equal(online_there(pair, 7000), 1);
}

static void damaged_tellings_are_refused_and_change_nothing(void **state)
{
    struct pair *pair = *state;
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    assert_true(tell(pair, 1000));
    for (size_t len = 0; len < pair->told.len; len++) {
        struct slice cut = slice_make(pair->told.at, len);
        assert_int_equal(presence_hear(pair->there, 7, cut, 1000), ERR_FORMAT);
    }
    for (size_t i = 0; i < pair->told.len; i++) { /* of the room, and of a name */
        char byte = pair->told.at[i];
        if (byte != 't' && byte != 'A' && byte != 'B') continue;
        pair->told.at[i] = '\xff';
        assert_int_equal(presence_hear(pair->there, 7, buf_slice(&pair->told), 1000), ERR_FORMAT);
        pair->told.at[i] = byte;
    }
    little_store(pair->told.at, 0xffffffff, 4); /* four milliards of people */
    assert_int_equal(presence_hear(pair->there, 7, buf_slice(&pair->told), 1000), ERR_FORMAT);
    assert_int_equal(presence_count(pair->there, tea), 2);
}

static size_t count_apps(const struct presence *presence)
{
    struct shared *apps = presence_apps(presence);
    size_t count = apps->len / sizeof(struct sender_id);
    shared_unref(apps);
    return count;
}

static void an_app_is_connected_until_it_leaves_or_its_node_is_silent(void **state)
{
    struct pair *pair = *state;
    presence_enter_app(pair->here, &ann);
    presence_enter_app(pair->here, &ann);
    presence_enter_app(pair->here, &bob);
    assert_true(tell(pair, 1000));
    assert_int_equal(count_apps(pair->there), 2);
    assert_int_equal(presence_total(pair->there), 0);
    struct slice cut = slice_make(pair->told.at, pair->told.len - 1);
    assert_int_equal(presence_hear(pair->there, 7, cut, 1000), ERR_FORMAT);
    presence_leave(pair->here, slice_of(""), &ann);
    presence_leave(pair->here, slice_of(""), &bob);
    assert_true(tell(pair, 1200));
    assert_int_equal(count_apps(pair->there), 1);
    presence_expire(pair->there, 11200);
    assert_int_equal(count_apps(pair->there), 0);
}

static void a_list_stays_sorted_when_names_come_and_change(void **state)
{
    struct pair *pair = *state;
    struct present list[2];
    presence_enter(pair->here, tea, &bob, slice_of("Bob"));
    assert_int_equal(presence_list(pair->here, tea, list, 2), 1);
    presence_enter(pair->here, tea, &ann, slice_of("Ann"));
    assert_int_equal(presence_list(pair->here, tea, list, 2), 2);
    assert_memory_equal(list[0].name, "Ann", 3);
    presence_enter(pair->here, tea, &ann, slice_of("Zoe"));
    assert_int_equal(presence_list(pair->here, tea, list, 2), 2);
    assert_memory_equal(list[0].name, "Bob", 3);
}

enum { CROWD = 5000, LIST_MAX = 2000 }; /* nodes refuse a longer list */

static void enter_crowd(struct presence *presence, struct slice room, uint8_t tag)
{
    for (unsigned i = 0; i < CROWD; i++) {
        struct sender_id id = {{(uint8_t)i, (uint8_t)(i >> 8), tag}};
        presence_enter(presence, room, &id, slice_of("Ann"));
    }
}

static void a_crowd_is_told_in_a_form_that_the_last_release_reads(void **state)
{
    struct pair *pair = *state;
    enter_crowd(pair->here, tea, 1);
    enter_crowd(pair->here, slice_of(""), 2);
    presence_enter_app(pair->here, &eve);
    assert_true(tell(pair, 1000));
    assert_int_equal(presence_count(pair->there, tea), CROWD);
    assert_int_equal(presence_total(pair->there), 2 * CROWD);
    assert_true(presence_is_whole(pair->there));

    struct wire wire = wire_of(buf_slice(&pair->told));
    for (int list = 0; list < 2; list++) {
        assert_int_equal(wire_get_u32(&wire), LIST_MAX);
        for (int i = 0; i < LIST_MAX; i++) {
            (void)wire_get_text(&wire);
            (void)wire_get_text(&wire);
            (void)wire_take(&wire, sizeof eve + 1);
        }
    }
    assert_int_equal(wire_get_u32(&wire), 1);
    assert_memory_equal(wire_take(&wire, sizeof eve).at, &eve, sizeof eve);

    /* That release sends only this much, so its full list may lack people. */
    struct slice old = slice_make(pair->told.at, pair->told.len - wire.rest.len);
    assert_int_equal(presence_hear(pair->there, 7, old, 2000), 0);
    assert_false(presence_is_whole(pair->there));
}

static void a_report_says_that_it_is_cut(void **state)
{
    struct pair *pair = *state;
    buf_close(&pair->told);
    buf_init(&pair->told, 100 * 1000);
    enter_crowd(pair->here, tea, 1);
    assert_true(tell(pair, 1000));
    assert_false(pair->told.overflowed);
    assert_in_range(presence_count(pair->there, tea), LIST_MAX + 1, CROWD - 1);
    assert_false(presence_is_whole(pair->there));
    presence_expire(pair->there, 11000);
    assert_true(presence_is_whole(pair->there));
}

static void a_report_that_lacks_pages_without_a_room_is_cut(void **state)
{
    struct pair *pair = *state;
    buf_close(&pair->told);
    buf_init(&pair->told, (size_t)100 * 1000);
    enter_crowd(pair->here, slice_of(""), 1);
    assert_true(tell(pair, 1000));
    assert_in_range(presence_total(pair->there), LIST_MAX + 1, CROWD - 1);
    assert_false(presence_is_whole(pair->there));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_person_with_three_pages_is_one_name),
        TEST(a_nameless_reader_is_not_counted),
        TEST(other_nodes_learn_who_is_here_and_who_left),
        TEST(a_person_is_active_while_one_of_their_pages_is),
        TEST(everything_is_told_every_five_seconds),
        TEST(a_node_that_is_silent_for_ten_seconds_is_forgotten),
        TEST(typing_is_shown_for_five_seconds_and_everywhere),
        TEST(typing_ends_with_the_message),
        TEST(a_change_is_told_soon_unless_many_are_here),
        TEST(the_version_moves_only_when_something_can_be_seen),
        TEST(people_are_away_five_minutes_after_their_last_activity),
        TEST(people_are_online_without_a_room_and_for_five_seconds_more),
        TEST(damaged_tellings_are_refused_and_change_nothing),
        TEST(an_app_is_connected_until_it_leaves_or_its_node_is_silent),
        TEST(a_crowd_is_told_in_a_form_that_the_last_release_reads),
        TEST(a_list_stays_sorted_when_names_come_and_change),
        TEST(a_report_says_that_it_is_cut),
        TEST(a_report_that_lacks_pages_without_a_room_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
