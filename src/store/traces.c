#include "store/traces.h"

#include "base/wire.h"
#include "chat/accounts/all_accounts.h"

static const char row_name[] = "erased";

struct erased {
    uint64_t end;
    struct slice ids;
};

/* ---- reading ---- */

/* Returns 0, ERR_NOT_FOUND or ERR_DATA. After an error, the list is empty. */
static int get_erased(const struct event_store *store, MDB_txn *txn, struct erased *erased)
{
    MDB_val key = val_of(row_name, strlen(row_name));
    MDB_val data;
    *erased = (struct erased){.end = 0};
    int rv = mdb_get(txn, store->meta, &key, &data);
    if (rv == MDB_NOTFOUND) return ERR_NOT_FOUND;
    if (rv != 0 || data.mv_size % sizeof(struct sender_id) != 8 + 4) return ERR_DATA;
    struct slice value = slice_make(data.mv_data, data.mv_size - 4);
    if (little_load_u32(value.at + value.len) != crc32c(value)) return ERR_DATA;
    erased->ids = slice_skip(value, 8);
    if (erased->ids.len > 0) erased->end = little_load(value.at, 8);
    return 0;
}

int traces_end(const struct event_store *store, MDB_txn *txn, uint64_t *end)
{
    struct erased erased;
    int rv = get_erased(store, txn, &erased);
    *end = erased.end;
    return rv == ERR_NOT_FOUND ? 0 : rv;
}

/* Returns false for a kind that leaves no trace. */
static bool find_owner(struct sender_id *owner, const struct event *event)
{
    struct slice body = event->body;
    switch ((int)event->kind) {
    case EVENT_SCHEDULE_DONE:
    case EVENT_SCHEDULE_ENDED:
    case EVENT_NAMED_TOKEN_MADE:
    case EVENT_PUSH_SUBSCRIBED: *owner = event->account; return true;
    case EVENT_LATER_SET: *owner = event->sender_id; return true;
    case EVENT_LATER_HELD:
    case EVENT_LATER_DUE: return slice_to_bytes(slice_cut(&body, ' '), owner, sizeof *owner);
    default: return false;
    }
}

bool traces_include(const struct event_store *store, MDB_txn *txn, const struct event *event)
{
    struct sender_id owner;
    struct erased erased;
    if (event->is_erased || !is_erasable(event) || !find_owner(&owner, event)) return false;
    if (get_erased(store, txn, &erased) != 0 || event->number >= erased.end) return false;
    for (size_t at = 0; at < erased.ids.len; at += sizeof owner)
        if (memcmp(erased.ids.at + at, owner.bytes, sizeof owner) == 0) return true;
    return false;
}

/* ---- writing ---- */

bool traces_are_stale(const struct event_store *store, MDB_txn *txn, const struct event *event)
{
    struct erased erased;
    if (event->version < FORMAT_ERASED_TRACES) return false;
    return event->kind == EVENT_ACCOUNT_ERASED || get_erased(store, txn, &erased) != 0;
}

int traces_put(const struct event_store *store, MDB_txn *txn, const struct accounts *accounts,
               uint64_t number, bool *needs_wipe)
{
    LOCAL_BUF(value, SIZE_MAX / 2);
    wire_put_u64(&value, number);
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *account = accounts_at(accounts, i);
        if (!account->is_erased) continue;
        buf_append(&value, &account->id, sizeof account->id);
        *needs_wipe = true;
    }
    wire_put_u32(&value, crc32c(buf_slice(&value)));
    return meta_put(store, txn, row_name, value.at, value.len);
}

int traces_drop(const struct event_store *store, MDB_txn *txn)
{
    MDB_val key = val_of(row_name, strlen(row_name));
    int rv = mdb_del(txn, store->meta, &key, NULL);
    return rv == MDB_NOTFOUND ? 0 : rv;
}
