/* After a message is removed, no part of the event store's file has its text. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "chat/messages/changes.h"
#include "store/event_store_internal.h"
#include "store/lmdb_file.h"
#include "store/read_all.h"
#include "store/wipe.h"

/* Last, because cmocka defines `fail`. */
#include "account_fixture.h"

enum { LONG_TEXT = 2500 }; /* has a page of its own */

static const char secret[] = "the cake is under the stairs", edited[] = "the cake is in the attic";

static void change(struct fixture *fixture, enum event_kind kind, uint64_t about, const char *text)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[about - 1]), NULL), 0);
    struct command command = {.kind = kind,
                              .about = about,
                              .about_seq = event.seq,
                              .room = event.room,
                              .sender = event.sender,
                              .text = slice_from(text),
                              .sender_id = event.sender_id,
                              .id = id_of(fixture->count + 1),
                              .unseen_up_to = fixture->count,
                              .at_ms = 5000 + (int64_t)fixture->count,
                              .salt = {.is_set = true, .bytes = {9}}};
    apply(fixture, &command, fixture->count / 2 + 1);
}

static void removes(struct fixture *fixture, uint64_t about)
{
    struct event event;
    char hex[33];
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[about - 1]), NULL), 0);
    for (size_t i = 0; i < 16; i++)
        snprintf(hex + 2 * i, 3, "%02x", event.digest.bytes[i]);
    change(fixture, EVENT_MESSAGE_REMOVED, about, hex);
}

/* Makes an event look as if it came from a store that has erased it. */
static void erase_event(struct fixture *fixture, uint64_t number)
{
    struct event event;
    struct shared *whole = fixture->events[number - 1];
    assert_int_equal(event_decode(&event, shared_slice(whole), NULL), 0);
    fixture->events[number - 1] = event_erase(&event);
    shared_unref(whole);
}

/* Appends what the chat has and the store has not, `size` events at a time. */
static void append_rest(struct fixture *fixture, size_t size)
{
    for (uint64_t next = last_number(fixture) + 1; next <= fixture->count; next += size) {
        size_t rest = fixture->count - next + 1;
        append(fixture, next, rest < size ? rest : size);
    }
}

static struct buf read_file(const struct fixture *fixture)
{
    struct buf bytes;
    buf_init(&bytes, 64 * 1024 * 1024);
    FILE *file = fopen(fixture->file, "r");
    assert_non_null(file);
    for (size_t got = 1; got > 0;) {
        char *into = buf_extend(&bytes, 65536);
        got = fread(into, 1, 65536, file);
        buf_truncate(&bytes, bytes.len - 65536 + got);
    }
    fclose(file);
    return bytes;
}

static size_t count_in_file(const struct fixture *fixture, const char *text)
{
    size_t found = 0, len = strlen(text);
    struct buf bytes = read_file(fixture);
    for (const char *at = bytes.at;
         (at = memmem(at, bytes.len - (size_t)(at - bytes.at), text, len)); at++)
        found++;
    buf_close(&bytes);
    return found;
}

static void check_store_and_file(struct fixture *fixture)
{
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    if (event_store_verify(fixture->store, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
    event_store_close(fixture->store);
    int rv = lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg);
    open_store(fixture);
    if (rv != 0) fail_msg("%s", errmsg.text);
}

static size_t wipe_all(struct fixture *fixture)
{
    struct wipe wipe = {.removed = 0};
    struct errmsg errmsg = {.text = ""};
    size_t steps = 1;
    int rv;
    while ((rv = wipe_step(&wipe, fixture->store, &errmsg)) == ERR_BUSY && steps < 1000)
        steps++;
    if (rv != 0) fail_msg("%s: %s", err_words(rv), errmsg.text);
    return steps;
}

/* Writes a message among many others, edits it, and moves its pages around. */
static void fill(struct fixture *fixture, uint64_t *number)
{
    char text[LONG_TEXT + 1];
    say_many(fixture, 300);
    append_rest(fixture, 20);
    say(fixture, "tea", secret);
    *number = fixture->count;
    append_rest(fixture, 1);
    change(fixture, EVENT_MESSAGE_EDITED, *number, edited);
    for (size_t i = 0; i < 200; i++) {
        memset(text, 'a' + (int)(i % 26), LONG_TEXT);
        text[i % 5 == 0 ? LONG_TEXT : 40 + i] = '\0';
        say(fixture, i % 3 == 0 ? "cake" : "tea", text);
        if (i % 11 == 0) change(fixture, EVENT_REACTION_CHANGED, fixture->count, "+\U0001F44D");
        append_rest(fixture, 1 + i % 4);
    }
}

static void a_removed_text_leaves_the_file(void **state)
{
    struct fixture *fixture = *state;
    uint64_t number;
    fill(fixture, &number);
    assert_false(wipe_is_needed(fixture->store));
    removes(fixture, number);
    append_rest(fixture, 1);
    assert_true(wipe_is_needed(fixture->store));
    assert_true(count_in_file(fixture, secret) > 0 && count_in_file(fixture, edited) > 0);
    wipe_all(fixture);
    assert_false(wipe_is_needed(fixture->store));
    assert_int_equal(count_in_file(fixture, secret) + count_in_file(fixture, edited), 0);
    /* Later pages come from the same buffers. */
    for (size_t i = 0; i < 40; i++) {
        say_many(fixture, 5 + i % 17);
        append_rest(fixture, 1 + i);
        assert_int_equal(count_in_file(fixture, secret) + count_in_file(fixture, edited), 0);
    }
    check_store_and_file(fixture);
    assert_false(wipe_is_needed(fixture->store));
}

/* Writes long messages in one transaction. It needs a buffer for each. */
static void append_long(struct fixture *fixture)
{
    char text[LONG_TEXT + 1];
    memset(text, 'x', LONG_TEXT);
    text[LONG_TEXT] = '\0';
    for (size_t i = 0; i < 200; i++)
        say(fixture, "tea", text);
    append_rest(fixture, 200);
}

/* A buffer that once had the text can give it to the end of any later page. */
static void a_removed_text_leaves_the_buffers_too(void **state)
{
    struct fixture *fixture = *state;
    for (size_t i = 0; i < 400; i++)
        say(fixture, "tea", secret);
    append_rest(fixture, 400);
    append_long(fixture);
    for (uint64_t number = 1; number <= 400; number++)
        removes(fixture, number);
    append_rest(fixture, 400);
    assert_true(count_in_file(fixture, secret) > 0);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, secret), 0);
    append_long(fixture);
    assert_int_equal(count_in_file(fixture, secret), 0);
    check_store_and_file(fixture);
}

/* Appends go on between the steps, and the process may end after any of them. */
static void the_store_is_sound_after_each_step(void **state)
{
    struct fixture *fixture = *state;
    uint64_t number;
    fill(fixture, &number);
    removes(fixture, number);
    append_rest(fixture, 1);
    struct wipe wipe = {.removed = 0};
    int rv = ERR_BUSY;
    for (size_t i = 0; rv == ERR_BUSY; i++) {
        assert_true(i < 1000);
        rv = wipe_step(&wipe, fixture->store, NULL);
        say_many(fixture, 3);
        append_rest(fixture, 2);
        check_store_and_file(fixture);
    }
    assert_int_equal(rv, 0);
    assert_int_equal(count_in_file(fixture, secret) + count_in_file(fixture, edited), 0);
}

static void pages_that_a_reader_needs_stay(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    uint64_t number;
    fill(fixture, &number);
    struct event_reader *reader = begin_reading(fixture);
    removes(fixture, number);
    append_rest(fixture, 1);
    struct wipe wipe = {.removed = 0};
    for (size_t i = 0; i < 100; i++)
        assert_int_equal(wipe_step(&wipe, fixture->store, NULL), ERR_BUSY);
    assert_int_equal(event_reader_get(reader, number, &event, NULL), 0);
    assert_true(slice_is(event.body, secret));
    event_reader_end(reader);
    while (wipe_step(&wipe, fixture->store, NULL) == ERR_BUSY)
        continue;
    event_reader_close(reader);
    assert_false(wipe_is_needed(fixture->store));
    assert_int_equal(count_in_file(fixture, secret), 0);
    check_store_and_file(fixture);
}

static void a_second_removal_starts_again(void **state)
{
    struct fixture *fixture = *state;
    say(fixture, "tea", secret);
    say(fixture, "tea", edited);
    removes(fixture, 1);
    append_rest(fixture, 3);
    struct wipe wipe = {.removed = 0};
    assert_int_equal(wipe_step(&wipe, fixture->store, NULL), ERR_BUSY);
    removes(fixture, 2);
    append_rest(fixture, 1);
    while (wipe_step(&wipe, fixture->store, NULL) == ERR_BUSY)
        continue;
    assert_true(wipe_is_needed(fixture->store));
    reopen(fixture);
    assert_true(wipe_is_needed(fixture->store));
    wipe_all(fixture);
    assert_false(wipe_is_needed(fixture->store));
    assert_int_equal(count_in_file(fixture, secret) + count_in_file(fixture, edited), 0);
}

/* The process dies in a commit: the pages are written, but the head of the file is not. */
static void append_and_die(struct fixture *fixture)
{
    char heads[2 * 65536];
    MDB_stat stat;
    assert_int_equal(mdb_env_stat(fixture->store->env, &stat), 0);
    size_t size = 2 * (size_t)stat.ms_psize;
    int fd = open(fixture->file, O_RDWR);
    assert_int_equal(pread(fd, heads, size, 0), size);
    append_rest(fixture, EVENTS_MAX);
    event_store_close(fixture->store);
    assert_int_equal(pwrite(fd, heads, size, 0), size);
    close(fd);
    open_store(fixture);
}

/* Says `count` messages that end with the secret and have a page of their own. */
static void say_long_secrets(struct fixture *fixture, size_t count)
{
    char text[3800];
    snprintf(text, sizeof text, "x%*s", (int)sizeof text - 2, secret);
    for (size_t i = 0; i < count; i++)
        say(fixture, "tea", text);
}

/* The second try needs fewer pages, because the texts come erased from another node. */
static void a_removed_text_leaves_the_pages_of_an_unfinished_commit(void **state)
{
    struct fixture *fixture = *state;
    say_long_secrets(fixture, 100);
    append_and_die(fixture);
    for (uint64_t number = 1; number <= 100; number++) {
        removes(fixture, number);
        erase_event(fixture, number);
    }
    append_rest(fixture, 200);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, secret), 0);
    check_store_and_file(fixture);
}

/* A list of 300 free pages gets its own page from a buffer. LMDB uses older lists first. */
static void a_removed_text_leaves_the_lists_of_free_pages(void **state)
{
    struct fixture *fixture = *state;
    say_long_secrets(fixture, 900);
    append_rest(fixture, 900);
    struct event_reader *reader = begin_reading(fixture); /* keeps LMDB from using the lists */
    for (uint64_t number = 1; number <= 900; number++)
        removes(fixture, number);
    append_rest(fixture, 300);
    event_reader_end(reader);
    event_reader_close(reader);
    reopen(fixture);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, secret), 0);
    check_store_and_file(fixture);
}

static size_t bytes_read(void)
{
    size_t count = 0;
    FILE *file = fopen("/proc/self/io", "r");
    assert_non_null(file);
    assert_int_equal(fscanf(file, "rchar: %zu", &count), 1);
    fclose(file);
    return count;
}

/* Nearly every page must be overwritten, so each step ends at its limit of writes. */
static void each_page_is_read_once(void **state)
{
    struct fixture *fixture = *state;
    say_long_secrets(fixture, 600);
    append_rest(fixture, 600);
    for (uint64_t number = 1; number <= 600; number++)
        removes(fixture, number);
    append_rest(fixture, 600);
    size_t before = bytes_read(), steps = wipe_all(fixture), count = bytes_read() - before;
    struct buf file = read_file(fixture);
    assert_in_range(count, file.len * 9 / 10, file.len);
    assert_true(steps > file.len / (512 * 1024));
    buf_close(&file);
    assert_int_equal(count_in_file(fixture, secret), 0);
}

/* Release 0.2.0 missed some texts, and then wrote only this mark. */
static void a_wipe_of_an_older_release_is_repeated(void **state)
{
    struct fixture *fixture = *state;
    for (int round = 0; round < 2; round++) { /* the second: after a downgrade */
        MDB_txn *txn;
        say(fixture, "tea", secret);
        removes(fixture, fixture->count);
        append_rest(fixture, 1);
        struct event_meta marks = fixture->store->marks;
        marks.wiped = marks.removed;
        assert_int_equal(mdb_txn_begin(fixture->store->env, NULL, 0, &txn), 0);
        assert_int_equal(removed_put(fixture->store, txn, &marks), 0);
        assert_int_equal(mdb_txn_commit(txn), 0);
        reopen(fixture);
        assert_true(wipe_is_needed(fixture->store));
        wipe_all(fixture);
        reopen(fixture);
        assert_false(wipe_is_needed(fixture->store));
    }
}

/* A backup or an export copied the message and its first edit. Then somebody removed the message,
 * so the second edit came erased. The copy ends before the removal. */
static void an_erased_edit_removes_its_message(void **state)
{
    struct fixture *fixture = *state;
    struct event event;
    struct changes changes;
    say(fixture, "tea", secret);
    change(fixture, EVENT_MESSAGE_EDITED, 1, edited);
    change(fixture, EVENT_MESSAGE_EDITED, 1, "the cake is gone");
    erase_event(fixture, 3);
    append_rest(fixture, 2);

    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(event_reader_message(reader, 1, &event, NULL), 0);
    bool is_removed = changes_read(&changes, event.changes) && changes.is_removed;
    event_reader_end(reader);
    event_reader_close(reader);
    assert_true(is_removed);
    assert_true(wipe_is_needed(fixture->store));
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, secret) + count_in_file(fixture, edited), 0);
    check_store_and_file(fixture);
}

/* ---- random histories ---- */

enum {
    SEEDS = 12,
    TEXT_BYTES_MAX = 4 * 4000,
    SECRETS_MAX = 400,
    FRAGMENT_MAX = 12 /* see wipe.h */
};

/* Texts that will be removed repeat the first character, and the others repeat the second. */
static const char hush[] = "\U0001F92B", teapot[] = "\U0001FAD6";

struct history {
    struct fixture *fixture;
    unsigned seed, random;
    uint64_t secrets[SECRETS_MAX]; /* numbers of the messages that must still be removed */
    size_t secrets_count;
};

static size_t below(struct history *history, size_t limit)
{
    return (size_t)rand_r(&history->random) % limit;
}

/* Any size, but often a short one, or one near the size at which a value gets its own page. */
static const char *random_text(struct history *history, const char character[4])
{
    static char text[TEXT_BYTES_MAX + 1];
    static const size_t sizes[][2] = {{1, 300}, {1700, 2100}, {1, 4200}, {1, TEXT_BYTES_MAX - 12}};
    const size_t *range = sizes[below(history, 4)];
    size_t len = range[0] + below(history, range[1] - range[0]);
    for (size_t i = 0; i < len; i++)
        text[i] = i < len / 4 * 4 ? character[i % 4] : '.';
    text[len] = '\0';
    return text;
}

static void remove_secret(struct history *history, size_t place)
{
    removes(history->fixture, history->secrets[place]);
    history->secrets[place] = history->secrets[--history->secrets_count];
}

static void add_random_event(struct history *history)
{
    struct fixture *fixture = history->fixture;
    const char *room = below(history, 2) == 0 ? "tea" : "cake";
    size_t kind = below(history, history->secrets_count == 0 ? 6 : 10);
    size_t place = kind < 6 ? 0 : below(history, history->secrets_count);
    if (kind < 2) {
        say(fixture, room, random_text(history, teapot));
        if (kind == 0)
            change(fixture, EVENT_MESSAGE_EDITED, fixture->count, random_text(history, teapot));
    } else if (kind < 6) {
        say(fixture, room, random_text(history, hush));
        history->secrets[history->secrets_count++] = fixture->count;
    } else if (kind < 8) {
        change(fixture, EVENT_MESSAGE_EDITED, history->secrets[place], random_text(history, hush));
    } else if (kind == 8) {
        change(fixture, EVENT_REACTION_CHANGED, history->secrets[place], "+\u2615");
    } else {
        remove_secret(history, place);
    }
}

/* Appends the new events in one transaction, in a few, or not yet. */
static void append_randomly(struct history *history)
{
    size_t way = below(history, 8);
    if (way == 0) append_and_die(history->fixture);
    if (way >= 2) append_rest(history->fixture, way < 6 ? EVENTS_MAX : 1 + below(history, 30));
}

static void assert_no_secret(const struct history *history)
{
    struct buf bytes = read_file(history->fixture);
    for (size_t shift = 0; shift < 4; shift++) {
        char fragment[FRAGMENT_MAX + 1];
        for (size_t i = 0; i < sizeof fragment; i++)
            fragment[i] = hush[(shift + i) % 4];
        const char *at = memmem(bytes.at, bytes.len, fragment, sizeof fragment);
        if (at != NULL) fail_msg("seed %u: text at byte %td", history->seed, at - bytes.at);
    }
    buf_close(&bytes);
}

static void play(struct history *history)
{
    struct fixture *fixture = history->fixture;
    for (size_t rounds = 1 + below(history, 4); rounds > 0; rounds--) {
        for (size_t i = below(history, SECRETS_MAX / 4); i > 0; i--)
            add_random_event(history);
        append_randomly(history);
    }
    say(fixture, "tea", random_text(history, hush));
    history->secrets[history->secrets_count++] = fixture->count;
    while (history->secrets_count > 0)
        remove_secret(history, below(history, history->secrets_count));
    append_randomly(history);
    append_rest(fixture, EVENTS_MAX);

    bool is_busy = below(history, 2) == 0; /* people write during the wipe */
    struct wipe wipe = {.removed = 0};
    int rv;
    while ((rv = wipe_step(&wipe, fixture->store, NULL)) == ERR_BUSY) {
        if (is_busy) say(fixture, "tea", random_text(history, teapot));
        append_rest(fixture, 1);
    }
    assert_int_equal(rv, 0);
    assert_no_secret(history);
    for (size_t i = 0; i < 50; i++) /* these pages come from the same buffers */
        say(fixture, "cake", random_text(history, teapot));
    append_rest(fixture, EVENTS_MAX);
    assert_no_secret(history);
    check_store_and_file(fixture);
}

/* LIVETEA_LONG=1 tries more seeds. */
static void no_history_leaves_a_removed_text(void **state)
{
    unsigned seeds = getenv("LIVETEA_LONG") == NULL ? SEEDS : 100 * SEEDS;
    for (unsigned seed = 1; seed <= seeds; seed++) {
        store_teardown(state);
        assert_int_equal(store_setup(state), 0);
        play(&(struct history){.fixture = *state, .seed = seed, .random = seed});
    }
}

/* ---- accounts ---- */

static void a_replaced_password_leaves_the_file(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    append_rest(fixture, 1);
    assert_false(wipe_is_needed(fixture->store));
    must_act(fixture, OLA, EVENT_PASSWORD_SET, OLA, body_of("%zu another hash", fixture->count));
    append_rest(fixture, 1);
    assert_int_equal(fixture->chat.last_erasure, fixture->count); /* so raft's log is compacted */
    assert_true(wipe_is_needed(fixture->store) && count_in_file(fixture, "hash of ola") > 0);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, "hash of ola"), 0);
    check_store_and_file(fixture);
}

/* An account with many sessions has a page of its own, whose end keeps what LMDB's buffer had. */
static void an_erased_person_leaves_the_file(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    add_person(fixture, PER, "member", "forgotten.login");
    for (unsigned person = 10; person < 20; person++) {
        add_person(fixture, person, "member", (char[]){'p', (char)('j' + person - 10), '\0'});
        for (unsigned i = 0; i < 18; i++)
            sign_in(fixture, person, "Firefox");
        must_act(fixture, PER, EVENT_NAME_SET, PER, body_of("Forgotten Name %u", person));
        append_rest(fixture, 1);
    }
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, PER, "");
    append_rest(fixture, 1);
    assert_true(wipe_is_needed(fixture->store) && count_in_file(fixture, "orgotten") > 0);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, "orgotten"), 0);
    check_store_and_file(fixture);
}

/* Returns the number of a subscription whose address ends with `device`. */
static uint64_t subscribe(struct fixture *fixture, unsigned person, const char *device)
{
    char body[ACCOUNT_BODY_MAX];
    snprintf(body, sizeof body, "%s%s", subscription_body(sign_in(fixture, person, "Firefox")),
             device);
    return must_act(fixture, person, EVENT_PUSH_SUBSCRIBED, person, body);
}

static void an_upgrade_erases_the_push_addresses_of_erased_people(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_ERASED_TRACES - 1;
    subscribe(fixture, KARI, "kept-device");
    subscribe(fixture, OLA, "forgotten-device");
    team_about = must_act(fixture, OLA, EVENT_MESSAGE_SENT, OLA, "hello");
    must_act(fixture, OLA, EVENT_LATER_SET, OLA, "0"); /* its version must keep its body */
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, OLA, "");
    append_rest(fixture, 1);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, "forgotten-device"), 1);

    team_format = FORMAT_ERASED_TRACES;
    sign_in(fixture, KARI, "Firefox");
    append_rest(fixture, 1);
    assert_true(wipe_is_needed(fixture->store));
    check_store_and_file(fixture);
    wipe_all(fixture);
    assert_int_equal(count_in_file(fixture, "forgotten-device"), 0);
    assert_int_equal(count_in_file(fixture, "kept-device"), 1);
    check_store_and_file(fixture);

    sign_in(fixture, KARI, "Firefox");
    append_rest(fixture, 1);
    assert_false(wipe_is_needed(fixture->store));
}

/* A node may fetch the erased event from another store, and then get its end from raft's log. */
static void assert_end_applies(struct fixture *fixture, uint64_t number, enum event_kind kind)
{
    struct chat late;
    struct event event;
    erase_event(fixture, number);
    chat_init(&late, &fixture->chat.limits);
    for (size_t i = 0; i < number; i++) {
        assert_int_equal(event_decode(&event, shared_slice(fixture->events[i]), NULL), 0);
        assert_int_equal(chat_take(&late, &event, NULL), 0);
    }
    struct command end = {.kind = kind,
                          .room = slice_of(""),
                          .sender = slice_of(""),
                          .sender_id = event.account,
                          .account = event.account,
                          .text = slice_from(body_of("%zu", (size_t)number)),
                          .id = id_of(number + 1),
                          .unseen_up_to = number,
                          .salt = {.is_set = true},
                          .format = team_format};
    assert_int_equal(chat_apply(&late, &end, number, &event), CHAT_APPLIED);
    chat_close(&late);
}

static void the_end_of_an_erased_subscription_applies(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    assert_end_applies(fixture, subscribe(fixture, OLA, "phone"), EVENT_PUSH_ENDED);
}

static void the_end_of_an_erased_token_applies(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_NAMED_TOKENS;
    uint64_t session = sign_in(fixture, OLA, "x");
    uint64_t number = must_act(fixture, OLA, EVENT_NAMED_TOKEN_MADE, OLA,
                               named_token_body(fixture, session, "read  Claude"));
    assert_end_applies(fixture, number, EVENT_CREDENTIAL_ENDED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_removed_text_leaves_the_file),
        STORE_TEST(a_removed_text_leaves_the_buffers_too),
        STORE_TEST(the_store_is_sound_after_each_step),
        STORE_TEST(pages_that_a_reader_needs_stay),
        STORE_TEST(a_second_removal_starts_again),
        STORE_TEST(a_removed_text_leaves_the_pages_of_an_unfinished_commit),
        STORE_TEST(a_removed_text_leaves_the_lists_of_free_pages),
        STORE_TEST(each_page_is_read_once),
        STORE_TEST(a_wipe_of_an_older_release_is_repeated),
        STORE_TEST(an_erased_edit_removes_its_message),
        STORE_TEST(no_history_leaves_a_removed_text),
        STORE_TEST(a_replaced_password_leaves_the_file),
        STORE_TEST(an_erased_person_leaves_the_file),
        STORE_TEST(an_upgrade_erases_the_push_addresses_of_erased_people),
        STORE_TEST(the_end_of_an_erased_subscription_applies),
        STORE_TEST(the_end_of_an_erased_token_applies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
