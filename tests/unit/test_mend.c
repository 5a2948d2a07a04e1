/* Single damaged events: what reads and appends do, and what may replace them. */
#include "base/ascii.h"
#include "damaged_store.h"
#include "store/mend.h"
#include "store/read_all.h"
#include "store/sweep.h"

static void open_healing(struct fixture *fixture)
{
    struct event_store_options options = {.dir = fixture->store_dir, .may_heal = true};
    assert_int_equal(event_store_open(&fixture->store, &options, NULL), 0);
}

static struct event sent(const struct fixture *fixture, uint64_t number)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    return event;
}

/* Reopens the store with a wrong bit in an event, and lets the store find it. */
static void flip(struct fixture *fixture, uint64_t number, size_t place)
{
    struct shared *bytes = shared_copy(shared_slice(fixture->events[number - 1]));
    bytes->bytes[place] ^= 1;
    event_store_close(fixture->store);
    change_event(fixture, number, shared_slice(bytes));
    shared_unref(bytes);
    open_healing(fixture);
    event_store_find_flaws(fixture->store);
}

static int mend(struct fixture *fixture, uint64_t number, struct shared *copy, uint64_t source_last)
{
    struct errmsg errmsg;
    struct mending mending = {.copy = copy, .source_last = source_last};
    mending.flaw = event_store_next_flaw(fixture->store, number - 1);
    assert_int_equal(mending.flaw.number, number);
    return event_store_mend(fixture->store, &mending, &errmsg);
}

/* Its slices are not valid. */
static struct event stored(struct fixture *fixture, uint64_t number)
{
    struct event event;
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(event_reader_get(reader, number, &event, NULL), 0);
    assert_true(slice_equal(event.room, sent(fixture, number).room));
    event_reader_close(reader);
    return event;
}

static size_t flaws(const struct fixture *fixture)
{
    return event_store_flaws(fixture->store, &(struct flaw){0});
}

static void act(struct fixture *fixture, struct command command)
{
    uint64_t number = fixture->count + 1;
    command.room = slice_from(is_roomless_kind(command.kind) ? "" : "tea");
    command.sender = slice_of("Maja");
    command.id = id_of(number);
    command.unseen_up_to = number - 1;
    if (command.at_ms == 0) command.at_ms = 1000 * (int64_t)(1 + number / 2);
    command.salt.is_set = true;
    command.format = DATA_FORMAT_NEWEST;
    if (command.text.len == 0) command.text = slice_of("hello");
    if (command.about != 0) command.about_seq = sent(fixture, command.about).seq;
    apply(fixture, &command, number);
}

static void remove_message(struct fixture *fixture, uint64_t number)
{
    struct event message = sent(fixture, number);
    char digest[2 * sizeof message.digest + 1];
    ascii_write_hex(digest, &message.digest, sizeof message.digest);
    act(fixture, (struct command){.kind = EVENT_MESSAGE_REMOVED,
                                  .about = number,
                                  .thread = message.thread,
                                  .text = slice_make(digest, sizeof digest - 1)});
}

enum { REMOVED = 6, DESCRIPTION = 7, EDITED = 8, EDIT = 9, LAST = 12 };

static struct fixture *talk(void **state)
{
    struct fixture *fixture = *state;
    for (int i = 0; i < 3; i++)
        act(fixture, (struct command){.thread = 0});
    act(fixture, (struct command){.thread = 2});
    act(fixture, (struct command){.thread = 2, .is_broadcast = true});
    act(fixture, (struct command){.thread = 2});
    act(fixture, (struct command){.kind = EVENT_ROOM_DESCRIBED});
    act(fixture, (struct command){.sender_id = {{7}}});
    act(fixture,
        (struct command){.kind = EVENT_MESSAGE_EDITED, .about = EDITED, .sender_id = {{7}}});
    remove_message(fixture, REMOVED);
    act(fixture, (struct command){.thread = 0});
    act(fixture, (struct command){.thread = 0});
    append(fixture, 1, LAST);
    return fixture;
}

static void a_placeholder_takes_nothing_from_the_bad_bytes(void **state)
{
    struct fixture *fixture = talk(state);
    for (size_t place = 0; place < fixture->events[3]->len; place += 5) {
        flip(fixture, 4, place);
        assert_int_equal(mend(fixture, 4, NULL, 0), 0);
        struct event event = stored(fixture, 4);
        assert_true(awaits_copy(&event) && event.seq == 4 && event.thread == 2);
    }
}

static void same_next_ts(struct fixture *fixture, const struct chat *restored)
{
    assert_int_equal(restored->next_ts_us, fixture->chat.next_ts_us);
}

static void only_messages_get_placeholders_and_the_history_goes_on(void **state)
{
    struct fixture *fixture = talk(state);
    for (uint64_t number = 1; number <= LAST; number++) {
        bool has_placeholder = sent(fixture, number).kind == EVENT_MESSAGE_SENT;
        flip(fixture, number, 20);
        assert_int_equal(mend(fixture, number, NULL, 0), has_placeholder ? 0 : ERR_UNREADABLE);
        if (has_placeholder) check_through_restarts(fixture, same_next_ts);
        event_store_find_flaws(fixture->store);
        assert_int_equal(mend(fixture, number, fixture->events[number - 1], LAST), 0);
        assert_int_equal(flaws(fixture), 0);
        check_sound(fixture);
    }
}

static void neighbours_can_be_unreadable_together(void **state)
{
    struct fixture *fixture = talk(state);
    for (uint64_t number = 1; number <= LAST; number++)
        if (sent(fixture, number).kind == EVENT_MESSAGE_SENT) flip(fixture, number, 20);
    assert_int_equal(event_store_salvage(fixture->store, NULL), 0);
    check_through_restarts(fixture, same_next_ts);
}

/* The room keeps the wrong date, and the removal hides that the reply was only in its thread. */
static void a_removed_reply_gets_no_time_from_before_a_set_back(void **state)
{
    struct fixture *fixture = *state;
    act(fixture, (struct command){.at_ms = 9000});
    act(fixture, (struct command){.kind = EVENT_TIME_SET_BACK, .text = slice_of("1500")});
    act(fixture, (struct command){.thread = 1});
    remove_message(fixture, 3);
    act(fixture, (struct command){.thread = 0});
    append(fixture, 1, 5);
    flip(fixture, 3, 20);
    assert_int_equal(mend(fixture, 3, NULL, 0), 0);
    assert_int_equal(stored(fixture, 3).at_ms, sent(fixture, 3).at_ms);
    assert_false(stored(fixture, 3).is_broadcast);
    check_through_restarts(fixture, same_next_ts);
}

static void a_copy_must_fit_the_digests(void **state)
{
    struct fixture *fixture = talk(state);
    struct event before = sent(fixture, 2), other = sent(fixture, 3);
    flip(fixture, 3, 20);
    other.body = slice_of("another text");
    for (int i = 0; i < 2; i++) { /* it fits only the next event, then only the previous one */
        struct shared *copy = event_encode(&other);
        assert_int_equal(mend(fixture, 3, copy, LAST), ERR_DENIED);
        shared_unref(copy);
        event_digest(&other.digest, &before.digest, &other);
    }
    assert_int_equal(mend(fixture, 3, fixture->events[1], LAST), ERR_DENIED);
}

static void an_old_copy_brings_back_no_text(void **state)
{
    struct fixture *fixture = talk(state);
    remove_message(fixture, EDITED);
    append(fixture, LAST + 1, 1);
    for (uint64_t number = EDITED; number <= EDIT; number++) {
        flip(fixture, number, 20);
        assert_int_equal(mend(fixture, number, fixture->events[number - 1], LAST), 0);
        assert_true(stored(fixture, number).is_erased);
    }
    flip(fixture, DESCRIPTION, 20);
    assert_int_equal(mend(fixture, DESCRIPTION, fixture->events[DESCRIPTION - 1], LAST), ERR_BUSY);
}

static void a_removal_waits_for_the_copy_and_then_erases_it(void **state)
{
    struct fixture *fixture = talk(state);
    flip(fixture, 3, 20);
    remove_message(fixture, 3);
    assert_int_equal(append_from(fixture, LAST + 1, 1, NULL), ERR_UNREADABLE);
    assert_int_equal(mend(fixture, 3, fixture->events[2], LAST), 0);
    append(fixture, LAST + 1, 1);
    assert_true(stored(fixture, 3).is_erased);
}

static void a_copy_after_the_removal_of_a_placeholder_is_erased(void **state)
{
    struct fixture *fixture = talk(state);
    flip(fixture, 3, 20);
    assert_int_equal(mend(fixture, 3, NULL, 0), 0);
    remove_message(fixture, 3);
    append(fixture, LAST + 1, 1);
    assert_int_equal(mend(fixture, 3, fixture->events[2], LAST), 0);
    assert_true(stored(fixture, 3).is_erased);
    assert_false(stored(fixture, 3).is_unreadable);
    assert_int_equal(flaws(fixture), 0);
    check_sound(fixture);
}

/* The leader had a placeholder during the purge, so the peer still has the text. */
static void a_review_removes_the_copy_that_a_purge_has_missed(void **state)
{
    static struct sweep sweep;
    struct review review = {.done = 0};
    struct fixture *fixture = talk(state);
    act(fixture, (struct command){.kind = EVENT_PURGE_BEGAN,
                                  .text = slice_of("07000000000000000000000000000000")});
    act(fixture, (struct command){.kind = EVENT_PURGE_ENDED, .text = slice_of("13")});
    append(fixture, LAST + 1, 2);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(sweep_missed(&sweep, &review, reader), 0);
    event_reader_close(reader);
    assert_int_equal(sweep.count, 1);
    assert_int_equal(sweep.commands[0].about, EDITED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_placeholder_takes_nothing_from_the_bad_bytes),
        STORE_TEST(only_messages_get_placeholders_and_the_history_goes_on),
        STORE_TEST(neighbours_can_be_unreadable_together),
        STORE_TEST(a_removed_reply_gets_no_time_from_before_a_set_back),
        STORE_TEST(a_copy_must_fit_the_digests),
        STORE_TEST(an_old_copy_brings_back_no_text),
        STORE_TEST(a_removal_waits_for_the_copy_and_then_erases_it),
        STORE_TEST(a_copy_after_the_removal_of_a_placeholder_is_erased),
        STORE_TEST(a_review_removes_the_copy_that_a_purge_has_missed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
