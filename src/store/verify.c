/* Checks the whole store. The events are read in order and added to a chat, which checks numbers,
 * seqs, times, headings and digests. Each event is also searched in the derived tables. All their
 * keys differ. So if every event has its row, and a table has as many rows as there are events,
 * the table is correct.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "chat/accounts/all_accounts.h"
#include "chat/messages/changes.h"
#include "store/event_store_internal.h"
#include "store/times.h"
#include "store/traces.h"

enum { PROGRESS_EVERY = 8192 };

/* ---- the events ---- */

static int bad_event(struct event_store_damage *damage, uint64_t number, struct errmsg *errmsg,
                     const char *why)
{
    *damage = (struct event_store_damage){.number = number};
    return errmsg_fail(errmsg, ERR_DATA, "event %" PRIu64 ": %s", number, why);
}

static int check_event(struct event_walk *walk, const MDB_val *key, const MDB_val *data,
                       struct errmsg *errmsg)
{
    uint64_t number = walk->chat->number + 1;
    struct event event;
    struct errmsg why;
    size_t found;
    if (key->mv_size != sizeof found)
        return bad_event(walk->damage, number, errmsg, "its key is invalid");
    memcpy(&found, key->mv_data, sizeof found);
    if (found != number) return bad_event(walk->damage, number, errmsg, "it is missing");
    int rv = event_decode(&event, slice_of_val(data), &why);
    if (rv != 0 || event.is_unreadable) /* lists the flaw */
        (void)event_of_value(walk->store, walk->txn, number, slice_of_val(data), &event);
    if (rv == ERR_TOO_LARGE)
        return errmsg_fail(errmsg, rv, "event %" PRIu64 " " MADE_BY_NEWER_RELEASE, number);
    if (rv != 0 || chat_take(walk->chat, &event, &why) != 0)
        return bad_event(walk->damage, number, errmsg, why.text);
    return walk->on_event == NULL ? 0 : walk->on_event(walk->owner, &event, errmsg);
}

static int check_marks(const struct event_walk *walk, struct errmsg *errmsg)
{
    const struct event_meta *marks = &walk->store->marks;
    const struct chat *chat = walk->chat;
    const char *wrong = NULL;
    if (chat->number < marks->number)
        return bad_event(walk->damage, chat->number + 1, errmsg, "it is missing");
    if (chat->number > marks->number)
        return bad_event(walk->damage, marks->number + 1, errmsg, "the marks do not know it");
    if (memcmp(&chat->digest, &marks->digest, sizeof chat->digest) != 0)
        wrong = "the marks give another digest";
    else if (chat->at_ms != marks->at_ms)
        wrong = "the marks give another time";
    return wrong == NULL ? 0 : bad_event(walk->damage, chat->number, errmsg, wrong);
}

int event_walk(struct event_walk *walk, struct errmsg *errmsg)
{
    MDB_cursor *cursor = NULL;
    MDB_val key;
    MDB_val data;
    *walk->damage = (struct event_store_damage){.number = 0};
    int rv = mdb_cursor_open(walk->txn, walk->store->events, &cursor);
    if (rv != 0) return fail(errmsg, rv, "events");
    int code = 0;
    rv = mdb_cursor_get(cursor, &key, &data, MDB_FIRST);
    while (rv == 0 && code == 0) {
        code = check_event(walk, &key, &data, errmsg);
        uint64_t number = walk->chat->number;
        if (walk->on_progress != NULL && number % PROGRESS_EVERY == 0)
            walk->on_progress(walk->progress_owner, number, walk->store->marks.number);
        if (code == 0) rv = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    if (code != 0) return code;
    if (rv != MDB_NOTFOUND) {
        walk->damage->number = walk->chat->number + 1;
        return fail(errmsg, rv, "events");
    }
    return check_marks(walk, errmsg);
}

/* ---- the derived tables ---- */

struct verify {
    struct event_walk walk;
    struct event_store_damage *damage;
    struct errmsg *errmsg;
    MDB_dbi table; /* the one that is being checked */
    const char *name;
    uint64_t rows;
    uint64_t messages;   /* events of this kind */
    bool is_wiped;       /* there was a cut, and a wipe has followed the last one */
    uint64_t traces_end; /* see traces.h */
};

__attribute__((format(printf, 3, 4))) static int bad_row(struct verify *verify, uint64_t number,
                                                         const char *format, ...)
{
    char what[200 + ROOM_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    *verify->damage = (struct event_store_damage){.number = number, .is_derived = true};
    return errmsg_fail(verify->errmsg, ERR_DATA, "table %s %s", verify->name, what);
}

static void turn_to(struct verify *verify, MDB_dbi table, const char *name)
{
    verify->table = table;
    verify->name = name;
}

/* `changes` is set to those of the event, if the table has them. */
static int look_for(struct verify *verify, struct slice at, uint64_t number,
                    struct changes *changes)
{
    uint64_t found = 0;
    MDB_val key = val_of(at.at, at.len);
    MDB_val data;
    int rv = mdb_get(verify->walk.txn, verify->table, &key, &data);
    if (rv == MDB_NOTFOUND) return bad_row(verify, number, "lacks event %" PRIu64, number);
    if (rv != 0) return fail(verify->errmsg, rv, verify->name);
    bool is_same = number_of(&data, &found) == 0 && found == number;
    if (is_same && !changes_read(changes, slice_skip(slice_of_val(&data), 8)))
        return bad_row(verify, number, "has damaged changes of event %" PRIu64, number);
    if (is_same) return 0;
    return bad_row(verify, number, "has %" PRIu64 " where event %" PRIu64 " belongs", found,
                   number);
}

/* The event that removed a message has the message's digest, which nobody can compute any more if
 * the message is of version 1. */
static int check_removed(struct verify *verify, const struct event *event)
{
    struct event removed;
    struct digest digest;
    if (event_get(verify->walk.store, verify->walk.txn, event->about, &removed, NULL) != 0)
        return bad_event(verify->damage, event->about, verify->errmsg, "it cannot be read");
    if (!removed.is_erased)
        return bad_event(verify->damage, event->about, verify->errmsg,
                         "it was removed, but its text is still there");
    bool is_same = slice_to_bytes(event->body, digest.bytes, sizeof digest.bytes) &&
                   digests_agree(&digest, &removed.digest);
    return is_same ? 0
                   : bad_event(verify->damage, event->about, verify->errmsg,
                               "its digest is not the one that it had when it was removed");
}

/* A first message lists each reply until that is removed, or the first message is gone. */
static int check_listed(struct verify *verify, const struct event *reply, bool is_removed)
{
    const struct event_walk *walk = &verify->walk;
    char stream[STREAM_KEY_MAX];
    struct event first;
    struct slice bytes;
    struct changes changes = {.replies_count = 0};
    if (event_get(walk->store, walk->txn, reply->thread, &first, &bytes) != 0 ||
        !is_message(&first) || first.thread != 0 || !slice_equal(first.room, reply->room))
        return bad_event(verify->damage, reply->number, verify->errmsg,
                         "its thread does not begin with a message of its room");
    if (event_is_hidden(walk->store, walk->txn, &first)) return 0;
    struct slice key = slice_make(stream, stream_key(stream, first.room, first.seq));
    int rv = look_for(verify, key, first.number, &changes);
    bool is_listed = changes_replies_before(&changes, reply->number + 1) >
                     changes_replies_before(&changes, reply->number);
    if (rv != 0 || is_listed != is_removed) return rv;
    return bad_row(verify, first.number, "has other replies to event %" PRIu64, first.number);
}

static int look_for_both(void *owner, const struct event *event, struct errmsg *errmsg)
{
    struct verify *verify = owner;
    char stream[STREAM_KEY_MAX];
    struct slice key = slice_make(stream, stream_key(stream, event->room, event->seq));
    (void)errmsg;
    turn_to(verify, verify->walk.store->streams, "streams");
    int rv = 0;
    struct changes changes = {.is_removed = false};
    if (is_message(event) || is_change(event))
        rv = look_for(verify, key, is_message(event) ? event->number : event->about, &changes);
    if (rv == 0 && stream_row_differs(&changes, event))
        rv = bad_row(verify, event->about, "has another edit of event %" PRIu64, event->about);
    /* The digest of a message of version 1 covers its text, which only a removal may erase. */
    if (rv == 0 && event->is_erased && event->is_plain && !changes.is_removed &&
        !event_is_hidden(verify->walk.store, verify->walk.txn, event))
        rv = bad_event(verify->damage, event->number, verify->errmsg,
                       "its text is missing, but nobody has removed it");
    if (rv == 0 && event_has_content(event) && verify->is_wiped &&
        event_is_hidden(verify->walk.store, verify->walk.txn, event))
        rv = bad_event(verify->damage, event->number, verify->errmsg,
                       event->body.len > 0 ? "it was deleted, but its text is still there"
                                           : "it was deleted, but its files are still listed");
    if (rv == 0 && verify->traces_end <= verify->walk.store->marks.wiped &&
        traces_include(verify->walk.store, verify->walk.txn, event))
        rv = bad_event(verify->damage, event->number, verify->errmsg,
                       "its owner was erased, but its text is still there");
    if (is_message(event)) verify->messages++;
    if (rv == 0 && is_message(event) && event->thread != 0)
        rv = check_listed(verify, event, changes.is_removed);
    if (rv == 0 && event->kind == EVENT_MESSAGE_REMOVED) rv = check_removed(verify, event);
    if (rv != 0) return rv;
    turn_to(verify, verify->walk.store->commands, "commands");
    return look_for(verify, slice_make(event->id.bytes, sizeof event->id.bytes), event->number,
                    &changes);
}

typedef int (*row_fn)(struct verify *verify, struct slice key, const MDB_val *data);

static int each_row(struct verify *verify, row_fn on_row)
{
    MDB_cursor *cursor = NULL;
    MDB_val key;
    MDB_val data;
    verify->rows = 0;
    int rv = mdb_cursor_open(verify->walk.txn, verify->table, &cursor);
    if (rv != 0) return fail(verify->errmsg, rv, verify->name);
    int code = 0;
    rv = mdb_cursor_get(cursor, &key, &data, MDB_FIRST);
    for (; rv == 0 && code == 0; verify->rows++) {
        if (on_row != NULL) code = on_row(verify, slice_of_val(&key), &data);
        if (code == 0) rv = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
    }
    mdb_cursor_close(cursor);
    if (code != 0) return code;
    return rv == MDB_NOTFOUND ? 0 : fail(verify->errmsg, rv, verify->name);
}

/* Has the event with the row's number this key? */
static int is_own_row(struct verify *verify, struct slice key, const MDB_val *data)
{
    struct event event;
    char stream[STREAM_KEY_MAX];
    uint64_t number = 0;
    if (number_of(data, &number) != 0 || number == 0 || number > verify->walk.chat->number)
        return bad_row(verify, 0, "has a row for event %" PRIu64 ", which is not there", number);
    if (event_get(verify->walk.store, verify->walk.txn, number, &event, NULL) != 0)
        return bad_event(verify->damage, number, verify->errmsg, "it cannot be read");
    struct slice own = slice_make(event.id.bytes, sizeof event.id.bytes);
    if (verify->table == verify->walk.store->streams)
        own = slice_make(stream, stream_key(stream, event.room, event.seq));
    if (slice_equal(key, own)) return 0;
    return bad_row(verify, number, "has event %" PRIu64 " in another place too", number);
}

static int check_rows(struct verify *verify, MDB_dbi table, const char *name)
{
    turn_to(verify, table, name);
    int rv = each_row(verify, NULL);
    uint64_t expected =
        table == verify->walk.store->streams ? verify->messages : verify->walk.chat->number;
    if (rv != 0 || verify->rows == expected) return rv;
    rv = each_row(verify, is_own_row);
    if (rv != 0) return rv;
    return bad_row(verify, 0, "has %" PRIu64 " rows", verify->rows);
}

static int is_own_room(struct verify *verify, struct slice name, const MDB_val *data)
{
    struct chat_room room;
    const struct chat_room *own = chat_find_room(verify->walk.chat, name);
    int len = (int)(name.len <= ROOM_MAX ? name.len : ROOM_MAX);
    if (own == NULL) return bad_row(verify, 0, "has room %.*s, of no event", len, name.at);
    if (room_decode(&room, name, slice_of_val(data)) != 0)
        return bad_row(verify, own->last_number, "has a bad checksum at room %.*s", len, name.at);
    bool is_same =
        slice_equal(room_row_state(slice_of_val(data)), shared_slice_or_empty(own->state)) &&
        room.seq == own->seq && room.last_number == own->last_number &&
        room.last_at_ms == own->last_at_ms && room.run == own->run &&
        memcmp(&room.last_sender_id, &own->last_sender_id, sizeof room.last_sender_id) == 0;
    if (is_same) return 0;
    return bad_row(verify, own->last_number, "does not have event %" PRIu64 " as the last of %.*s",
                   own->last_number, len, name.at);
}

static int check_rooms(struct verify *verify)
{
    turn_to(verify, verify->walk.store->rooms, "rooms");
    int rv = each_row(verify, is_own_room);
    if (rv != 0 || verify->rows == verify->walk.chat->rooms_count) return rv;
    for (const struct chat_room *room = verify->walk.chat->newest; room != NULL;
         room = room->older) {
        MDB_val key = val_of(room->name, room->name_len);
        MDB_val data;
        rv = mdb_get(verify->walk.txn, verify->table, &key, &data);
        if (rv == MDB_NOTFOUND)
            return bad_row(verify, room->last_number, "lacks room %.*s", (int)room->name_len,
                           room->name);
        if (rv != 0) return fail(verify->errmsg, rv, verify->name);
    }
    return bad_row(verify, 0, "has %" PRIu64 " rows", verify->rows);
}

static int is_own_copy(struct verify *verify, struct slice key, const MDB_val *data)
{
    struct event event;
    struct slice bytes;
    size_t number = 0;
    if (key.len == sizeof number) memcpy(&number, key.at, sizeof number);
    bool is_same = event_get(verify->walk.store, verify->walk.txn, number, &event, &bytes) == 0 &&
                   slice_equal(bytes, slice_of_val(data));
    return is_same ? 0 : bad_row(verify, 0, "has a wrong copy of event %zu", number);
}

static int check_copies(struct verify *verify)
{
    MDB_dbi table;
    int rv = spare_table_open(verify->walk.txn, 0, &table);
    if (rv != 0) return rv == MDB_NOTFOUND ? 0 : fail(verify->errmsg, rv, "spare");
    turn_to(verify, table, "spare");
    return each_row(verify, is_own_copy);
}

static bool has_account(const struct accounts *accounts, const struct account *account)
{
    const struct account *found = accounts_find(accounts, &account->id);
    if (found == NULL) return false;
    LOCAL_BUF(wanted, SIZE_MAX / 2);
    LOCAL_BUF(stored, SIZE_MAX / 2);
    account_encode(&wanted, account);
    account_encode(&stored, found);
    return slice_equal(buf_slice(&wanted), buf_slice(&stored));
}

static int check_accounts(struct verify *verify)
{
    const struct accounts *accounts = verify->walk.chat->accounts;
    struct accounts *stored = NULL;
    bool is_same = accounts_table_read(verify->walk.txn, &stored) == 0 &&
                   accounts_count(stored) == accounts_count(accounts);
    for (size_t i = 0; is_same && i < accounts_count(accounts); i++)
        is_same = has_account(stored, accounts_at(accounts, i));
    accounts_unref(stored);
    verify->name = "accounts";
    return is_same ? 0 : bad_row(verify, 0, "does not follow from the events");
}

static int check_meta(struct verify *verify, const struct deletions *stored)
{
    char wanted[DELETIONS_SIZE], found[DELETIONS_SIZE];
    deletions_encode(wanted, &verify->walk.chat->deletions);
    deletions_encode(found, stored);
    verify->name = "meta";
    uint64_t number;
    if (settings_number_get(verify->walk.store, verify->walk.txn, &number) != 0 ||
        number != verify->walk.chat->last_settings)
        return bad_row(verify, 0, "does not name the last shared settings");
    if (traces_end(verify->walk.store, verify->walk.txn, &number) != 0)
        return bad_row(verify, 0, "has a damaged list of erased accounts");
    struct slice set_backs;
    if (set_backs_get(verify->walk.store, verify->walk.txn, &set_backs) != 0 ||
        set_backs_total_ms(set_backs) != verify->walk.chat->set_back_ms)
        return bad_row(verify, 0, "does not list the corrections of the time");
    return memcmp(wanted, found, sizeof found) == 0
               ? 0
               : bad_row(verify, 0, "has a retention time or purges that no event has set");
}

int event_store_verify(struct event_store *store, event_store_progress_fn on_progress, void *owner,
                       struct event_store_damage *damage, struct errmsg *errmsg)
{
    static const struct chat_limits no_limits;
    struct chat chat;
    struct verify verify = {.damage = damage,
                            .errmsg = errmsg,
                            .walk = {.store = store,
                                     .chat = &chat,
                                     .on_event = look_for_both,
                                     .on_progress = on_progress,
                                     .progress_owner = owner,
                                     .damage = damage}};
    verify.walk.owner = &verify;
    int rv = mdb_txn_begin(store->env, NULL, MDB_RDONLY, &verify.walk.txn);
    if (rv != 0) return fail(errmsg, rv, "begin to read");
    chat_init(&chat, &no_limits);
    struct deletions deletions;
    if (deletions_get(store, verify.walk.txn, &deletions) != 0) deletions.last_cut = UINT64_MAX;
    verify.is_wiped = deletions.last_cut != 0 && deletions.last_cut <= store->marks.wiped;
    (void)traces_end(store, verify.walk.txn, &verify.traces_end); /* check_meta reports damage */
    rv = event_walk(&verify.walk, errmsg);
    if (rv == 0) rv = check_meta(&verify, &deletions);
    if (rv == 0) rv = check_rows(&verify, store->streams, "streams");
    if (rv == 0) rv = check_rows(&verify, store->commands, "commands");
    if (rv == 0) rv = check_rooms(&verify);
    if (rv == 0) rv = check_accounts(&verify);
    if (rv == 0) rv = check_copies(&verify);
    chat_close(&chat);
    mdb_txn_abort(verify.walk.txn);
    return rv;
}
