/* Reads events, rooms and commands. Each reader has one read transaction. Damage is reported to the
 * store's owner before the caller gets the error.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "chat/messages/changes.h"
#include "store/event_store_internal.h"
#include "store/redact.h"
#include "store/traces.h"

/* Reads the event that a row of another table points to, so it must exist. */
static int event_of_row(const struct event_store *store, MDB_txn *txn, const MDB_val *data,
                        struct event *event, struct slice *bytes)
{
    uint64_t number = 0;
    int rv = number_of(data, &number);
    if (rv != 0) return rv;
    rv = event_get(store, txn, number, event, bytes);
    return rv == ERR_NOT_FOUND ? ERR_DATA : rv;
}

/* ---- reading ---- */

int event_reader_open(struct event_reader **out, struct event_store *store, struct errmsg *errmsg)
{
    *out = NULL;
    MDB_txn *txn = NULL;
    int rv = mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn);
    if (rv != 0) return fail(errmsg, rv, "begin to read");
    mdb_txn_reset(txn);
    struct event_reader *reader = mem_new(sizeof *reader);
    *reader = (struct event_reader){.store = store, .txn = txn};
    *out = reader;
    return 0;
}

void event_reader_close(struct event_reader *reader)
{
    if (reader == NULL) return;
    mdb_txn_abort(reader->txn);
    mem_free(reader);
}

static int begin(struct event_reader *reader, struct event_meta *meta)
{
    assert(!reader->open);
    int rv = mdb_txn_renew(reader->txn);
    if (rv != 0) return code_of(rv);
    struct event_meta marks;
    rv = marks_read(reader->store, reader->txn, &marks);
    if (rv != 0) {
        mdb_txn_reset(reader->txn);
        return rv;
    }
    if (meta != NULL) *meta = marks;
    reader->number = marks.number;
    reader->open = true;
    return 0;
}

int event_reader_once(struct event_reader **out, struct event_store *store, struct event_meta *meta)
{
    int rv = event_reader_open(out, store, NULL);
    if (*out == NULL) return rv;
    rv = event_reader_begin(*out, meta);
    if (rv == 0) return 0;
    event_reader_close(*out);
    *out = NULL;
    return rv;
}

void event_reader_end(struct event_reader *reader)
{
    if (!reader->open) return;
    mdb_txn_reset(reader->txn);
    reader->open = false;
}

int event_reader_renew(struct event_reader *reader)
{
    MDB_env *env = reader->store->env;
    MDB_envinfo info;
    event_reader_end(reader);
    if (reader->store->map_spare != 0 &&
        (mdb_env_info(env, &info) != 0 || mdb_env_set_mapsize(env, info.me_mapsize) != 0))
        return ERR_IO;
    return event_reader_begin(reader, NULL);
}

static int get(struct event_reader *reader, uint64_t number, struct event *event,
               struct slice *bytes)
{
    assert(reader->open);
    int rv = event_get(reader->store, reader->txn, number, event, bytes);
    bool is_hole = rv == ERR_NOT_FOUND && number > 0 && number <= reader->number;
    return is_hole ? ERR_DATA : rv;
}

static int find_command(struct event_reader *reader, const struct command_id *id, uint64_t *number)
{
    assert(reader->open);
    MDB_val key = val_of(id->bytes, sizeof id->bytes);
    MDB_val data;
    int rv = mdb_get(reader->txn, reader->store->commands, &key, &data);
    if (rv != 0) return code_of(rv);
    struct event event = {.number = 0};
    rv = event_of_row(reader->store, reader->txn, &data, &event, NULL);
    if (rv != 0) return rv;
    if (!command_id_equal(&event.id, id)) return ERR_DATA;
    *number = event.number;
    return 0;
}

/* Passes an event on as the next wipe will leave it. */
static bool pass_erased(const struct event *event, event_fn on_event, void *owner)
{
    struct event erased;
    struct shared *bytes = event_erase(event);
    int rv = event_decode(&erased, shared_slice(bytes), NULL);
    assert(rv == 0);
    bool goes_on = on_event(owner, &erased, shared_slice(bytes));
    shared_unref(bytes);
    return goes_on;
}

static int read_from(struct event_reader *reader, uint64_t number, size_t limit, event_fn on_event,
                     void *owner)
{
    assert(reader->open);
    struct deletions deletions;
    if (deletions_get(reader->store, reader->txn, &deletions) != 0) return ERR_DATA;
    if (number == 0) number = 1;
    MDB_cursor *cursor = NULL;
    int rv = mdb_cursor_open(reader->txn, reader->store->events, &cursor);
    if (rv != 0) return code_of(rv);

    size_t wanted = number;
    MDB_val key = val_of(&wanted, sizeof wanted);
    MDB_val data;
    rv = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
    for (; rv == 0 && limit > 0; limit--, number++) {
        struct event event;
        int code = event_of_value(reader->store, reader->txn, number, slice_of_val(&data), &event);
        if (code != 0) {
            mdb_cursor_close(cursor);
            return code;
        }
        bool is_hidden =
            number < deletions.last_cut && !event.is_erased && event_reader_hides(reader, &event);
        is_hidden |= traces_include(reader->store, reader->txn, &event);
        if (is_hidden ? !pass_erased(&event, on_event, owner)
                      : !on_event(owner, &event, slice_of_val(&data)))
            break;
        if (limit > 1) rv = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    if (rv == MDB_NOTFOUND && number <= reader->number) return ERR_DATA; /* there are no gaps */
    return rv == MDB_NOTFOUND ? 0 : code_of(rv);
}

static int read_rows(struct event_reader *reader, size_t number, MDB_cursor_op step,
                     bool (*on_row)(void *owner, uint64_t number, struct slice bytes), void *owner)
{
    assert(reader->open);
    MDB_cursor *cursor = NULL;
    MDB_val key = val_of(&number, sizeof number);
    MDB_val data;
    if (number == 0) return 0;
    int rv = mdb_cursor_open(reader->txn, reader->store->events, &cursor);
    if (rv != 0) return code_of(rv);
    rv = mdb_cursor_get(cursor, &key, &data, MDB_SET);
    while (rv == 0) {
        if (step == MDB_NEXT && reader->store->may_heal && !event_is_intact(slice_of_val(&data))) {
            struct event event;
            mdb_cursor_close(cursor);
            return event_of_value(reader->store, reader->txn, number, slice_of_val(&data), &event);
        }
        if (!on_row(owner, number, slice_of_val(&data))) break;
        number = step == MDB_NEXT ? number + 1 : number - 1;
        rv = mdb_cursor_get(cursor, &key, &data, step);
    }
    mdb_cursor_close(cursor);
    if (rv == MDB_NOTFOUND) return number == 0 || number > reader->number ? 0 : ERR_DATA;
    return code_of(rv);
}

int event_reader_back(struct event_reader *reader, uint64_t before,
                      bool (*on_row)(void *owner, uint64_t number, struct slice bytes), void *owner)
{
    size_t number = before == 0 || before > reader->number ? reader->number : before - 1;
    return read_rows(reader, number, MDB_PREV, on_row, owner);
}

int event_reader_rows(struct event_reader *reader, uint64_t number,
                      bool (*on_row)(void *owner, uint64_t number, struct slice bytes), void *owner)
{
    return read_rows(reader, number, MDB_NEXT, on_row, owner);
}

/* Does this key of `streams` belong to the room? */
static bool is_of_room(const MDB_val *key, struct slice room)
{
    return key->mv_size == room.len + 1 + 8 && slice_starts(slice_of_val(key), room) &&
           ((const char *)key->mv_data)[room.len] == '\0';
}

static void set_changes(struct event_reader *reader, struct event *message, const MDB_val *row)
{
    message->changes = event_reader_hides(reader, message) ? changes_of_removed()
                                                           : slice_skip(slice_of_val(row), 8);
}

/* Reads the event of a row in `streams`, and checks that the key fits it. */
static int stream_event(struct event_reader *reader, const MDB_val *key, const MDB_val *data,
                        struct slice room, struct event *event, struct slice *bytes)
{
    int rv = event_of_row(reader->store, reader->txn, data, event, bytes);
    if (rv != 0) return rv;
    set_changes(reader, event, data);
    bool same =
        is_message(event) && slice_equal(event->room, room) && event->seq == stream_key_seq(key);
    return same ? 0 : ERR_DATA;
}

/* Reads the room's events from the cursor on, in one direction. */
/* NOLINTNEXTLINE(readability-function-size): each parameter is needed */
static int walk(struct event_reader *reader, MDB_cursor *cursor, MDB_cursor_op direction,
                struct slice room, size_t limit, event_fn on_event, void *owner)
{
    MDB_val key;
    MDB_val data;
    int rv = limit == 0 ? MDB_NOTFOUND : mdb_cursor_get(cursor, &key, &data, MDB_GET_CURRENT);
    while (rv == 0 && is_of_room(&key, room)) {
        struct event event = {.number = 0};
        struct slice bytes = {NULL, 0};
        int code = stream_event(reader, &key, &data, room, &event, &bytes);
        if (code != 0) return code;
        if (!on_event(owner, &event, bytes) || --limit == 0) return 0;
        rv = mdb_cursor_get(cursor, &key, &data, direction);
    }
    return rv == MDB_NOTFOUND ? 0 : code_of(rv);
}

/* Opens a cursor in `streams` at the room's newest row before the seq `before_seq`, or at one of
 * another room if there is none. Returns LMDB's code. The caller closes the cursor, also after an
 * error. */
static int open_before(struct event_reader *reader, struct slice room, uint64_t before_seq,
                       MDB_cursor **cursor)
{
    int rv = mdb_cursor_open(reader->txn, reader->store->streams, cursor);
    if (rv != 0) return rv;
    /* Finds the first key after the wanted ones, or the end, and steps back. */
    char at[STREAM_KEY_MAX];
    MDB_val key = val_of(at, stream_key(at, room, before_seq == 0 ? UINT64_MAX : before_seq));
    MDB_val data;
    rv = mdb_cursor_get(*cursor, &key, &data, MDB_SET_RANGE);
    return mdb_cursor_get(*cursor, &key, &data, rv == MDB_NOTFOUND ? MDB_LAST : MDB_PREV);
}

static int read_room_before(struct event_reader *reader, struct slice room, uint64_t before_seq,
                            size_t limit, event_fn on_event, void *owner)
{
    assert(reader->open);
    if (room.len == 0 || room.len > ROOM_MAX) return 0;
    MDB_cursor *cursor = NULL;
    int rv = open_before(reader, room, before_seq, &cursor);
    int code = rv == MDB_NOTFOUND ? 0 : code_of(rv);
    if (rv == 0) code = walk(reader, cursor, MDB_PREV, room, limit, on_event, owner);
    mdb_cursor_close(cursor);
    return code;
}

/* Finds the first seq of the room whose number is above `after`, or last_seq + 1 if there is none.
 * It is a binary search, because numbers rise with seqs. */
static int first_seq_after(struct event_reader *reader, struct slice room, uint64_t after,
                           uint64_t last_seq, uint64_t *seq)
{
    uint64_t low = 1;
    uint64_t high = last_seq + 1;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        struct changes changes;
        uint64_t number = stream_row_read(reader->store, reader->txn, room, middle, &changes);
        if (number == 0) return ERR_DATA; /* there are no gaps */
        if (number > after)
            high = middle;
        else
            low = middle + 1;
    }
    *seq = low;
    return 0;
}

static int read_room_after(struct event_reader *reader, struct slice room, uint64_t after,
                           size_t limit, event_fn on_event, void *owner)
{
    assert(reader->open);
    struct chat_room found = {.last_number = 0};
    int rv = room_get(reader->store, reader->txn, room, &found);
    if (rv != 0) return rv == ERR_NOT_FOUND ? 0 : rv;
    if (found.last_number <= after) return 0;
    uint64_t seq = 1;
    rv = first_seq_after(reader, room, after, found.seq, &seq);
    if (rv != 0) return rv;

    MDB_cursor *cursor = NULL;
    rv = mdb_cursor_open(reader->txn, reader->store->streams, &cursor);
    if (rv != 0) return code_of(rv);
    char at[STREAM_KEY_MAX];
    MDB_val key = val_of(at, stream_key(at, room, seq));
    MDB_val data;
    rv = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
    int code = rv == MDB_NOTFOUND ? 0 : code_of(rv);
    if (rv == 0) code = walk(reader, cursor, MDB_NEXT, room, limit, on_event, owner);
    mdb_cursor_close(cursor);
    return code;
}

static int read_message(struct event_reader *reader, uint64_t number, struct event *event,
                        struct slice *bytes)
{
    char at[STREAM_KEY_MAX];
    MDB_val data;
    int rv = get(reader, number, event, bytes);
    if (rv != 0) return rv;
    if (!is_message(event)) return ERR_NOT_FOUND;
    MDB_val key = val_of(at, stream_key(at, event->room, event->seq));
    rv = mdb_get(reader->txn, reader->store->streams, &key, &data);
    if (rv != 0 || data.mv_size < 8) return rv == 0 || rv == MDB_NOTFOUND ? ERR_DATA : code_of(rv);
    set_changes(reader, event, &data);
    return 0;
}

static int read_rooms(struct event_reader *reader, room_fn on_room, void *owner)
{
    assert(reader->open);
    MDB_cursor *cursor = NULL;
    int rv = mdb_cursor_open(reader->txn, reader->store->rooms, &cursor);
    if (rv != 0) return code_of(rv);
    MDB_val key;
    MDB_val data;
    int code = 0;
    rv = mdb_cursor_get(cursor, &key, &data, MDB_FIRST);
    while (rv == 0) {
        struct chat_room room;
        code = room_decode(&room, slice_of_val(&key), slice_of_val(&data));
        if (code != 0) break;
        if (data.mv_size > ROOM_VALUE)
            room.state = shared_copy(room_row_state(slice_of_val(&data)));
        bool goes_on = on_room(owner, &room);
        shared_unref(room.state);
        if (!goes_on) break;
        rv = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    if (code != 0) return code;
    return rv == MDB_NOTFOUND ? 0 : code_of(rv);
}

/* ---- reporting damage ---- */

static int report(const struct event_reader *reader, int rv, const char *what)
{
    return report_damage(reader->store, rv, what);
}

int event_reader_begin(struct event_reader *reader, struct event_meta *meta)
{
    return report(reader, begin(reader, meta), "its marks cannot be read");
}

int event_reader_get(struct event_reader *reader, uint64_t number, struct event *event,
                     struct slice *bytes)
{
    char what[64];
    snprintf(what, sizeof what, "event %" PRIu64 " cannot be read", number);
    return report(reader, get(reader, number, event, bytes), what);
}

int event_reader_command(struct event_reader *reader, const struct command_id *id, uint64_t *number)
{
    return report(reader, find_command(reader, id, number),
                  "a command's event cannot be read, or belongs to another command");
}

int event_reader_from(struct event_reader *reader, uint64_t number, size_t limit, event_fn on_event,
                      void *owner)
{
    char what[64];
    snprintf(what, sizeof what, "an event after %" PRIu64 " cannot be read", number);
    return report(reader, read_from(reader, number, limit, on_event, owner), what);
}

int event_reader_room_before(struct event_reader *reader, struct slice room, uint64_t before_seq,
                             size_t limit, event_fn on_event, void *owner)
{
    return report(reader, read_room_before(reader, room, before_seq, limit, on_event, owner),
                  "the events of a room cannot be read");
}

int event_reader_room_after(struct event_reader *reader, struct slice room, uint64_t after,
                            size_t limit, event_fn on_event, void *owner)
{
    return report(reader, read_room_after(reader, room, after, limit, on_event, owner),
                  "the events of a room cannot be read");
}

int event_reader_message(struct event_reader *reader, uint64_t number, struct event *event,
                         struct slice *bytes)
{
    return report(reader, read_message(reader, number, event, bytes), "a message cannot be read");
}

int event_reader_rooms(struct event_reader *reader, room_fn on_room, void *owner)
{
    return report(reader, read_rooms(reader, on_room, owner), "its rooms cannot be read");
}

int event_reader_room_state(struct event_reader *reader, struct slice room, struct slice *state)
{
    MDB_val key = val_of(room.at, room.len);
    MDB_val data;
    int rv = mdb_get(reader->txn, reader->store->rooms, &key, &data);
    if (rv == 0) *state = room_row_state(slice_of_val(&data));
    return code_of(rv);
}

int event_reader_deletions(struct event_reader *reader, struct deletions *deletions)
{
    return report(reader, deletions_get(reader->store, reader->txn, deletions),
                  "its retention time cannot be read");
}

int event_reader_settings(struct event_reader *reader, uint64_t *number, struct slice *text)
{
    struct event event = {.number = 0};
    int rv = report(reader, settings_number_get(reader->store, reader->txn, number),
                    "its shared settings cannot be found");
    if (rv == 0 && *number != 0) rv = event_reader_get(reader, *number, &event, NULL);
    *text = slice_skip(event.body, slice_find(event.body, ' ') + 1);
    return rv;
}

void event_reader_check(struct event_reader *reader, uint64_t number)
{
    struct event event;
    struct changes changes;
    struct chat_room room;
    uint64_t found = 0;
    if (event_reader_get(reader, number, &event, NULL) != 0) return;
    bool is_sound = find_command(reader, &event.id, &found) == 0;
    if (is_sound && is_message(&event))
        is_sound = stream_row_read(reader->store, reader->txn, event.room, event.seq, &changes) ==
                       number &&
                   room_get(reader->store, reader->txn, event.room, &room) == 0;
    if (is_sound && is_edit_kind(event.kind) &&
        stream_row_read(reader->store, reader->txn, event.room, event.seq, &changes) != 0)
        is_sound = !stream_row_differs(&changes, &event);
    (void)report(reader, is_sound ? 0 : ERR_DATA, "the rows of an event are wrong");
}

struct slice event_reader_set_backs(struct event_reader *reader)
{
    struct slice list;
    (void)report(reader, set_backs_get(reader->store, reader->txn, &list),
                 "its corrections of the time cannot be read");
    return list;
}

bool event_reader_hides(struct event_reader *reader, const struct event *event)
{
    return event_is_hidden(reader->store, reader->txn, event);
}

/* ---- reading for a principal ---- */

int event_reader_before(struct event_reader *reader, const struct room_access *room,
                        uint64_t before_seq, size_t limit, event_fn on_event, void *owner)
{
    return event_reader_room_before(reader, room_access_name(room), before_seq, limit, on_event,
                                    owner);
}

int event_reader_after(struct event_reader *reader, const struct room_access *room, uint64_t after,
                       size_t limit, event_fn on_event, void *owner)
{
    return event_reader_room_after(reader, room_access_name(room), after, limit, on_event, owner);
}

int event_reader_one(struct event_reader *reader, const struct room_access *room, uint64_t number,
                     struct event *event, struct slice *bytes)
{
    int rv = event_reader_message(reader, number, event, bytes);
    return rv == 0 && !slice_equal(event->room, room_access_name(room)) ? ERR_NOT_FOUND : rv;
}

struct feed_reading {
    const struct principal *principal;
    const struct account *account;
    struct feed *feed;
    bool has_all_deletions; /* of rooms */
};

static bool on_feed_event(void *owner, const struct event *event, struct slice bytes)
{
    const struct feed_reading *reading = owner;
    struct feed *feed = reading->feed;
    feed->next = event->number + 1;
    bool is_exempt = reading->has_all_deletions && event->kind == EVENT_ROOM_DELETED;
    if (!is_exempt && !reader_sees_room(reading->account, event->room)) return true;
    if (is_later_kind(event->kind) && reading->principal->kind != PRINCIPAL_OPERATOR) return true;
    return feed->on_event(feed->owner, event, bytes);
}

static int read_feed(struct event_reader *reader, const struct principal *principal,
                     struct feed *feed, bool has_all_deletions)
{
    struct feed_reading reading = {principal, principal_reader(feed->accounts, principal), feed,
                                   has_all_deletions};
    return event_reader_from(reader, feed->next, feed->limit, on_feed_event, &reading);
}

int event_reader_feed(struct event_reader *reader, const struct principal *principal,
                      struct feed *feed)
{
    return read_feed(reader, principal, feed, false);
}

int redact_feed(struct event_reader *reader, const struct principal *principal, struct feed *feed)
{
    return read_feed(reader, principal, feed, true);
}
