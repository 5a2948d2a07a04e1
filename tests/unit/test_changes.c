/* Edits, removals and reactions: the rules of the chat, and the value that keeps them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chat/changes.h"
#include "chat/room.h"
#include "store/about.h"
#include "store/read_all.h"
#include "store_fixture.h"

static struct command change(const struct fixture *fixture, enum event_kind kind, uint64_t about,
                             const char *text)
{
    struct command command = {.kind = kind,
                              .about = about,
                              .room = slice_of("tea"),
                              .sender = slice_of("Maja"),
                              .text = slice_from(text),
                              .sender_id = {.bytes = {1}},
                              .id = id_of(fixture->count + 1),
                              .unseen_up_to = fixture->count,
                              .at_ms = 5000 + (int64_t)fixture->count,
                              .salt = {.is_set = true, .bytes = {9}}};
    struct event event;
    if (about != 0 && about <= fixture->count) {
        assert_int_equal(event_decode(&event, shared_slice(fixture->events[about - 1]), NULL), 0);
        command.about_seq = event.seq;
    }
    return command;
}

static void make(struct fixture *fixture, enum event_kind kind, uint64_t about, const char *text)
{
    struct command command = change(fixture, kind, about, text);
    apply(fixture, &command, fixture->count / 2 + 1);
}

static void removes(struct fixture *fixture, uint64_t about)
{
    struct event event;
    char hex[33];
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[about - 1]), NULL), 0);
    for (size_t i = 0; i < 16; i++)
        snprintf(hex + 2 * i, 3, "%02x", event.digest.bytes[i]);
    make(fixture, EVENT_MESSAGE_REMOVED, about, hex);
}

/* Returns the message with this number as the store has it now. */
static struct changes stored(struct event_reader *reader, uint64_t number, struct event *event)
{
    struct changes changes;
    assert_int_equal(event_reader_message(reader, number, event, NULL), 0);
    assert_true(changes_read(&changes, event->changes));
    return changes;
}

static void check_sound(struct fixture *fixture)
{
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    if (event_store_verify(fixture->store, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
}

static void an_edit_changes_the_text_and_not_the_seqs(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "helo");
    make(fixture, EVENT_MESSAGE_EDITED, 1, "hello");
    make(fixture, EVENT_MESSAGE_EDITED, 1, "hello!");
    say(fixture, "tea", "next");
    append(fixture, 1, 4);
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = stored(reader, 1, &event);
    assert_true(changes.is_edited && !changes.is_removed);
    assert_true(slice_is(changes_text(&changes, &event), "hello!"));
    assert_int_equal(changes.edits_count, 2);
    changes = stored(reader, 4, &event);
    assert_int_equal(event.seq, 2);
    assert_true(slice_is(changes_text(&changes, &event), "next"));
    assert_int_equal(event_reader_message(reader, 2, &event, NULL), ERR_NOT_FOUND);
    event_reader_close(reader);
    check_sound(fixture);
}

static void a_removed_text_is_erased_with_its_edits(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "secret one"); /* this one has no salt: version 1 */
    make(fixture, EVENT_MESSAGE_EDITED, 1, "secret two");
    make(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    append(fixture, 1, 3);
    removes(fixture, 1);
    append(fixture, 4, 1);
    reopen(fixture);
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = stored(reader, 1, &event);
    assert_true(changes.is_removed && event.is_erased && event.body.len == 0);
    assert_int_equal(changes.reactions_count, 0);
    assert_int_equal(event_reader_get(reader, 2, &event, NULL), 0);
    assert_true(event.is_erased && event.body.len == 0);
    event_reader_close(reader);
    check_sound(fixture);

    /* After a restart, raft may apply these entries again, with their texts. */
    append(fixture, 1, 4);
    struct event_store_damage damage;
    assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, NULL), 0);
    check_sound(fixture);
}

/* As in a backup that was made while somebody removed the message. */
static void a_message_that_comes_without_its_text_was_removed(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "of version 1");
    make(fixture, EVENT_MESSAGE_SENT, 0, "of version 2");
    for (size_t i = 0; i < 2; i++) {
        struct shared *whole = fixture->events[i];
        assert_int_equal(event_decode(&event, shared_slice(whole), NULL), 0);
        assert_int_equal(event.is_plain, i == 0);
        fixture->events[i] = event_erase(&event);
        shared_unref(whole);
    }
    append(fixture, 1, 2);
    struct event_reader *reader = begin_reading(fixture);
    for (uint64_t number = 1; number <= 2; number++)
        assert_true(stored(reader, number, &event).is_removed);
    event_reader_close(reader);
    check_sound(fixture);
}

static void nobody_changes_a_removed_message(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    uint32_t wait_ms;
    say(fixture, "tea", "hello");
    removes(fixture, 1);
    const struct command late[] = {change(fixture, EVENT_MESSAGE_EDITED, 1, "again"),
                                   change(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D")};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(chat_execute(&fixture->chat, &late[i], 1, &wait_ms), CHAT_REMOVED);
        assert_int_equal(chat_apply(&fixture->chat, &late[i], 9, &event), CHAT_GONE);
    }

    /* A restarted node decides in the same way. */
    struct chat restored;
    append(fixture, 1, 2);
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    assert_int_equal(chat_apply(&restored, &late[0], 9, &event), CHAT_GONE);
    chat_close(&restored);
}

static void a_reaction_counts_once_for_each_person(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "hello");
    make(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    make(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    struct command other = change(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    other.sender_id.bytes[0] = 2;
    apply(fixture, &other, 3);
    make(fixture, EVENT_REACTION_CHANGED, 1, "+\u2764\uFE0F");
    append(fixture, 1, 5);
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = stored(reader, 1, &event);
    assert_int_equal(changes.reactions_count, 2);
    assert_int_equal(changes.reactions[0].people, 2);
    assert_true(reaction_is_by(&changes.reactions[0], &other.sender_id));
    event_reader_close(reader);

    make(fixture, EVENT_REACTION_CHANGED, 1, "-\u2764\uFE0F");
    make(fixture, EVENT_REACTION_CHANGED, 1, "-\U0001F44D");
    make(fixture, EVENT_REACTION_CHANGED, 1, "-\U0001F44D");
    append(fixture, 6, 3);
    reader = begin_reading(fixture);
    changes = stored(reader, 1, &event);
    assert_int_equal(changes.reactions_count, 1);
    assert_int_equal(changes.reactions[0].people, 1);
    assert_false(reaction_is_by(&changes.reactions[0], &(struct sender_id){.bytes = {1}}));
    event_reader_close(reader);
    check_sound(fixture);
}

static enum chat_rejection check_reaction(const struct fixture *fixture, char sign,
                                          const char *emoji)
{
    char text[REACTION_BYTES_MAX + 2];
    snprintf(text, sizeof text, "%c%s", sign, emoji);
    struct command command = change(fixture, EVENT_REACTION_CHANGED, 1, text);
    return chat_check(&(struct chat_limits){.text_code_points_max = 4000}, &command);
}

static void only_an_emoji_can_be_added_as_a_reaction(void **state)
{
    static const char *const emoji[] = {
        "\U0001F44D",
        "\U0001F44D\U0001F3FD",
        "\u2764",
        "\u2764\uFE0F",
        "\U0001F1F3\U0001F1F4",
        "1\uFE0F\u20E3",
        "\U0001F3F4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
        "\U0001F469\U0001F3FB\u200D\u2764\uFE0F\u200D\U0001F48B\u200D\U0001F468\U0001F3FF",
        "\U0001FAE9"};
    static const char *const others[] = {"\uFF49\uFF44\uFF49\uFF4F\uFF54",
                                         "\u0434\u0443\u0440\u0430\u043A",
                                         "0123456789",
                                         "\xe2\x80\xae\U0001F44D",
                                         "\uFDFD",
                                         "\U0001F44D\U0001F44D",
                                         "\U0001F44D\u0434",
                                         "\U0001F44D\u0301",
                                         "\U0001F44D\u200D",
                                         "\U0001F1F3",
                                         "\U0001F1F3\U0001F1F4\U0001F1F3"};
    struct fixture *fixture = *state;
    say(fixture, "tea", "hello");
    for (size_t i = 0; i < sizeof emoji / sizeof *emoji; i++)
        assert_int_equal(check_reaction(fixture, '+', emoji[i]), CHAT_ACCEPTED);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(check_reaction(fixture, '+', others[i]), CHAT_REACTION_INVALID);
        assert_int_equal(check_reaction(fixture, '-', others[i]), CHAT_ACCEPTED);
    }
}

static void a_message_has_a_limited_number_of_reactions(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "hello");
    for (unsigned i = 0; i < REACTIONS_MAX + 5; i++) {
        char text[8] = {'+', (char)0xf0, (char)0x9f, (char)0x98, (char)(0x80 + i)};
        make(fixture, EVENT_REACTION_CHANGED, 1, text);
    }
    append(fixture, 1, fixture->count);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(stored(reader, 1, &event).reactions_count, REACTIONS_MAX);
    event_reader_close(reader);
}

/* Several nodes may accept the last one at the same time. Then the log decides. */
static void a_change_that_would_not_count_is_looked_at_again(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    say(fixture, "tea", "hello");
    say(fixture, "tea", "another");
    struct command late = change(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    late.id = id_of(1000);
    late.changes_left = 2;
    make(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F375");
    make(fixture, EVENT_REACTION_CHANGED, 2, "+\U0001F375");
    struct command in_time = late;
    in_time.id = id_of(1001);
    apply(fixture, &in_time, 4);
    assert_int_equal(chat_apply(&fixture->chat, &late, 9, &event), CHAT_SEARCH_AGAIN);

    struct chat restored;
    append(fixture, 1, fixture->count);
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    assert_int_equal(chat_apply(&restored, &late, 9, &event), CHAT_SEARCH_AGAIN);
    late.unseen_up_to = fixture->count;
    assert_int_equal(chat_apply(&restored, &late, 9, &event), CHAT_APPLIED);
    chat_close(&restored);
}

/* What the first node finds out. */
static void a_message_says_how_many_changes_it_can_take(void **state)
{
    struct fixture *fixture = *state;
    const struct sender_id maja = {.bytes = {1}};
    struct command heart = {
        .kind = EVENT_REACTION_CHANGED, .text = slice_of("+\u2764"), .sender_id = maja};
    struct command edit = {.kind = EVENT_MESSAGE_EDITED, .text = slice_of("x")};
    char people[REACTION_PEOPLE_MAX * sizeof maja] = {0};
    struct changes changes = {.edits_count = EDITS_MAX - 1};
    (void)fixture;
    assert_true(changes_take(&changes, &heart) && heart.changes_left == REACTIONS_MAX);
    assert_true(changes_take(&changes, &edit) && edit.changes_left == 1);
    changes.edits_count++;
    assert_false(changes_take(&changes, &edit));

    changes.reactions_count = REACTIONS_MAX;
    assert_false(changes_take(&changes, &heart));
    changes.reactions[3] = (struct reaction){
        .emoji = slice_of("\u2764"), .people = REACTION_PEOPLE_MAX - 1, .ids = people};
    assert_true(changes_take(&changes, &heart) && heart.changes_left == 1);
    changes.reactions[3].people++;
    assert_false(changes_take(&changes, &heart));
    memcpy(people, &maja, sizeof maja);
    assert_true(changes_take(&changes, &heart));
    heart.text = slice_of("-\u2764");
    assert_true(changes_take(&changes, &heart) && heart.changes_left == 0);
}

static void invalid_changes_are_rejected(void **state)
{
    struct fixture *fixture = *state;
    static const struct {
        enum event_kind kind;
        uint64_t about;
        const char *text;
        enum chat_rejection rejection;
    } cases[] = {{EVENT_MESSAGE_EDITED, 0, "x", CHAT_NO_MESSAGE},
                 {EVENT_MESSAGE_EDITED, 1, " ", CHAT_TEXT_EMPTY},
                 {EVENT_MESSAGE_REMOVED, 1, "no digest", CHAT_NO_MESSAGE},
                 {EVENT_REACTION_CHANGED, 1, "+x", CHAT_REACTION_INVALID},
                 {EVENT_REACTION_CHANGED, 1, "+<b>", CHAT_REACTION_INVALID},
                 {EVENT_REACTION_CHANGED, 1, "\U0001F44D", CHAT_REACTION_INVALID},
                 {EVENT_REACTION_CHANGED, 1, "+", CHAT_REACTION_INVALID},
                 {EVENT_ROOM_DESCRIBED, 0, "two\nlines", CHAT_TEXT_INVALID},
                 {EVENT_ROOM_DESCRIBED, 1, "x", CHAT_NO_MESSAGE}};
    say(fixture, "tea", "hello");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct command command = change(fixture, cases[i].kind, cases[i].about, cases[i].text);
        struct event event;
        uint32_t wait_ms;
        assert_int_equal(chat_execute(&fixture->chat, &command, 1, &wait_ms), cases[i].rejection);
        assert_int_equal(chat_apply(&fixture->chat, &command, 9, &event), CHAT_INVALID);
    }
    struct command nowhere = change(fixture, EVENT_ROOM_DESCRIBED, 0, "about tea");
    uint32_t wait_ms;
    nowhere.room = slice_of("empty");
    assert_int_equal(chat_execute(&fixture->chat, &nowhere, 1, &wait_ms), CHAT_NO_MESSAGE);
}

static void a_room_keeps_its_description(void **state)
{
    struct fixture *fixture = *state;
    say(fixture, "tea", "hello");
    make(fixture, EVENT_ROOM_DESCRIBED, 0, "All about tea");
    append(fixture, 1, 2);
    say(fixture, "tea", "more");
    append(fixture, 3, 1);
    check_sound(fixture);
    struct chat restored;
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    const struct chat_room *room = chat_find_room(&restored, slice_of("tea"));
    assert_true(slice_is(room_state_read(shared_slice(room->state)).description, "All about tea"));
    chat_close(&restored);

    make(fixture, EVENT_ROOM_DESCRIBED, 0, "");
    append(fixture, 4, 1);
    check_sound(fixture);
    assert_null(chat_find_room(&fixture->chat, slice_of("tea"))->state);
}

/* For unread counts. */
static void a_room_knows_its_removed_messages_also_after_a_restart(void **state)
{
    struct fixture *fixture = *state;
    say_many(fixture, 500);
    struct chat_room *room = chat_find_room(&fixture->chat, slice_of("tea"));
    uint64_t last = room->seq;
    assert_true(last > REMOVALS_MAX);
    removes(fixture, room->last_number);
    removes(fixture, 2); /* older than the newest REMOVALS_MAX */
    removes(fixture, 488);
    say(fixture, "tea", "next");
    assert_true(removals_has(&room->removals, room->seq, last));
    assert_int_equal(removals_from(&room->removals, room->seq, 1), 2);

    struct chat restored;
    append(fixture, 1, fixture->count);
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    assert_memory_equal(&chat_find_room(&restored, slice_of("tea"))->removals, &room->removals,
                        sizeof room->removals);
    chat_close(&restored);
}

static void a_list_of_rooms_shows_the_newest_text(void **state)
{
    struct fixture *fixture = *state;
    struct changes changes;
    say(fixture, "tea", "helo");
    make(fixture, EVENT_MESSAGE_EDITED, 1, "hello");
    const struct chat_room *room = chat_find_room(&fixture->chat, slice_of("tea"));
    assert_true(changes_read(&changes, shared_slice(room->last_changes)));
    assert_true(slice_is(changes.text, "hello"));
    append(fixture, 1, 2);
    struct chat restored;
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    room = chat_find_room(&restored, slice_of("tea"));
    assert_true(changes_read(&changes, shared_slice(room->last_changes)));
    assert_true(slice_is(changes.text, "hello"));
    chat_close(&restored);
    say(fixture, "tea", "next");
    assert_null(chat_find_room(&fixture->chat, slice_of("tea"))->last_changes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(an_edit_changes_the_text_and_not_the_seqs),
        STORE_TEST(a_removed_text_is_erased_with_its_edits),
        STORE_TEST(a_message_that_comes_without_its_text_was_removed),
        STORE_TEST(nobody_changes_a_removed_message),
        STORE_TEST(a_reaction_counts_once_for_each_person),
        STORE_TEST(only_an_emoji_can_be_added_as_a_reaction),
        STORE_TEST(a_message_has_a_limited_number_of_reactions),
        STORE_TEST(a_change_that_would_not_count_is_looked_at_again),
        STORE_TEST(a_message_says_how_many_changes_it_can_take),
        STORE_TEST(invalid_changes_are_rejected),
        STORE_TEST(a_room_keeps_its_description),
        STORE_TEST(a_room_knows_its_removed_messages_also_after_a_restart),
        STORE_TEST(a_list_of_rooms_shows_the_newest_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
