/* People whom a message can mention. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "pages/bodies.h"
#include "pages/room_shared.h"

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
static void assert_shows(struct bodies *bodies, const char *expected)
{
    struct buf scratch;
    const struct recent_messages *recent = bodies->recent;
    buf_init(&scratch, SCRATCH_MAX);
    struct shared *markup =
        bodies_get(bodies, &recent_at(recent, recent->count - 1)->event, true, &scratch);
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
    struct bodies bodies = {.recent = &recent};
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
    bodies_close(&bodies);
    recent_close(&recent);
    shared_unref(overview);
}

/* Old messages can mention people who wrote at that time. */
static void older_messages_mention_people_of_their_time(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct bodies bodies = {.recent = &recent};
    struct message older[] = {message_of(2, "Dr. Ana", "hi"), message_of(1, "Maja", "@Dr. Ana?")};
    struct shared_options options = {.room = slice_of("lobby"), .bodies = &bodies};
    recent_init(&recent);
    struct room_shared *shared = room_shared_new(&options);
    struct room_shared *history =
        room_shared_history(shared, (struct zone){.offset_minutes = 0}, older, 2, 1795596423000);
    struct slice html = history->lines[1].body.text;
    assert_non_null(memmem(html.at, html.len, ">@Dr. Ana</span>?", 17));
    assert_null(bodies.ring);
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
    struct bodies bodies = {.recent = &recent};
    recent_init(&recent);
    say(&recent, "Kari", "tea at tree");
    change(&recent, EVENT_MESSAGE_EDITED, 1, "tea at *three*");
    change(&recent, EVENT_REACTION_CHANGED, 1, "+\xf0\x9f\x8d\xb5");
    assert_shows(&bodies, "tea at <em>three</em> <time class=\"edited\" datetime=\"2026-11-25T");
    assert_shows(&bodies, "\xf0\x9f\x8d\xb5 1</button>");
    bodies_forget(&bodies, &recent_at(&recent, 0)->event);
    change(&recent, EVENT_MESSAGE_REMOVED, 1, "");
    assert_shows(&bodies, "This message was removed.");
    bodies_close(&bodies);
    recent_close(&recent);
}

static void a_reply_quotes_what_its_message_says_now(void **state)
{
    (void)state;
    struct recent_messages recent;
    struct bodies bodies = {.recent = &recent};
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
    bodies_forget(&bodies, &reply.event);
    assert_shows(&bodies, "<i>a removed message</i></a>I do");
    shared_unref(reply.bytes);
    bodies_close(&bodies);
    recent_close(&recent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(people_who_wrote_here_or_are_online_can_be_mentioned),
        cmocka_unit_test(a_message_shows_its_newest_text_and_reactions),
        cmocka_unit_test(a_reply_quotes_what_its_message_says_now),
        cmocka_unit_test(older_messages_mention_people_of_their_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
