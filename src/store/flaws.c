/* Reads single events, and keeps the list of those that are flawed (mend.h). */
#include "base/clock.h"
#include "store/event_store_internal.h"

/* ---- the list of flaws ---- */

/* The caller holds the mutex. Returns flaws->count if the event is not listed. */
static size_t place_of(const struct flaws *flaws, uint64_t number)
{
    size_t place = 0;
    while (place < flaws->count && flaws->all[place].number != number)
        place++;
    return place;
}

/* Returns false if the list is full. */
static bool note(const struct event_store *store, MDB_txn *txn, struct flaw flaw)
{
    struct flaws *flaws = store->flaws;
    MDB_stat events;
    if (mdb_stat(txn, store->events, &events) != 0) return false;
    flaw.last = store->is_renewal ? store->marks.number : events.ms_entries;
    flaw.found_ms = clock_ms();
    pthread_mutex_lock(&flaws->mutex);
    size_t place = place_of(flaws, flaw.number);
    if (place < flaws->count) {
        flaws->all[place].has_placeholder = flaw.has_placeholder;
        flaws->all[place].is_erased = flaw.is_erased;
        memcpy(flaws->all[place].room, flaw.room, sizeof flaw.room);
    } else if (place < FLAWS_MAX) {
        flaws->all[flaws->count++] = flaw;
    }
    pthread_mutex_unlock(&flaws->mutex);
    return place < FLAWS_MAX;
}

void flaw_review(const struct event_store *store, uint64_t number, bool needs_copy)
{
    struct flaws *flaws = store->flaws;
    struct event event;
    MDB_txn *txn = NULL;
    if (mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn) != 0) return;
    bool is_sound = event_get(store, txn, number, &event, NULL) == 0 && !event.is_unreadable;
    mdb_txn_abort(txn);
    pthread_mutex_lock(&flaws->mutex);
    size_t place = place_of(flaws, number);
    if (needs_copy && place < flaws->count) flaws->all[place].needs_copy = true;
    if (is_sound && place < flaws->count) flaws->all[place] = flaws->all[--flaws->count];
    pthread_mutex_unlock(&flaws->mutex);
}

static size_t find(struct flaws *flaws, uint64_t after, bool wants_erased, struct flaw *first)
{
    size_t count = 0;
    *first = (struct flaw){.number = 0};
    pthread_mutex_lock(&flaws->mutex);
    for (const struct flaw *flaw = flaws->all; flaw < flaws->all + flaws->count; flaw++) {
        if (flaw->number <= after || (flaw->is_erased && !wants_erased)) continue;
        if (count++ == 0 || flaw->number < first->number) *first = *flaw;
    }
    pthread_mutex_unlock(&flaws->mutex);
    return count;
}

struct flaw event_store_next_flaw(const struct event_store *store, uint64_t after)
{
    struct flaw next;
    (void)find(store->flaws, after, true, &next);
    return next;
}

size_t event_store_flaws(const struct event_store *store, struct flaw *first)
{
    return find(store->flaws, 0, false, first);
}

/* ---- reading one event ---- */

int event_of_value(const struct event_store *store, MDB_txn *txn, uint64_t number,
                   struct slice value, struct event *event)
{
    int rv = event_decode(event, value, NULL);
    if (rv == ERR_TOO_LARGE) {
        if (store->on_newer != NULL) store->on_newer(number);
        return rv;
    }
    if (rv == 0) {
        if (event->number != number) return ERR_DATA;
        if (!event->is_unreadable) return 0;
        struct flaw flaw = {
            .number = number, .has_placeholder = true, .is_erased = event->is_erased};
        memcpy(flaw.room, event->room.at, slice_first(event->room, ROOM_MAX).len);
        (void)note(store, txn, flaw);
        return 0;
    }
    /* If the value's size is wrong, its page is broken, and a write would damage other rows. */
    bool is_flaw = store->may_heal && event_peek_has_end(value) && !event_is_intact(value);
    return is_flaw && note(store, txn, (struct flaw){.number = number}) ? ERR_UNREADABLE : ERR_DATA;
}

int event_get(const struct event_store *store, MDB_txn *txn, uint64_t number, struct event *event,
              struct slice *bytes)
{
    size_t wanted = number;
    MDB_val key = val_of(&wanted, sizeof wanted);
    MDB_val data;
    int rv = mdb_get(txn, store->events, &key, &data);
    if (rv == MDB_NOTFOUND && store->is_renewal && number > 0 && number <= store->marks.number)
        return note(store, txn, (struct flaw){.number = number}) ? ERR_UNREADABLE : ERR_DATA;
    if (rv != 0) return code_of(rv);
    if (bytes != NULL) *bytes = slice_of_val(&data);
    return event_of_value(store, txn, number, slice_of_val(&data), event);
}
