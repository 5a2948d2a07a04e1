/* The HTML of a message: whom it can mention, its changes and its files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/json.h"
#include "base/limits.h"
#include "chat/messages/fallback_names.h"
#include "pages/message/body_cache.h"
#include "pages/room/room_shared.h"

enum { SCRATCH_MAX = 64 * 1024 };

static struct message message_of(uint64_t seq, const char *sender, const char *text)
{
    struct message message = {.event = {.number = seq,
                                        .index = seq,
                                        .seq = seq,
                                        .room = slice_of("lobby"),
                                        .sender = slice_from(sender),
                                        .body = slice_from(text),
                                        .at_ms = 1795596423000}};
    message.bytes = event_encode(&message.event);
    return message;
}

static void say(struct recent_messages *recent, const char *sender, const char *text)
{
    struct message message = message_of(recent->next_seq, sender, text);
    assert_true(recent_add(recent, message.bytes, &message.event));
    shared_unref(message.bytes);
}

static struct shared *new_overview(void)
{
    static const char *const people[][2] = {{"lobby", "Ola Nordmann"}, {"ops", "Ines Vik"}};
    struct shared *bytes = overview_new(2);
    struct overview *overview = overview_fill(bytes);
    memset(overview, 0, offsetof(struct overview, people));
    for (size_t i = 0; i < 2; i++) {
        struct overview_person *person = &overview->people[overview->people_count++];
        struct overview_room *room = &overview->rooms[overview->rooms_count++];
        const char *where = people[i][0], *name = people[i][1];
        *person = (struct overview_person){.room_len = (uint8_t)strlen(where),
                                           .name_len = (uint8_t)strlen(name)};
        memcpy(person->room, where, person->room_len);
        memcpy(person->name, name, person->name_len);
        memcpy(room->name, where, room->name_len = person->room_len);
    }
    return bytes;
}

/* Shows the newest message of the tail. */
static void assert_shows(struct body_cache *bodies, const char *expected)
{
    struct buf scratch;
    const struct recent_messages *recent = bodies->recent;
    buf_init(&scratch, SCRATCH_MAX);
    struct shared *markup =
        body_cache_get(bodies, &recent_at(recent, recent->count - 1)->event, true, &scratch);
    struct slice html = shared_slice(markup);
    if (memmem(html.at, html.len, expected, strlen(expected)) == NULL)
        fail_msg("'%s' is not in %.*s", expected, (int)html.len, html.at);
    shared_unref(markup);
    buf_close(&scratch);
}

static void people_who_wrote_here_or_are_online_can_be_mentioned(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct shared *overview = new_overview();
    struct body_cache bodies = {.recent = &recent};
    recent_init(&recent);
    say(&recent, "Kari", "@Dr. Ana?");
    assert_shows(&bodies, ">@Dr</span>. Ana?");
    say(&recent, "Dr. Ana", "yes");
    say(&recent, "Kari", "@dr. ana!");
    assert_shows(&bodies, ">@dr. ana</span>!");
    say(&recent, "Kari", "@Ola Nordmann @Ines Vik");
    assert_shows(&bodies, ">@Ola</span> Nordmann");
    bodies.overview = overview_of(overview);
    say(&recent, "Kari", "@Ola Nordmann @Ines Vik #ops你好");
    assert_shows(&bodies, ">@Ola Nordmann</span> ");
    assert_shows(&bodies, ">@Ines Vik</span> "); /* in another room */
    assert_shows(&bodies, "href=\"/ops\"");
    body_cache_close(&bodies);
    recent_close(&recent);
    shared_unref(overview);
}

/* Old messages can mention people who wrote at that time. */
static void older_messages_mention_people_of_their_time(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct body_cache bodies = {.recent = &recent};
    struct message older[] = {message_of(2, "Dr. Ana", "hi"), message_of(1, "Maja", "@Dr. Ana?")};
    struct shared_options options = {.room = slice_of("lobby"), .bodies = &bodies};
    recent_init(&recent);
    struct room_shared *shared = room_shared_new(&options);
    struct room_shared *history = room_shared_history(
        shared, (struct locale){.language = LANGUAGE_ENGLISH}, older, 2, 1795596423000);
    struct slice html = history->lines[1].body.text;
    assert_non_null(memmem(html.at, html.len, ">@Dr. Ana</span>?", 17));
    assert_null(bodies.rings[LANGUAGE_ENGLISH]);
    room_shared_free(history);
    room_shared_free(shared);
    shared_unref(older[0].bytes);
    shared_unref(older[1].bytes);
}

static void change(struct recent_messages *recent, enum event_kind kind, uint64_t about,
                   const char *body)
{
    struct event event = {.kind = kind,
                          .number = 100,
                          .seq = about,
                          .about = about,
                          .body = slice_from(body),
                          .sender_id.bytes = "maja",
                          .at_ms = 1795596423000};
    assert_non_null(recent_change(recent, &event));
}

static void a_message_shows_its_newest_text_and_reactions(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct body_cache bodies = {.recent = &recent};
    recent_init(&recent);
    say(&recent, "Kari", "tea at tree");
    change(&recent, EVENT_MESSAGE_EDITED, 1, "tea at *three*");
    change(&recent, EVENT_REACTION_CHANGED, 1, "+\xf0\x9f\x8d\xb5");
    assert_shows(&bodies, "tea at <em>three</em> <time class=\"edited\" datetime=\"2026-11-25T");
    assert_shows(&bodies, "\xf0\x9f\x8d\xb5 1</button>");
    body_cache_forget(&bodies, &recent_at(&recent, 0)->event);
    change(&recent, EVENT_MESSAGE_REMOVED, 1, "");
    assert_shows(&bodies, "This message was removed.");
    body_cache_close(&bodies);
    recent_close(&recent);
}

static void a_reply_quotes_what_its_message_says_now(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct body_cache bodies = {.recent = &recent};
    recent_init(&recent);
    say(&recent, "Kari", "**who** has <the> key?");
    struct message reply = message_of(2, "Ola", "I do");
    reply.event.about = 1;
    reply.event.salt.is_set = true;
    shared_unref(reply.bytes);
    reply.bytes = event_encode(&reply.event);
    assert_true(recent_add(&recent, reply.bytes, &reply.event));
    assert_shows(&bodies, "href=\"/lobby/1\"");
    assert_shows(&bodies, "<b>Kari</b> who has &lt;the&gt; key?</a>I do");
    change(&recent, EVENT_MESSAGE_REMOVED, 1, "");
    body_cache_forget(&bodies, &reply.event);
    assert_shows(&bodies, "<i>a removed message</i></a>I do");
    shared_unref(reply.bytes);
    body_cache_close(&bodies);
    recent_close(&recent);
}

static void only_the_words_of_the_program_are_translated(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct body_cache bodies = {.recent = &recent};
    assert_true(language_find(slice_of("en-XA"), &bodies.language));
    assert_true(slice_contains(shown_name(fallback_name(FALLBACK_FORMER), bodies.language), "⟦"));
    recent_init(&recent);
    say(&recent, "Former member", "Today");
    LOCAL_BUF(scratch, SCRATCH_MAX);
    struct shared *html = body_cache_get(&bodies, &recent_at(&recent, 0)->event, false, &scratch);
    assert_true(slice_is(shared_slice(html), "<b class=sr>Former member: </b>Today"));
    shared_unref(html);
    change(&recent, EVENT_MESSAGE_REMOVED, 1, "");
    body_cache_forget(&bodies, &recent_at(&recent, 0)->event);
    assert_shows(&bodies, "<i class=\"gone\">⟦");
    body_cache_close(&bodies);
    recent_close(&recent);
}

/* ---- files ---- */

static struct shared *html_with_files(struct slice room, struct slice text,
                                      const struct file_info *files, size_t count)
{
    struct buf list, scratch;
    buf_init(&list, FILE_LIST_MAX);
    buf_init(&scratch, SCRATCH_MAX);
    for (size_t i = 0; i < count; i++)
        file_list_add(&list, &files[i]);
    struct event event = {
        .number = UINT64_MAX, .room = room, .body = text, .files = buf_slice(&list)};
    struct shared *html = body_cache_get(NULL, &event, true, &scratch);
    buf_close(&list);
    buf_close(&scratch);
    return html;
}

static bool has(const struct shared *html, const char *part)
{
    return memmem(html->bytes, shared_slice(html).len, part, strlen(part)) != NULL;
}

static void a_long_line_is_folded_only_if_it_wraps(void **state)
{
    (void)state;
    static const struct {
        const char *before, *after;
        bool is_folded;
    } cases[] = {{"```\n", "\n```\nnote", false},
                 {"```\n", "", true},
                 {"```", "```", true},
                 {"```\ncode\n```\n", "", true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        LOCAL_BUF(text, 4096);
        buf_printf(&text, "%s%03000d%s", cases[i].before, 0, cases[i].after);
        struct shared *html = html_with_files(slice_of("ops"), buf_slice(&text), NULL, 0);
        assert_int_equal(has(html, "Show all"), cases[i].is_folded);
        shared_unref(html);
    }
}

static void size_and_preview_decide_how_a_file_is_shown(void **state)
{
    (void)state;
    enum { MIB = 1 << 20 };
    static const struct {
        enum file_type type;
        uint32_t size, width, height, preview_size; /* 0 = no preview */
        const char *html;
    } cases[] = {
        {FILE_PNG, 2 * MIB, 5000, 5000, 0, "width=300 height=300 src="},
        {FILE_PNG, 2 * MIB + 1, 50, 50, 0, "i-image"},
        {FILE_PNG, 9, 5001, 5000, 0, "i-image"},
        {FILE_PNG, 9, 65536, 65536, 0, "i-image"},
        {FILE_PNG, 9, 0, 0, 0, "i-image"},
        {FILE_PNG, 9, 20000, 1, 0, "width=420 height=48 "},
        {FILE_JPEG, 9 * MIB, 8000, 4000, 9, "615/1\" alt=\"a&lt;b\""},
        {FILE_JPEG, 9 * MIB, 8000, 4000, 3 * MIB, "<small>9.0 MiB</small>"},
        {FILE_GIF, 9, 50, 50, 9, "shot gif"},
        {FILE_GIF, 9, 50, 50, 0, "class=shot "},
        {FILE_MP4, 9, 0, 0, 0, "preload=metadata width=420 height=236"},
        {FILE_WEBM, 9, 0, 0, 9, "preload=none width=420 height=210"},
        {FILE_OTHER, 0, 0, 0, 0, "<bdi>a&lt;b</bdi> <small>0 bytes"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct file_info files[] = {{.type = cases[i].type,
                                     .size = cases[i].size,
                                     .width = cases[i].width,
                                     .height = cases[i].height,
                                     .name = slice_of("a<b")},
                                    {.type = FILE_JPEG,
                                     .size = cases[i].preview_size,
                                     .width = 1280,
                                     .height = 640,
                                     .is_preview = true}};
        struct shared *html = html_with_files(slice_of("lobby"), slice_of(""), files,
                                              cases[i].preview_size == 0 ? 1 : 2);
        if (!has(html, cases[i].html)) fail_msg("case %zu lacks '%s'", i, cases[i].html);
        shared_unref(html);
    }
}

static struct slice repeated(char *out, size_t len, const char *piece)
{
    size_t step = strlen(piece);
    for (size_t i = 0; i < len; i++)
        out[i] = piece[i % step];
    return slice_make(out, len - len % step);
}

static void assert_fits(enum file_type type, const char *in_name, const char *in_text)
{
    static char room[ROOM_MAX], name[FILE_NAME_MAX], text[CHAT_TEXT_CODE_POINTS_MAX];
    struct file_info files[2 * FILES_MAX];
    struct buf json;
    for (size_t i = 0; i < FILES_MAX; i++) {
        files[2 * i] = (struct file_info){
            .type = type, .size = FILE_SIZE_MAX, .name = repeated(name, sizeof name, in_name)};
        files[2 * i + 1] =
            (struct file_info){.type = FILE_PNG, .width = 999, .height = 999, .is_preview = true};
    }
    struct shared *html =
        html_with_files(repeated(room, sizeof room, "茶"), repeated(text, sizeof text, in_text),
                        files, sizeof files / sizeof *files);
    buf_init(&json, MARKUP_MAX + 128); /* with the frame around a long text */
    json_add_escaped(&json, shared_slice(html));
    assert_false(json.overflowed);
    assert_true(has(html, type == FILE_OTHER ? "/18?download=1\"" : "/19\""));
    assert_true(has(html, "</div>"));
    if (strcmp(in_name, "n") == 0 && strcmp(in_text, "t") == 0) assert_false(has(html, "…"));
    buf_close(&json);
    shared_unref(html);
}

static void any_text_and_ten_files_fit_the_limit_of_a_text(void **state)
{
    (void)state;
    static const char *const names[] = {"n", "\"", "\\", "茶", "\"nnnnnnnnnnnnnnnnnnnn"};
    static const char *const texts[] = {"t", "\"", "*a* "};
    for (enum file_type type = FILE_OTHER; type < FILE_TYPES; type++)
        for (size_t i = 0; i < 15; i++)
            assert_fits(type, names[i / 3], texts[i % 3]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(people_who_wrote_here_or_are_online_can_be_mentioned),
        cmocka_unit_test(a_message_shows_its_newest_text_and_reactions),
        cmocka_unit_test(a_reply_quotes_what_its_message_says_now),
        cmocka_unit_test(only_the_words_of_the_program_are_translated),
        cmocka_unit_test(a_long_line_is_folded_only_if_it_wraps),
        cmocka_unit_test(size_and_preview_decide_how_a_file_is_shown),
        cmocka_unit_test(any_text_and_ten_files_fit_the_limit_of_a_text),
        cmocka_unit_test(older_messages_mention_people_of_their_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
