/* Measures the free space on the data directory's disk. It runs on libuv's pool, so that a disk
 * that hangs does not block the domain thread.
 */
#pragma once
#include <stdbool.h>

#include <uv.h>

#include "store/data_dir.h"

struct disk_space {
    const struct data_dir *dir;
    void (*on_measured)(struct disk_space *look); /* called in the loop after each measurement */
    uint64_t free_bytes;
    uint64_t raft_bytes; /* size of raft's log when it was last measured */
    /* private */
    uv_work_t work;
    bool is_running, wants_raft;
};

/* Starts a measurement, unless one is running. `wants_raft` also measures raft's log, which reads
 * the size of each of its files. `look` must not move in memory until the loop has ended. */
void disk_space_measure(struct disk_space *look, uv_loop_t *loop, bool wants_raft);
