#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <lmdb.h>

#include "base/buf.h"
#include "base/checksum.h"
#include "base/little_endian.h"
#include "damaged_store.h"
#include "store/lmdb_file.h"
#include "store/read_all.h"

/* Changes a value in a table of numbers; 0 removes the row. */
static void change_number(const struct fixture *fixture, const char *table, struct slice key,
                          uint64_t number)
{
    char value[8];
    little_store(value, number, sizeof value);
    MDB_val data = val_of(value, sizeof value);
    change(fixture, table, val_of(key.at, key.len), number == 0 ? NULL : &data);
}

static struct slice stream_key(char out[64], const char *room, uint64_t seq)
{
    size_t len = strlen(room);
    memcpy(out, room, len + 1);
    for (size_t i = 0; i < 8; i++)
        out[len + 1 + i] = (char)(unsigned char)(seq >> (56 - 8 * i));
    return slice_make(out, len + 9);
}

static struct event event_at(const struct fixture *fixture, uint64_t number)
{
    struct event event;
    assert_int_equal(event_decode(&event, shared_slice(fixture->events[number - 1]), NULL), 0);
    return event;
}

static void assert_damage(struct fixture *fixture, uint64_t number, bool is_derived,
                          const char *words)
{
    struct event_store_damage damage;
    struct errmsg errmsg;
    assert_int_equal(verify(fixture, &damage, &errmsg), ERR_DATA);
    if (strstr(errmsg.text, words) == NULL) fail_msg("\"%s\" in \"%s\"", words, errmsg.text);
    assert_true(damage.number == number);
    assert_true(damage.is_derived == is_derived);
}

/* ---- tests ---- */

static void count(void *owner, uint64_t number, uint64_t of)
{
    assert_true(number <= of);
    ++*(size_t *)owner;
}

static void appended_events_are_sound(void **state)
{
    assert_sound(*state);
}

static void an_empty_store_is_sound(void **state)
{
    struct fixture *fixture = *state;
    unlink(fixture->file);
    assert_sound(fixture);
}

static void a_flipped_bit_in_an_event_is_named(void **state)
{
    struct fixture *fixture = *state;
    static const uint64_t numbers[] = {1, 2, 250, EVENTS};
    for (size_t i = 0; i < 4; i++) {
        struct shared *good = fixture->events[numbers[i] - 1];
        struct shared *bad = shared_copy(shared_slice(good));
        bad->bytes[bad->len / 2] ^= 4;
        change_event(fixture, numbers[i], shared_slice(bad));
        assert_damage(fixture, numbers[i], false, "checksum does not match");
        change_event(fixture, numbers[i], shared_slice(good));
        shared_unref(bad);
    }
    assert_sound(fixture);
}

static void a_missing_event_is_named(void **state)
{
    struct fixture *fixture = *state;
    static const uint64_t numbers[] = {1, 77, EVENTS};
    for (size_t i = 0; i < 3; i++) {
        change_event(fixture, numbers[i], (struct slice){NULL, 0});
        assert_damage(fixture, numbers[i], false, "missing");
        change_event(fixture, numbers[i], shared_slice(fixture->events[numbers[i] - 1]));
    }
    struct event event = event_at(fixture, EVENTS);
    event.number++;
    event.seq++;
    struct shared *more = event_encode(&event);
    change_event(fixture, EVENTS + 1, shared_slice(more));
    assert_damage(fixture, EVENTS + 1, false, "event 501");
    shared_unref(more);
}

static void erase_event(struct fixture *fixture, uint64_t number)
{
    struct event event = event_at(fixture, number);
    struct shared *bytes = event_erase(&event);
    change_event(fixture, number, shared_slice(bytes));
    shared_unref(fixture->events[number - 1]);
    fixture->events[number - 1] = bytes;
}

static void an_erased_body_leaves_a_sound_history(void **state)
{
    struct fixture *fixture = *state;
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    static const uint64_t numbers[] = {SALTED_FROM + 1, 250, 251, 457, EVENTS};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        erase_event(fixture, numbers[i]);
    assert_sound(fixture);
    assert_int_equal(open_unchecked(fixture, &errmsg), 0);
    assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg), 0);
    event_store_close(fixture->store);
    fixture->store = NULL;
    assert_sound(fixture);

    /* Another hash is damage, and so is an erased body if the digest covers the text itself. */
    struct event event = event_at(fixture, 250);
    event.body_hash.bytes[3] ^= 1;
    struct shared *bytes = event_encode(&event);
    change_event(fixture, 250, shared_slice(bytes));
    assert_damage(fixture, 250, false, "its digest does not follow");
    shared_unref(bytes);
    change_event(fixture, 250, shared_slice(fixture->events[249]));
    erase_event(fixture, SALTED_FROM);
    assert_damage(fixture, SALTED_FROM, false, "nobody has removed it");
}

/* Its checksum is valid, so only the rest of the history shows the change. */
static void a_forged_event_is_named(void **state)
{
    struct fixture *fixture = *state;
    struct event cases[6];
    for (size_t i = 0; i < 6; i++)
        cases[i] = event_at(fixture, 200);
    cases[0].body = slice_of("forged");
    cases[1].digest.bytes[0] ^= 1;
    cases[2].previous_at_ms++;
    cases[3].run ^= 1;
    cases[4].seq++;
    cases[5].at_ms = 1;
    for (size_t i = 0; i < 6; i++) {
        struct shared *bytes = event_encode(&cases[i]);
        change_event(fixture, 200, shared_slice(bytes));
        assert_damage(fixture, 200, false, "does not continue the history");
        shared_unref(bytes);
    }
}

static void the_marks_must_match_the_last_event(void **state)
{
    struct fixture *fixture = *state;
    struct event last = event_at(fixture, EVENTS), before = event_at(fixture, EVENTS - 1);
    last.body = slice_of("another end");
    event_digest(&last.digest, &before.digest, &last);
    struct shared *bytes = event_encode(&last);
    change_event(fixture, EVENTS, shared_slice(bytes));
    assert_damage(fixture, EVENTS, false, "another digest");
    shared_unref(bytes);
}

/* Writes false marks of the last event, with a valid checksum. `wrong` says which mark is false. */
enum wrong { WRONG_NUMBER, WRONG_DIGEST, WRONG_TIME, WRONG_CHECKSUM };

static void change_marks(const struct fixture *fixture, enum wrong wrong)
{
    char value[52];
    struct event last = event_at(fixture, wrong == WRONG_NUMBER ? EVENTS - 1 : EVENTS);
    if (wrong == WRONG_DIGEST) last.digest.bytes[5] ^= 1;
    if (wrong == WRONG_TIME) last.at_ms--;
    little_store(value, last.number, 8);
    little_store(value + 8, EVENTS, 8);
    little_store(value + 16, EVENTS, 8);
    little_store(value + 24, (uint64_t)last.at_ms, 8);
    memcpy(value + 32, last.digest.bytes, 16);
    little_store(value + 48, crc32c(slice_make(value, 48)) + (wrong == WRONG_CHECKSUM), 4);
    MDB_val data = val_of(value, sizeof value);
    change(fixture, "meta", val_of("last", 4), &data);
}

static void assert_not_opened(const struct fixture *fixture, const char *words)
{
    struct errmsg errmsg = {.text = ""};
    struct event_store *store;
    assert_int_equal(
        event_store_open(&store, &(struct event_store_options){.dir = fixture->store_dir}, &errmsg),
        ERR_DATA);
    if (strstr(errmsg.text, words) == NULL) fail_msg("\"%s\" in \"%s\"", words, errmsg.text);
}

static void a_node_does_not_start_with_false_marks(void **state)
{
    struct fixture *fixture = *state;
    change_marks(fixture, WRONG_NUMBER);
    assert_not_opened(fixture, "the number of events is not the one in the marks");
    assert_damage(fixture, EVENTS, false, "the marks do not know it");
    change_marks(fixture, WRONG_DIGEST);
    assert_not_opened(fixture, "another digest than the marks");
    assert_damage(fixture, EVENTS, false, "the marks give another digest");
    change_marks(fixture, WRONG_TIME);
    assert_damage(fixture, EVENTS, false, "the marks give another time");
    change_marks(fixture, WRONG_CHECKSUM);
    assert_not_opened(fixture, "the marks cannot be read");
    change(fixture, "meta", val_of("format", 6), NULL);
    assert_not_opened(fixture, "not Live Tea's");
}

static void missing_and_extra_rows_of_derived_tables_are_found(void **state)
{
    struct fixture *fixture = *state;
    char key[64];
    struct command_id id = id_of(123), strange = id_of(9999);
    struct slice by_id = slice_make(id.bytes, 16), by_strange = slice_make(strange.bytes, 16);
    struct event event = event_at(fixture, 321);
    struct slice place = stream_key(key, room_of(321), event.seq);

    change_number(fixture, "commands", by_id, 0);
    assert_damage(fixture, 123, true, "commands lacks event 123");
    change_number(fixture, "commands", by_id, 124);
    assert_damage(fixture, 123, true, "has 124 where event 123 belongs");
    change_number(fixture, "commands", by_id, 123);
    change_number(fixture, "commands", by_strange, 45);
    assert_damage(fixture, 45, true, "has event 45 in another place too");
    change_number(fixture, "commands", by_strange, 4500);
    assert_damage(fixture, 0, true, "event 4500, which is not there");
    change_number(fixture, "commands", by_strange, 0);

    change_number(fixture, "streams", place, 0);
    assert_damage(fixture, 321, true, "streams lacks event 321");
    change_number(fixture, "streams", place, 320);
    assert_damage(fixture, 321, true, "has 320 where event 321 belongs");
    change_number(fixture, "streams", place, 321);
    place = stream_key(key, "tea", 100000);
    change_number(fixture, "streams", place, 321);
    assert_damage(fixture, 321, true, "in another place too");
    change_number(fixture, "streams", place, 0);
    assert_sound(fixture);
}

static void a_reply_that_its_thread_lacks_is_found(void **state)
{
    struct fixture *fixture = *state;
    char key[64];
    struct command reply = {.room = slice_of("tea"),
                            .sender = slice_of("Maja"),
                            .text = slice_of("a reply"),
                            .thread = 1,
                            .id = id_of(2),
                            .unseen_up_to = 1,
                            .salt = {.is_set = true},
                            .format = 3};
    say(fixture, "tea", "hello");
    apply(fixture, &reply, 1);
    append(fixture, 1, 2);
    event_store_close(fixture->store);
    fixture->store = NULL;
    assert_sound(fixture);
    change_number(fixture, "streams", stream_key(key, "tea", 1), 1);
    assert_damage(fixture, 1, true, "streams has other replies to event 1");
}

/* Removes the row of a room. The caller restores it. */
static void read_room(const struct fixture *fixture, const char *room, char out[48])
{
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_val key = val_of(room, strlen(room)), data;
    assert_int_equal(mdb_env_create(&env), 0);
    assert_int_equal(mdb_env_set_maxdbs(env, 5), 0);
    assert_int_equal(mdb_env_open(env, fixture->store_dir, MDB_RDONLY, 0600), 0);
    assert_int_equal(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn), 0);
    assert_int_equal(mdb_dbi_open(txn, "rooms", 0, &dbi), 0);
    assert_int_equal(mdb_get(txn, dbi, &key, &data), 0);
    assert_int_equal(data.mv_size, 48);
    memcpy(out, data.mv_data, 48);
    mdb_txn_abort(txn);
    mdb_env_close(env);
}

static void change_room(const struct fixture *fixture, const char *room, const char *row)
{
    MDB_val data = val_of(row, 48);
    change(fixture, "rooms", val_of(room, strlen(room)), row == NULL ? NULL : &data);
}

static void a_room_must_match_its_last_event(void **state)
{
    struct fixture *fixture = *state;
    char row[48], other[48];
    read_room(fixture, "cake", row);
    memcpy(other, row, sizeof row);
    other[3] ^= 1;
    change_room(fixture, "cake", other);
    assert_damage(fixture, 500, true, "bad checksum at room cake");
    change_room(fixture, "cake", NULL);
    assert_damage(fixture, 500, true, "lacks room cake");
    change_room(fixture, "cake", row);
    change_room(fixture, "pie", row);
    assert_damage(fixture, 0, true, "has room pie, of no event");
    change_room(fixture, "pie", NULL);
    assert_sound(fixture);
}

static void derived_tables_can_be_rebuilt(void **state)
{
    struct fixture *fixture = *state;
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    struct command_id id = id_of(9);
    char row[48];
    size_t calls = 0;
    change_number(fixture, "commands", slice_make(id.bytes, 16), 0);
    read_room(fixture, "cake", row);
    change_room(fixture, "tea", row);
    change_room(fixture, "pie", row);
    assert_int_equal(open_unchecked(fixture, &errmsg), 0);
    assert_false(event_store_must_rebuild(fixture->store));
    assert_int_equal(event_store_rebuild(fixture->store, count, &calls, &damage, &errmsg), 0);
    assert_true(calls > 0);
    assert_false(event_store_must_rebuild(fixture->store));
    event_store_close(fixture->store);
    fixture->store = NULL;
    assert_sound(fixture);
}

/* There is no space for the new tables, because an old reader keeps the pages of the old ones. */
static void an_interrupted_rebuild_starts_again(void **state)
{
    struct fixture *fixture = *state;
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    struct event_reader *reader = NULL;
    struct stat found;
    bool was_cut_off = false;
    assert_int_equal(stat(fixture->file, &found), 0);
    for (uint64_t more = 0; more < 100 && !was_cut_off;
         more++) { /* enough space for the first half only */
        struct event_store_options options = {.dir = fixture->store_dir,
                                              .map_bytes = (uint64_t)found.st_size + more * 4096};
        assert_int_equal(event_store_open(&fixture->store, &options, &errmsg), 0);
        assert_int_equal(event_reader_open(&reader, fixture->store, &errmsg), 0);
        assert_int_equal(event_reader_begin(reader, NULL), 0);
        assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg),
                         ERR_FULL);
        event_reader_end(reader);
        event_reader_close(reader);
        was_cut_off = event_store_must_rebuild(fixture->store);
        event_store_close(fixture->store);
    }
    assert_true(was_cut_off);

    assert_int_equal(open_unchecked(fixture, &errmsg), 0);
    assert_true(event_store_must_rebuild(fixture->store));
    assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg), 0);
    assert_false(event_store_must_rebuild(fixture->store));
    event_store_close(fixture->store);
    fixture->store = NULL;
    assert_sound(fixture);
}

static void damaged_events_leave_the_old_tables_unchanged(void **state)
{
    struct fixture *fixture = *state;
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    change_event(fixture, 40, slice_of("no event"));
    assert_int_equal(open_unchecked(fixture, &errmsg), 0);
    assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg), ERR_DATA);
    assert_int_equal(damage.number, 40);
    event_store_close(fixture->store);
    fixture->store = NULL;
    change_event(fixture, 40, shared_slice(fixture->events[39]));
    assert_sound(fixture);
}

static void tables_of_another_version_are_rebuilt(void **state)
{
    struct fixture *fixture = *state;
    struct event_store_damage damage;
    struct errmsg errmsg = {.text = ""};
    static const char versions[2][4] = {{0}, {99}};
    for (size_t i = 0; i < 2; i++) { /* interrupted, and then of another release */
        MDB_val data = val_of(versions[i], 4);
        change(fixture, "meta", val_of("derived", 7), &data);
        assert_int_equal(open_unchecked(fixture, &errmsg), 0);
        assert_true(event_store_must_rebuild(fixture->store));
        assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg), 0);
        assert_false(event_store_must_rebuild(fixture->store));
        event_store_close(fixture->store);
        fixture->store = NULL;
        assert_sound(fixture);
    }
}

static void a_history_can_get_another_owner(void **state)
{
    struct fixture *fixture = *state;
    static const uint8_t first[16] = {1}, second[16] = {2};
    struct event_meta meta;
    assert_int_equal(open_unchecked(fixture, NULL), 0);
    assert_int_equal(event_store_bind(fixture->store, first, NULL), 0);
    assert_int_equal(event_store_rebind(fixture->store, second, NULL), 0);
    event_store_close(fixture->store);
    assert_int_equal(open_unchecked(fixture, NULL), 0);
    event_store_meta(fixture->store, &meta);
    assert_memory_equal(meta.cluster, second, 16);
    assert_true(meta.number == EVENTS && meta.index == 0 && meta.raft_durable == 0);
    assert_int_equal(event_store_bind(fixture->store, first, NULL), ERR_DATA);
    event_store_close(fixture->store);
    fixture->store = NULL;
    assert_sound(fixture);
}

static void a_truncated_file_is_not_opened(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg = {.text = ""};
    struct stat found;
    assert_int_equal(stat(fixture->file, &found), 0);
    assert_int_equal(truncate(fixture->file, found.st_size - 4096), 0);
    assert_int_equal(open_unchecked(fixture, &errmsg), ERR_DATA);
    assert_non_null(strstr(errmsg.text, "shorter"));
}

/* Writes a value of each size in turn under one key of `meta`, in one transaction; 0 removes it.
 * Returns the last page that was ever in use. */
static uint64_t put_in_turn(const struct fixture *fixture, const size_t sizes[3])
{
    static char text[200000];
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi meta;
    MDB_envinfo info;
    MDB_val key = val_of("x", 1);
    assert_int_equal(mdb_env_create(&env), 0);
    assert_int_equal(mdb_env_set_maxdbs(env, 5), 0);
    assert_int_equal(mdb_env_open(env, fixture->store_dir, 0, 0600), 0);
    assert_int_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
    assert_int_equal(mdb_dbi_open(txn, "meta", 0, &meta), 0);
    for (size_t i = 0; i < 3; i++) {
        MDB_val value = val_of(text, sizes[i]);
        int rv =
            sizes[i] == 0 ? mdb_del(txn, meta, &key, NULL) : mdb_put(txn, meta, &key, &value, 0);
        assert_int_equal(rv, 0);
    }
    assert_int_equal(mdb_txn_commit(txn), 0);
    assert_int_equal(mdb_env_info(env, &info), 0);
    mdb_env_close(env);
    return info.me_last_pgno;
}

/* Writes and removes a large value in one transaction, which leaves free pages after the file's
 * end. Returns their number. */
static uint64_t free_pages_behind_the_end(const struct fixture *fixture)
{
    struct stat found;
    put_in_turn(fixture,
                (const size_t[]){9, 10, 0}); /* LMDB works differently when it has free pages */
    uint64_t last = put_in_turn(fixture, (const size_t[]){9, 200000, 0});
    assert_int_equal(stat(fixture->file, &found), 0);
    return last + 1 - (uint64_t)found.st_size / 4096;
}

/* Lists of free pages look like this after some pages were used again. */
static void a_value_can_have_more_pages_than_it_needs(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    struct event_store_damage damage;
    put_in_turn(fixture, (const size_t[]){9, 30000, 5000});
    if (lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
    assert_sound(fixture);
}

/* `verify` reports this, but a node can start. */
static void heads_that_skip_a_number_can_be_used(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    struct event_store_damage damage;
    change_event(fixture, 3, shared_slice(fixture->events[2]));
    FILE *file = fopen(fixture->file, "r+");
    char head[2][8];
    assert_non_null(file);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(fseek(file, i * 4096 + 16 + 128, SEEK_SET), 0);
        assert_int_equal(fread(head[i], 1, 8, file), 8);
    }
    int later = little_load(head[1], 8) > little_load(head[0], 8);
    little_store(head[later], little_load(head[later], 8) + 2, 8);
    assert_int_equal(fseek(file, later * 4096 + 16 + 128, SEEK_SET), 0);
    assert_int_equal(fwrite(head[later], 1, 8, file), 8);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg), ERR_DATA);
    assert_non_null(strstr(errmsg.text, "do not follow one another"));
    assert_sound(fixture);
}

static void a_file_can_end_before_its_last_free_pages(void **state)
{
    struct fixture *fixture = *state;
    struct errmsg errmsg;
    struct event_store_damage damage;
    struct stat found;
    assert_in_range(free_pages_behind_the_end(fixture), 40, 60);
    if (lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
    assert_sound(fixture);

    /* From some number on, another node's events have these numbers. */
    assert_int_equal(open_unchecked(fixture, &errmsg), 0);
    assert_int_equal(event_store_rebuild(fixture->store, NULL, NULL, &damage, &errmsg), 0);
    event_store_close(fixture->store);
    fixture->store = NULL;
    if (lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg) != 0)
        fail_msg("%s", errmsg.text);
    assert_sound(fixture);

    free_pages_behind_the_end(fixture);
    assert_int_equal(stat(fixture->file, &found), 0);
    bool is_sound = true;
    for (off_t size = found.st_size - 4096; is_sound;
         size -= 4096) { /* until a page in use is missing */
        assert_int_equal(truncate(fixture->file, size), 0);
        is_sound = lmdb_file_check(fixture->store_dir, NULL, NULL, &damage, &errmsg) == 0;
        assert_int_equal(open_unchecked(fixture, &errmsg), is_sound ? 0 : ERR_DATA);
        event_store_close(fixture->store);
        fixture->store = NULL;
    }
    assert_non_null(strstr(errmsg.text, "shorter"));
}

/* ---- a node's own store ---- */

struct heard {
    size_t times;
    char what[128];
};

static void hear(void *owner, const char *what)
{
    struct heard *heard = owner;
    heard->times++;
    snprintf(heard->what, sizeof heard->what, "%s", what);
}

static bool go_on(void *owner, const struct event *event, struct slice bytes)
{
    (void)owner;
    (void)event;
    (void)bytes;
    return true;
}

static void the_owner_of_a_store_learns_of_damage_first(void **state)
{
    struct fixture *fixture = *state;
    struct heard heard = {.times = 0};
    struct event_store_options options = {
        .dir = fixture->store_dir, .on_damage = hear, .damage_owner = &heard};
    struct event_reader *reader = NULL;
    struct event event;
    uint64_t number;
    struct command_id id = id_of(70), unknown = id_of(90000);
    change_event(fixture, 70, slice_of("no event"));
    change_event(fixture, 80, (struct slice){NULL, 0});
    change_event(fixture, EVENTS + 1,
                 shared_slice(fixture->events[79])); /* the number of events is correct */
    assert_int_equal(event_store_open(&fixture->store, &options, NULL), 0);
    assert_int_equal(event_reader_open(&reader, fixture->store, NULL), 0);
    assert_int_equal(event_reader_begin(reader, NULL), 0);
    assert_int_equal(event_reader_get(reader, 69, &event, NULL), 0);
    assert_int_equal(event_reader_get(reader, 9999, &event, NULL), ERR_NOT_FOUND);
    assert_int_equal(event_reader_command(reader, &unknown, &number), ERR_NOT_FOUND);
    assert_int_equal(heard.times, 0);

    assert_int_equal(event_reader_get(reader, 70, &event, NULL), ERR_DATA);
    assert_string_equal(heard.what, "event 70 cannot be read");
    assert_int_equal(event_reader_get(reader, 80, &event, NULL), ERR_DATA);
    assert_string_equal(heard.what, "event 80 cannot be read");
    assert_int_equal(event_reader_command(reader, &id, &number), ERR_DATA);
    assert_int_equal(event_reader_from(reader, 60, 100, go_on, NULL), ERR_DATA);
    assert_int_equal(event_reader_from(reader, 75, 100, go_on, NULL), ERR_DATA);
    assert_int_equal(event_reader_room_before(reader, slice_of("cake"), 0, 1000, go_on, NULL),
                     ERR_DATA);
    assert_int_equal(event_reader_room_after(reader, slice_of("cake"), 1, 1000, go_on, NULL),
                     ERR_DATA);
    assert_int_equal(heard.times, 7);
    event_reader_close(reader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DAMAGE_TEST(appended_events_are_sound),
        DAMAGE_TEST(an_empty_store_is_sound),
        DAMAGE_TEST(a_flipped_bit_in_an_event_is_named),
        DAMAGE_TEST(a_missing_event_is_named),
        DAMAGE_TEST(a_forged_event_is_named),
        DAMAGE_TEST(an_erased_body_leaves_a_sound_history),
        DAMAGE_TEST(the_marks_must_match_the_last_event),
        DAMAGE_PROMISE("P12", a_node_does_not_start_with_false_marks),
        DAMAGE_TEST(missing_and_extra_rows_of_derived_tables_are_found),
        DAMAGE_TEST(a_room_must_match_its_last_event),
        DAMAGE_TEST(derived_tables_can_be_rebuilt),
        DAMAGE_TEST(an_interrupted_rebuild_starts_again),
        DAMAGE_TEST(damaged_events_leave_the_old_tables_unchanged),
        DAMAGE_TEST(tables_of_another_version_are_rebuilt),
        DAMAGE_TEST(a_history_can_get_another_owner),
        DAMAGE_TEST(a_truncated_file_is_not_opened),
        DAMAGE_TEST(a_file_can_end_before_its_last_free_pages),
        DAMAGE_TEST(heads_that_skip_a_number_can_be_used),
        DAMAGE_TEST(a_value_can_have_more_pages_than_it_needs),
        DAMAGE_PROMISE("P12", the_owner_of_a_store_learns_of_damage_first),
        STORE_TEST(a_reply_that_its_thread_lacks_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
