/* Removes erased accounts from the import's list of people (store/owners_file.h). It runs on
 * libuv's pool. For the domain thread.
 */
#pragma once
#include <uv.h>

#include "chat/accounts.h"
#include "store/data_dir.h"

struct owners_pruning { /* begins as zeros */
    uint64_t due_ms;    /* the loop's time of the next run; set it to 0 after an erasure */
    /* private */
    char path[512];
    struct accounts *accounts; /* NULL unless it is running */
    uv_work_t work;
};

/* Starts a run if one is due. Call it regularly: a run each hour retries a failed write, and covers
 * erasures that came in a snapshot. `pruning` must not move in memory until the loop has ended. */
void owners_pruning_look(struct owners_pruning *pruning, uv_loop_t *loop,
                         const struct data_dir *dir, struct accounts *accounts);
