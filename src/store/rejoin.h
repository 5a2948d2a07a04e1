/* What happens in the data directory of a member that has lost its data, and joins again under a
 * new id (cluster/recovery/node_rejoin.h). The file REJOIN has the step, so each start resumes:
 *
 *   ASKS      The old data stays as it is. The node runs in the empty folder `rejoining`.
 *   ADMITTED  The next start deletes the old data, and writes a new VERSION.
 *   FETCHES   The node is a new member, and does not have all events and files on disk yet.
 *
 * A healthy member keeps the file, too: it says whom to ask when VERSION or raft's log is lost.
 * Only one thread at a time may call these functions.
 */
#pragma once
#include <stdatomic.h>

#include "base/err.h"
#include "base/limits.h"
#include "chat/event.h"

struct data_dir;

enum rejoin_step { REJOIN_NONE, REJOIN_ASKS, REJOIN_ADMITTED, REJOIN_FETCHES };
enum rejoin_fork { /* has the old data a history that the cluster lacks? */
                   FORK_NONE,
                   FORK_IN_LOG,    /* yes, and raft's log continues it */
                   FORK_IN_HISTORY /* yes, but raft's log is the cluster's already */
};
enum { REJOIN_REASON_MAX = 240, REJOIN_VOTERS_SIZE = MEMBERS_MAX * (ADDRESS_MAX + 1) + 1 };

struct former_history { /* what a healing node could still read; zeros: unknown */
    uint8_t cluster[16];
    uint64_t number; /* of its newest event */
    struct digest digest;
};

struct rejoin {
    /* Healing is allowed, and there are other voters. Any thread that LMDB crashes reads it. */
    atomic_bool is_possible;
    char path[256]; /* of the data directory, also during REJOIN_ASKS */

    /* The file has the rest. */
    enum rejoin_step step;
    struct former_history former;
    uint64_t id;                     /* of the member that the directory belongs to; 0: unknown */
    char voters[REJOIN_VOTERS_SIZE]; /* the other voters' host:port, each followed by a space */
    char node[NODE_NAME_MAX + 1];
    bool was_empty;
    uint64_t new_id, joined; /* for the new VERSION */
    int64_t done_at_ms;      /* when the last healing ended; 0: never */
    char reason[REJOIN_REASON_MAX];
    int64_t repaired_at_ms; /* when an only voter repaired its history; 0: not since a healing */
    enum rejoin_fork fork;
};

struct rejoin_options {
    const char *path, *node;
    bool may_heal;
    bool has_others; /* `peers` or `join` names another node */
};

/* data_dir_open for a node that is about to run. Begins to heal if VERSION is lost, and resumes a
 * healing. Afterwards, dir->path is where the node's files are. */
int rejoin_open(struct data_dir *dir, const struct rejoin_options *options, struct errmsg *errmsg);

/* Records that the data cannot be used. The caller then closes the directory, and opens it again.
 * This and the next two functions return 0 or ERR_IO. */
int rejoin_begin(struct data_dir *dir, bool is_empty, const char *reason, struct errmsg *errmsg);
/* The same for a history that contradicts the cluster's (cluster/recovery/node_fork.h). */
int rejoin_begin_fork(struct data_dir *dir, bool has_own_log, const char *reason,
                      struct errmsg *errmsg);
int rejoin_save(const struct rejoin *rejoin, struct errmsg *errmsg);
/* Records for the status that the node has repaired its history without other nodes. */
void rejoin_note_repair(struct rejoin *rejoin, const char *reason);
/* Do the directory's files show that its node is the only member? False if they cannot tell. For
 * any thread, also without rejoin_open. */
bool rejoin_is_single(const struct data_dir *dir);
/* Takes the id and the cluster from VERSION. */
void rejoin_follow_version(struct data_dir *dir);
