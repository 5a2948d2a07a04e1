/* Checks and cleans up the files of raft's log before raft reads them.
 *
 * At start, raft cuts an open segment at the first batch with a wrong checksum, and reports
 * nothing. That is right after a power loss, which can leave a batch half written. But if a single
 * bit was flipped, raft loses entries that it had acknowledged. The scan tells these cases apart:
 *
 *   torn     Whole sectors of the batch are still zero, as a new segment is full of zeros.
 *   damaged  There are no such sectors, and valid batches follow. Or the file ends inside a batch.
 *
 * If the bad batch is the last one, nothing follows that could show damage. Then the index in the
 * event store decides (check_log in node_raft.c).
 *
 * A segment is format u64 = 1, and then batches:
 *
 *   CRC of the header u32 | CRC of the data u32
 *   | header: count u64, and for each entry: term u64, type u8, 3 unused, length u32
 *   | data: the entries, each padded to a multiple of 8
 *
 * The CRC is CRC-32, polynomial 0x04c11db7, not reflected, starting with 0. All numbers are
 * little-endian.
 */
#pragma once
#include "base/err.h"
#include "base/slice.h"
#include "chat/accounts/bots.h"
#include "cluster/raft/manifest.h"

/* The contents of a stopped node's raft directory. */
struct log_check_found {
    bool has_metadata, has_snapshot;
    bool is_marked;                    /* vote-mark is up to date */
    uint64_t version, term, voted_for; /* of the newer metadata file */
    uint64_t segments;                 /* closed ones, and open ones with entries */
    uint64_t first, last;              /* entries in these segments; none if first > last */
    uint64_t last_term;
    uint64_t snapshot_index, snapshot_term;
    struct manifest manifest; /* of the newest snapshot */
    char bots[BOTS_SIZE_MAX]; /* that snapshot's list of bots, in data format 2 */
    size_t bots_len;
};

enum log_check_depth {
    LOG_CHECK_START, /* only the names of closed segments, because raft reads these itself */
    LOG_CHECK_ALL    /* everything */
};

/* Checks the metadata files, the segments and the newest snapshot, and whether they fit together.
 * Returns 0, ERR_DATA with the file and the place, ERR_TOO_LARGE for the snapshot of a newer
 * release, or ERR_IO. A missing directory counts as empty.
 *
 *   metadata1, metadata2
 *     format u64 = 1 | version u64 | term u64 | voted for u64
 *     Odd versions are in the first file. The higher version counts. A short file is ignored.
 *   vote-mark
 *     version u64 | term u64 | voted for u64 | CRC-32C of these u32
 *     Our copy of the newer metadata file, which has no checksum. It is ignored if it is damaged.
 *   FIRST-LAST
 *     a closed segment: only batches
 *   snapshot-TERM-INDEX-TIME.meta
 *     format u64 = 1 | CRC of the rest u64 | configuration index u64 | its length u64
 *     | configuration
 *   snapshot-TERM-INDEX-TIME
 *     a manifest (manifest.h)
 */
int log_check_raft_dir(struct log_check_found *found, const char *raft_dir,
                       enum log_check_depth depth, struct errmsg *errmsg);

/* Updates vote-mark, without syncing it. The mark may be behind the metadata, as after a failed
 * write or a power loss. It must never be ahead: so unless `is_synced`, the
 * metadata is synced first. */
void log_check_mark_vote(const char *raft_dir, bool is_synced);

/* Call it before raft starts. If an earlier process died while it changed the log, it may have
 * left closed segments that raft cannot handle. This removes them:
 *
 *   install    A snapshot from another node replaces the whole log. raft writes the snapshot, then
 *              removes the old segments. If some are left, raft does not start, or gives new
 *              entries wrong indexes. They are removed if the snapshot is valid and newer than all
 *              of them.
 *   truncate   raft writes the part of a segment that it keeps to a new file, then removes the old
 *              one. If both are there, the new file may be incomplete, so it is removed, as if
 *              raft had not begun.
 *
 * Returns 0 or ERR_IO. */
int log_check_clear(const char *raft_dir, struct errmsg *errmsg);

/* Call it just before raft cuts its log at `index`. Removes the closed segments that begin after
 * that entry, the newest first and each durably, so that no crash leaves a hole in the log. Returns
 * 0 or ERR_IO. */
int log_check_shorten(const char *raft_dir, uint64_t index, struct errmsg *errmsg);

/* Call it before a new log is created. Removes the files of an earlier attempt that did not
 * finish, because raft would take them for a log. Does nothing if there is more than the first
 * entry. Returns 0 or ERR_IO. */
int log_check_forget_beginning(const char *raft_dir, struct errmsg *errmsg);

/* Gets an entry with commands. Returns 0 to go on. */
typedef int (*log_check_entry_fn)(void *owner, uint64_t index, struct slice bytes);

/* Passes all entries after `after` to on_entry, in order, and sets *last to the last one that it
 * read. Changes nothing on disk. Stops at the end of the log, or at an entry that it cannot read.
 * Passes nothing if entry `after` + 1 is missing. Returns 0, what on_entry returned, or ERR_IO. */
int log_check_entries(const char *raft_dir, uint64_t after, log_check_entry_fn on_entry,
                      void *owner, uint64_t *last, struct errmsg *errmsg);

/* Checks the bytes of one segment. Returns 0, or ERR_DATA with the place. Pure. */
int log_check_segment(struct slice bytes, struct errmsg *errmsg);
