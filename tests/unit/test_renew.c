/* A new file for a store with bad pages: what it keeps, and when the old file must stay.
 * RENEW_SEEDS=N tries more random histories. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/file.h"
#include "damaged_store.h"
#include "faulty_io.h"
#include "store/mend.h"
#include "store/read_all.h"
#include "store/renew.h"
#include "store/sweep.h"
#include "store/wipe.h"

enum { MESSAGES = 60, MIDDLE = 30, FILE_MAX = 8 * 1024 * 1024 };

static struct fixture *fixture;
static struct buf image; /* the file as the test has last written it */
static uint64_t dice;

static uint64_t roll(uint64_t sides)
{
    dice = dice * 6364136223846793005U + 1442695040888963407U;
    return (dice >> 33) % sides;
}

static int set_up(void **state)
{
    int rv = store_setup(state);
    fixture = *state;
    buf_init(&image, FILE_MAX);
    dice = 1;
    return rv;
}

static int tear_down(void **state)
{
    faulty_bad_sector(NULL, 0);
    buf_close(&image);
    return store_teardown(state);
}

/* ---- the history ---- */

static struct event sent(uint64_t number)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    return event;
}

static void act(struct command command)
{
    uint64_t number = fixture->count + 1;
    command.sender = slice_of("Maja");
    if (command.sender_id.bytes[0] == 0) command.sender_id.bytes[0] = (uint8_t)roll(2);
    command.id = id_of(number);
    command.unseen_up_to = number - 1;
    command.at_ms = 1000 * (int64_t)number;
    command.salt.is_set = true;
    command.format = DATA_FORMAT_NEWEST;
    apply(fixture, &command, number);
}

static void say_something(void)
{
    struct command command = {.room = slice_from(roll(2) == 0 ? "tea" : "cake"),
                              .text = slice_of("hello")};
    if (fixture->count > 0 && roll(2) == 0) {
        struct event other = sent(1 + roll(fixture->count));
        command.room = other.room;
        command.thread = other.thread == 0 ? other.number : other.thread;
        command.is_broadcast = roll(4) == 0;
    }
    act(command);
}

static void remove_message(uint64_t number)
{
    struct event message = sent(number);
    char digest[2 * sizeof message.digest + 1];
    ascii_write_hex(digest, &message.digest, sizeof message.digest);
    act((struct command){.kind = EVENT_MESSAGE_REMOVED,
                         .room = message.room,
                         .about = number,
                         .about_seq = message.seq,
                         .thread = message.thread,
                         .text = slice_make(digest, sizeof digest - 1)});
}

static void close_store(void)
{
    event_store_close(fixture->store);
    fixture->store = NULL;
}

static void open_healing(void)
{
    struct event_store_options options = {.dir = fixture->store_dir, .may_heal = true};
    assert_int_equal(event_store_open(&fixture->store, &options, NULL), 0);
    assert_int_equal(event_store_find_flaws(fixture->store), 0);
}

static void take_image(void)
{
    buf_reset(&image);
    assert_int_equal(file_load(fixture->file, &image, NULL), 0);
}

static void put_image(void)
{
    assert_int_equal(file_replace(fixture->file, buf_slice(&image)), 0);
}

static bool is_unchanged(void)
{
    LOCAL_BUF(now, FILE_MAX);
    assert_int_equal(file_load(fixture->file, &now, NULL), 0);
    return slice_equal(buf_slice(&now), buf_slice(&image));
}

/* Stores random messages and replies in two rooms, and then the removals of some. */
static void talk(void)
{
    while (fixture->count < MESSAGES)
        say_something();
    for (uint64_t number = 1; number <= MESSAGES; number += 1 + roll(10))
        remove_message(number);
    append(fixture, 1, fixture->count);
    close_store();
    take_image();
}

/* ---- damage and repair ---- */

/* Returns the offset of the page that has this event. */
static long page_of(uint64_t number)
{
    struct digest digest = sent(number).digest;
    const char *at = memmem(image.at, image.len, &digest, sizeof digest);
    assert_non_null(at);
    return (at - image.at) / getpagesize() * getpagesize();
}

static void lose(size_t number)
{
    change(fixture, "events", val_of(&number, sizeof number), NULL);
}

static int renew(struct errmsg *errmsg)
{
    return event_store_renew(&(struct renewal){.dir = fixture->store_dir}, errmsg);
}

static size_t count_unreadable(void)
{
    open_healing();
    check_sound(fixture);
    size_t count = event_store_flaws(fixture->store, &(struct flaw){0});
    close_store();
    return count;
}

/* Plays a backup that ends at the event `*owner`, and has all texts. */
static int supply(void *owner, struct event_store *store, struct errmsg *errmsg)
{
    struct mending mending = {.source_last = *(uint64_t *)owner};
    for (;;) {
        mending.flaw = event_store_next_flaw(store, mending.flaw.number);
        if (mending.flaw.number == 0 || mending.flaw.number > mending.source_last) return 0;
        mending.copy = fixture->events[mending.flaw.number - 1];
        assert_int_equal(event_store_mend(store, &mending, errmsg), 0);
    }
}

static int wipe_all(void)
{
    struct wipe wipe = {.removed = 0};
    int rv = wipe_is_needed(fixture->store) ? ERR_BUSY : 0;
    while (rv == ERR_BUSY)
        rv = wipe_step(&wipe, fixture->store, NULL);
    return rv;
}

/* ---- the tests ---- */

/* Nothing shows that such a reply has changed its room's time, so the guess may not fit. */
static bool has_removed_broadcast(uint64_t first, uint64_t end)
{
    for (uint64_t removal = MESSAGES + 1; removal <= fixture->count; removal++) {
        uint64_t number = sent(removal).about;
        if (number >= first && number < end && sent(number).is_broadcast) return true;
    }
    return false;
}

static void lose_some_and_mend(unsigned long seed)
{
    enum { LOST = 13 };
    struct errmsg errmsg;
    struct event_store_damage damage;
    dice = seed;
    talk();
    uint64_t first = 1 + roll(MESSAGES - LOST + 1), backup_end = first + roll(LOST);
    for (uint64_t number = first; number < first + LOST; number++)
        lose(number);
    int rv = renew(&errmsg);
    if (rv == ERR_DATA && has_removed_broadcast(first, first + LOST)) {
        print_message("seed %lu needs a backup\n", seed);
        return;
    }
    if (rv != 0) fail_msg("seed %lu: %s", seed, errmsg.text);
    open_healing();
    assert_int_equal(supply(&backup_end, fixture->store, &errmsg), 0);
    if (event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("seed %lu, after the backup: %s", seed, errmsg.text);
    check_sound(fixture);
}

static void any_run_of_messages_may_be_lost_and_a_backup_may_end_in_it(void **state)
{
    const char *wanted = getenv("RENEW_SEEDS");
    unsigned long seeds = wanted == NULL ? 40 : strtoul(wanted, NULL, 10);
    for (unsigned long seed = 1; seed <= seeds; seed++) {
        lose_some_and_mend(seed);
        assert_int_equal(tear_down(state), 0);
        assert_int_equal(set_up(state), 0);
    }
}

static void a_wrong_row_does_not_turn_a_removal_into_a_message(void **state)
{
    (void)state;
    talk();
    size_t removal = MESSAGES + 1;
    struct renewal renewal = {.dir = fixture->store_dir};
    lose(removal);
    assert_int_equal(event_store_renew(&renewal, NULL), ERR_DATA);
    assert_true(renewal.needs_backup);

    struct event last = sent(MESSAGES);
    char key[16] = {0};
    memcpy(key, last.room.at, last.room.len);
    key[last.room.len + 8] = (char)last.seq;
    MDB_val wrong = val_of(&removal, sizeof removal);
    change(fixture, "streams", val_of(key, last.room.len + 9), &wrong);
    assert_int_equal(renew(NULL), ERR_DATA);
    lose(MESSAGES);
    take_image();
    assert_int_equal(renew(NULL), ERR_DATA);
    assert_true(is_unchanged());
}

static void a_backup_brings_back_no_replaced_text(void **state)
{
    (void)state;
    static const char *const texts[] = {"a secret plan", "nothing"};
    uint64_t backup_end = 2;
    say_something();
    for (size_t i = 0; i < 2; i++)
        act((struct command){
            .kind = EVENT_ROOM_DESCRIBED, .room = sent(1).room, .text = slice_from(texts[i])});
    append(fixture, 1, 3);
    assert_int_equal(wipe_all(), 0);
    close_store();
    lose(2);
    struct renewal renewal = {.dir = fixture->store_dir, .on_copied = supply, .owner = &backup_end};
    assert_int_equal(event_store_renew(&renewal, NULL), 0);
    open_healing();
    assert_true(wipe_is_needed(fixture->store));
    assert_int_equal(wipe_all(), 0);
    take_image();
    assert_false(slice_contains(buf_slice(&image), texts[0]));
}

/* Both placeholders have an unknown sender, but the first one shows the text of its edit. */
static void a_purge_reaches_lost_messages(void **state)
{
    (void)state;
    static struct sweep sweep;
    uint64_t backup_end = 3;
    struct command command = {
        .room = slice_of("tea"), .sender_id.bytes = {7}, .text = slice_of("spam")};
    act(command);
    act(command);
    act((struct command){.room = command.room, .text = slice_of("hello")});
    command.kind = EVENT_MESSAGE_EDITED;
    command.about = command.about_seq = command.changes_left = 1;
    act(command);
    act((struct command){.kind = EVENT_PURGE_BEGAN,
                         .text = slice_of("07000000000000000000000000000000")});
    append(fixture, 1, 5);
    close_store();
    lose(1);
    lose(2);
    assert_int_equal(renew(NULL), 0);
    open_healing();
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(sweep_missed(&sweep, &(struct review){.done = 0}, reader), 0);
    event_reader_close(reader);
    assert_int_equal(sweep.count, 1);
    assert_int_equal(sweep.commands[0].about, 1);

    struct event second;
    assert_int_equal(supply(&backup_end, fixture->store, NULL), 0);
    reader = begin_reading(fixture);
    assert_int_equal(event_reader_get(reader, 2, &second, NULL), 0);
    event_reader_close(reader);
    assert_true(second.is_erased && !second.is_unreadable);
}

static void a_sector_that_cannot_be_read_is_a_bad_page(void **state)
{
    (void)state;
    talk();
    open_healing();
    faulty_bad_sector(fixture->file, page_of(MIDDLE) + 512);
    assert_int_equal(wipe_all(), ERR_DATA);
    close_store();
    assert_int_equal(renew(NULL), 0);
    faulty_bad_sector(NULL, 0);
    assert_in_range(count_unreadable(), 1, 20);
}

static size_t unreadable_without_faults;

static void has_lost_nothing_more(bool is_done)
{
    if (is_done || !is_unchanged()) assert_int_equal(count_unreadable(), unreadable_without_faults);
    (void)renewal_discard(fixture->store_dir);
}

static void a_full_or_failing_disk_loses_nothing_more(void **state)
{
    (void)state;
    talk();
    lose(MIDDLE);
    take_image();
    assert_int_equal(renew(NULL), 0);
    unreadable_without_faults = count_unreadable();
    faulty_try(&(struct faulty_trial){"renew", put_image, renew, has_lost_nothing_more}, 50);
}

/* ---- second copies ---- */

enum { SPARE_EVENTS = 20 };
static bool is_in_cluster;

static bool has_other_voters(void *owner)
{
    (void)owner;
    return is_in_cluster;
}

static void open_alone(void)
{
    struct event_store_options options = {.dir = fixture->store_dir,
                                          .may_heal = true,
                                          .has_other_voters = has_other_voters,
                                          .spare_events = SPARE_EVENTS};
    is_in_cluster = false;
    close_store();
    assert_int_equal(event_store_open(&fixture->store, &options, NULL), 0);
}

static void say_and_append(const char *text)
{
    act((struct command){.room = slice_of("tea"), .text = slice_from(text)});
    append(fixture, fixture->count, 1);
}

static void only_old_messages_lose_their_copies(void **state)
{
    (void)state;
    open_alone();
    say_and_append("hello");
    remove_message(1);
    append(fixture, 2, 1);
    while (fixture->count < MESSAGES)
        say_and_append("hello");
    close_store();
    size_t last_old = MESSAGES - SPARE_EVENTS;
    for (size_t round = 0; round < 2; round++) { /* a repair makes the copies again */
        lose(2);
        lose(last_old);
        lose(last_old + 1);
        assert_int_equal(renew(NULL), 0);
        assert_int_equal(count_unreadable(), 1);
    }
}

static void the_first_copies_include_earlier_events(void **state)
{
    (void)state;
    say_and_append("hello");
    remove_message(1);
    append(fixture, 2, 1);
    open_alone();
    say_and_append("hello");
    close_store();
    lose(2);
    assert_int_equal(renew(NULL), 0);
}

static void a_node_with_other_voters_drops_its_copies(void **state)
{
    (void)state;
    open_alone();
    say_and_append("hello");
    is_in_cluster = true;
    say_and_append("hello");
    close_store();
    lose(1);
    assert_int_equal(renew(NULL), 0);
    assert_int_equal(count_unreadable(), 1);
}

static void there_are_no_copies_before_format_7(void **state)
{
    (void)state;
    open_alone();
    struct command command = {.room = slice_of("tea"),
                              .sender = slice_of("Maja"),
                              .text = slice_of("hello"),
                              .id = id_of(1),
                              .salt.is_set = true,
                              .format = 6};
    apply(fixture, &command, 1);
    append(fixture, 1, 1);
    take_image();
    assert_false(slice_contains(buf_slice(&image), "spare"));
    say_and_append("hello");
    take_image();
    assert_true(slice_contains(buf_slice(&image), "spare"));
}

static void a_removal_erases_the_copy_too(void **state)
{
    (void)state;
    static char text[3000]; /* gets pages of its own */
    memset(text, 'x', sizeof text - 1);
    open_alone();
    say_and_append("a secret plan");
    say_and_append(text);
    remove_message(1);
    remove_message(2);
    append(fixture, 3, 2);
    assert_int_equal(wipe_all(), 0);
    check_sound(fixture);
    take_image();
    assert_false(slice_contains(buf_slice(&image), "secret"));
    assert_false(slice_contains(buf_slice(&image), "xxxxxxxxxxxxxxxx"));
}

/* Stores event 1 with one wrong bit in this table. */
static void spoil_first(const char *table)
{
    size_t number = 1;
    struct shared *bytes = shared_copy(shared_slice(fixture->events[0]));
    MDB_val wrong = val_of(bytes->bytes, bytes->len);
    bytes->bytes[bytes->len / 2] ^= 1;
    change(fixture, table, val_of(&number, sizeof number), &wrong);
    shared_unref(bytes);
}

static void an_event_and_its_copy_repair_each_other(void **state)
{
    (void)state;
    open_alone();
    say_and_append("hello");
    say_and_append("hello");
    close_store();
    spoil_first("spare");
    open_healing();
    assert_int_equal(event_store_mend_tables(fixture->store, NULL), 0);
    close_store();
    spoil_first("events");
    open_healing();
    assert_int_equal(event_store_salvage(fixture->store, NULL), 0);
    close_store();
    assert_int_equal(count_unreadable(), 0);
}

/* ---- the file's bookkeeping ---- */

static void a_bad_page_of_any_kind_costs_at_most_the_last_commit(void **state)
{
    (void)state;
    size_t size = (size_t)getpagesize(), behind = 0;
    open_alone();
    while (fixture->count < SPARE_EVENTS)
        say_and_append("hello");
    close_store();
    take_image();
    struct shared *sound = shared_copy(buf_slice(&image));
    for (size_t at = 0; at < image.len; at += size) {
        struct errmsg errmsg;
        struct event_meta meta;
        memcpy(image.at, sound->bytes, sound->len);
        memset(image.at + at, 0, size);
        put_image();
        if (renew(&errmsg) != 0) fail_msg("page %zu: %s", at / size, errmsg.text);
        assert_int_equal(count_unreadable(), 0);
        open_healing();
        event_store_meta(fixture->store, &meta);
        close_store();
        assert_in_range(meta.number, SPARE_EVENTS - 1, SPARE_EVENTS);
        behind += SPARE_EVENTS - meta.number;
    }
    shared_unref(sound);
    assert_int_equal(behind, 3); /* the later head, its table of tables, and `meta` */
}

static void a_quiet_store_needs_neither_head(void **state)
{
    size_t size = (size_t)getpagesize();
    for (size_t head = 0; head < 2; head++) {
        struct event_meta meta;
        if (head == 1) assert_true(tear_down(state) == 0 && set_up(state) == 0);
        open_alone();
        say_and_append("hello");
        event_store_patrol(fixture->store, 1);
        event_store_patrol(fixture->store, 1);
        close_store();
        take_image();
        memset(image.at + head * size, 0, size);
        put_image();
        assert_int_equal(renew(NULL), 0);
        open_healing();
        event_store_meta(fixture->store, &meta);
        assert_int_equal(meta.number, 1);
    }
}

#define RENEW_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RENEW_TEST(any_run_of_messages_may_be_lost_and_a_backup_may_end_in_it),
        RENEW_TEST(a_wrong_row_does_not_turn_a_removal_into_a_message),
        RENEW_TEST(a_backup_brings_back_no_replaced_text),
        RENEW_TEST(a_purge_reaches_lost_messages),
        RENEW_TEST(a_sector_that_cannot_be_read_is_a_bad_page),
        RENEW_TEST(a_full_or_failing_disk_loses_nothing_more),
        RENEW_TEST(only_old_messages_lose_their_copies),
        RENEW_TEST(the_first_copies_include_earlier_events),
        RENEW_TEST(a_node_with_other_voters_drops_its_copies),
        RENEW_TEST(there_are_no_copies_before_format_7),
        RENEW_TEST(a_removal_erases_the_copy_too),
        RENEW_TEST(an_event_and_its_copy_repair_each_other),
        RENEW_TEST(a_bad_page_of_any_kind_costs_at_most_the_last_commit),
        RENEW_TEST(a_quiet_store_needs_neither_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
