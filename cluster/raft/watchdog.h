/* Detects a stuck log. A node whose log is stuck still responds and looks healthy. The cause may be
 * a bug in libraft, a disk that hangs, or a file that is in the way. Restarting the process
 * usually helps, because the node then gets the missing entries from the leader.
 *
 *   not applied   An entry is committed, but not applied for COMMIT_STILL_MAX_MS.
 *   not stored    A follower is behind its leader, and for LOG_STILL_MAX_MS no write to its log
 *                 has ended. Large writes get more time (LOG_STILL_BYTES_PER_S).
 *
 * Only problems of this node that a restart can solve count for "not stored":
 *
 *   - A slow disk is not stuck. Each write that ends restarts the count.
 *   - Nor is a full one. Somebody has to make room.
 *   - If nothing is being written or installed, the leader or the network is the cause.
 *   - The count pauses while no leader is heard, and while the node fetches missing events, as
 *     these keep the disk busy.
 *
 * A leader can go on with the disks of the other nodes, so it does not end, but hands leadership
 * over (watchdog_stands_still).
 *
 * Time is counted in ticks. So a paused process or a sleeping machine counts as one tick.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct watchdog_view { /* the node's state at a tick */
    bool is_leader;
    bool hears_leader; /* follows a leader that it has heard recently */
    uint64_t committed, applied;
    uint64_t wanted;    /* the leader's last entry that we know of */
    uint64_t stored;    /* our last entry on disk */
    uint64_t appended;  /* appends that have ended so far */
    bool is_appending;  /* at least one append is under way */
    uint64_t bytes;     /* of all appends under way */
    bool is_installing; /* a snapshot from the leader */
    bool is_waiting;    /* entries are dropped until a write has ended */
    bool lacks_room;    /* the disk or a quota is full */
    bool has_gap;       /* the node fetches missing events */
};

struct watchdog {
    uint64_t applied;
    uint64_t stored, appended;
    unsigned not_applied_ms, not_stored_ms;
};

enum watchdog_verdict { WATCHDOG_WELL, WATCHDOG_NOT_APPLIED, WATCHDOG_NOT_STORED };

/* Call it at each tick; `tick_ms` is the interval between two. End the process unless it returns
 * WELL. */
enum watchdog_verdict watchdog_tick(struct watchdog *watchdog, const struct watchdog_view *view,
                                    unsigned tick_ms);

/* Has the log been stuck for LOG_STILL_LEADER_MS? Then another node should lead. */
bool watchdog_stands_still(const struct watchdog *watchdog);
