/* Rooms: which messages reach a page, and which rooms stay in memory. */
#include <stdio.h>

#include "base/mem.h"
#include "base/text.h"
#include "pages/room/room_shared.h"
#include "promise.h"
#include "room_fixture.h"

enum { FLOOD = 100000, FLOOD_MAIL = 4000 };

/* ---- what is seen ---- */

static void all_messages_of_a_turn_are_sent_as_one_diff(void **state)
{
    (void)state;
    say(1, 10);
    say(2, 10);
    assert_int_equal(fixture.diffs, 0);
    turn_ends();
    assert_int_equal(fixture.diffs, 1);
    assert_shows_last(3);
    assert_int_equal(fixture.waiter_told, 1);
    turn_ends();
    assert_int_equal(fixture.diffs, 1);
}

/* Adds an event that is not a message, or a reply. */
static void add_event(enum event_kind kind, uint64_t about, const char *body)
{
    bool is_reply = kind == EVENT_MESSAGE_SENT;
    struct event event = {.kind = kind,
                          .number = ++fixture.number,
                          .index = fixture.number,
                          .seq = is_reply ? fixture.number : 1, /* that of the first message */
                          .about = about,
                          .room = slice_of("lobby"),
                          .sender = fixture.sender,
                          .salt.is_set = true,
                          .body = slice_from(body),
                          .at_ms = MORNING_MS};
    struct shared *bytes = event_encode(&event);
    assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), 0);
    rooms_add(fixture.thread.rooms, &event, bytes, 0);
    shared_unref(bytes);
    turn_ends();
}

static void a_removed_text_disappears_also_where_it_is_quoted(void **state)
{
    (void)state;
    say_text(1, slice_of("the key is under the mat"));
    add_event(EVENT_MESSAGE_SENT, 1, "thanks");
    assert_true(shows("</b> the key is under the mat</a>thanks"));
    add_event(EVENT_MESSAGE_EDITED, 1, "the key is elsewhere");
    assert_false(shows("under the mat"));
    assert_true(shows("</b> the key is elsewhere</a>thanks"));
    add_event(EVENT_MESSAGE_REMOVED, 1, "00000000000000000000000000000000");
    assert_false(shows("elsewhere"));
    assert_true(shows("This message was removed."));
    assert_true(shows("a removed message</i></a>thanks"));
}

static void the_head_shows_the_newest_description(void **state)
{
    (void)state;
    say(1, 10);
    add_event(EVENT_ROOM_DESCRIBED, 0, "kettles <and> cups");
    assert_true(shows(">kettles &lt;and&gt; cups</button>"));
    assert_int_equal(fixture.tree.children_count, 1);
    add_event(EVENT_ROOM_DESCRIBED, 0, "");
    assert_false(shows("kettles"));
}

static void as_many_messages_as_the_tail_holds_are_all_shown(void **state)
{
    (void)state;
    say(7, 10);
    turn_ends();
    say(RECENT_MAX, 10);
    turn_ends();
    assert_int_equal(fixture.diffs, 1 + RECENT_MAX / PAGE_MESSAGES);
    assert_shows_last(7 + RECENT_MAX);
    assert_true(shows("This is the start of #lobby"));
}

static void long_messages_are_sent_in_diffs_that_fit(void **state)
{
    (void)state;
    say(2 * PAGE_MESSAGES + 1, CHAT_TEXT_CODE_POINTS_MAX);
    turn_ends();
    assert_int_equal(fixture.diffs, 3);
    assert_shows_last(2 * PAGE_MESSAGES + 1);
}

static void after_a_flood_only_the_newest_messages_are_shown(void **state)
{
    (void)state;
    say(7, 10);
    turn_ends();
    assert_true(shows("This is the start of #lobby"));
    say(RECENT_MAX + 1, 10);
    turn_ends();
    assert_shows_last(PAGE_MESSAGES);
    assert_false(
        shows("This is the start of #lobby")); /* because older messages are missing above these */
}

static void a_hundred_thousand_messages_send_little_to_a_page(void **state)
{
    (void)state;
    say(3, 10);
    turn_ends();
    size_t before = fixture.sent_bytes;
    for (int i = 0; i < FLOOD / FLOOD_MAIL; i++) {
        say(FLOOD_MAIL, 200);
        rooms_flush(fixture.thread.rooms); /* at the same time for the loop */
    }
    assert_true(fixture.sent_bytes - before < 100 * 1024);
    turns_until_a_diff();
    assert_true(fixture.sent_bytes - before < 200 * 1024);
    assert_shows_last(PAGE_MESSAGES);
}

static void after_a_flood_each_message_is_added_again(void **state)
{
    (void)state;
    say(RECENT_MAX + 1, 10);
    turn_ends();
    size_t diffs = fixture.diffs;
    say(1, 10);
    rooms_flush(fixture.thread.rooms); /* during the pause */
    assert_int_equal(fixture.diffs, diffs);
    assert_true(rooms_is_resting(fixture.thread.rooms, slice_of("lobby")));
    assert_false(rooms_is_resting(fixture.thread.rooms, slice_of("garden")));
    say(1, 10);
    turns_until_a_diff();
    assert_false(rooms_is_resting(fixture.thread.rooms, slice_of("lobby")));
    assert_shows_last(PAGE_MESSAGES + 2);
}

static void a_join_during_the_pause_shows_each_message_once(void **state)
{
    (void)state;
    say(RECENT_MAX + 1, 10);
    turn_ends();
    say(2, 10);
    page_socket_close(&fixture.socket);
    join();
    assert_shows_last(PAGE_MESSAGES);
    size_t diffs = fixture.diffs;
    rooms_flush(fixture.thread.rooms);
    assert_int_equal(fixture.diffs, diffs);
    assert_shows_last(PAGE_MESSAGES);
}

/* ---- what anybody may ask for ---- */

static void on_visit_ready(struct room_waiter *waiter, int status)
{
    assert_int_equal(status, 0);
    room_topic(fixture.thread.rooms, waiter->room, east(0)); /* the page needs this topic */
    rooms_leave(fixture.thread.rooms, waiter);
}

/* Opens a room for `on_opened`, which must leave it. The room has this many messages. */
static void open_room(const char *name, size_t messages,
                      void (*on_opened)(struct room_waiter *waiter, int status))
{
    struct room_waiter waiter = {.on_ready = on_opened};
    struct room_msg *recent = mem_new(sizeof *recent);
    wait_for_room(&waiter, name);
    recent->room_len = (uint8_t)strlen(name);
    memcpy(recent->room, name, recent->room_len);
    recent->next_seq = 1 + messages;
    for (size_t i = 0; i < messages; i++) {
        struct event event = {.number = 1,
                              .index = 1,
                              .seq = 1 + i,
                              .room = slice_from(name),
                              .sender = slice_of("Maja"),
                              .body = slice_of("tea"),
                              .at_ms = MORNING_MS};
        recent->messages[recent->count++] = event_encode(&event);
    }
    rooms_loaded(fixture.thread.rooms, recent);
    shared_unref_all(recent->messages, recent->count);
    mem_free(recent);
    assert_null(waiter.room);
}

/* Loads a room's page without JavaScript. */
static void visit_room(const char *name, size_t messages)
{
    open_room(name, messages, on_visit_ready);
}

static void a_limited_number_of_empty_rooms_stay_in_memory(void **state)
{
    char name[16];
    (void)state;
    for (int i = 0; i < ROOMS_IDLE_MAX + 3; i++) {
        snprintf(name, sizeof name, "x%d", i);
        visit_room(name, 1);
        if (i == 1) visit_room("x0", 1); /* a second visit */
    }
    say(1, 10);
    turn_ends();
    rooms_trim(fixture.thread.rooms);
    assert_int_equal(rooms_count(fixture.thread.rooms), 1 + ROOMS_IDLE_MAX);
    assert_int_equal(fixture.closed_count, 3);
    assert_string_equal(fixture.closed_first, "x1"); /* not visited for the longest time */
    assert_shows_last(1);                            /* a room with a reader stays */
}

static void a_room_without_messages_is_closed_by_the_next_sweep(void **state)
{
    (void)state;
    visit_room("garden", 1);
    visit_room("nowhere", 0);
    rooms_sweep(fixture.thread.rooms);
    assert_int_equal(fixture.closed_count, 1);
    assert_string_equal(fixture.closed_first, "nowhere");
    assert_int_equal(rooms_count(fixture.thread.rooms), 2); /* the lobby has a reader */
}

/* ---- new lists ---- */

static void begin_overview(uint32_t voters_up)
{
    struct shared *bytes = overview_new(0);
    struct overview *overview = overview_fill(bytes);
    memset(overview, 0, bytes->len);
    overview->voters = 3;
    overview->voters_up = voters_up;
    rooms_overview(fixture.thread.rooms, bytes);
    shared_unref(bytes);
}

static void list_all(void)
{
    while (!rooms_list_some(fixture.thread.rooms) || rooms_is_listing(fixture.thread.rooms))
        continue;
}

enum { WATCHED = 100 };

static struct watchers { /* one reader in each of these rooms */
    struct channel channel;
    struct live lives[WATCHED];
    size_t count, diffs;
    void (*on_sent)(struct fake_host *fake, void *connection, struct slice frame);
} watchers;

static void on_watch_ready(struct room_waiter *waiter, int status)
{
    struct live *live = &watchers.lives[watchers.count++];
    assert_int_equal(status, 0);
    live->channel = &watchers.channel;
    live->topic = room_topic(fixture.thread.rooms, waiter->room, east(0));
    live->topic->users++; /* as a mount does */
    topic_add(live->topic, live);
    rooms_leave(fixture.thread.rooms, waiter);
}

static void on_sent_to_any(struct fake_host *fake, void *connection, struct slice frame)
{
    if (connection == &watchers)
        watchers.diffs++;
    else
        watchers.on_sent(fake, connection, frame);
}

static void watch_rooms(void)
{
    char name[16];
    watchers = (struct watchers){.on_sent = fixture.fake.on_sent, .channel.connection = &watchers};
    fixture.fake.on_sent = on_sent_to_any;
    for (int i = 0; i < WATCHED; i++) {
        snprintf(name, sizeof name, "w%d", i);
        open_room(name, 1, on_watch_ready);
    }
}

static void stop_watching(void)
{
    for (size_t i = 0; i < watchers.count; i++) {
        topic_remove(watchers.lives[i].topic, &watchers.lives[i]);
        watchers.lives[i].topic->users--;
    }
}

static void a_message_is_shown_while_many_rooms_get_new_lists(void **state)
{
    (void)state;
    watch_rooms();
    begin_overview(2);
    assert_false(rooms_list_some(fixture.thread.rooms));
    size_t listed = watchers.diffs;
    assert_in_range(listed, 1, WATCHED - 1);
    say(1, 10);
    turn_ends();
    assert_shows_last(1);
    assert_int_equal(watchers.diffs, listed);
    list_all();
    assert_int_equal(watchers.diffs, WATCHED);
    stop_watching();
}

static void all_rooms_get_the_newest_of_several_lists(void **state)
{
    (void)state;
    watch_rooms();
    begin_overview(2);
    rooms_list_some(fixture.thread.rooms);
    assert_true(shows("2 of 3 nodes"));
    begin_overview(1); /* when the lobby already has the first */
    list_all();
    assert_true(shows("1 of 3 nodes"));
    size_t listed = watchers.diffs, diffs = fixture.diffs;
    begin_overview(1);
    list_all();
    assert_int_equal(watchers.diffs, listed); /* nothing new */
    assert_int_equal(fixture.diffs, diffs);
    stop_watching();
}

static void a_room_may_be_closed_while_it_waits_for_its_lists(void **state)
{
    (void)state;
    watch_rooms();
    visit_room("nowhere", 0);
    begin_overview(2);
    while (rooms_is_listing(fixture.thread.rooms)) {
        rooms_sweep(fixture.thread.rooms);
        rooms_list_some(fixture.thread.rooms);
    }
    assert_int_equal(watchers.diffs, WATCHED);
    stop_watching();
}

static void a_topic_without_readers_is_closed_by_the_next_overview(void **state)
{
    (void)state;
    visit_room("garden", 1);
    rooms_page_topic(fixture.thread.rooms, PAGE_home, east(0));
    assert_int_equal(rooms_topics(fixture.thread.rooms), 3);
    begin_overview(3);
    list_all();
    assert_int_equal(rooms_topics(fixture.thread.rooms), 1);
    visit_room("garden", 1); /* creates the topic again from the room's messages */
    assert_int_equal(rooms_topics(fixture.thread.rooms), 2);
    assert_int_equal(rooms_count(fixture.thread.rooms), 2);
}

/* ---- many who wait for one tail ---- */

enum { WAITERS = 6 };

static struct {
    struct room_waiter
        waiters[WAITERS + 1]; /* the last one arrives while the others are answered */
    unsigned told[WAITERS + 1];
    int status;
} many;

static void on_one_ready(struct room_waiter *waiter, int status)
{
    struct rooms *rooms = fixture.thread.rooms;
    size_t i = (size_t)(waiter - many.waiters);
    assert_int_equal(status, many.status);
    assert_int_equal(many.told[i]++, 0);
    waiter->is_ready = false; /* an answered waiter must not be read again */
    if (i == 0) rooms_leave(rooms, &many.waiters[1]); /* the next */
    if (i == 2) rooms_leave(rooms, &many.waiters[0]); /* one that was answered */
    if (i == 3) rooms_leave(rooms, waiter);
    if (i == WAITERS - 1) {
        wait_for_room(&many.waiters[WAITERS], "attic");
        rooms_leave(rooms, waiter);
    }
}

static void let_many_wait(int status)
{
    memset(&many, 0, sizeof many);
    many.status = status;
    for (size_t i = 0; i <= WAITERS; i++)
        many.waiters[i].on_ready = on_one_ready;
    for (size_t i = 0; i < WAITERS; i++)
        wait_for_room(&many.waiters[i], "attic");
    struct room_msg recent = {.room_len = 5, .room = "attic", .next_seq = 1, .status = status};
    rooms_loaded(fixture.thread.rooms, &recent);
    for (size_t i = 0; i <= WAITERS; i++)
        assert_int_equal(many.told[i], i == 1 ? 0 : 1);
}

static void all_waiters_are_answered_once_while_others_leave(void **state)
{
    (void)state;
    let_many_wait(0);
    for (size_t i = 0; i <= WAITERS; i++) {
        bool is_in = i == 2 || i == 4 || i == WAITERS;
        assert_int_equal(many.waiters[i].room != NULL, is_in);
        rooms_leave(fixture.thread.rooms, &many.waiters[i]);
    }
    assert_int_equal(rooms_count(fixture.thread.rooms), 2);
}

static void all_waiters_are_refused_once_while_others_arrive(void **state)
{
    (void)state;
    let_many_wait(ERR_BUSY);
    for (size_t i = 0; i <= WAITERS; i++)
        assert_null(many.waiters[i].room);
    assert_int_equal(rooms_count(fixture.thread.rooms), 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, room_setup, room_teardown)
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P8", all_messages_of_a_turn_are_sent_as_one_diff, room_setup, room_teardown),
        PROMISE_WITH("P8", as_many_messages_as_the_tail_holds_are_all_shown, room_setup,
                     room_teardown),
        PROMISE_WITH("P8", long_messages_are_sent_in_diffs_that_fit, room_setup, room_teardown),
        PROMISE_WITH("P8", after_a_flood_only_the_newest_messages_are_shown, room_setup,
                     room_teardown),
        TEST(a_removed_text_disappears_also_where_it_is_quoted),
        TEST(the_head_shows_the_newest_description),
        TEST(a_hundred_thousand_messages_send_little_to_a_page),
        TEST(a_limited_number_of_empty_rooms_stay_in_memory),
        TEST(all_waiters_are_answered_once_while_others_leave),
        TEST(all_waiters_are_refused_once_while_others_arrive),
        TEST(a_room_without_messages_is_closed_by_the_next_sweep),
        TEST(a_topic_without_readers_is_closed_by_the_next_overview),
        TEST(a_message_is_shown_while_many_rooms_get_new_lists),
        TEST(all_rooms_get_the_newest_of_several_lists),
        TEST(a_room_may_be_closed_while_it_waits_for_its_lists),
        PROMISE_WITH("P8", after_a_flood_each_message_is_added_again, room_setup, room_teardown),
        PROMISE_WITH("P8", a_join_during_the_pause_shows_each_message_once, room_setup,
                     room_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
