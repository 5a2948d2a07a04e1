/* A simulated disk with raft's log: raft_disk.c has the functions of raft_uv that a node uses.
 *
 *   writes   One after another, each with a latency. Appends that come during a write are the next
 *            one, together. What raft was told is stored is on the disk. When the process ends, any
 *            first part of what was queued may have reached the disk.
 *   errors   A write or a read may fail. Then the node has to end itself. After a read it may
 *            instead fall silent and start again.
 */
#pragma once
#include "disk_log.h"
#include "process.h"

struct raft_disk {
    struct disk_log log;
    unsigned latency_ms;
    unsigned vote_ms; /* a write of the term or the vote blocks the process this long */
    bool fails_writing, fails_reading; /* with the next operation of that kind */
    bool is_stuck;                     /* begins nothing new */
    /* Mistakes, for tests of the tests */
    unsigned forgets;  /* entries that are lost when the process ends */
    unsigned flush_ms; /* writes reach the disk this long after they are reported */

    /* While a process uses it */
    struct process *process;
    struct raft_io *io; /* NULL unless raft is open */
    struct raft_tracer *tracer;
    raft_index next_index;   /* of the next entry to be appended */
    struct disk_work *works; /* queued, in order */
    struct disk_work *reads; /* of snapshots; these do not wait for writes */
    unsigned working;        /* how many of them end with the next event */
    unsigned tick_ms;
    raft_io_tick_cb on_tick;
    raft_io_close_cb on_closed;
    uv_prepare_t prepare;
    uv_check_t check;
};

/* The disk that raft_uv_init finds. Call it in the process, before the node starts. */
void raft_disk_attach(struct raft_disk *disk, struct process *process);
/* The process has ended. */
void raft_disk_detach(struct raft_disk *disk);
/* While it is stuck, nothing is begun. */
void raft_disk_stick(struct raft_disk *disk, bool is_stuck);
/* Writes that have not ended. */
unsigned raft_disk_waiting(const struct raft_disk *disk);
