/* The event store: the history on this node's disk. Only src/store uses its library, LMDB.
 *
 *   events    number (u64, native order, MDB_INTEGERKEY) -> the event (chat/event.h)
 *   streams   room, zero byte, seq (u64 big-endian) -> number of the message (u64), then its
 *             changes (chat/messages/changes.h), if there are any
 *   commands  command id (16 bytes) -> number (u64)
 *   rooms     room -> seq, number, time, sender id and run of its last message, then its state
 *             (chat/rooms/room.h)
 *   accounts  account id (16 bytes) -> its state (chat/accounts/account.h); from data format 3 on
 *   spare     like `events`: second copies (spare.c); from data format 7 on, and may be missing
 *   meta      "format", "cluster", "last", "removed" and "overwritten 2" (the marks: struct
 *             event_meta), "derived" (version of streams, commands and rooms, which follow from
 *             the events; missing = 1), "deletions" (chat/messages/deletions.h, then a CRC-32C),
 *             "settings" (the number of the last settings_shared, then a CRC-32C),
 *             "set backs" (the list of times.h, then a CRC-32C; from data format 5 on),
 *             "erased" (the list of traces.h; from data format 6 on)
 *
 * The store has the events 1 to N without a gap. Only the store thread writes: event_store_append
 * commits the events of whole raft entries, with a sync. Any thread can read with its own reader.
 * Readers and the writer do not wait for each other. But LMDB cannot reuse old pages while a read
 * is open, so each ends within one turn of its loop.
 *
 * If an event removes a message, the store erases that message's body and those of its edits. Their
 * bytes stay in unused parts of the file until wipe.h overwrites them. Messages that a cut has
 * deleted (chat/messages/deletions.h) are erased only by that wipe. Until then, readers hide their
 * texts.
 *
 * The store does not decide anything. It rejects what does not fit: a gap in the numbers, the
 * directory of another cluster, or a newer format.
 */
#pragma once
#include "base/err.h"
#include "chat/rooms/room_access.h"

struct event_store;
struct event_reader;

enum { EVENT_STORE_FORMAT = 1, EVENT_STORE_DERIVED = 1 };

struct event_meta { /* the marks: how far the store is */
    uint32_t format;
    uint8_t cluster[16];   /* all zero = not bound yet */
    uint64_t number;       /* of the last event; 0 = none */
    uint64_t index;        /* of the last raft entry whose events are stored */
    uint64_t raft_durable; /* raft's log was on this node's disk up to this committed entry */
    int64_t at_ms;
    struct digest digest;
    /* Only event_store_meta sets these: */
    uint64_t removed;       /* number of the newest event that removed a message; 0 = none */
    uint64_t removed_index; /* raft's log may have the removed text in entries up to here */
    uint64_t wiped;         /* texts that events up to here removed are overwritten (wipe.h) */
};

struct event_store_options {
    const char *dir; /* created if it is missing, with mode 0700 */
    /* Address space, not disk. 0 = as much as an offline store needs, else STORE_MAP_DEFAULT. */
    uint64_t map_bytes;
    bool read_only; /* for commands on a stopped node's files; includes is_offline */
    /* For commands: no other process uses the store, and no reader is open during an append. LMDB
     * then needs no lock.mdb. */
    bool is_offline;
    /* For a node, which must not serve or spread damaged data. Called on the thread that finds
     * damage. If it returns, the caller gets ERR_DATA. event_store_open only returns that error. */
    void (*on_damage)(void *owner, const char *what);
    /* Called instead if LMDB crashes on the damage (fault.h). Must not return. NULL = on_damage. A
     * process can have one store with these functions. */
    void (*on_fault)(void *owner, const char *what);
    /* Called on any thread that reads an event of a newer release. Must not return. May be NULL. */
    void (*on_newer)(uint64_t number);
    void *damage_owner;
    /* For a node; gets damage_owner. While it returns false, appends keep second copies of events.
     * While it returns true, they drop them. NULL = they do neither. */
    bool (*has_other_voters)(void *owner);
    uint64_t spare_events; /* messages have copies among this many newest events; 0 = 100,000 */
    bool may_heal;     /* single damaged events are flaws (mend.h), and do not count as damage */
    bool is_unchecked; /* opens it also if the last event is damaged, for event_store_verify */
};

/* Returns 0, ERR_IO, ERR_FULL, ERR_TOO_LARGE if a newer release has written the store, or ERR_DATA
 * if the files are not an event store or are clearly damaged: the end of the file is missing, or
 * the marks do not fit the last event. */
int event_store_open(struct event_store **out, const struct event_store_options *options,
                     struct errmsg *errmsg);
/* Close all readers first. */
void event_store_close(struct event_store *store);

/* The marks of the last commit. For the store thread, or before the threads start. */
void event_store_meta(struct event_store *store, struct event_meta *meta);

/* Binds a new store to a cluster, durably. Returns ERR_DATA if it belongs to another one. */
int event_store_bind(struct event_store *store, const uint8_t cluster[16], struct errmsg *errmsg);

struct event_append {
    struct shared *const *events; /* encoded, numbers last + 1, last + 2, ... */
    size_t events_count;          /* 0 = only change the marks */
    uint64_t index; /* the last raft entry that they come from; all its events are included */
    uint64_t raft_durable;
};

/* For the store thread. Returns 0 once everything is on disk, or
 *
 *   ERR_IO     the disk failed, and the process must end
 *   ERR_FULL   the disk or the map is full; nothing was written
 *   ERR_DATA   the events do not continue the history, because a number, seq, time or digest is
 *              wrong; nothing was written
 *
 * Returns ERR_UNREADABLE, and writes nothing, if an event changes one that must be mended first.
 * Skips events that are stored already. If one differs from the stored one, that is ERR_DATA, too.
 * Marks never go back. */
int event_store_append(struct event_store *store, const struct event_append *append,
                       struct errmsg *errmsg);

/* For the store thread. Records raft_durable for the next start, durably but without a commit.
 * Returns false if that has failed. */
bool event_store_mark_log(const struct event_store *store, uint64_t raft_durable);

/* Gives the history to a new cluster, whose raft log begins anew (restore, import, recover): binds
 * the store to it and sets the raft marks to 0, durably. No other thread may use the store. */
int event_store_rebind(struct event_store *store, const uint8_t cluster[16], struct errmsg *errmsg);

struct event_store_damage {
    uint64_t number; /* of the first damaged event; 0 = no single event is damaged */
    bool is_derived; /* event_store_rebuild can repair it */
};

typedef void (*event_store_progress_fn)(void *owner, uint64_t number, uint64_t of);

/* Checks all events, and makes streams, commands and rooms again from them. If an event is
 * damaged, returns ERR_DATA and keeps the old tables. No other thread may use the store.
 * `on_progress` may be NULL. */
int event_store_rebuild(struct event_store *store, event_store_progress_fn on_progress, void *owner,
                        struct event_store_damage *damage, struct errmsg *errmsg);
/* Have the derived tables another version than EVENT_STORE_DERIVED, or did a rebuild not finish? */
bool event_store_must_rebuild(const struct event_store *store);

/* Reads and checks everything: events, derived tables and marks. Returns 0, ERR_IO, or ERR_DATA
 * for the first damage. Its memory use depends on the number of rooms, not of events. */
int event_store_verify(struct event_store *store, event_store_progress_fn on_progress, void *owner,
                       struct event_store_damage *damage, struct errmsg *errmsg);

/* Rebuilds the derived tables if only their rows are damaged. Returns ERR_DATA if anything else is,
 * or nothing. No other thread may use the store. */
int event_store_mend_tables(struct event_store *store, struct errmsg *errmsg);

/* The size of the file. */
uint64_t event_store_disk_bytes(struct event_store *store);

/* ---- reading, on any thread, each with its own reader ---- */

/* Returns ERR_BUSY if STORE_READERS_MAX are open. */
int event_reader_open(struct event_reader **out, struct event_store *store, struct errmsg *errmsg);
void event_reader_close(struct event_reader *reader);

/* Begins to read the store as it is now. Later changes are not visible until event_reader_end.
 * `meta` may be NULL. */
int event_reader_begin(struct event_reader *reader, struct event_meta *meta);
void event_reader_end(struct event_reader *reader);

/* Opens a reader and begins a read that lasts until event_reader_close. Sets NULL on an error. */
int event_reader_once(struct event_reader **out, struct event_store *store,
                      struct event_meta *meta);

/* Call these between event_reader_begin and event_reader_end. Slices and bytes that they return are
 * valid until event_reader_end. They return ERR_UNREADABLE for a flaw (mend.h), and ERR_DATA for
 * other damage. */

/* Gets one event; `bytes` is its encoded form. Returns false to get no more. */
typedef bool (*event_fn)(void *owner, const struct event *event, struct slice bytes);

/* Reads up to `limit` messages of a room before the seq `before_seq`, newest first. 0 = from the
 * newest on. This and the next two functions set event->changes. */
int event_reader_before(struct event_reader *reader, const struct room_access *room,
                        uint64_t before_seq, size_t limit, event_fn on_event, void *owner);
/* Reads up to `limit` messages of a room after the number `after`, oldest first. */
int event_reader_after(struct event_reader *reader, const struct room_access *room, uint64_t after,
                       size_t limit, event_fn on_event, void *owner);
/* Finds the number of the event with this command id, in any room, or returns ERR_NOT_FOUND. */
int event_reader_command(struct event_reader *reader, const struct command_id *id,
                         uint64_t *number);
/* Returns ERR_NOT_FOUND unless the room has a message with this number. `bytes` may be NULL. */
int event_reader_one(struct event_reader *reader, const struct room_access *room, uint64_t number,
                     struct event *event, struct slice *bytes);

struct feed {
    const struct accounts *accounts; /* decide which rooms the principal may read */
    uint64_t next; /* number of the first event to read; afterwards, of the first that is unread */
    size_t limit;  /* events to read, including those that are skipped */
    event_fn on_event;
    void *owner;
};

/* Reads events of all kinds in order, and skips the rooms that the principal may not read. Only the
 * operator gets the events about saved messages. To send one to a program, see redact.h. */
int event_reader_feed(struct event_reader *reader, const struct principal *principal,
                      struct feed *feed);

/* ---- at the start ---- */

/* Loads the state of the chat from the store into an empty one. The time that this takes does not
 * depend on the length of the history. */
int event_store_restore(struct event_store *store, struct chat *chat, struct errmsg *errmsg);

/* Returns the list of all time_set_back (times.h). It is valid until event_reader_end. */
struct slice event_reader_set_backs(struct event_reader *reader);
