/* Copies uploaded files to every node, outside raft's log.
 *
 * There is one way to get bytes: a node that wants a file fetches its pieces from any other
 * (fetch.c, pieces.c). Uploads, repairs and new members all use it.
 *
 *   upload    A client appends piece after piece, at any node. That node asks all members to fetch
 *             up to there, and answers when a majority of the voters has (copies.c). So the client
 *             can go on at another node.
 *   send      Before a command with files goes to the leader, its node asks all members to keep
 *             them under the command's id. Each checks the digest and syncs. The command waits for
 *             a majority of the voters.
 *   repair    Each node reads its history, and fetches the files that it lacks (repair.c). Until
 *             then it reads them from other nodes. It does the same with a damaged piece, and
 *             mends it (reads.c).
 *   collect   Each node deletes the files that its history no longer needs (collect.c).
 *   rescue    A node that sends a lost event again first secures its files (rescued.c).
 *   mount     A node whose folder is out of reach stores nothing, and calls no file lost (mount.c).
 *             It deletes nothing in a folder that another node uses (owner.c).
 *
 * It has links of its own, of kind LINK_FILES, and blocks while it uses the disk. So it needs a
 * loop of its own (node/files_thread.h). All functions are for that loop.
 */
#pragma once
#include <uv.h>

#include "cluster/files/ask.h"
#include "cluster/files/view.h"
#include "store/event_store.h"

enum { FILES_LOOK_MS = 2000 };

struct files;
struct link;

struct files_options {
    uv_loop_t *loop;
    const char *dir;
    const char *mount_check; /* as in the settings, or NULL; must outlive it */
    const char *data_dir;   /* has FILE_APART; must outlive it. NULL: the folder is never missing */
    bool is_outside;        /* of the data directory, so another node may be given the same one */
    uint64_t data_identity; /* tells the data directory from its copies */
    struct event_store *store;
    struct slice secret, old_secret; /* must outlive it */
    uint64_t max_total, min_free;    /* as in the settings */
    /* Called when it has changed, and at least every FILES_LOOK_MS, as a sign of life. */
    void (*on_status)(void *owner, const struct files_status *status);
    void *owner;
};

/* Returns 0, or an error of event_reader_open. */
int files_start(struct files **out, const struct files_options *options, struct errmsg *errmsg);
/* Ends all requests with ERR_CLOSED, closes the links and frees it. Then calls on_stopped,
 * which may be NULL. */
void files_stop(struct files *files, void (*on_stopped)(void *owner), void *owner);

/* Call it at the start, and whenever node_files_view has changed. */
void files_set_view(struct files *files, const struct files_view *view);
/* Takes a link that a member has opened. */
void files_accept(struct files *files, uint64_t id, struct link *link);

/* ---- requests ----
 *
 * Each may also end with ERR_CLOSED or ERR_IO. ERR_NO_LEADER means that too few nodes answer, after
 * a wait of a few seconds. ERR_AWAY means that a folder has failed, here or on too many nodes. */

enum file_task {
    /* Would `file.size` more bytes be taken now? Uses `allowance`, but counts nothing. ERR_DENIED:
     * the allowance is too small. ERR_FULL: there is no room. ERR_NO_LEADER. */
    FILE_ADMIT,
    /* Adds `bytes` at `offset` to the upload `file.id`. The offset is a multiple of FILE_PIECE, and
     * `bytes` is one piece. Only the first may be empty. Repeating is harmless. A caller need not
     * wait for one piece before it sends the next. Sets `file.size` and `file.digest`, up to the
     * end of this piece. Fails like FILE_ADMIT, or with ERR_DATA if the upload has other bytes.
     * ERR_NOT_FOUND: earlier pieces are missing, so go on from `file.size`. */
    FILE_APPEND,
    /* Sets `bytes` to the checked piece of `file` at `offset`, from any node. ERR_NOT_FOUND: no
     * member has it. ERR_NO_LEADER: one that is away may have it. For an upload, also sets
     * `file.digest`, up to the end of this piece. */
    FILE_READ,
    /* Ends when a majority of the voters has synced the files in `list` for `file.command`.
     * ERR_NOT_FOUND: an upload is gone. ERR_FULL, ERR_NO_LEADER. */
    FILE_SECURE
};

struct file_allowance {
    uint64_t payer;   /* any number that stands for a sender or an address */
    uint64_t per_day; /* bytes */
};

struct file_request { /* the caller keeps it until on_done */
    enum file_task task;
    struct file_ref file;
    uint64_t offset;
    struct shared *bytes; /* the reference is the caller's, also that of a result */
    struct slice list;    /* see chat/files/files.h */
    struct file_allowance allowance;
    int status;
    void (*on_done)(struct file_request *request); /* may come before files_request returns */

    /* ---- private ---- */
    struct file_request *next, *prev;
    struct ask ask;
    bool is_damaged; /* a read: the piece here is */
    bool is_behind;  /* an append: it waits for the pieces before its own */
    uint64_t began_ms, asked_ms;
    size_t answers_count;
    struct file_answer {
        uint64_t id;
        int status;
    } answers[MEMBERS_MAX];
};

void files_request(struct files *files, struct file_request *request);
