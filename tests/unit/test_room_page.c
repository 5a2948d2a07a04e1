/* A room's page: its messages, its form and its history. */
#include "page_fixture.h"
#include "pages/sidebar/sidebar.h"

static void a_message_is_sent_to_all_as_one_item(void **state)
{
    (void)state;
    join();
    say(&maja, "**hi** <b>", 1, 0);
    assert_true(sent_has("[[\"m-1001\",-1"));
    assert_true(sent_has("<strong>hi</strong> &lt;b&gt;"));
    assert_true(sent_has("\\u003e") || sent_has(">Maja</span>"));
    assert_true(slice_starts(buf_slice(&sent), slice_of("[null,null,\"lv:lt\",\"diff\",")));
    assert_false(sent_has(" .who{"));
    say(&maja, "again", 2, 1);
    assert_true(sent_has("\"m-1002\""));
    assert_false(sent_has("m-1001"));
    assert_false(sent_has(" first"));
}

static void a_join_shows_the_newest_messages_and_a_patch_resets_them(void **state)
{
    (void)state;
    for (uint64_t seq = 1; seq <= 60; seq++)
        say(&maja, "x", seq, 0);
    join();
    assert_false(sent_has("\"m-1010\""));
    assert_true(sent_has("\"m-1011\""));
    assert_true(sent_has("\"m-1060\""));
    assert_true(sent_has("\"kc\":50"));
    assert_false(sent_has("This is the start of"));
    patch("/");
    assert_true(sent_has("Find a room, or search"));
    patch("/lobby");
    assert_true(sent_has(",true]"));
}

/* Renders the page that a GET returns, with a final NUL. */
static void render_dead(struct buf *html, struct buf *title, const char *path)
{
    struct page_route address;
    buf_reset(html);
    buf_reset(title);
    pages_find(slice_from(path), &address, title);
    const struct zone utc = {.rules = NULL};
    live_dead_render(&(struct live_get){.host = &site.fake.host.live,
                                        .route = &address,
                                        .session = &kari,
                                        .topic = &site.chat,
                                        .locale.zone = utc,
                                        .style_nonce = "NONCE",
                                        .html = html,
                                        .title = title});
    buf_add_char(html, '\0');
}

static void a_page_without_javascript_has_messages_and_forms(void **state)
{
    (void)state;
    struct buf html, title;
    say(&maja, "hello", 1, 0);
    buf_init(&html, FAKE_FRAME_MAX);
    buf_init(&title, 1024);
    render_dead(&html, &title, "/lobby");
    assert_true(
        slice_starts(buf_slice(&html), slice_of("<style id=\"count-rules\" nonce=\"NONCE\">")));
    assert_non_null(strstr(html.at, "<div class=\"body\">hello</div>"));
    assert_non_null(strstr(html.at, "action=\"/lobby\" method=\"post\""));
    assert_non_null(strstr(html.at, "name=\"_csrf_token\" value=\""));
    assert_null(strstr(html.at, " style="));
    assert_null(strstr(html.at, "class=\"err\""));
    assert_true(slice_is(buf_slice(&title), "#lobby"));
    buf_close(&html);
    buf_close(&title);
}

static void without_javascript_the_page_says_what_became_of_a_message(void **state)
{
    (void)state;
    static const char *const table[][2] = {
        {"/lobby?e=no_leader", "Not sent: no leader.</span>"},
        {"/lobby?e=too_fast", "Slow down a little.</span>"},
        {"/lobby?e=id_used", "Your earlier message was sent, but this one was not.</span>"},
        {"/lobby?e=unknown", "It is not known whether your message was sent."},
    };
    struct buf html, title;
    buf_init(&html, FAKE_FRAME_MAX);
    buf_init(&title, 1024);
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        render_dead(&html, &title, table[i][0]);
        assert_non_null(strstr(html.at, table[i][1]));
        assert_null(strstr(html.at, "still here"));
    }
    buf_close(&html);
    buf_close(&title);
}

/* The address keeps the result as long as the page is open. */
static void the_result_of_a_form_is_shown_once(void **state)
{
    (void)state;
    join_as(&kari, "/lobby?e=no_leader", ",\"_mounts\":0");
    assert_true(sent_has("Not sent: no leader."));
    join_as(&kari, "/lobby?e=no_leader", ",\"_mounts\":1");
    assert_false(sent_has("Not sent: no leader."));
    join_as(&kari, "/?e=invalid_room", ",\"_mounts\":1");
    assert_false(sent_has("That is not a valid name for a room."));
    patch("/lobby?e=unknown");
    assert_false(sent_has("It is not known whether"));
}

static void people_without_a_name_can_read_and_are_asked_for_one(void **state)
{
    (void)state;
    say(&maja, "hello", 1, 0);
    join_as(&nobody, "/lobby", "");
    assert_true(sent_has("\"hello\""));
    assert_true(sent_has("name-form"));
    assert_false(sent_has("compose-form"));
    send_text("hi");
    assert_null(site.fake.requests);
    event("set_name", "name=%20%20");
    assert_true(sent_has("A name has 1 to 40 characters"));
    assert_false(sent_has("phx-trigger-action"));
    event("set_name", "name=%20Ola%20Nordmann%20");
    assert_true(sent_has("phx-trigger-action=\\\"true\\\""));
    assert_true(sent_has("value=\\\"Ola Nordmann\\\""));
}

static void an_accepted_message_empties_the_form_and_renews_its_id(void **state)
{
    (void)state;
    join();
    send_text("%0A%20hi%20there%0A");
    assert_true(slice_is(buf_slice(&site.fake.requests->text), " hi there"));
    assert_null(site.fake.requests->next);
    assert_int_equal(sent.len, 0);
    respond(ANSWER_ACCEPTED, CHAT_ACCEPTED);
    assert_true(sent_has("[\"4\",\"8\",\"lv:lt\",\"phx_reply\",{\"status\":\"ok\""));
    assert_true(sent_has("value=\\\"01a2"));
    assert_false(sent_has("hi there"));
}

static void a_blank_message_is_not_sent(void **state)
{
    (void)state;
    join();
    send_text("%20%0A");
    assert_null(site.fake.requests);
    assert_true(sent_has("value=\\\"01a2"));
}

static void a_rejected_message_stays_in_the_form(void **state)
{
    (void)state;
    join();
    send_text("hi");
    respond(ANSWER_REJECTED, CHAT_TEXT_TOO_LONG);
    assert_true(sent_has("That is why."));
    assert_true(sent_has("\"hi\""));
    assert_true(sent_has(first_id));
}

/* Sending it again under the same id is safe, and shows the result. */
static void a_message_with_an_unknown_result_is_not_called_unsent(void **state)
{
    (void)state;
    join();
    send_text("hi");
    respond(ANSWER_REJECTED, CHAT_NO_LEADER);
    assert_true(sent_has("It is not known whether this was sent."));
    assert_true(sent_has("\"hi\""));
    assert_true(sent_has(first_id));
    send_text("hi");
    respond(ANSWER_UNKNOWN, CHAT_ACCEPTED);
    assert_true(sent_has("\"response\":{}")); /* text, id and hint stay */
    send_text("hi");
    respond(ANSWER_ACCEPTED, CHAT_ACCEPTED);
    assert_true(sent_has("value=\\\"01a2"));
}

static void a_text_under_a_used_id_stays_and_gets_a_new_id(void **state)
{
    (void)state;
    join();
    send_text("other");
    respond(ANSWER_REJECTED, CHAT_ID_USED);
    assert_true(sent_has("Your earlier message was sent, but this one was not. Send it again."));
    assert_true(sent_has("\"other\""));
    assert_true(sent_has("value=\\\"01a2"));
}

/* If the first text was accepted, the second was not. */
static void answers_to_two_texts_under_one_id_are_told_apart(void **state)
{
    (void)state;
    join();
    send_text("one");
    send_text("two");
    respond(ANSWER_ACCEPTED, CHAT_ACCEPTED);
    assert_false(sent_has("value=\\\"01a2"));
    assert_true(sent_has("\"two\""));
    respond(ANSWER_REJECTED, CHAT_ID_USED);
    assert_true(sent_has("value=\\\"01a2"));
    assert_true(sent_has("Your earlier message was sent, but this one was not. Send it again."));
}

static void older_messages_are_shown_above_the_others(void **state)
{
    (void)state;
    for (uint64_t seq = 11; seq <= 60; seq++)
        say(&maja, "x", seq, 0);
    join();
    receive("[\"4\",\"8\",\"lv:lt\",\"event\",{\"type\":\"js\",\"event\":\"older\","
            "\"value\":{\"id\":\"m-1011\",\"_overran\":true}}]");
    assert_int_equal(site.fake.requests->number, 1011);
    struct message older[] = {
        message_of(&maja, "ten", 10, MORNING_MS - 100000000, MORNING_MS - 100000001, 1),
        message_of(&maja, "nine", 9, MORNING_MS - 100000001, 0, 0)};
    inform(PAGE_HISTORY,
           (struct page_info){.messages = older, .messages_count = 2, .reached_start = true});
    assert_true(sent_has("[[\"m-1010\",0"));
    assert_true(sent_has("[\"m-1009\",0"));
    assert_true(strstr(sent_text(), "ten\"") < strstr(sent_text(), "nine\""));
    assert_true(sent_has("This is the start of"));
    assert_true(sent_has("aria-live=\\\"off\\\""));
    wake();
    assert_true(sent_has("aria-live=\\\"polite\\\""));
}

static void older_messages_for_a_replaced_page_are_dropped(void **state)
{
    (void)state;
    for (uint64_t seq = 101; seq <= 110; seq++)
        say(&maja, "old", seq, 0);
    join();
    event("older", "id=m-1101");
    struct recent_messages recent;
    recent_init(&recent);
    room_shared_restart(site.chat.shared, &recent, site.fake.now_ms);
    topic_broadcast_reset(&site.chat, &site.fake.host.live, &site.fake.scratch);
    struct message message = message_of(&kari, "long ago", 100, MORNING_MS, MORNING_MS, 0);
    struct page_info info = {.messages = &message, .messages_count = 1, .reached_start = true};
    inform(PAGE_HISTORY, info);
    assert_true(sent_has("phx_reply"));
    assert_false(sent_has("long ago"));

    event("older", "id=m-1101");
    inform(PAGE_HISTORY, info);
    assert_true(sent_has("long ago"));
}

static void join_with_80_unread(const char *params)
{
    for (uint64_t seq = 1; seq <= 90; seq++)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 11);
    join_as(&kari, "/lobby", params);
}

static void a_page_that_cannot_merge_gets_no_messages_unasked(void **state)
{
    (void)state;
    join_with_80_unread(",\"say\":true");
    assert_false(sent_has("data-loading"));
    assert_null(site.fake.requests);
}

static void a_busy_history_ends_the_wait_for_the_place(void **state)
{
    (void)state;
    join_with_80_unread(",\"say\":true,\"merge\":true");
    assert_true(sent_has("data-loading"));
    assert_non_null(site.fake.requests);
    patch("/lobby/1005");
    assert_null(site.fake.requests->next); /* one at a time */

    struct outcome busy = outcome_failed(503, "busy", "Busy.");
    inform(PAGE_HISTORY, (struct page_info){.outcome = &busy});
    assert_true(sent_has("\"diff\"")); /* nothing but the attribute has changed */
    assert_false(sent_has("data-loading"));
    event("around", "id=");
    assert_non_null(site.fake.requests);
}

static void a_short_page_is_followed_by_the_newest_lines(void **state)
{
    (void)state;
    say(&maja, "x", 300, 0);
    join_as(&kari, "/lobby", ",\"say\":true,\"merge\":true");
    assert_true(sent_has("data-loading"));
    assert_int_equal(site.fake.requests->number, 0);
}

static void an_invalid_position_for_older_messages_is_ignored(void **state)
{
    (void)state;
    static const char *const ids[] = {"m-1", "m-", "36", "m-x", "m-99999999999999999999"};
    join();
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        char frame[256];
        snprintf(frame, sizeof frame,
                 "[\"4\",\"8\",\"lv:lt\",\"event\",{\"type\":\"js\",\"event\":\"older\","
                 "\"value\":{\"id\":\"%s\"}}]",
                 ids[i]);
        receive(frame);
        assert_true(sent_has("\"response\":{}"));
    }
    assert_null(site.fake.requests);
}

static void an_empty_position_for_older_messages_is_the_newest(void **state)
{
    (void)state;
    join();
    event("older", "id=");
    assert_null(site.fake.requests);
    say(&maja, "x", 7, 0);
    event("older", "id=");
    assert_int_equal(site.fake.requests->number, 1007);
}

static void the_new_line_is_above_the_next_message_that_has_a_line(void **state)
{
    (void)state;
    for (uint64_t seq = 10; seq <= 40; seq += 10)
        say(&maja, "x", seq, 0);
    fake_host_read(&site.fake, slice_of("lobby"), 15);
    join_as(&kari, "/lobby", ",\"say\":true");
    assert_true(sent_has("#m-1020::before"));
    event("read", "id=m-1030");
    assert_int_equal(site.fake.positions[0].seq, 31);
    event("read", "id=m-1020");
    event("read", "id=m-999999");
    assert_int_equal(site.fake.positions[0].seq, 31);
}

static void other_people_do_not_change_a_draft(void **state)
{
    (void)state;
    join();
    struct shared *bytes;
    struct overview *overview = new_overview(&bytes);
    add_room(overview, "lobby", 1, 1001);
    add_person(overview, &maja, true);
    say(&maja, "hi", 1, 0);
    assert_true(sent_has("m-1001"));
    assert_false(sent_has("value=") || sent_has("textarea"));
    show_overview(bytes);
    assert_true(sent_has("Maja"));
    assert_false(sent_has("value=") || sent_has("textarea"));
}

static void a_join_has_the_style_nonce_of_its_page(void **state)
{
    (void)state;
    char nonce[PAGES_NONCE], style[PAGES_NONCE + 32];
    join();
    pages_style_nonce(nonce, &site.socket.session);
    snprintf(style, sizeof style, " nonce=\\\"%s\\\"", nonce);
    assert_true(sent_has(style));
}

static void today_becomes_yesterday(void **state)
{
    const int64_t day_ms = 24 * 3600 * 1000;
    void *shared = site.chat.shared;
    (void)state;
    struct message message = message_of(&maja, "hi", 1, MORNING_MS, 0, 1);
    room_shared_add(shared, &message, MORNING_MS);
    room_shared_settle(shared);
    assert_false(room_shared_next_day(shared, MORNING_MS + 1000));
    join();
    /* It has no role, so that screen readers read it. */
    assert_true(sent_has("<div class=\\\"day\\\"><span>Today</span>"));

    assert_true(room_shared_next_day(shared, MORNING_MS + day_ms));
    topic_stream_changed(&site.chat);
    assert_false(room_shared_next_day(shared, MORNING_MS + day_ms));
    join();
    assert_true(sent_has("<span>Yesterday</span>"));
}

/* S-35: a reader's style marks the reader's own name by 64 bits of the id. */
static void a_similar_sender_id_is_not_shown_as_ones_own(void **state)
{
    (void)state;
    struct session stranger = maja;
    stranger.principal.id = kari.principal.id;
    stranger.principal.id.bytes[7] ^= 1;
    join();
    char mark[PERSON_MARK + 1] = "";
    const char *rule = strstr(sent_text(), " .who{color:");
    assert_non_null(rule);
    memcpy(mark, rule - PERSON_MARK, PERSON_MARK);
    say(&stranger, "me?", 1, 0);
    assert_true(sent_has("me?"));
    assert_false(sent_has(mark));
    say(&kari, "no, me", 2, 0);
    assert_true(sent_has(mark));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGE_TEST(a_message_is_sent_to_all_as_one_item),
        PAGE_TEST(a_join_shows_the_newest_messages_and_a_patch_resets_them),
        PAGE_TEST(a_page_without_javascript_has_messages_and_forms),
        PAGE_PROMISE("P6", without_javascript_the_page_says_what_became_of_a_message),
        PAGE_TEST(the_result_of_a_form_is_shown_once),
        PAGE_TEST(people_without_a_name_can_read_and_are_asked_for_one),
        PAGE_TEST(an_accepted_message_empties_the_form_and_renews_its_id),
        PAGE_TEST(a_blank_message_is_not_sent),
        PAGE_PROMISE("P6", a_rejected_message_stays_in_the_form),
        PAGE_PROMISE("P6", a_message_with_an_unknown_result_is_not_called_unsent),
        PAGE_TEST(a_text_under_a_used_id_stays_and_gets_a_new_id),
        PAGE_TEST(answers_to_two_texts_under_one_id_are_told_apart),
        PAGE_TEST(older_messages_are_shown_above_the_others),
        PAGE_TEST(older_messages_for_a_replaced_page_are_dropped),
        PAGE_TEST(a_page_that_cannot_merge_gets_no_messages_unasked),
        PAGE_TEST(a_busy_history_ends_the_wait_for_the_place),
        PAGE_TEST(a_short_page_is_followed_by_the_newest_lines),
        PAGE_TEST(an_invalid_position_for_older_messages_is_ignored),
        PAGE_TEST(an_empty_position_for_older_messages_is_the_newest),
        PAGE_TEST(the_new_line_is_above_the_next_message_that_has_a_line),
        PAGE_PROMISE("P8", other_people_do_not_change_a_draft),
        PAGE_TEST(a_join_has_the_style_nonce_of_its_page),
        PAGE_TEST(today_becomes_yesterday),
        PAGE_TEST(a_similar_sender_id_is_not_shown_as_ones_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
