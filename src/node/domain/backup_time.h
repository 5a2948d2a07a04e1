/* Keeps the time of the last good backup across restarts, in the data directory's file
 * `last-backup`: milliseconds since 1970 in decimal, and a newline. Nodes tell each other that time
 * in their status heartbeats, so a missing or damaged file is ignored. For the domain thread.
 */
#pragma once
#include <uv.h>

#include "store/data_dir.h"

struct backup_time { /* private */
    const struct data_dir *dir;
    char path[512];
    int64_t at_ms; /* in the file, or being written to it */
    uv_work_t work;
    bool is_saving;
    int error; /* errno of the last write, or 0 */
};

/* Returns the time in the file, or 0. `file` must not move in memory until the loop has ended. */
int64_t backup_time_load(struct backup_time *file, const struct data_dir *dir);
/* Starts to write `at_ms` on libuv's pool, unless it is 0, the file has it, or a write is running.
 * Call it regularly: that also retries a failed write. */
void backup_time_save(struct backup_time *file, uv_loop_t *loop, int64_t at_ms);
