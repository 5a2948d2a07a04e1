#include "store/mend.h"

#include "base/clock.h"
#include "chat/changes.h"
#include "store/event_store_internal.h"

enum { PATROL_EVENTS = 1000, PATROL_MS = 3 };

/* ---- finding flaws ---- */

void event_store_patrol(struct event_store *store)
{
    struct event_reader *reader;
    if (!store->may_heal || event_reader_once(&reader, store, NULL) != 0) return;
    if (store->patrolled >= store->marks.number) store->patrolled = 0;
    uint64_t end = store->patrolled + PATROL_EVENTS, end_ms = clock_ms() + PATROL_MS;
    while (store->patrolled < end && store->patrolled < store->marks.number && clock_ms() < end_ms)
        event_reader_check(reader, ++store->patrolled);
    event_reader_close(reader);
}

void event_store_find_flaws(struct event_store *store)
{
    struct event event;
    MDB_txn *txn = NULL;
    if (mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn) != 0) return;
    for (uint64_t number = 1; number <= store->marks.number; number++)
        (void)event_get(store, txn, number, &event, NULL);
    mdb_txn_abort(txn);
}

/* ---- replacing them ---- */

/* Does the copy fit between its neighbours? They may be damaged, too, so its id must also match. */
static bool fits(const struct event_store *store, MDB_txn *txn, const struct event *copy)
{
    struct event before = {.number = 0}, after;
    uint64_t number = 0;
    MDB_val key = val_of(&copy->id, sizeof copy->id), data;
    if (mdb_get(txn, store->commands, &key, &data) != 0 || number_of(&data, &number) != 0 ||
        number != copy->number)
        return false;
    if (number > 1 && event_get(store, txn, number - 1, &before, NULL) != 0)
        before.digest = digest_unknown();
    if (!event_follows(copy, &before.digest)) return false;
    if (number == store->marks.number) return digests_agree(&copy->digest, &store->marks.digest);
    return event_get(store, txn, number + 1, &after, NULL) != 0 ||
           event_follows(&after, &copy->digest);
}

/* A purge misses a placeholder whose sender is unknown. */
static bool is_purged(const struct event_store *store, MDB_txn *txn, const struct event *message)
{
    struct event later;
    struct sender_id id;
    for (uint64_t number = message->number + 1; number <= store->marks.number; number++) {
        if (event_get(store, txn, number, &later, NULL) == 0 && later.kind == EVENT_PURGE_BEGAN &&
            slice_to_bytes(later.body, &id, sizeof id) && sender_id_equal(&id, &message->sender_id))
            return true;
    }
    return false;
}

/* Checks the copy, and sets `bytes` to what may be stored of it. */
static int take_copy(const struct event_store *store, MDB_txn *txn, const struct mending *mending,
                     struct shared **bytes)
{
    struct event copy;
    struct changes changes = {.is_removed = false};
    bool is_level = mending->source_last >= mending->flaw.last;
    if (event_decode(&copy, shared_slice(mending->copy), NULL) != 0 || copy.is_unreadable ||
        copy.number != mending->flaw.number || !fits(store, txn, &copy))
        return ERR_DENIED;
    if (is_message(&copy) || copy.kind == EVENT_MESSAGE_EDITED) {
        if (stream_row_read(store, txn, copy.room, copy.seq, &changes) == 0) return ERR_DATA;
    } else if (is_erasable(&copy) && !copy.is_erased && !is_level) {
        return ERR_BUSY;
    }
    bool is_gone = changes.is_removed || event_is_hidden(store, txn, &copy) ||
                   (mending->flaw.has_placeholder && !is_level && is_purged(store, txn, &copy));
    *bytes = is_gone ? event_erase(&copy) : shared_ref(mending->copy);
    return 0;
}

/* Returns LMDB's code. */
static int put_event(const struct event_store *store, MDB_txn *txn, const struct shared *bytes)
{
    struct event event;
    if (event_decode(&event, shared_slice(bytes), NULL) != 0) return MDB_CORRUPTED;
    MDB_val key = val_of(&event.number, sizeof event.number);
    MDB_val data = val_of(bytes->bytes, bytes->len);
    int rv = mdb_put(txn, store->events, &key, &data, 0);
    /* The wipe skips an erased edit, whose text may still be in its message's row. */
    bool is_hidden = rv == 0 && event_is_hidden(store, txn, &event);
    return is_hidden ? event_erase_hidden(store, txn, &event) : rv;
}

int event_store_mend(struct event_store *store, const struct mending *mending,
                     struct errmsg *errmsg)
{
    struct event old;
    struct shared *bytes = NULL;
    MDB_txn *txn = NULL;
    uint64_t number = mending->flaw.number;
    int rv = event_store_begin(store, &txn, errmsg);
    if (rv != 0) return rv;
    rv = event_get(store, txn, number, &old, NULL);
    bool has_placeholder = rv == 0 && old.is_unreadable;
    if (mending->copy != NULL && (rv == ERR_UNREADABLE || has_placeholder))
        rv = take_copy(store, txn, mending, &bytes);
    else if (rv == ERR_UNREADABLE)
        rv = placeholder_make(store, txn, number, &bytes);
    if (bytes == NULL) {
        mdb_txn_abort(txn);
        if (rv == ERR_DATA) (void)damaged(errmsg, "the rows of a damaged event cannot be read");
    } else {
        rv = put_event(store, txn, bytes);
        if (rv == 0 && has_placeholder) rv = derived_put(store, txn, 0);
        rv = event_store_finish(store, txn, rv, "replace an event", bytes->len, errmsg);
    }
    shared_unref(bytes);
    flaw_review(store, number, rv == ERR_UNREADABLE);
    if (rv == ERR_DATA && store->on_damage != NULL)
        store->on_damage(store->damage_owner, errmsg->text);
    return rv;
}

int event_store_salvage(struct event_store *store, struct errmsg *errmsg)
{
    struct mending mending = {.copy = NULL};
    event_store_find_flaws(store);
    for (;;) {
        mending.flaw = event_store_next_flaw(store, mending.flaw.number);
        if (mending.flaw.number == 0) return 0;
        int rv = event_store_mend(store, &mending, errmsg);
        if (rv != 0 && rv != ERR_UNREADABLE) return rv;
    }
}
