/* What the files of the event store share: tables, the format of their rows, and LMDB's errors.
 *
 *   event_store.c   opens and appends
 *   event_reader.c  reads
 *   load_chat.c     loads the chat's state at the start
 *   log_mark.c      records how far raft's log is, between commits
 *   create.c        creates the file
 *   verify.c        checks everything
 *   rebuild.c       makes the derived tables again
 *   flaws.c         lists damaged events
 *   mend.c          looks for them, and replaces them
 *   placeholder.c   makes what stands for a damaged message
 *   renew.c         replaces a file that has bad pages
 *   rows.c          writes the derived tables
 *   spare.c         keeps second copies of events
 *   traces.c        finds what erased people have left in the history
 *   wipe.c          erases texts that are gone, and overwrites what is left of erased ones
 *
 * Only these files include this header.
 */
#pragma once
#include <assert.h>
#include <errno.h>
#include <pthread.h>

#include <lmdb.h>

#include "base/checksum.h"
#include "base/little_endian.h"
#include "chat/messages/changes.h"
#include "chat/rooms/room.h"
#include "store/mend.h"
#include "store/read_all.h"

enum {
    ROOM_VALUE = 48, /* seq 8, last number 8, at_ms 8, sender id 16, run 4, CRC 4; then its state */
    ROOM_VALUE_MAX = ROOM_VALUE + ROOM_STATE_MAX,
    LAST_VALUE = 52,    /* number 8, index 8, raft durable 8, at_ms 8, digest 16, CRC 4 */
    REMOVED_VALUE = 28, /* removed 8, its index 8, wiped 8, CRC 4 */
    STREAM_KEY_MAX = ROOM_MAX + 1 + 8
};

static_assert(sizeof(size_t) == sizeof(uint64_t), "MDB_INTEGERKEY needs a size_t");
static_assert(STREAM_KEY_MAX <= 511, "LMDB's longest key");

enum { FLAW_MET = MDB_KEYEXIST - 1 }; /* ERR_UNREADABLE among LMDB's codes */

struct event_reader {
    struct event_store *store;
    MDB_txn *txn;
    bool open;       /* between begin and end */
    uint64_t number; /* of the last event at event_reader_begin */
};

struct flaws {
    pthread_mutex_t mutex;
    size_t count;
    struct flaw all[FLAWS_MAX];
};

/* A round of event_store_patrol, in event numbers. */
struct patrol {
    uint64_t done; /* the last event that is checked */
    uint64_t due;  /* the last that should be; later calls catch up with it */
    uint64_t step; /* what each call adds to `due` */
    uint64_t end;  /* fixed, because the history keeps growing */
};

/* The state in which event_store_patrol tracks the last event's number. */
struct quiet {
    uint64_t seen;     /* at its last call */
    uint64_t repeated; /* the last two commits both have the events up to here */
};

struct event_store {
    MDB_env *env;
    char dir[512];
    MDB_dbi events, streams, commands, rooms, meta;
    struct event_meta marks; /* those of the last commit */
    bool read_only, is_unchecked, may_heal;
    bool is_renewal; /* renew.c fills it: events may be missing, and a rebuild follows */
    struct flaws *flaws;
    struct patrol patrol;
    struct quiet quiet;
    bool (*has_other_voters)(void *owner); /* this and the next: see struct event_store_options */
    uint64_t spare_events;
    uint64_t map_spare;   /* bytes that a growing map has free for a transaction; 0 = fixed size */
    bool is_map_full;     /* the last write transaction failed for this reason */
    bool copies_on_write; /* btrfs: overwriting needs free space, too */
    void (*on_damage)(void *owner, const char *what);
    void (*on_newer)(uint64_t number);
    void *damage_owner;
};

/* LMDB takes its keys and values without const and does not write into them. */
static inline MDB_val val_of(const void *at, size_t size)
{
    union {
        const void *read;
        void *written;
    } pointer = {.read = at};
    return (MDB_val){.mv_data = pointer.written, .mv_size = size};
}

static inline struct slice slice_of_val(const MDB_val *val)
{
    return slice_make(val->mv_data, val->mv_size);
}

static inline size_t stream_key(char out[STREAM_KEY_MAX], struct slice room, uint64_t seq)
{
    assert(room.len <= ROOM_MAX);
    memcpy(out, room.at, room.len);
    out[room.len] = '\0'; /* names have no zero byte, so the keys of a room stay together */
    for (size_t i = 0; i < 8; i++)
        out[room.len + 1 + i] = (char)(unsigned char)(seq >> (56 - 8 * i));
    return room.len + 1 + 8;
}

static inline uint64_t stream_key_seq(const MDB_val *key)
{
    const unsigned char *at = (const unsigned char *)key->mv_data + key->mv_size - 8;
    uint64_t seq = 0;
    for (size_t i = 0; i < 8; i++)
        seq = seq << 8 | at[i];
    return seq;
}

static inline int code_of(int rv)
{
    switch (rv) {
    case 0: return 0;
    case MDB_MAP_FULL:
    case ENOSPC:
    case EDQUOT: return ERR_FULL;
    case MDB_NOTFOUND: return ERR_NOT_FOUND;
    case FLAW_MET: return ERR_UNREADABLE;
    case MDB_READERS_FULL: return ERR_BUSY;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_BAD_TXN: /* a bad page in the table of tables */
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE:
    case MDB_BAD_VALSIZE: return ERR_DATA;
    default: return ERR_IO;
    }
}

static inline int fail(struct errmsg *errmsg, int rv, const char *what)
{
    const char *why = mdb_strerror(rv);
    if (rv == EIO) why = "the disk failed (Input/output error)";
    if (rv == FLAW_MET) why = "an event is damaged";
    if (rv == MDB_PANIC) why = "the disk was full or failed in an earlier commit: restart";
    errmsg_set(errmsg, "event store: %s: %s", what, why);
    return code_of(rv);
}

/* Like fail, for a write. Notes a full map for event_store_must_retry. */
static inline int fail_write(struct event_store *store, struct errmsg *errmsg, int rv,
                             const char *what)
{
    store->is_map_full = rv == MDB_MAP_FULL;
    return fail(errmsg, rv, what);
}

static inline int damaged(struct errmsg *errmsg, const char *what)
{
    return errmsg_fail(errmsg, ERR_DATA, "event store is damaged: %s", what);
}

/* In event_store.c. Begins a write transaction. Returns 0 or an ERR_ code. */
int event_store_begin(struct event_store *store, MDB_txn **txn, struct errmsg *errmsg);
/* Did the last transaction fail because a map that can grow was full? The next one then gets twice
 * the room. */
bool event_store_must_retry(struct event_store *store);
/* Commits `txn`, which has written about `bytes` bytes, or aborts it. Returns 0
 * or an ERR_ code. */
int event_store_commit(struct event_store *store, MDB_txn *txn, uint64_t bytes,
                       struct errmsg *errmsg);
/* The same if `rv`, LMDB's code for the writes of `txn`, is 0. Otherwise aborts, and reports that
 * `what` has failed. */
int event_store_finish(struct event_store *store, MDB_txn *txn, int rv, const char *what,
                       uint64_t bytes, struct errmsg *errmsg);
/* Both return 0 or an ERR_ code. `bytes` may be NULL. event_get is in flaws.c. */
int marks_read(const struct event_store *store, MDB_txn *txn, struct event_meta *marks);
int event_get(const struct event_store *store, MDB_txn *txn, uint64_t number, struct event *event,
              struct slice *bytes);

/* In flaws.c. Decodes a value of `events`, and lists a flaw. Returns 0 or an ERR_ code. */
int event_of_value(const struct event_store *store, MDB_txn *txn, uint64_t number,
                   struct slice value, struct event *event);
/* Updates a listed flaw by the present state of its event. */
void flaw_review(const struct event_store *store, uint64_t number, bool needs_copy);
/* In placeholder.c. Returns 0, ERR_DATA, or ERR_UNREADABLE if the event is not a message. */
int placeholder_make(const struct event_store *store, MDB_txn *txn, uint64_t number,
                     struct event *message);
/* The placeholders right after a replaced one may have guessed a time before its true one. Raises
 * those times. Returns LMDB's code. */
int placeholders_follow(const struct event_store *store, MDB_txn *txn, const struct event *copy);
/* In event_reader.c. Reads an event and its rows, only to find damage. */
void event_reader_check(struct event_reader *reader, uint64_t number);

/* Reports ERR_DATA to the store's owner, before the caller gets it. Returns `rv`. */
static inline int report_damage(const struct event_store *store, int rv, const char *what)
{
    if (rv == ERR_DATA && store->on_damage != NULL) store->on_damage(store->damage_owner, what);
    return rv;
}

/* ---- rows ---- */

/* In rows.c. Returns 0 or an ERR_ code. */
int room_get(const struct event_store *store, MDB_txn *txn, struct slice name,
             struct chat_room *room);
/* Returns the number of a room's message, or 0 if its row is missing or damaged. */
uint64_t stream_row_read(const struct event_store *store, MDB_txn *txn, struct slice room,
                         uint64_t seq, struct changes *changes);
/* A row has a copy of its message's newest edit, but no checksum. Returns true if `event` is that
 * edit, and the copy differs from it. */
bool stream_row_differs(const struct changes *changes, const struct event *event);

static inline int meta_put(const struct event_store *store, MDB_txn *txn, const char *name,
                           const void *value, size_t size)
{
    MDB_val key = val_of(name, strlen(name));
    MDB_val data = val_of(value, size);
    return mdb_put(txn, store->meta, &key, &data, 0);
}

/* Finds a value in meta. Returns ERR_DATA if it has another size. */
static inline int meta_get(const struct event_store *store, MDB_txn *txn, const char *name,
                           size_t size, const char **value)
{
    MDB_val key = val_of(name, strlen(name));
    MDB_val data;
    int rv = mdb_get(txn, store->meta, &key, &data);
    if (rv != 0) return code_of(rv);
    if (data.mv_size != size || data.mv_data == NULL) return ERR_DATA;
    *value = data.mv_data;
    return 0;
}

/* Sets the version of the derived tables. */
static inline int derived_put(const struct event_store *store, MDB_txn *txn, uint32_t version)
{
    char value[4];
    little_store(value, version, sizeof value);
    return meta_put(store, txn, "derived", value, sizeof value);
}

static inline int last_put(const struct event_store *store, MDB_txn *txn,
                           const struct event_meta *marks)
{
    char value[LAST_VALUE];
    little_store(value, marks->number, 8);
    little_store(value + 8, marks->index, 8);
    little_store(value + 16, marks->raft_durable, 8);
    little_store(value + 24, (uint64_t)marks->at_ms, 8);
    memcpy(value + 32, marks->digest.bytes, 16);
    little_store(value + 48, crc32c(slice_make(value, 48)), 4);
    return meta_put(store, txn, "last", value, sizeof value);
}

static inline int removed_put(const struct event_store *store, MDB_txn *txn,
                              const struct event_meta *marks)
{
    char value[REMOVED_VALUE];
    little_store(value, marks->removed, 8);
    little_store(value + 8, marks->removed_index, 8);
    little_store(value + 16, marks->wiped, 8);
    little_store(value + 24, crc32c(slice_make(value, 24)), 4);
    return meta_put(store, txn, "removed", value, sizeof value);
}

/* Confirms the mark `wiped`. Releases up to 0.3.0 set that mark after a wipe that can miss texts or
 * names of files, but they do not write this row: 0.3.0 writes "overwritten". If the wipe learns to
 * erase more, rename the row. The name must sort before the rows of fill_buffers in wipe.c. */
static inline int overwritten_put(const struct event_store *store, MDB_txn *txn, uint64_t wiped)
{
    char value[8];
    little_store(value, wiped, sizeof value);
    return meta_put(store, txn, "overwritten 2", value, sizeof value);
}

/* The number in a value of `streams` or `commands`. */
static inline int number_of(const MDB_val *data, uint64_t *number)
{
    if (data->mv_size < 8) return ERR_DATA;
    *number = little_load(data->mv_data, 8);
    return 0;
}

/* Covers everything except the checksum itself. */
static inline uint32_t room_checksum(struct slice name, struct slice value)
{
    uint32_t sum = crc32c_more(crc32c(name), slice_first(value, ROOM_VALUE - 4));
    return value.len == ROOM_VALUE ? sum : crc32c_more(sum, slice_skip(value, ROOM_VALUE));
}

/* The room's state (chat/rooms/room.h) in a value of `rooms`. */
static inline struct slice room_row_state(struct slice value)
{
    return slice_skip(value, ROOM_VALUE);
}

static inline int room_decode(struct chat_room *room, struct slice name, struct slice value)
{
    if (name.len == 0 || name.len > ROOM_MAX) return ERR_DATA;
    if (value.len < ROOM_VALUE || value.len > ROOM_VALUE_MAX) return ERR_DATA;
    if (little_load_u32(value.at + ROOM_VALUE - 4) != room_checksum(name, value)) return ERR_DATA;
    *room = (struct chat_room){.name_len = (uint8_t)name.len,
                               .seq = little_load(value.at, 8),
                               .last_number = little_load(value.at + 8, 8),
                               .last_at_ms = (int64_t)little_load(value.at + 16, 8),
                               .run = little_load_u32(value.at + 40)};
    memcpy(room->name, name.at, name.len);
    memcpy(room->last_sender_id.bytes, value.at + 24, 16);
    return 0;
}

/* A store before format 3 lacks this table, so the first event about an account creates it:
 * `flags` is MDB_CREATE or 0. Returns LMDB's code. Not for the readers of other threads. */
static inline int accounts_table_open(MDB_txn *txn, unsigned flags, MDB_dbi *table)
{
    return mdb_dbi_open(txn, "accounts", flags, table);
}

/* In rows.c. Reads all accounts into a table (chat/accounts/accounts.h). Returns 0 or an ERR_ code.
 */
int accounts_table_read(MDB_txn *txn, struct accounts **accounts);

/* These are in rows.c, too. The first returns 0 or ERR_DATA. */
int deletions_get(const struct event_store *store, MDB_txn *txn, struct deletions *deletions);
/* Finds the last settings_shared; 0 = none. Returns 0 or ERR_DATA. */
int settings_number_get(const struct event_store *store, MDB_txn *txn, uint64_t *number);
/* Finds the list of times.h. Returns 0, or ERR_DATA and an empty list. */
int set_backs_get(const struct event_store *store, MDB_txn *txn, struct slice *list);
/* Has a cut deleted the body of this event? It may be erased already. */
bool event_is_hidden(const struct event_store *store, MDB_txn *txn, const struct event *event);
/* Erases the body of such an event, or of a trace (traces.h). Returns LMDB's code. */
int event_erase_hidden(const struct event_store *store, MDB_txn *txn, const struct event *event);

/* ---- second copies of events, spare.c ---- */

/* Like accounts_table_open. */
static inline int spare_table_open(MDB_txn *txn, unsigned flags, MDB_dbi *table)
{
    return mdb_dbi_open(txn, "spare", MDB_INTEGERKEY | flags, table);
}

/* Returns false if the event has no sound copy. */
bool spare_get(MDB_txn *txn, uint64_t number, struct event *event);
/* Has a sound event a copy with other bytes, or is the copy's page bad? */
bool spare_differs(const struct event_store *store, MDB_txn *txn, uint64_t number);

/* The rest return LMDB's code. This one replaces a stored event, and its copy if it has one. */
int event_replace(const struct event_store *store, MDB_txn *txn, size_t number, struct slice bytes);
/* Brings the copies up to date in a transaction that has appended the events up to `last`. */
int spare_follow(const struct event_store *store, MDB_txn *txn, uint64_t last);
/* Copies those events of `from` to `to` that need a copy in a history that ends at `last`. */
int spare_add(const struct event_store *store, MDB_txn *txn, uint64_t from, uint64_t to,
              uint64_t last);
int spare_empty(MDB_txn *txn, bool *had_copies);

/* ---- reading all events, verify.c ---- */

struct event_walk {
    struct event_store *store;
    MDB_txn *txn;
    struct chat *chat; /* empty at first; checks each event and adds it */
    /* Called for each event after it was checked. Returns 0 to continue. May be NULL. */
    int (*on_event)(void *owner, const struct event *event, struct errmsg *errmsg);
    void *owner;
    event_store_progress_fn on_progress; /* may be NULL */
    void *progress_owner;
    struct event_store_damage *damage;
};

/* Checks all events and the marks. Returns 0, ERR_IO, what on_event returned, or ERR_DATA with the
 * number of the first damaged event in `damage`. */
int event_walk(struct event_walk *walk, struct errmsg *errmsg);

/* In create.c. Creates the file without tables if it is missing, durably. Returns 0 or an ERR_
 * code. */
int event_store_create(const char *dir, struct errmsg *errmsg);
/* In log_mark.c. Raises marks.raft_durable to the value in its file. */
void log_mark_load(struct event_store *store);
/* Removes that file, durably. Returns 0 or an ERR_ code. */
int log_mark_remove(const struct event_store *store, struct errmsg *errmsg);
