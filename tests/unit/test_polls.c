/* Polls: which messages are polls, and the rules for votes and closings, with a real store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/messages/poll.h"
#include "store/about.h"
#include "store/read_all.h"
#include "store_fixture.h"

#define OPTIONS  "\n1️⃣ Postgres\n2️⃣ MySQL\n3️⃣ SQLite"
#define SINGLE   "🗳️ Which database?" OPTIONS
#define MULTIPLE "🗳️☑️ Which databases?" OPTIONS
#define TEN      SINGLE "\n4️⃣ d\n5️⃣ e\n6️⃣ f\n7️⃣ g\n8️⃣ h\n9️⃣ i\n🔟 j"

enum person { AUTHOR = 1, KARI, OLA, ADMIN };

/* A message begins the history, and every other command is about that message. */
static struct command command_of(const struct fixture *fixture, enum person by,
                                 enum event_kind kind, const char *text)
{
    static size_t commands;
    return (struct command){.kind = kind,
                            .about = kind == EVENT_MESSAGE_SENT ? 0 : 1,
                            .room = slice_of("tea"),
                            .sender = slice_of("Maja"),
                            .text = slice_from(text),
                            .sender_id = {{(uint8_t)by}},
                            .id = id_of(++commands),
                            .unseen_up_to = fixture->count,
                            .at_ms = 5000,
                            .salt = {.is_set = true},
                            .format = fixture->chat.format};
}

/* Completes the command as the first node does, and returns its verdict. */
static enum chat_rejection look_up(struct fixture *fixture, struct command *command)
{
    static struct about_text from_store;
    bool is_admin = command->sender_id.bytes[0] == ADMIN;
    const struct principal principal = {
        .kind = PRINCIPAL_ACCOUNT, .id = command->sender_id, .is_admin = is_admin};
    enum chat_rejection rejection = CHAT_ACCEPTED;
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(about_check(reader, NULL, &principal, command, &from_store, &rejection), 0);
    event_reader_close(reader);
    return rejection;
}

static void commit(struct fixture *fixture, const struct command *command)
{
    apply(fixture, command, fixture->count + 1);
    append(fixture, fixture->count, 1);
}

static enum chat_rejection act(struct fixture *fixture, enum person by, enum event_kind kind,
                               const char *text)
{
    struct command command = command_of(fixture, by, kind, text);
    enum chat_rejection rejection = look_up(fixture, &command);
    if (rejection == CHAT_ACCEPTED) rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED) commit(fixture, &command);
    return rejection;
}

#define EXPECT(rejection, by, kind, text) assert_int_equal(act(fixture, by, kind, text), rejection)
#define MUST(by, kind, text)              EXPECT(CHAT_ACCEPTED, by, kind, text)

static struct fixture *begin(void **state, uint32_t format, const char *text)
{
    struct fixture *fixture = *state;
    fixture->chat.format = format;
    MUST(AUTHOR, EVENT_MESSAGE_SENT, text);
    fixture->chat.format = FORMAT_POLLS;
    return fixture;
}

/* `expected` has the votes of each option, and then "closed". It is empty if there is no poll. */
static void assert_counts(struct fixture *fixture, const char *expected)
{
    struct event message;
    struct changes changes;
    struct poll poll;
    LOCAL_BUF(counts, 100);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(event_reader_message(reader, 1, &message, NULL), 0);
    assert_true(changes_read(&changes, message.changes));
    size_t options = poll_read(&poll, &message, &changes) ? poll.count : 0;
    for (size_t place = 0; place < options; place++)
        buf_printf(&counts, "%s%u", place == 0 ? "" : " ", poll_votes(&changes, place).people);
    if (changes.is_closed) buf_add(&counts, slice_of(" closed"));
    event_reader_close(reader);
    buf_add_char(&counts, '\0');
    assert_string_equal(counts.at, expected);
}

static void only_the_exact_shape_is_a_poll(void **state)
{
    (void)state;
    static const char *const others[] = {
        "",
        "🗳️",
        "🗳️ Only one?\n1️⃣ Yes",
        "🗳️ " OPTIONS,
        "🗳️Which?" OPTIONS,
        "☑️ Which?" OPTIONS,
        " " SINGLE,
        "Hello\n" SINGLE,
        SINGLE "\n",
        SINGLE "\nPlease vote",
        SINGLE "\n4️⃣",
        SINGLE "\n4️⃣  ",
        SINGLE "\n5️⃣ Oracle",
        "🗳️ Which?\n" OPTIONS,
        "🗳️ Which?\n1 Tea\n2 Coffee",
        TEN "\n🔟 k",
    };
    struct poll poll;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (poll_read_text(&poll, slice_from(others[i]))) fail_msg("a poll: %s", others[i]);
    }
    assert_true(poll_read_text(&poll, slice_of(MULTIPLE)) && poll.is_multiple && poll.count == 3);
    assert_true(poll_read_text(&poll, slice_of(TEN)) && !poll.is_multiple && poll.count == 10);
    assert_true(slice_is(poll.heading, "🗳️ Which database?") &&
                slice_is(poll.options[9], "j"));
    assert_true(poll_read_text(&poll, slice_of("\U0001F5F3 Tea?\n1\u20E3 Yes\n2\u20E3 No")));
}

static void a_vote_has_one_spelling(void **state)
{
    (void)state;
    static const char *const invalid[] = {"0", "11", "01", "2,1", "1,1", "1,", ",1", "1 2", "a"};
    unsigned chosen = 0;
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        if (votes_read(&chosen, slice_from(invalid[i]))) fail_msg("valid: %s", invalid[i]);
    }
    for (unsigned bits = 0; bits < 1U << POLL_OPTIONS_MAX; bits++) {
        LOCAL_BUF(body, 100);
        votes_add(&body, bits);
        assert_true(votes_read(&chosen, buf_slice(&body)) && chosen == bits);
    }
}

static void two_devices_make_one_vote(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, SINGLE);
    struct command phone = command_of(fixture, KARI, EVENT_VOTE_SET, "1");
    struct command laptop = command_of(fixture, KARI, EVENT_VOTE_SET, "2");
    assert_int_equal(look_up(fixture, &phone), CHAT_ACCEPTED);
    assert_int_equal(look_up(fixture, &laptop), CHAT_ACCEPTED);
    commit(fixture, &phone);
    commit(fixture, &laptop);
    assert_counts(fixture, "0 1 0");
    MUST(KARI, EVENT_VOTE_SET, "2");
    MUST(OLA, EVENT_VOTE_SET, "2");
    assert_counts(fixture, "0 2 0");
    MUST(KARI, EVENT_VOTE_SET, "");
    assert_counts(fixture, "0 1 0");
    EXPECT(CHAT_VOTE_INVALID, KARI, EVENT_VOTE_SET, "1,2");
    EXPECT(CHAT_VOTE_INVALID, KARI, EVENT_VOTE_SET, "4");
    check_sound(fixture);
}

static void several_answers_are_replaced_together(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, MULTIPLE);
    MUST(KARI, EVENT_VOTE_SET, "1,2");
    MUST(OLA, EVENT_VOTE_SET, "1,2,3");
    MUST(KARI, EVENT_VOTE_SET, "2,3");
    assert_counts(fixture, "1 2 2");
    MUST(AUTHOR, EVENT_MESSAGE_REMOVED, "");
    assert_counts(fixture, "");
    EXPECT(CHAT_REMOVED, KARI, EVENT_VOTE_SET, "1");
    check_sound(fixture);
}

static void only_votes_change_the_options(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, SINGLE);
    MUST(KARI, EVENT_VOTE_SET, "1");
    EXPECT(CHAT_POLL_DIGIT, KARI, EVENT_REACTION_CHANGED, "+2️⃣");
    EXPECT(CHAT_POLL_DIGIT, KARI, EVENT_REACTION_CHANGED, "+2\u20E3");
    EXPECT(CHAT_POLL_DIGIT, KARI, EVENT_REACTION_CHANGED, "+🔟");
    EXPECT(CHAT_POLL_DIGIT, KARI, EVENT_REACTION_CHANGED, "-1️⃣");
    EXPECT(CHAT_POLL_DIGIT, ADMIN, EVENT_REACTION_REMOVED, "1️⃣");
    EXPECT(CHAT_POLL_FIXED, AUTHOR, EVENT_MESSAGE_EDITED, MULTIPLE);
    assert_counts(fixture, "1 0 0");
}

static void reactions_leave_room_for_every_option(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, MULTIPLE);
    MUST(OLA, EVENT_VOTE_SET, "2");
    for (unsigned i = 0; i <= REACTIONS_MAX - 3; i++) {
        char face[8] = {'+', (char)0xf0, (char)0x9f, (char)0x98, (char)(0x80 + i)};
        EXPECT(i < REACTIONS_MAX - 3 ? CHAT_ACCEPTED : CHAT_REACTIONS_FULL, KARI,
               EVENT_REACTION_CHANGED, face);
    }
    MUST(KARI, EVENT_VOTE_SET, "1,2,3");
    assert_counts(fixture, "1 2 1");
    MUST(KARI, EVENT_VOTE_SET, "");
    EXPECT(CHAT_REACTIONS_FULL, KARI, EVENT_REACTION_CHANGED, "+🍵"); /* her faces stay */
}

static void a_full_option_leaves_the_others_open(void **state)
{
    static const struct sender_id voters[REACTION_PEOPLE_MAX];
    const struct event message = {
        .kind = EVENT_MESSAGE_SENT, .version = FORMAT_POLLS, .body = slice_of(MULTIPLE)};
    struct changes changes = {.reactions_count = 1};
    changes.reactions[0] = (struct reaction){
        .emoji = votes_digit(0), .people = REACTION_PEOPLE_MAX, .ids = (const char *)voters};
    struct command with_full = command_of(*state, KARI, EVENT_VOTE_SET, "1,2");
    struct command others = command_of(*state, KARI, EVENT_VOTE_SET, "2,3");
    assert_int_equal(poll_judge(&message, &changes, &with_full), CHAT_REACTIONS_FULL);
    assert_int_equal(poll_judge(&message, &changes, &others), CHAT_ACCEPTED);
}

static void a_vote_that_the_closing_overtakes_is_refused(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, SINGLE);
    struct event event;
    struct chat restarted;
    MUST(OLA, EVENT_VOTE_SET, "3");
    struct command late = command_of(fixture, KARI, EVENT_VOTE_SET, "1");
    assert_int_equal(look_up(fixture, &late), CHAT_ACCEPTED);
    EXPECT(CHAT_NOT_YOURS, KARI, EVENT_POLL_CLOSED, "");
    MUST(ADMIN, EVENT_POLL_CLOSED, "");
    chat_init(&restarted, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restarted, NULL), 0);
    struct chat *const chats[] = {&fixture->chat, &restarted};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(chat_judge(chats[i], &late), CHAT_POLL_CLOSED);
        assert_int_equal(chat_apply(chats[i], &late, 9, &event), CHAT_SEARCH_AGAIN);
    }
    chat_close(&restarted);
    assert_int_equal(look_up(fixture, &late), CHAT_POLL_CLOSED);
    EXPECT(CHAT_POLL_CLOSED, OLA, EVENT_VOTE_SET, "");
    EXPECT(CHAT_POLL_CLOSED, AUTHOR, EVENT_POLL_CLOSED, "");
    MUST(KARI, EVENT_REACTION_CHANGED, "+🎉");
    MUST(KARI, EVENT_MESSAGE_PINNED, "yes");
    assert_counts(fixture, "0 0 1 closed");
    check_sound(fixture);
}

static void assert_ordinary(struct fixture *fixture)
{
    MUST(KARI, EVENT_REACTION_CHANGED, "+1️⃣");
    MUST(KARI, EVENT_REACTION_CHANGED, "+2️⃣");
    EXPECT(CHAT_NO_POLL, KARI, EVENT_VOTE_SET, "1");
    EXPECT(CHAT_NO_POLL, AUTHOR, EVENT_POLL_CLOSED, "");
    assert_counts(fixture, "");
    MUST(AUTHOR, EVENT_MESSAGE_EDITED, MULTIPLE);
}

static void an_older_message_is_not_a_poll(void **state)
{
    assert_ordinary(begin(state, FORMAT_POLLS - 1, SINGLE));
}

static void an_edit_makes_no_poll(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_POLLS, "Which database?");
    MUST(AUTHOR, EVENT_MESSAGE_EDITED, SINGLE);
    assert_ordinary(fixture);
}

static void an_imported_message_is_not_a_poll(void **state)
{
    (void)state;
    struct event message = {
        .kind = EVENT_MESSAGE_SENT, .version = FORMAT_POLLS, .body = slice_of(SINGLE)};
    const struct changes changes = {.is_removed = false};
    struct poll poll;
    assert_true(poll_read(&poll, &message, &changes));
    message.is_imported = true;
    assert_false(poll_read(&poll, &message, &changes));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_exact_shape_is_a_poll),
        cmocka_unit_test(a_vote_has_one_spelling),
        STORE_TEST(two_devices_make_one_vote),
        STORE_TEST(several_answers_are_replaced_together),
        STORE_TEST(only_votes_change_the_options),
        STORE_TEST(reactions_leave_room_for_every_option),
        STORE_TEST(a_full_option_leaves_the_others_open),
        STORE_TEST(a_vote_that_the_closing_overtakes_is_refused),
        STORE_TEST(an_older_message_is_not_a_poll),
        STORE_TEST(an_edit_makes_no_poll),
        cmocka_unit_test(an_imported_message_is_not_a_poll),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
