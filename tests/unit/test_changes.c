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
                              .salt = {.is_set = true, .bytes = {9}},
                              .is_v3 = fixture->chat.format >= 3};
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

/* ---- data format 3 ---- */

static const struct principal admin = {.kind = PRINCIPAL_OPERATOR};

/* Checks a command against the store, as submit does. If it passes, applies and stores it. */
static enum chat_rejection send_as(struct fixture *fixture, const struct principal *principal,
                                   enum event_kind kind, uint64_t about, const char *text)
{
    struct command command = change(fixture, kind, about, text);
    struct about_text from_store;
    enum chat_rejection rejection = CHAT_ACCEPTED;
    command.sender_id = principal->id;
    command.about_seq = 0;
    struct event_reader *reader = begin_reading(fixture);
    if (about != 0)
        assert_int_equal(about_check(reader, principal, &command, &from_store, &rejection), 0);
    event_reader_close(reader);
    if (rejection != CHAT_ACCEPTED) return rejection;
    apply(fixture, &command, fixture->count / 2 + 1);
    append(fixture, fixture->count, 1);
    return CHAT_ACCEPTED;
}

static void describe(struct fixture *fixture, const char *text)
{
    assert_int_equal(send_as(fixture, &admin, EVENT_ROOM_DESCRIBED, 0, text), CHAT_ACCEPTED);
}

static enum chat_rejection remove_as_operator(struct fixture *fixture, uint64_t number)
{
    return send_as(fixture, &admin, EVENT_MESSAGE_REMOVED, number, "");
}

static void begin_room(struct fixture *fixture)
{
    say(fixture, "tea", "hello");
    append(fixture, 1, 1);
}

static const char *expected_bodies, *expected_description;

static void check_descriptions(struct fixture *fixture, const struct chat *restored)
{
    struct slice live =
        shared_slice_or_empty(chat_find_room(&fixture->chat, slice_of("tea"))->state);
    assert_true(slice_is(room_state_read(live).description, expected_description));
    assert_true(
        slice_equal(shared_slice_or_empty(chat_find_room(restored, slice_of("tea"))->state), live));
    struct event_reader *reader = begin_reading(fixture);
    char bodies[16] = "";
    for (uint64_t number = 1; number <= fixture->count; number++) {
        struct event event;
        assert_int_equal(event_reader_get(reader, number, &event, NULL), 0);
        bodies[number - 1] = event.is_erased ? 'x' : '.';
    }
    event_reader_close(reader);
    assert_string_equal(bodies, expected_bodies);
}

/* `bodies` has a character for each event: x if it is erased, else a dot. */
static void expect(struct fixture *fixture, const char *bodies, const char *description)
{
    expected_bodies = bodies;
    expected_description = description;
    check_through_restarts(fixture, check_descriptions);
}

static void format_3_erases_a_replaced_description(void **state)
{
    struct fixture *fixture = *state;
    begin_room(fixture);
    describe(fixture, "first");
    describe(fixture, "second");
    say(fixture, "cake", "hello");
    struct command elsewhere = change(fixture, EVENT_ROOM_DESCRIBED, 0, "cake");
    elsewhere.room = slice_of("cake");
    apply(fixture, &elsewhere, 3);
    append(fixture, 4, 2);
    expect(fixture, ".....", "second");
    assert_int_equal(fixture->chat.last_erasure, 0);

    fixture->chat.format = 3;
    describe(fixture, "third");
    expect(fixture, "..x...", "third");
    assert_int_equal(fixture->chat.last_erasure, 6);
    make(fixture, EVENT_ROOM_DESCRIBED, 0, "fourth");
    make(fixture, EVENT_ROOM_DESCRIBED, 0, "");
    append(fixture, 7, 2);
    expect(fixture, "..x..xx.", "");
    struct event_meta meta;
    event_store_meta(fixture->store, &meta);
    assert_int_equal(meta.removed, 8); /* so the file gets wiped */
}

static void an_operator_removes_any_description(void **state)
{
    struct fixture *fixture = *state;
    const struct principal visitor = {.kind = PRINCIPAL_VISITOR};
    begin_room(fixture);
    describe(fixture, "first");
    describe(fixture, "second");
    fixture->chat.format = 3;
    assert_int_equal(send_as(fixture, &visitor, EVENT_MESSAGE_REMOVED, 2, ""), CHAT_NO_MESSAGE);
    assert_int_equal(remove_as_operator(fixture, 2), CHAT_ACCEPTED);
    expect(fixture, ".x..", "second");
    assert_int_equal(remove_as_operator(fixture, 2), CHAT_REMOVED);
    assert_int_equal(remove_as_operator(fixture, 4), CHAT_NO_MESSAGE);
    assert_int_equal(remove_as_operator(fixture, 3), CHAT_ACCEPTED);
    expect(fixture, ".xx..", "");
    describe(fixture, "third");
    assert_int_equal(remove_as_operator(fixture, 6), CHAT_ACCEPTED);
    expect(fixture, ".xx..x.", "");
    /* It would erase the text, but not mark the message as removed. */
    assert_int_equal(send_as(fixture, &admin, EVENT_DESCRIPTION_REMOVED, 1, ""), CHAT_NO_MESSAGE);
}

/* As on a node that fetches the events from a peer, or restores a backup. */
static void a_history_with_erased_descriptions_can_be_copied(void **state)
{
    struct fixture *fixture = *state, *copy;
    begin_room(fixture);
    describe(fixture, "first");
    describe(fixture, "second");
    fixture->chat.format = 3;
    describe(fixture, "third");
    describe(fixture, "fourth");
    assert_int_equal(store_setup((void **)&copy), 0);
    struct event_reader *reader = begin_reading(fixture);
    for (; copy->count < fixture->count; copy->count++) {
        struct event event;
        struct slice bytes;
        assert_int_equal(event_reader_get(reader, copy->count + 1, &event, &bytes), 0);
        assert_int_equal(chat_take(&copy->chat, &event, NULL), 0);
        copy->events[copy->count] = shared_copy(bytes);
    }
    event_reader_close(reader);
    append(copy, 1, copy->count);
    expect(copy, "..xx.", "fourth");
    store_teardown((void **)&copy);
}

static uint32_t people_of(struct fixture *fixture, const char *emoji, size_t reactions)
{
    struct event event;
    struct event_reader *reader = begin_reading(fixture);
    struct changes changes = stored(reader, 1, &event);
    const struct reaction *reaction = changes_find_reaction(&changes, slice_from(emoji));
    event_reader_close(reader);
    assert_int_equal(changes.reactions_count, reactions);
    return reaction == NULL ? 0 : reaction->people;
}

static void react(struct fixture *fixture, uint8_t person, const char *text)
{
    const struct principal visitor = {.kind = PRINCIPAL_VISITOR, .id = {{person}}};
    assert_int_equal(send_as(fixture, &visitor, EVENT_REACTION_CHANGED, 1, text), CHAT_ACCEPTED);
}

static void a_variation_selector_makes_no_second_reaction(void **state)
{
    struct fixture *fixture = *state;
    begin_room(fixture);
    fixture->chat.format = 3;
    react(fixture, 1, "+\u2764\uFE0F");
    react(fixture, 2, "+\u2764");
    assert_int_equal(people_of(fixture, "\u2764", 1), 2);
    react(fixture, 1, "-\u2764");
    assert_int_equal(people_of(fixture, "\u2764", 1), 1);
    react(fixture, 1, "+\u2764\uFE0F\u200D\U0001F525");
    assert_int_equal(people_of(fixture, "\u2764", 2), 1);
}

static void an_operator_removes_a_reaction_of_all_people(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    begin_room(fixture);
    react(fixture, 1, "+\u2764\uFE0F");
    react(fixture, 2, "+\u2764"); /* in format 2, a reaction of its own */
    react(fixture, 2, "+\U0001F44D");
    struct command early = change(fixture, EVENT_REACTION_REMOVED, 1, "\U0001F44D");
    assert_int_equal(chat_apply(&fixture->chat, &early, 3, &event), CHAT_INVALID);
    fixture->chat.format = 3;
    assert_int_equal(send_as(fixture, &admin, EVENT_REACTION_REMOVED, 1, "\u2764"), CHAT_ACCEPTED);
    assert_int_equal(people_of(fixture, "\u2764", 1), 0);
    assert_int_equal(people_of(fixture, "\U0001F44D", 1), 1);
    assert_int_equal(send_as(fixture, &admin, EVENT_REACTION_REMOVED, 1, "\u2764"),
                     CHAT_NO_REACTION);
    check_sound(fixture);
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
        STORE_TEST(format_3_erases_a_replaced_description),
        STORE_TEST(an_operator_removes_any_description),
        STORE_TEST(a_history_with_erased_descriptions_can_be_copied),
        STORE_TEST(a_variation_selector_makes_no_second_reaction),
        STORE_TEST(an_operator_removes_a_reaction_of_all_people),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
