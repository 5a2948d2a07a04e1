/* Pages of rooms with any markup and in any time zone: they have limits, and readers share them. */
#include <stdio.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "pages/room/room_shared.h"
#include "promise.h"
#include "room_fixture.h"

/* ---- whatever people write ---- */

static uint32_t next_random(uint32_t *seed)
{
    *seed = *seed * 1664525 + 1013904223;
    return *seed >> 8;
}

/* Fills a message to the maximum with one text. */
static void fill_message(struct buf *text, struct slice piece)
{
    size_t points = text_code_points(piece), left = CHAT_TEXT_CODE_POINTS_MAX;
    buf_reset(text);
    for (; left >= points; left -= points)
        buf_add(text, piece);
    buf_add(text, slice_first(piece, text_prefix(piece, left)));
    struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    struct command command = {
        .room = slice_of("lobby"), .sender = fixture.sender, .text = buf_slice(text)};
    assert_int_equal(chat_check(&limits, &command), CHAT_ACCEPTED);
}

static void join_again(struct locale locale)
{
    page_socket_close(&fixture.socket);
    fixture.locale = locale;
    join();
    assert_shows_last(PAGE_MESSAGES);
}

/* Returns the length of the page that a GET gets. */
static size_t html_len(void)
{
    struct page_route address = {.view = &room_view, .room_len = 5, .room = "lobby"};
    struct topic *topic = room_topic(fixture.thread.rooms, fixture.waiter.room, east(0));
    struct buf html, title;
    buf_init(&html, FAKE_FRAME_MAX);
    buf_init(&title, 1024);
    live_dead_render(&(struct live_get){.host = &fixture.fake.host.live,
                                        .route = &address,
                                        .session = &fixture.kari,
                                        .topic = topic,
                                        .locale = east(0),
                                        .html = &html,
                                        .title = &title});
    size_t len = html.len;
    assert_false(html.overflowed);
    buf_close(&html);
    buf_close(&title);
    return len;
}

/* Readers get each message, and later ones the whole page, in any time zone. */
static void a_page_full_of_any_markup_reaches_everybody(void **state)
{
    (void)state;
    static const struct slice pieces[] = {
        SLICE("> a\n\n"),      SLICE("@a "),  SLICE("\""),    SLICE("\xe2\x80\xa8."),
        SLICE("[](http://a)"), SLICE("*a* "), SLICE("- a\n"), SLICE("\xf0\x9f\xab\x96"),
    };
    static const int16_t offsets[] = {0, 60, 345, -570, 840};
    struct buf text;
    buf_init(&text, CHAT_TEXT_MAX);
    fixture.sender = slice_of(
        "\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"");
    assert_int_equal(fixture.sender.len, NAME_CODE_POINTS_MAX);
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        fill_message(&text, pieces[i]);
        say_text(PAGE_MESSAGES, buf_slice(&text));
        turn_ends();
        assert_non_null(fixture.socket.channel.live);
        join_again(east(offsets[i % (sizeof offsets / sizeof offsets[0])]));
        assert_true(html_len() <= PAGE_MAX);
    }
    assert_true(fixture.largest_frame <= PAGE_MAX);
    buf_close(&text);
}

#define QUOTES "> a\n\n"
#define LISTS  "- a\n* a\n"

/* Writes a message of random length from random markup, with its number at the end. */
static void write_at_random(struct buf *text, uint32_t *seed, unsigned number)
{
    static const char *const pieces[] = {
        ">",  "\n",    "\n\n", "- ",          "1. ",    "* ",     "*",          "_",    "~~",
        "`",  "```\n", "[",    "](http://a)", "@a ",    "\"",     "&",          "<",    "\\",
        "# ", "    ",  "|",    "tea ",        "\u2028", "\u0627", "\U0001f375", QUOTES, LISTS};
    buf_reset(text);
    size_t left = next_random(seed) % (CHAT_TEXT_CODE_POINTS_MAX - 12);
    while (left > 0) {
        struct slice piece =
            slice_from(pieces[next_random(seed) % (sizeof pieces / sizeof *pieces)]);
        unsigned times = 1 + next_random(seed) % 400;
        for (; times > 0 && text_code_points(piece) <= left; times--) {
            buf_add(text, piece);
            left -= text_code_points(piece);
        }
        if (text_code_points(piece) > left) break;
    }
    buf_printf(text, "\n\nend%06u", number);
}

static void assert_shows_ends(unsigned first)
{
    struct buf html;
    char words[16];
    buf_init(&html, FAKE_FRAME_MAX);
    assert_null(client_tree_html(&fixture.tree, &html));
    buf_add_char(&html, '\0');
    for (unsigned i = 0; i < PAGE_MESSAGES; i++) {
        snprintf(words, sizeof words, "end%06u", first + i);
        if (strstr(html.at, words) == NULL) fail_msg("'%s' is missing", words);
    }
    buf_close(&html);
}

static void any_fifty_messages_leave_a_room_readable_in_every_time_zone(void **state)
{
    (void)state;
    enum { ROUNDS = 30, ZONE_FIRST = -12 * 60, ZONES = 26 * 4 + 1, ZONE_STEP = 15 };
    struct buf text;
    uint32_t seed = 1;
    buf_init(&text, CHAT_TEXT_MAX);
    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned first = round * PAGE_MESSAGES;
        for (unsigned i = 0; i < PAGE_MESSAGES; i++) {
            write_at_random(&text, &seed, first + i);
            say_text(1, buf_slice(&text));
        }
        turn_ends();
        join_again(east((int16_t)(ZONE_FIRST + (int)(next_random(&seed) % ZONES) * ZONE_STEP)));
        assert_shows_ends(first);
        assert_true(html_len() <= PAGE_MAX);
        assert_true(fixture.largest_frame <= PAGE_MAX);
    }
    buf_close(&text);
}

static void time_zones_share_what_is_large(void **state)
{
    (void)state;
    enum { ZONES = 4 };
    struct topic *topics[ZONES];
    struct buf text;
    buf_init(&text, CHAT_TEXT_MAX);
    fill_message(&text, slice_of("\""));
    say_text(PAGE_MESSAGES, buf_slice(&text));
    turn_ends();
    for (size_t i = 0; i < ZONES; i++)
        join_again(east((int16_t)(i * 60)));

    size_t encoded = 0;
    for (size_t i = 0; i < ZONES; i++) {
        topics[i] = room_topic(fixture.thread.rooms, fixture.waiter.room, east((int16_t)(i * 60)));
        const struct room_shared *first = topics[0]->shared, *shared = topics[i]->shared;
        for (size_t k = 0; k < PAGE_MESSAGES; k++)
            assert_ptr_equal(shared->lines[k].body.text.at, first->lines[k].body.text.at);
    }
    for (size_t i = 0; i < ZONES; i++)
        encoded += topics[i]->stream_json == NULL ? 0 : topics[i]->stream_json->len;
    assert_true(encoded > 0 && encoded <= STREAMS_KEPT_MAX);
    buf_close(&text);
}

/* ---- time zones with daylight saving ---- */

static struct zone zone_of(const struct zones *zones, const char *name)
{
    struct zone zone;
    if (!zones_find(zones, slice_from(name), &zone)) fail_msg("there is no zone %s", name);
    return zone;
}

static struct topic *topic_of(const struct zones *zones, const char *name)
{
    return room_topic(fixture.thread.rooms, fixture.waiter.room,
                      (struct locale){.zone = zone_of(zones, name)});
}

static void zones_that_show_the_same_times_share_a_rendering(void **state)
{
    struct zones *zones;
    (void)state;
    assert_int_equal(zones_load(&zones, NULL, NULL), 0);
    say(1, 10);
    turn_ends();
    const struct topic *oslo = topic_of(zones, "Europe/Oslo");
    assert_ptr_equal(topic_of(zones, "Europe/Paris"), oslo);
    assert_ptr_not_equal(topic_of(zones, "Africa/Johannesburg"), oslo);
    assert_ptr_equal(topic_of(zones, "UTC"), fixture.live->topic);
    const struct room_shared *shared = oslo->shared; /* 25 November, 08:47 UTC */
    assert_non_null(memmem(shared->lines[0].head.at, shared->lines[0].head.len, ">09:47<", 7));
    zones_free(zones);
}

/* S-32 */
static void readers_in_all_zones_get_a_limited_number_of_renderings(void **state)
{
    enum { OFFSETS = 40 }; /* offsets in use today */
    static char text[ZONE_INDEX_MAX];
    struct zones *zones;
    (void)state;
    assert_int_equal(zones_load(&zones, NULL, NULL), 0);
    FILE *file = fopen("/usr/share/zoneinfo/tzdata.zi", "r");
    assert_non_null(file);
    struct slice index = slice_make(text, fread(text, 1, sizeof text, file));
    fclose(file);
    while (index.len > 0) {
        struct slice line = slice_cut(&index, '\n');
        struct zone zone;
        if (slice_is(slice_cut(&line, ' '), "Z") && zones_find(zones, slice_cut(&line, ' '), &zone))
            rooms_page_topic(fixture.thread.rooms, PAGE_home, (struct locale){.zone = zone});
    }
    size_t topics = rooms_topics(fixture.thread.rooms);
    assert_true(topics > ZONE_TOPICS_MAX && topics <= ZONE_TOPICS_MAX + OFFSETS);
    for (uint8_t language = 0; language < languages_count; language++) {
        struct locale locale = {zone_of(zones, "Pacific/Auckland"), language};
        assert_int_equal(rooms_page_topic(fixture.thread.rooms, PAGE_home, locale)->language,
                         language);
    }

    /* Another language has its own limit, so Oslo keeps its summer time there. */
    struct locale oslo = {zone_of(zones, "Europe/Oslo"), LANGUAGE_ENGLISH + 1};
    struct locale fixed = {zone_fixed(oslo.zone, clock_wall_ms()), oslo.language};
    const struct topic *exact = rooms_page_topic(fixture.thread.rooms, PAGE_home, oslo);
    assert_ptr_not_equal(rooms_page_topic(fixture.thread.rooms, PAGE_home, fixed), exact);
    zones_free(zones);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, room_setup, room_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_page_full_of_any_markup_reaches_everybody),
        TEST(any_fifty_messages_leave_a_room_readable_in_every_time_zone),
        TEST(time_zones_share_what_is_large),
        TEST(zones_that_show_the_same_times_share_a_rendering),
        TEST(readers_in_all_zones_get_a_limited_number_of_renderings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
