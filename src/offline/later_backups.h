/* Finds the backups that continue a restored one, in that backup's folder, and reads their later
 * events. Every file with a backup's head counts, whatever its name. A neighbour that is damaged or
 * of another history is reported on standard error, and stops nothing. One thread.
 */
#pragma once
#include "cli/cli.h"
#include "store/backup.h"

struct shared;

/* Is it like "Mon.bak" or "Mon.bak.old"? */
bool is_backup_name(const char *name);

struct later_backup {
    const char *path;
    uint64_t number; /* of the last event that could be read */
    /* The events after the restored backup, as far as restore_needs_kind
     * (chat/rescue/rescue_kinds.h). */
    struct shared **events;
    size_t count;
};

typedef int (*later_backup_fn)(void *owner, const struct later_backup *later);

/* Calls `on_later` for each branch that begins at `head`, the newest first. Usually there is one,
 * but each earlier restore has begun another. Returns 0, or the first error of `on_later`. */
int later_backups_read(const struct cli *cli, const char *path, const struct backup_head *head,
                       later_backup_fn on_later, void *owner);
