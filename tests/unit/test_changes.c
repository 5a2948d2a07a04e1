/* Edits, removals, reactions, threads and pins: their rules, and the value that keeps them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chat/messages/streaming.h"
#include "chat/rooms/room.h"
#include "projections/lines.h"
#include "projections/replay.h"
#include "room_lookup.h"
#include "store/about.h"
#include "store/read_all.h"
#include "store/wipe.h"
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
                              .format = fixture->chat.format};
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
    static char people[REACTION_PEOPLE_MAX * sizeof maja];
    struct changes changes = {.edits_count = EDITS_MAX - 1};
    (void)fixture;
    assert_true(changes_take(&changes, &heart) && heart.changes_left == REACTIONS_MAX);
    assert_true(changes_take(&changes, &edit) && edit.changes_left == 1);
    changes.edits_count++;
    assert_false(changes_take(&changes, &edit));

    changes.reactions_count = REACTIONS_MAX;
    assert_false(changes_take(&changes, &heart));
    changes.reactions[3] = (struct reaction){
        .emoji = slice_of("\u2764"), .people = REACTION_PEOPLE_MAX_V3 - 1, .ids = people};
    assert_true(changes_take(&changes, &heart) && heart.changes_left == 1);
    changes.reactions[3].people++;
    assert_false(changes_take(&changes, &heart));
    heart.format = 4;
    assert_true(changes_take(&changes, &heart));
    changes.reactions[3].people = REACTION_PEOPLE_MAX;
    assert_false(changes_take(&changes, &heart));
    changes.reactions_count = 4;
    heart.text = slice_of("+\u2764\ufe0f"); /* the same emoji, which must not be dropped later */
    assert_false(changes_take(&changes, &heart));
    memcpy(people, &maja, sizeof maja);
    assert_true(changes_take(&changes, &heart));
    heart.text = slice_of("-\u2764");
    assert_true(changes_take(&changes, &heart) && heart.changes_left == 0);
}

static void an_event_has_the_limit_of_its_own_format(void **state)
{
    (void)state;
    struct event event = {.kind = EVENT_REACTION_CHANGED, .body = slice_of("+\u2764")};
    struct shared *value = NULL;
    struct changes changes;
    uint32_t person = 0;
    for (event.version = 3; event.version <= 4; event.version++) {
        for (int i = 0; i < REACTION_PEOPLE_MAX_V3 + 10; i++, person++) {
            memcpy(event.sender_id.bytes, &person, sizeof person);
            struct shared *before = value;
            value = changes_apply(shared_slice_or_empty(before), &event);
            shared_unref(before);
        }
        assert_true(changes_read(&changes, shared_slice(value)));
        assert_int_equal(changes.reactions[0].people, event.version == 3 ? 500 : 1010);
    }
    shared_unref(value);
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

static void an_edit_without_a_text_needs_format_7(void **state)
{
    struct fixture *fixture = *state;
    say(fixture, "tea", "hello");
    struct command command = change(fixture, EVENT_MESSAGE_EDITED, 1, "");
    assert_int_equal(command_format(&command), FORMAT_TEXTLESS);
    assert_int_equal(chat_check(&store_limits, &command), CHAT_ACCEPTED);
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
    const struct chat_room *room = known_room(&restored, slice_of("tea"));
    assert_true(slice_is(room_state_read(shared_slice(room->state)).description, "All about tea"));
    chat_close(&restored);

    make(fixture, EVENT_ROOM_DESCRIBED, 0, "");
    append(fixture, 4, 1);
    check_sound(fixture);
    assert_null(known_room(&fixture->chat, slice_of("tea"))->state);
}

/* The messages of "tea" that count as unread from this seq on. Stores all events first. */
static uint64_t count_lines(struct fixture *fixture, uint64_t seq)
{
    struct projections projections;
    append(fixture, 1, fixture->count);
    struct event_reader *reader = begin_reading(fixture);
    projections_init(&projections);
    assert_int_equal(
        replay_events(&(struct replay){.projections = &projections, .reader = reader}, EVENTS_MAX),
        0);
    struct room_key room = room_key_of(slice_of("tea"));
    uint64_t count = lines_count(&projections, short_id(&room), ANYBODY, seq);
    projections_close(&projections);
    event_reader_close(reader);
    return count;
}

static void removed_messages_do_not_count_however_old_they_are(void **state)
{
    struct fixture *fixture = *state;
    say_many(fixture, 500);
    const struct chat_room *room = known_room(&fixture->chat, slice_of("tea"));
    removes(fixture, room->last_number);
    removes(fixture, 2);
    removes(fixture, 488);
    say(fixture, "tea", "next");
    assert_int_equal(count_lines(fixture, 1), room->seq - 3);
    assert_int_equal(count_lines(fixture, room->seq - 1), 1);
}

static void a_list_of_rooms_shows_the_newest_text(void **state)
{
    struct fixture *fixture = *state;
    struct changes changes;
    say(fixture, "tea", "helo");
    make(fixture, EVENT_MESSAGE_EDITED, 1, "hello");
    const struct chat_room *room = known_room(&fixture->chat, slice_of("tea"));
    assert_true(changes_read(&changes, shared_slice(room->last_changes)));
    assert_true(slice_is(changes.text, "hello"));
    append(fixture, 1, 2);
    struct chat restored;
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    room = known_room(&restored, slice_of("tea"));
    assert_true(changes_read(&changes, shared_slice(room->last_changes)));
    assert_true(slice_is(changes.text, "hello"));
    chat_close(&restored);
    say(fixture, "tea", "next");
    assert_null(known_room(&fixture->chat, slice_of("tea"))->last_changes);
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
        assert_int_equal(about_check(reader, NULL, principal, &command, &from_store, &rejection),
                         0);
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
    struct slice live = shared_slice_or_empty(known_room(&fixture->chat, slice_of("tea"))->state);
    assert_true(slice_is(room_state_read(live).description, expected_description));
    assert_true(
        slice_equal(shared_slice_or_empty(known_room(restored, slice_of("tea"))->state), live));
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

/* ---- threads and pins ---- */

static const struct principal author = {.kind = PRINCIPAL_VISITOR, .id = {{1}}};

/* Completes the command as the first node does, and returns its verdict. */
static enum chat_rejection look_up(struct fixture *fixture, struct command *command)
{
    static struct about_text from_store;
    enum chat_rejection rejection;
    struct event_reader *reader = begin_reading(fixture);
    about_find_thread(reader, command);
    assert_int_equal(about_check(reader, NULL, &author, command, &from_store, &rejection), 0);
    event_reader_close(reader);
    return rejection;
}

/* Lets the first node and the leader judge. If both accept, applies and stores the command. */
static enum chat_rejection submit(struct fixture *fixture, struct command command)
{
    enum chat_rejection rejection = look_up(fixture, &command);
    if (rejection == CHAT_ACCEPTED) rejection = chat_judge(&fixture->chat, &command);
    if (rejection != CHAT_ACCEPTED) return rejection;
    apply(fixture, &command, fixture->count / 2 + 1);
    append(fixture, fixture->count, 1);
    return CHAT_ACCEPTED;
}

static void an_unknown_custom_emoji_can_only_be_taken_back(void **state)
{
    struct fixture *fixture = *state;
    begin_room(fixture);
    struct command adding = change(fixture, EVENT_REACTION_CHANGED, 1, "+:approved:");
    struct command taking = change(fixture, EVENT_REACTION_CHANGED, 1, "-:approved:");
    adding.format = taking.format = DATA_FORMAT_OLDEST;
    assert_int_equal(look_up(fixture, &adding), CHAT_REACTION_INVALID);
    assert_int_equal(look_up(fixture, &taking), CHAT_ACCEPTED);
}

static struct command reply_to(const struct fixture *fixture, uint64_t thread)
{
    struct command command = change(fixture, EVENT_MESSAGE_SENT, 0, "a reply");
    command.thread = thread;
    return command;
}

static uint64_t must_reply(struct fixture *fixture, uint64_t thread)
{
    assert_int_equal(submit(fixture, reply_to(fixture, thread)), CHAT_ACCEPTED);
    return fixture->count;
}

static void must(struct fixture *fixture, enum event_kind kind, uint64_t about, const char *text)
{
    assert_int_equal(submit(fixture, change(fixture, kind, about, text)), CHAT_ACCEPTED);
}

/* Stores the messages 1 to `count`, in data format 3. */
static void begin_messages(struct fixture *fixture, size_t count)
{
    fixture->chat.format = 3;
    for (size_t i = 0; i < count; i++)
        make(fixture, EVENT_MESSAGE_SENT, 0, "hello");
    append(fixture, 1, count);
}

static void must_as_operator(struct fixture *fixture, enum event_kind kind, uint64_t about,
                             const char *text)
{
    struct command command = change(fixture, kind, about, text);
    command.sender = slice_of(OPERATOR_NAME);
    command.sender_id = principal_named(PRINCIPAL_OPERATOR, command.sender).id;
    command.about_seq = 0;
    command.at_ms += 60 * 1000;
    apply(fixture, &command, fixture->count / 2 + 1);
    append(fixture, fixture->count, 1);
}

static struct event event_at(const struct fixture *fixture, uint64_t number)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    return event;
}

static const char *expected_threads;

static void add_thread(struct buf *out, uint64_t number, const struct changes *changes)
{
    for (uint32_t i = 0; i < changes->replies_count; i++) {
        if (i == 0) buf_printf(out, "%u:", (unsigned)number);
        buf_printf(out, "%u%c", (unsigned)changes_reply(changes, i).number,
                   i + 1 < changes->replies_count ? ',' : ' ');
    }
}

static void check_threads(struct fixture *fixture, const struct chat *restored)
{
    const struct chat_room *live = known_room(&fixture->chat, slice_of("tea"));
    const struct chat_room *room = known_room(restored, slice_of("tea"));
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    struct event_reader *reader = begin_reading(fixture);
    struct buf found;
    buf_init(&found, 1024);
    for (uint64_t number = 1; number <= fixture->count; number++) {
        struct event event = event_at(fixture, number);
        if (!is_message(&event)) continue;
        struct changes changes = stored(reader, number, &event);
        add_thread(&found, number, &changes);
        assert_int_equal(changes.is_pinned, room_state_has_pin(&state, number));
    }
    event_reader_close(reader);
    buf_add(&found, slice_of("pins"));
    for (size_t i = 0; i < room_state_pins(&state); i++)
        buf_printf(&found, " %u", (unsigned)room_state_pin(&state, i));
    buf_add_char(&found, '\0');
    assert_string_equal(found.at, expected_threads);
    buf_close(&found);
    assert_true(room->last_at_ms == live->last_at_ms && room->run == live->run);
}

/* "1:3,4 pins 2": message 1 has the replies 3 and 4, and message 2 is pinned. */
static void expect_threads(struct fixture *fixture, const char *threads)
{
    expected_threads = threads;
    check_through_restarts(fixture, check_threads);
}

static void a_first_message_lists_its_standing_replies(void **state)
{
    struct fixture *fixture = *state;
    begin_messages(fixture, 2);
    must_reply(fixture, 1);
    must_reply(fixture, 2);
    must_reply(fixture, 3); /* a reply stands for its thread */
    must(fixture, EVENT_MESSAGE_EDITED, 1, "edited");
    must(fixture, EVENT_REACTION_CHANGED, 1, "+\U0001F44D");
    must(fixture, EVENT_MESSAGE_EDITED, 3, "edited");
    expect_threads(fixture, "1:3,5 2:4 pins");
    must(fixture, EVENT_MESSAGE_REMOVED, 3, "");
    must(fixture, EVENT_MESSAGE_REMOVED, 4, "");
    expect_threads(fixture, "1:5 pins");
    append(fixture, 1, fixture->count); /* raft applies the entries again */
    expect_threads(fixture, "1:5 pins");
}

static void a_thread_outlives_its_first_message(void **state)
{
    struct fixture *fixture = *state;
    begin_messages(fixture, 2);
    must_reply(fixture, 1);
    must(fixture, EVENT_MESSAGE_REMOVED, 1, "");
    must(fixture, EVENT_MESSAGE_REMOVED, 2, "");
    must_reply(fixture, 1);
    expect_threads(fixture, "1:3,6 pins");
    assert_int_equal(submit(fixture, reply_to(fixture, 2)), CHAT_REMOVED);
    must(fixture, EVENT_MESSAGE_REMOVED, 3, "");
    must(fixture, EVENT_MESSAGE_REMOVED, 6, "");
    assert_int_equal(submit(fixture, reply_to(fixture, 6)), CHAT_REMOVED);
}

static bool is_reply_premature(struct fixture *fixture, uint64_t thread)
{
    struct command command = reply_to(fixture, thread);
    assert_int_equal(look_up(fixture, &command), CHAT_REMOVED);
    struct event_reader *reader = begin_reading(fixture);
    bool is_premature = about_is_premature(reader, &command, CHAT_REMOVED);
    event_reader_close(reader);
    return is_premature;
}

/* Stores the newest event as a node gets it that catches up after its removal. */
static void append_erased(struct fixture *fixture)
{
    struct shared *whole = fixture->events[fixture->count - 1];
    struct event event = event_at(fixture, fixture->count);
    fixture->events[fixture->count - 1] = event_erase(&event);
    shared_unref(whole);
    append(fixture, fixture->count, 1);
}

static void a_thread_is_not_closed_before_its_removals_are_stored(void **state)
{
    struct fixture *fixture = *state;
    fixture->chat.format = 3;
    make(fixture, EVENT_MESSAGE_SENT, 0, "hello");
    append_erased(fixture);
    assert_true(is_reply_premature(fixture, 1));
    struct command reply = reply_to(fixture, 1);
    apply(fixture, &reply, 2);
    append_erased(fixture);
    make(fixture, EVENT_MESSAGE_REMOVED, 1, "00000000000000000000000000000000");
    append(fixture, 3, 1);
    assert_true(is_reply_premature(fixture, 1)); /* the reply still stands */
    struct command removal =
        change(fixture, EVENT_MESSAGE_REMOVED, 2, "00000000000000000000000000000000");
    removal.thread = 1;
    apply(fixture, &removal, 4);
    append(fixture, 4, 1);
    assert_false(is_reply_premature(fixture, 1));
}

static void a_thread_needs_a_message_of_its_room_and_format_3(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    begin_messages(fixture, 1);
    must(fixture, EVENT_MESSAGE_EDITED, 1, "edited");
    must_reply(fixture, 1);
    assert_int_equal(submit(fixture, reply_to(fixture, 2)), CHAT_NO_MESSAGE);
    assert_int_equal(submit(fixture, reply_to(fixture, UINT64_MAX)), CHAT_NO_MESSAGE);
    struct command bad[] = {reply_to(fixture, 1),
                            reply_to(fixture, 0),
                            reply_to(fixture, 1),
                            reply_to(fixture, 9),
                            change(fixture, EVENT_MESSAGE_PINNED, 1, "yes"),
                            change(fixture, EVENT_MESSAGE_PINNED, 1, "maybe"),
                            change(fixture, EVENT_MESSAGE_PINNED, 0, "yes")};
    bad[0].format = bad[4].format = 2;
    bad[1].is_broadcast = true;
    bad[2].kind = EVENT_MESSAGE_EDITED;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(chat_apply(&fixture->chat, &bad[i], 9, &event), CHAT_INVALID);
    for (uint64_t number = 1; number <= 3; number += 2) {
        struct command elsewhere = reply_to(fixture, number);
        elsewhere.room = slice_of("cake");
        assert_int_equal(submit(fixture, elsewhere), CHAT_NO_MESSAGE);
    }
}

static void only_a_reply_in_the_room_counts_as_unread(void **state)
{
    struct fixture *fixture = *state;
    begin_messages(fixture, 1);
    must_reply(fixture, 1);
    must(fixture, EVENT_REACTION_CHANGED, 2, "+\U0001F44D");
    struct command loud = reply_to(fixture, 1);
    loud.is_broadcast = true;
    assert_int_equal(submit(fixture, loud), CHAT_ACCEPTED);
    assert_true(count_lines(fixture, 2) == 1 && count_lines(fixture, 3) == 1);
    assert_int_equal(event_at(fixture, 4).previous_at_ms, event_at(fixture, 1).at_ms);
    must_reply(fixture, 1);
    expect_threads(fixture, "1:2,4,5 pins");
    must(fixture, EVENT_MESSAGE_SENT, 0, "next");
    assert_int_equal(event_at(fixture, 6).run, 0);
}

static void a_retried_reply_must_name_the_same_place(void **state)
{
    struct fixture *fixture = *state;
    struct chat restored;
    begin_messages(fixture, 2);
    struct command same = reply_to(fixture, 1), others[] = {same, same, same};
    others[0].thread = 2;
    others[1].thread = 0;
    others[2].is_broadcast = true;
    assert_int_equal(submit(fixture, same), CHAT_ACCEPTED);
    struct command removal = change(fixture, EVENT_MESSAGE_REMOVED, must_reply(fixture, 1), "");
    removal.id = id_of(1000);
    assert_int_equal(look_up(fixture, &removal), CHAT_ACCEPTED);
    assert_int_equal(submit(fixture, removal), CHAT_ACCEPTED);
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    for (int step = 0; step < 2; step++) {
        const struct chat *chat = step == 0 ? &fixture->chat : &restored;
        assert_int_equal(chat_judge(chat, &same), CHAT_DUPLICATE);
        assert_int_equal(chat_judge(chat, &removal), CHAT_DUPLICATE);
        for (size_t i = 0; i < 3; i++)
            assert_int_equal(chat_judge(chat, &others[i]), CHAT_ID_USED);
    }
    chat_close(&restored);
}

static void two_nodes_cannot_both_add_the_last_reply(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    struct chat restored;
    begin_messages(fixture, 1);
    for (size_t i = 1; i < REPLIES_MAX; i++) {
        struct command command = reply_to(fixture, 1);
        apply(fixture, &command, fixture->count / 2 + 1);
    }
    append(fixture, 2, REPLIES_MAX - 1);
    struct command late = reply_to(fixture, 1);
    late.id = id_of(5000);
    assert_int_equal(look_up(fixture, &late), CHAT_ACCEPTED);
    must_reply(fixture, 1);
    chat_init(&restored, &store_limits);
    assert_int_equal(event_store_restore(fixture->store, &restored, NULL), 0);
    assert_int_equal(chat_apply(&restored, &late, 0, &event), CHAT_SEARCH_AGAIN);
    chat_close(&restored);
    assert_int_equal(chat_apply(&fixture->chat, &late, 0, &event), CHAT_SEARCH_AGAIN);
    assert_int_equal(look_up(fixture, &late), CHAT_THREAD_FULL);
    must(fixture, EVENT_MESSAGE_REMOVED, 500, "");
    must_reply(fixture, 1);
    check_sound(fixture);
}

static struct shared *apply_from(const struct fixture *fixture, struct shared *value,
                                 uint64_t number)
{
    for (; number <= fixture->count; number++) {
        struct event event = event_at(fixture, number);
        struct shared *before = value;
        value = event.thread != 0 ? changes_apply_to_thread(shared_slice_or_empty(before), &event)
                                  : changes_apply(shared_slice_or_empty(before), &event);
        shared_unref(before);
    }
    return value;
}

static void the_last_events_can_be_applied_to_a_thread_again(void **state)
{
    struct fixture *fixture = *state;
    struct changes changes;
    begin_messages(fixture, 1);
    must_reply(fixture, 1);
    must(fixture, EVENT_MESSAGE_PINNED, 1, "yes");
    must_reply(fixture, 1);
    must(fixture, EVENT_MESSAGE_EDITED, 1, "edited");
    must_reply(fixture, 1);
    must(fixture, EVENT_MESSAGE_REMOVED, 4, "");
    struct shared *once = apply_from(fixture, NULL, 2);
    for (uint64_t number = 2; number <= fixture->count; number++) {
        struct shared *twice = apply_from(fixture, shared_ref(once), number);
        assert_true(slice_equal(shared_slice(twice), shared_slice(once)));
        shared_unref(twice);
    }
    size_t replies_len = 2 + 2 * (8 + sizeof(struct sender_id));
    for (size_t cut = 1; cut < replies_len; cut++)
        assert_false(changes_read(&changes, slice_make(once->bytes, once->len - cut)));
    shared_unref(once);
}

static void the_bytes_and_the_digest_of_a_reply_have_its_thread(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    begin_messages(fixture, 2);
    const struct event reply = event_at(fixture, must_reply(fixture, 1));
    const struct digest previous = event_at(fixture, 2).digest;
    struct event others[] = {reply, reply, reply, reply};
    others[0].thread = 2;
    others[1].is_broadcast = true;
    others[2].thread = 3; /* these two are invalid */
    others[3].version = 2;
    assert_true(event_follows(&reply, &previous) && event_format(&reply) == 3);
    for (size_t i = 0; i < 4; i++) {
        struct shared *bytes = event_encode(&others[i]);
        assert_int_equal(event_decode(&event, shared_slice(bytes), NULL), i < 2 ? 0 : ERR_FORMAT);
        assert_true(i >= 2 || (event.thread == others[i].thread && event.is_broadcast == (i == 1)));
        assert_false(event_follows(&others[i], &previous));
        shared_unref(bytes);
    }
}

static void a_command_carries_its_thread(void **state)
{
    struct fixture *fixture = *state;
    struct command command = reply_to(fixture, 7), read;
    command.is_broadcast = true;
    for (int step = 0; step < 3; step++) {
        struct buf out;
        if (step > 0) command.kind = step == 1 ? EVENT_MESSAGE_REMOVED : EVENT_ACCOUNT_CREATED;
        buf_init(&out, 1024);
        command_encode(&out, &command);
        struct slice rest = buf_slice(&out);
        assert_int_equal(command_decode(&read, &rest, NULL), step == 0 ? 0 : ERR_FORMAT);
        assert_true(step > 0 || (read.thread == 7 && read.is_broadcast && rest.len == 0));
        buf_close(&out);
    }
}

static void a_pin_lasts_until_it_or_its_message_is_removed(void **state)
{
    struct fixture *fixture = *state;
    begin_messages(fixture, 3);
    must(fixture, EVENT_ROOM_DESCRIBED, 0, "tea");
    const uint64_t numbers[] = {2, 1, 3, must_reply(fixture, 1), 2};
    for (size_t i = 0; i < 5; i++)
        must(fixture, EVENT_MESSAGE_PINNED, numbers[i], "yes");
    must(fixture, EVENT_MESSAGE_EDITED, 2, "edited");
    expect_threads(fixture, "1:5 pins 1 3 5 2");
    must(fixture, EVENT_MESSAGE_PINNED, 3, "no");
    must(fixture, EVENT_MESSAGE_PINNED, 3, "no");
    must(fixture, EVENT_MESSAGE_REMOVED, 1, "");
    must(fixture, EVENT_MESSAGE_REMOVED, 5, "");
    expect_threads(fixture, "pins 2");
    assert_int_equal(submit(fixture, change(fixture, EVENT_MESSAGE_PINNED, 1, "yes")),
                     CHAT_REMOVED);
    const struct chat_room *room = known_room(&fixture->chat, slice_of("tea"));
    assert_true(slice_is(room_state_read(shared_slice(room->state)).description, "tea"));
}

static void a_room_has_a_limited_number_of_pins(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    begin_messages(fixture, PINS_MAX + 1);
    for (uint64_t number = 1; number <= PINS_MAX; number++)
        must(fixture, EVENT_MESSAGE_PINNED, number, "yes");
    struct command late = change(fixture, EVENT_MESSAGE_PINNED, PINS_MAX + 1, "yes");
    assert_int_equal(chat_judge(&fixture->chat, &late), CHAT_PINS_FULL);
    assert_int_equal(chat_apply(&fixture->chat, &late, 0, &event), CHAT_SEARCH_AGAIN);
    must(fixture, EVENT_MESSAGE_PINNED, 7, "yes");
    must(fixture, EVENT_MESSAGE_REMOVED, 8, "");
    must(fixture, EVENT_MESSAGE_PINNED, PINS_MAX + 1, "yes");
    check_sound(fixture);
}

static void wipe_all(struct fixture *fixture)
{
    struct wipe wipe = {.removed = 0};
    struct errmsg errmsg;
    int rv;
    while ((rv = wipe_step(&wipe, fixture->store, &errmsg)) == ERR_BUSY) {}
    assert_int_equal(rv, 0);
}

static void expire_first_message(struct fixture *fixture)
{
    must_as_operator(fixture, EVENT_ROOM_RETENTION_SET, 0, "1s");
    must_as_operator(fixture, EVENT_MESSAGES_EXPIRED, 1, "1 5000");
}

static void a_cut_ends_threads_and_pins(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    begin_messages(fixture, 2);
    must_reply(fixture, 1);
    must_reply(fixture, 2);
    for (uint64_t number = 1; number <= 3; number++)
        must(fixture, EVENT_MESSAGE_PINNED, number, "yes");
    struct command late = reply_to(fixture, 1);
    late.id = id_of(1000);
    expire_first_message(fixture);
    assert_int_equal(chat_apply(&fixture->chat, &late, 0, &event), CHAT_GONE);
    assert_int_equal(submit(fixture, reply_to(fixture, 3)), CHAT_REMOVED);
    expect_threads(fixture, "2:4 pins 2 3");
    wipe_all(fixture);
    must(fixture, EVENT_MESSAGE_REMOVED, 3, "");
    expect_threads(fixture, "2:4 pins 2");

    must_as_operator(fixture, EVENT_ROOM_DELETED, 0, "");
    late.thread = 2;
    assert_int_equal(chat_apply(&fixture->chat, &late, 0, &event), CHAT_GONE);
    wipe_all(fixture);
    expect_threads(fixture, "pins");
}

static bool take_copy(void *owner, const struct event *event, struct slice bytes)
{
    struct fixture *copy = owner;
    assert_int_equal(chat_take(&copy->chat, event, NULL), 0);
    copy->events[copy->count++] = shared_copy(bytes);
    return true;
}

/* Adds the next events, as a node gets them from a peer. */
static void copy_events(struct fixture *copy, struct fixture *fixture, size_t count)
{
    uint64_t first = copy->count + 1;
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(event_reader_from(reader, first, count, take_copy, copy), 0);
    event_reader_close(reader);
    append(copy, first, count);
}

/* Otherwise the copy would count fewer pins than the others, and apply a pin that they refuse. */
static void a_copy_from_before_a_cut_has_the_pins_of_that_time(void **state)
{
    struct fixture *fixture = *state, *copy;
    begin_messages(fixture, 1);
    must(fixture, EVENT_MESSAGE_PINNED, 1, "yes");
    expire_first_message(fixture);
    wipe_all(fixture);
    assert_int_equal(store_setup((void **)&copy), 0);
    copy_events(copy, fixture, 2);
    const struct chat_room *room = known_room(&copy->chat, slice_of("tea"));
    struct room_state copied = room_state_read(shared_slice_or_empty(room->state));
    bool has_pin = room_state_has_pin(&copied, 1);
    store_teardown((void **)&copy);
    assert_true(has_pin);
}

/* A reply may be removed while a backup is read. The backup then ends before the removal. */
static void a_reply_that_comes_without_its_text_is_not_listed(void **state)
{
    struct fixture *fixture = *state, *copy;
    begin_messages(fixture, 1);
    for (int i = 0; i < 3; i++)
        must_reply(fixture, 1);
    must(fixture, EVENT_MESSAGE_EDITED, 2, "edited");
    assert_int_equal(store_setup((void **)&copy), 0);
    copy_events(copy, fixture, 2);
    must(fixture, EVENT_MESSAGE_REMOVED, 2, "");
    must(fixture, EVENT_MESSAGE_REMOVED, 3, "");
    copy_events(copy, fixture, 3);
    expect_threads(copy, "1:4 pins");
    store_teardown((void **)&copy);
}

/* Otherwise the sender would have more lines than the room, and a wrong unread count. */
static void removing_a_placeholder_takes_the_line_of_the_real_sender(void **state)
{
    struct projections projections;
    struct event message = {.number = 1, .seq = 1, .room = slice_of("tea"), .sender_id = {{7}}};
    struct event removal = {
        .kind = EVENT_MESSAGE_REMOVED, .number = 2, .about = 1, .seq = 1, .room = message.room};
    struct fact fact = {.event = &removal, .about = message};
    uint64_t sender = short_id(&message.sender_id);
    (void)state;
    fact.about.is_unreadable = true;
    fact.about.sender_id = sender_id_unknown();
    struct room_id room = room_id_of(message.room);
    projections_init(&projections);
    projections_apply(&projections, &(struct fact){.event = &message}, NULL);
    assert_int_equal(lines_count(&projections, short_id(&room), sender, 1), 1);
    projections_apply(&projections, &fact, NULL);
    assert_int_equal(lines_count(&projections, short_id(&room), sender, 1), 0);
    projections_close(&projections);
}

static void pieces_add_up_until_an_edit_finishes_the_message(void **state)
{
    (void)state;
    static const struct {
        enum event_kind kind;
        uint64_t number;
        const char *body, *text;
        uint64_t finished_by;
        bool is_edited_later;
    } steps[] = {{EVENT_TEXT_APPENDED, 2, "ha", "ha", 0, false},
                 {EVENT_TEXT_APPENDED, 3, "ha", "haha", 0, false},
                 {EVENT_TEXT_APPENDED, 3, "ha", "haha", 0, false}, /* applied again */
                 {EVENT_TEXT_APPENDED, 4, "", "haha", 0, false},
                 {EVENT_MESSAGE_EDITED, 5, "Ha!", "Ha!", 5, false},
                 {EVENT_TEXT_APPENDED, 4, "", "Ha!", 5, false},
                 {EVENT_MESSAGE_EDITED, 6, "Oh", "Oh", 5, true}};
    const struct event message = {.kind = EVENT_MESSAGE_SENT, .number = 1};
    struct shared *value = shared_copy(slice_of(""));
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct event event = {
            .kind = steps[i].kind, .number = steps[i].number, .body = slice_from(steps[i].body)};
        struct shared *before = value;
        struct changes changes;
        value = changes_apply(shared_slice(before), &event);
        shared_unref(before);
        assert_true(changes_read(&changes, shared_slice(value)));
        assert_true(slice_is(changes_text(&changes, &message), steps[i].text));
        assert_int_equal(finished_by(&message, &changes), steps[i].finished_by);
        assert_int_equal(is_edited_later(&message, &changes), steps[i].is_edited_later);
    }
    shared_unref(value);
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
        STORE_TEST(an_edit_without_a_text_needs_format_7),
        STORE_TEST(an_unknown_custom_emoji_can_only_be_taken_back),
        STORE_TEST(an_event_has_the_limit_of_its_own_format),
        STORE_TEST(a_room_keeps_its_description),
        STORE_TEST(removed_messages_do_not_count_however_old_they_are),
        STORE_TEST(a_list_of_rooms_shows_the_newest_text),
        STORE_TEST(format_3_erases_a_replaced_description),
        STORE_TEST(an_operator_removes_any_description),
        STORE_TEST(a_history_with_erased_descriptions_can_be_copied),
        STORE_TEST(a_variation_selector_makes_no_second_reaction),
        STORE_TEST(an_operator_removes_a_reaction_of_all_people),
        STORE_TEST(a_first_message_lists_its_standing_replies),
        STORE_TEST(a_thread_outlives_its_first_message),
        STORE_TEST(a_thread_is_not_closed_before_its_removals_are_stored),
        STORE_TEST(a_thread_needs_a_message_of_its_room_and_format_3),
        STORE_TEST(only_a_reply_in_the_room_counts_as_unread),
        STORE_TEST(a_retried_reply_must_name_the_same_place),
        STORE_TEST(two_nodes_cannot_both_add_the_last_reply),
        STORE_TEST(the_last_events_can_be_applied_to_a_thread_again),
        STORE_TEST(the_bytes_and_the_digest_of_a_reply_have_its_thread),
        STORE_TEST(a_command_carries_its_thread),
        STORE_TEST(a_pin_lasts_until_it_or_its_message_is_removed),
        STORE_TEST(a_room_has_a_limited_number_of_pins),
        STORE_TEST(a_cut_ends_threads_and_pins),
        STORE_TEST(a_copy_from_before_a_cut_has_the_pins_of_that_time),
        STORE_TEST(a_reply_that_comes_without_its_text_is_not_listed),
        cmocka_unit_test(pieces_add_up_until_an_edit_finishes_the_message),
        cmocka_unit_test(removing_a_placeholder_takes_the_line_of_the_real_sender),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
