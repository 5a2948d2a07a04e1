/* The guard sits between libraft and its disk and network. It does four jobs:
 *
 *   - It works around bugs of libraft 0.22.1. The top of guard.c, guard_messages.c and guard_disk.c
 *     lists them. Where it cannot help, it ends the process.
 *   - It decides when this node may lead, and when it takes new entries: see below.
 *   - It begins an election as soon as the leader is known to be dead. See guard_election.c.
 *   - It tells followers at once that an entry is committed. raft would wait for its next
 *     heartbeat. So other nodes show a message after 0.5 ms instead of 78. See guard_prompt.c.
 *
 * raft does all its I/O through a table of functions, struct raft_io. guard_install replaces the
 * functions in that table. Each replacement does its checks, then calls the original.
 *
 * The guard also uses libraft's internals. Decision 0002 in docs/decisions has the list of all such
 * uses. Add any new one there.
 *
 * In the guard, a message is always one of raft's. A gap means that the event store lacks events
 * which the log no longer has, so another node has to send them.
 *
 *   May it lead?          A new leader takes commands once it has applied all entries of earlier
 *                         leaders. A node with a full disk or a gap should not lead: it rejects
 *                         leadership that is handed to it, and becomes a candidate only after five
 *                         election timeouts without a leader.
 *   May it take entries?  Not if its disk is full, or if too many bytes wait for the event store or
 *                         for missing events. Then it removes all entries from its leader's
 *                         messages. raft reads the rest, so that it still follows its leader.
 *   May raft forget?      A snapshot lets raft delete old entries. The guard delays it until the
 *                         event store has their events on disk.
 *
 * All functions are for the domain thread. Only the tracer also runs on libuv's pool.
 */
#pragma once
#include <raft.h>

#include "base/histogram.h"
#include "base/limits.h"
#include "cluster/raft/watchdog.h"

enum {
    GUARD_SERVERS_MAX = 2 * MEMBERS_MAX,
    GUARD_QUICK_ROUNDS = 2,   /* of an election, with the configured timeout */
    GUARD_DOUBLINGS_MAX = 5,  /* of the timeout in later rounds */
    GUARD_DOUBLINGS_KEPT = 2, /* after the election, while the disk is slow */
    GUARD_SLOW_SYNCS = 3      /* until the disk counts as slow */
};

/* All but on_fatal may be NULL. They run on the domain thread, unless they say otherwise. */
struct guard_handler {
    void *owner;
    /* Must end the process. `status` is raft's error. Any thread may call it. */
    void (*on_fatal)(void *owner, const char *what, int status);
    /* The leader has other entries where ours are committed. If it returns, the message is dropped.
     * NULL: on_fatal with RAFT_CORRUPT. */
    void (*on_fork)(void *owner, const char *what);
    /* `view` has changed. */
    void (*on_change)(void *owner);
    /* raft could not create a file and is about to retry. Must delete `file`, a part of the log, if
     * it exists; NULL means a snapshot, which leaves nothing behind. Returns true if the disk has
     * no room for it. */
    bool (*on_retry)(void *owner, const char *file);
    /* raft is about to cut its log at `index`. Must call log_check_shorten. Runs on the pool. */
    void (*on_cut)(void *owner, raft_index index);
    /* Gets a snapshot that was read for a follower, or NULL if that has failed. Returns true if the
     * node sends nothing any more; otherwise a failure is fatal. May be NULL. */
    bool (*on_snapshot_read)(void *owner, const struct raft_snapshot *snapshot);
    /* Returns false to drop a message before raft sees it. */
    bool (*may_receive)(void *owner, const struct raft_message *message);
    /* Returns true to stop raft's timers. The only voter then leads in name only. */
    bool (*is_held)(void *owner);
};

struct raft_view { /* this node's part in the cluster, as on_change reports it */
    unsigned short state;
    raft_term term;
    raft_id leader;      /* 0: none, or silent for so long that a voter would start an election */
    bool takes_commands; /* see guard_takes_commands */
};

struct guard_follower { /* what a leader knows of one follower */
    raft_id id;
    raft_index commit_sent; /* highest commit index that we sent and that the follower can use */
    raft_index last_sent;   /* highest entry that we sent since its last rejection */
    raft_time sent_at;      /* when we last sent it an AppendEntries that it answers */
    raft_time rejected_at;  /* when it began to reject entries that it had acknowledged; 0: never */
    raft_time logged_at;    /* when we last logged that; 0: never */
};

struct guard_write { /* entries that are being written */
    raft_index first;
    const struct raft_entry *entries; /* raft's; valid until the write ends */
    unsigned n;
    struct guard_write *next, *prev;
};

struct guard_fast_election {
    raft_term term;   /* the term whose leader is dead */
    raft_time until;  /* when raft's own timers take over */
    raft_time ask_at; /* when to ask for pre-votes next */
    struct guard_rank {
        raft_term last_term;
        raft_index last_index;
        raft_id id;
    } best; /* the best candidate that outranks this node; id 0: none has asked */
};

/* Times of type raft_time are in ms, by raft_io's clock. */
struct guard {
    struct raft *raft;
    struct raft_io real; /* the original functions */
    struct guard_handler handler;

    /* Others may read these. */
    struct raft_tracer tracer; /* for raft_uv_set_tracer */
    struct raft_view view;
    bool has_gap;             /* events from before our log are missing */
    size_t gap_bytes;         /* of entries that wait for those events */
    size_t lag_bytes;         /* of applied events that the event store has not synced yet */
    bool is_disk_full;        /* this and the three above are reasons to reject entries */
    raft_time heard;          /* when we last heard a leader, or led */
    raft_id heard_from;       /* that leader */
    raft_time silence;        /* time without a leader before this one; 0: unknown */
    raft_index leader_commit; /* highest commit index that any leader sent */
    raft_index known_commit;  /* committed before this start; set it before raft_start */
    size_t largest_entry;     /* bytes of the largest entry since the process started */
    struct watchdog watchdog;
    uint64_t snapshots;       /* written so far */
    uint64_t snapshot_us_max; /* longest time that one kept the domain thread busy */
    struct histogram writes;  /* time per write of raft's log, in us */
    uint64_t sync_ms;         /* duration of the last slow write of the log, term or vote */
    uint64_t dropped;         /* messages that were dropped, or lost all entries */

    /* Private: steps and readiness (guard.c, guard_policy.c) */
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_term seen_term;    /* the term for which ready_at was set */
    raft_index ready_at;    /* last entry of earlier terms */
    raft_term ready_term;   /* the term in which we had applied ready_at */
    raft_term heard_term;   /* the term of heard_from */
    raft_index leader_last; /* highest index that the leader of leader_last_term mentioned */
    raft_term leader_last_term;
    unsigned election_timeout; /* as configured, in ms */
    unsigned rounds;           /* terms that began since we last knew a leader */
    bool is_round_heard;       /* a message has come since the last of them began */
    unsigned doublings;        /* of election_timeout, as raft uses it now */
    bool needs_no_response;    /* the message that raft is taking */
    raft_time waited_at; /* when entries last had to wait for a write of ours; 0: accepted since */

    struct guard_fast_election fast; /* private: guard_election.c */

    /* Private: the disk (guard_disk.c) */
    struct guard_write *writing;
    raft_index append_at;     /* index of the next append's first entry */
    struct guard_cut *cuts;   /* truncations that have not begun, oldest first */
    raft_index cutting_at;    /* of the truncation that is under way; 0: none. See follow_cut */
    unsigned appending;       /* appends under way */
    uint64_t appending_bytes; /* bytes in them */
    uint64_t appended;        /* appends that have ended */
    uint64_t write_started_ns;
    uint64_t last_sync_ms;
    uint64_t usual_sync_ms;    /* the shorter of the last two writes, so that no pause counts */
    unsigned slow_syncs;       /* slow writes since the event store last committed quickly */
    bool lacks_room;           /* on_retry returned true since the last tick */
    bool is_putting;           /* a snapshot is being written */
    struct guard_put *delayed; /* a snapshot that the guard delays, or NULL */
    uint64_t manifest;         /* the newest snapshot covers the events up to this number */
    uint64_t manifest_ns;      /* when raft began to make that snapshot */
    uint64_t durable;          /* the event store is on disk up to this number */

    /* Private: heartbeats (guard_prompt.c) */
    raft_term barrier_term; /* in which we last began with an empty entry: guard_prompt.c */
    struct guard_follower followers[GUARD_SERVERS_MAX];
    size_t followers_count;
    raft_term followers_term; /* the term in which we collected them */
};

/* Call it after raft_init and before raft_start; with raft_uv also before raft_uv_set_tracer. The
 * guard takes over raft->data. `raft->io->send` must copy the message, and return 0. */
void guard_install(struct guard *guard, struct raft *raft, const struct guard_handler *handler);

/* The process of this node has ended. If it was our leader, begins a fast election and returns
 * true. Then call guard_hurry every few ms, until it returns false. */
bool guard_forget_leader(struct guard *guard, raft_id id);
bool guard_hurry(struct guard *guard);

/* Enters this term if it is newer, as a follower. Gives no further vote in the current term. */
void guard_enter_term(struct guard *guard, raft_term term);

/* Applies the commands up to known_commit. Call it after raft_start. */
void guard_apply_known(struct guard *guard);

/* Should another node lead instead? */
static inline bool guard_is_unfit(const struct guard *guard)
{
    return guard->has_gap || guard->is_disk_full;
}

/* Is the disk too slow for an election to finish within the configured timeout? */
static inline bool guard_disk_is_slow(const struct guard *guard)
{
    return guard->slow_syncs >= GUARD_SLOW_SYNCS;
}

/* Do too many events wait for the event store? */
static inline bool guard_store_lags(const struct guard *guard)
{
    return guard->lag_bytes > STORE_LAG_BYTES_MAX;
}

/* Does this node reject new entries? */
static inline bool guard_takes_nothing(const struct guard *guard)
{
    bool gap_is_full = guard->has_gap && guard->gap_bytes > GAP_BYTES_MAX;
    return gap_is_full || guard_store_lags(guard) || guard->is_disk_full;
}

/* Does this node lead, and has it applied all entries of earlier leaders? Not if it is unfit, or is
 * handing leadership over. */
bool guard_takes_commands(struct guard *guard);

/* Sends followers the new commit index. Call it at the end of each turn of the loop. */
void guard_send_commit(struct guard *guard);

/* raft is making a snapshot (manifest.h) that covers the events up to `number`. Call it in
 * fsm->snapshot. */
void guard_manifest(struct guard *guard, uint64_t number);
/* The event store is on disk up to this event. */
void guard_durable(struct guard *guard, uint64_t number);
/* A commit of the event store has ended after this time. */
void guard_committed(struct guard *guard, uint64_t took_ms);
/* Whether events are missing, and how many bytes of entries wait for them. */
void guard_gap(struct guard *guard, bool has_gap, size_t bytes);
/* Bytes of events that the event store has not synced yet. */
void guard_lag(struct guard *guard, size_t bytes);
/* Whether the disk's free space fell below DISK_FREE_MIN, or the event store has no room. */
void guard_disk_full(struct guard *guard, bool is_full);

/* Returns the term of the entry at `index`, or 0 if the log no longer has it. */
raft_term guard_term_at(const struct raft *raft, raft_index index);

/* Types of raft_uv's trace events, as in raft/uv.h. */
enum { GUARD_WRITE_SUBMIT = 1 << 8, GUARD_WRITE_COMPLETE = 2 << 8 };
