/* What pages show beside the messages: rooms, people, who types and what is unread. */
#include "page_fixture.h"
#include "pages/sidebar/badges.h"

static void unread_messages_elsewhere_are_counted_in_style_and_title(void **state)
{
    (void)state;
    fake_host_read(&site.fake, slice_of("ops"), 8);
    join();
    site.number = 1004;
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "ops", 10, 1004);
    add_room(overview, "never-opened", 5000, 1003);
    add_room(overview, "lobby", 0, 0);
    add_person(overview, &kari, false);
    add_person(overview, &maja, true);
    show_overview(bytes);
    assert_true(sent_has("{--w:700;--n:\\\"3\\\"}"));
    assert_true(sent_has(".back{--w:700;--n:\\\"3\\\"}"));
    assert_false(sent_has("--md:inline")); /* the badge is for mentions */
    assert_false(sent_has("99+"));
    assert_true(sent_has("\"t\":\"(3) #lobby\""));

    patch("/");
    assert_true(sent_has("\"t\":\"(3) Rooms\""));
    assert_true(sent_has("Ines") && sent_has("&lt;b&gt;"));
}

static void people_who_are_not_listed_are_counted(void **state)
{
    (void)state;
    join();
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", 0, 0);
    add_person(overview, &kari, false);
    overview->people[0].here = 70;
    show_overview(bytes);
    assert_true(sent_has("\"70\""));
}

static void show_typists(size_t count)
{
    const struct session people[] = {kari, maja, person("3", "Ola", "tea-2"),
                                     person("4", "Per", "tea-2")};
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", 0, 0);
    for (size_t i = 0; i < count; i++)
        add_person(overview, &people[i], true);
    show_overview(bytes);
}

/* Each reader's style hides the reader's own name. */
static void all_readers_get_the_same_list_of_who_types(void **state)
{
    (void)state;
    join();
    assert_true(sent_has(" .typing{display:none}"));
    show_typists(3);
    assert_true(sent_has("Kari\"}"));
    assert_true(sent_has(" is typing"));
    assert_false(sent_has("Several"));
    show_typists(4);
    assert_true(sent_has("Several people are typing"));
    assert_false(sent_has(" is typing"));
}

/* The same frame shows the message and ends the typing. */
static void typing_ends_with_the_message(void **state)
{
    (void)state;
    join();
    show_typists(2);
    say(&maja, "here it is", 1, 0);
    assert_true(sent_has("here it is"));
    assert_true(sent_has("Kari\"}"));
    assert_false(sent_has("\"Maja\"}"));
    say(&maja, "and more", 2, 1);
    assert_false(sent_has("Kari"));
}

static void a_new_room_is_in_its_own_list(void **state)
{
    (void)state;
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "ops", 7, 900);
    show_overview(bytes);
    join();
    assert_true(sent_has("aria-current=\\\"page\\\""));
    assert_true(strstr(sent_text(), "\"lobby\"") < strstr(sent_text(), "\"ops\""));
    assert_false(sent_has("here now"));
}

static void a_message_does_not_move_a_room(void **state)
{
    (void)state;
    static const char *const newest_first[][3] = {{"zoo", "lobby", "ant"}, {"ant", "zoo", "lobby"}};
    join();
    for (size_t i = 0; i < 2; i++) {
        struct shared *bytes;
        struct overview *overview = new_overview(&bytes);
        for (size_t k = 0; k < 3; k++)
            add_room(overview, newest_first[i][k], 1, 900 - k);
        show_overview(bytes);
        if (i == 0) assert_true(strstr(sent_text(), "\"ant\"") < strstr(sent_text(), "\"zoo\""));
        assert_int_equal(sent_has("\"ant\""), i == 0);
    }
}

static void show_lobby(uint64_t messages)
{
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", messages, 1000 + messages);
    show_overview(bytes);
}

static void look(uint64_t number, bool is_away)
{
    inform(PAGE_LOOKED, (struct page_info){.number = number, .is_away = is_away});
}

/* Has a diff emptied the page's own rules, which are the third style? */
static bool has_lost_new_line(void)
{
    return sent_has("\"2\":{\"1\":\"\"}");
}

static void the_new_line_is_above_the_first_unread_message(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 3; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 2);
    show_lobby(3);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("#m-1002::before"));
    assert_true(sent_has("(2) #lobby"));
    look(1003, false);
    assert_true(sent_has("\"t\":\"#lobby\""));
    assert_false(has_lost_new_line() || sent_has("::before"));
    assert_int_equal(site.fake.positions[0].seq, 4);

    /* The line also stays on another node, which may not have the new read position yet. */
    site.fake.positions[0].seq = 2;
    join_as(&kari, "/lobby", ",\"say\":true,\"_mounts\":1,\"read\":1003,\"line\":1002");
    assert_true(sent_has("#m-1002::before"));
    assert_int_equal(site.fake.positions[0].seq, 4);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_false(sent_has("::before{content:\\\"New\\\""));
}

static void badges_alone_leave_the_rest_of_the_page(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 3; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 2);
    show_lobby(3);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("#m-1002::before"));
    fake_host_read(&site.fake, slice_of("lobby"), 3);
    buf_reset(&sent);
    assert_true(badges_send(site.socket.channel.live));
    assert_true(sent_has("\"diff\",{\"c\":{\"1\":{\"1\":{\"k\":{\"0\":{\"0\":\".r-"));
    assert_true(sent_has("--n:\\\"1\\\"}\"},\"kc\":1}}}},\"t\":\"(1) #lobby\"}]"));
    inform(LIVE_WOKEN, (struct page_info){0}); /* the whole page has nothing more to send */
    assert_int_equal(sent.len, 0);
    patch("/");
    assert_false(badges_send(site.socket.channel.live));
}

static void badges_are_not_enough_for_a_new_line(void **state)
{
    (void)state;
    say(&maja, "one", 1, 0);
    join_as(&kari, "/lobby", ",\"say\":true");
    look(1001, false);
    look(0, true);
    assert_true(badges_send(site.socket.channel.live));
    say(&maja, "two", 2, 1);
    assert_false(badges_send(site.socket.channel.live));
    inform(PAGE_LISTS, (struct page_info){0});
    assert_true(sent_has("#m-1002::before"));
}

static void a_new_line_further_up_appears_with_its_message(void **state)
{
    (void)state;
    for (uint64_t seq = 11; seq <= 70; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 10);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_false(sent_has("::before{content:\\\"New\\\""));
    assert_true(sent_has("data-count=\\\"61\\\"")); /* the number on the button */
    receive("[\"4\",\"8\",\"lv:lt\",\"event\",{\"type\":\"js\",\"event\":\"older\","
            "\"value\":{\"id\":\"m-1021\"}}]");
    struct message older[] = {message_of(&maja, "ten", 10, MORNING_MS, MORNING_MS - 1, 1),
                              message_of(&maja, "nine", 9, MORNING_MS - 1, 0, 0)};
    inform(PAGE_HISTORY, (struct page_info){.messages = older, .messages_count = 2});
    assert_true(sent_has("#m-1010::before"));
}

static void messages_that_arrive_unseen_get_the_new_line(void **state)
{
    (void)state;
    say(&maja, "one", 1, 0);
    join_as(&kari, "/lobby", ",\"say\":true");
    look(1001, false);
    say(&maja, "seen", 2, 1);
    look(1002, false);
    look(0, true);
    say(&maja, "three", 3, 2);
    show_lobby(3);
    assert_true(sent_has("#m-1003::before"));
    assert_true(sent_has("(1) #lobby"));
    inform(PAGE_SAID, (struct page_info){.command = &(struct command){.kind = EVENT_MESSAGE_SENT}});
    assert_true(has_lost_new_line());
}

/* Shows the lobby with `messages` messages, of which those from `first` to `last` were removed. */
static void show_removed(uint64_t messages, uint64_t first, uint64_t last)
{
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", messages, 1000 + messages);
    fake_host_project(&site.fake, slice_of("lobby"), messages, first, last);
    show_overview(bytes);
}

static void removed_messages_are_not_unread(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 4; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 2);
    show_removed(4, 2, 2);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("(2) #lobby"));
    assert_true(sent_has("#m-1003::before"));
    assert_true(sent_has("data-count=\\\"2\\\""));

    /* The open page corrects itself. */
    show_removed(4, 2, 3);
    assert_true(sent_has("(1) #lobby"));
    assert_true(sent_has("#m-1004::before"));
    show_removed(7, 5, 7); /* the page does not have these yet */
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("data-count=\\\"3\\\""));
    show_removed(4, 2, 4);
    assert_true(sent_has("\"t\":\"#lobby\""));
    assert_true(has_lost_new_line());
}

static void the_new_line_stays_if_its_message_is_removed_later(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 3; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 2);
    show_lobby(3);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("#m-1002::before"));
    look(1003, false);
    assert_false(has_lost_new_line());
    look(0, true); /* has read all, and looks elsewhere */
    show_removed(3, 2, 2);
    assert_false(has_lost_new_line() || sent_has("::before"));
}

static void an_unchanged_overview_sends_nothing(void **state)
{
    (void)state;
    join();
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", 0, 0);
    add_room(overview, "ops", 7, 900);
    add_person(overview, &kari, false);
    show_overview(bytes);
    assert_int_equal(sent.len, 0);
}

static void a_room_is_opened_by_its_name(void **state)
{
    (void)state;
    join_as(&kari, "/", "");
    event("open_room", "room=Tea%20%26%20Cake");
    assert_true(sent_has("That is not a valid name for a room."));
    event("open_room", "room=Api");
    assert_true(sent_has("That name is reserved"));
    assert_false(sent_has("live_redirect"));
    event("open_room", "room=My%20Room");
    assert_true(sent_has("\"live_redirect\":{\"to\":\"/my-room\",\"kind\":\"push\"}"));
}

static void fill(char *out, uint8_t *len, const char *piece, size_t count)
{
    for (size_t i = 0; i < count; i++)
        memcpy(out + i * strlen(piece), piece, strlen(piece));
    *len = (uint8_t)(count * strlen(piece));
}

/* Fills every list with names that get longest when they are escaped. */
static void fill_lists(struct overview *overview)
{
    char digits[8];
    overview->rooms_count = LIST_ROOMS_MAX;
    for (size_t i = 0; i < LIST_ROOMS_MAX; i++) {
        struct overview_room *room = &overview->rooms[i];
        *room = (struct overview_room){
            .messages = 1000, .last_number = 2000 + i, .last_at_ms = 1, .here = 1000};
        fill(room->name, &room->name_len, "\xe0\xa4\x95", ROOM_CODE_POINTS_MAX);
        fill(room->sender, &room->sender_len, "\"", NAME_CODE_POINTS_MAX);
        fill(room->preview, &room->preview_len, "\"", OVERVIEW_TEXT_MAX);
        snprintf(digits, sizeof digits, "%06zu", i);
        memcpy(room->name, digits, 6); /* so that the names differ */
    }
    overview->people_count = OVERVIEW_PEOPLE_MAX;
    for (size_t i = 0; i < OVERVIEW_PEOPLE_MAX; i++) {
        struct overview_person *one = &overview->people[i];
        *one = (struct overview_person){.room_len = 5, .is_typing = true, .room = "lobby"};
        memcpy(one->sender_id.bytes, &i, sizeof i);
        fill(one->name, &one->name_len, "\"", NAME_CODE_POINTS_MAX);
    }
}

/* S-32: limits.h relies on these sizes. */
static void lists_of_the_longest_names_fit(void **state)
{
    (void)state;
    static const struct {
        const char *path;
        size_t len_max;
    } table[] = {{"/lobby", PAGE_REST_MAX - 6 * WS_MESSAGE_MAX},
                 {"/cluster", PAGE_REST_MAX - 6 * WS_MESSAGE_MAX},
                 {"/", LIST_ROOMS_MAX * LIST_ROOM_MAX}};
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        struct shared *bytes;
        fill_lists(new_overview(&bytes));
        join_as(&kari, table[i].path, "");
        show_overview(bytes);
        join_as(&kari, table[i].path, "");
        assert_true(sent_has("&quot;") || i == 1);
        assert_true(sent.len <= table[i].len_max);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGE_TEST(unread_messages_elsewhere_are_counted_in_style_and_title),
        PAGE_TEST(people_who_are_not_listed_are_counted),
        PAGE_TEST(all_readers_get_the_same_list_of_who_types),
        PAGE_TEST(typing_ends_with_the_message),
        PAGE_TEST(a_new_room_is_in_its_own_list),
        PAGE_TEST(a_message_does_not_move_a_room),
        PAGE_TEST(the_new_line_is_above_the_first_unread_message),
        PAGE_TEST(badges_alone_leave_the_rest_of_the_page),
        PAGE_TEST(badges_are_not_enough_for_a_new_line),
        PAGE_TEST(a_new_line_further_up_appears_with_its_message),
        PAGE_TEST(messages_that_arrive_unseen_get_the_new_line),
        PAGE_TEST(removed_messages_are_not_unread),
        PAGE_TEST(the_new_line_stays_if_its_message_is_removed_later),
        PAGE_TEST(an_unchanged_overview_sends_nothing),
        PAGE_TEST(a_room_is_opened_by_its_name),
        PAGE_TEST(lists_of_the_longest_names_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
