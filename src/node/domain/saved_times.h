/* Keeps two times across restarts, each in a file of the data directory:
 *
 *   last-backup   the last good backup: milliseconds since 1970 in decimal, and a newline. Nodes
 *                 also send it in their status heartbeats, so a missing or damaged file is ignored.
 *   clock         the trusted date (store/trusted_date.h)
 *
 * For the domain thread.
 */
#pragma once
#include <uv.h>

#include "cluster/status.h"
#include "store/data_dir.h"

struct saved_times { /* private */
    struct time_file {
        const struct data_dir *dir;
        char path[512];
        char text[64]; /* last written, or being written */
        uv_work_t work;
        bool is_saving;
        int error; /* errno of the last write, or 0 */
    } backup, date;
};

/* Returns the time of the last backup, or 0. `times` must not move until the loop has ended. */
int64_t saved_times_open(struct saved_times *times, const struct data_dir *dir);
/* Starts to write what has changed, on libuv's pool. Call it regularly: that also retries a failed
 * write. */
void saved_times_update(struct saved_times *times, uv_loop_t *loop,
                        const struct cluster_status *status);
