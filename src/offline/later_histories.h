/* Finds the histories that continue a restored backup, and reads their later events:
 *
 * - The data that `--replace` has just moved aside. It was in force until now, so it counts even if
 *   it has forked from the backup's history, as after an earlier restore.
 * - The folders that earlier restores have left beside that data, or beside the backup.
 * - The backups in the restored one's folder. Every file with a backup's head counts, whatever its
 *   name.
 *
 * The restore reports a damaged or foreign backup on standard error, and goes on without it. One
 * thread.
 */
#pragma once
#include "cli/cli.h"
#include "offline/fresh_dir.h"
#include "store/backup.h"

struct shared;

/* Is it like "Mon.bak" or "Mon.bak.old"? */
bool is_backup_name(const char *name);

struct later_history {
    const char *path;
    uint64_t fork;   /* it has the backup's events up to this number */
    uint64_t number; /* of the last event that could be read */
    /* The events after the fork that a restore needs (repeat_access.h, repeat_deletions.h). */
    struct shared **events;
    size_t count;
};

struct later_search {
    const struct cli *cli;
    const struct backup_head *head; /* of the restored backup */
    struct fresh_dir *dir;          /* has its events */
    const char *path;               /* of its file; NULL = standard input */
    const char *aside;              /* where `--replace` has moved the old data, or NULL */
    int (*on_later)(void *owner, const struct later_history *later);
    void *owner;
    /* ---- the result ---- */
    uint64_t known; /* the newest history was read without a gap up to this event */
    bool is_whole;  /* that history is the old data, and it has nothing more */
};

/* Calls on_later for each branch, the newest first. Usually there is one, but each earlier restore
 * has begun another. Returns 0, an error of the restored store, or the first error of on_later. */
int later_histories_read(struct later_search *asked, struct errmsg *errmsg);
