#include "cluster/raft/node_wipe.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "cluster/node_state.h"
#include "store/wipe.h"

enum { STEP_MS = 3000 }; /* the log keeps what is newer than this for the other nodes */

static int on_name(void *owner, const char *name)
{
    uint64_t *oldest = owner, first, last;
    bool is_closed = sscanf(name, "%16" SCNu64 "-%16" SCNu64, &first, &last) == 2;
    if (is_closed && first < *oldest) *oldest = first;
    return 0;
}

/* Returns the first entry in the complete files of the log, or UINT64_MAX if there are none. */
static uint64_t oldest_entry(const struct node *node)
{
    char path[512];
    uint64_t oldest = UINT64_MAX;
    data_dir_path(node->options.dir, "raft", path, sizeof path);
    return file_list(path, on_name, &oldest, NULL) == 0 ? oldest : 0;
}

void node_wipe_plan(struct node *node)
{
    struct log_wipe *wipe = &node->log_wipe;
    if (wipe->due_ms == 0) wipe->due_ms = clock_ms() + wipe_after_ms();
    wipe->is_late = wipe->goal != 0;
}

void node_wipe_start(struct node *node)
{
    const struct event_meta *meta = &node->options.meta;
    if (meta->removed != 0 && oldest_entry(node) <= meta->removed_index) node_wipe_plan(node);
}

static void on_barrier(struct barrier_request *request, int status)
{
    struct log_wipe *wipe = CONTAINER_OF(request, struct log_wipe, barrier);
    (void)status; /* the next step asks again if it has to */
    wipe->is_asking = false;
}

static void finish(struct node *node)
{
    struct log_wipe *wipe = &node->log_wipe;
    bool is_late = wipe->is_late;
    log_info("removed texts are deleted", "file=raft index=%" PRIu64, wipe->goal);
    wipe->due_ms = wipe->goal = 0;
    wipe->is_late = false;
    if (is_late) node_wipe_plan(node);
}

/* The directory has few files, so it is read here and not on libuv's pool. */
void node_wipe_tick(struct node *node, uint64_t now_ms)
{
    struct log_wipe *wipe = &node->log_wipe;
    uint64_t snapshot = node->raft.trail.snapshot.index;
    if (wipe->due_ms == 0 || now_ms < wipe->due_ms) return;
    if (wipe->goal == 0) wipe->goal = raft_last_index(&node->raft);
    wipe->due_ms = now_ms + STEP_MS;
    /* Only a snapshot completes the newest file. */
    if (snapshot >= wipe->goal && oldest_entry(node) > wipe->goal) {
        finish(node);
        return;
    }
    wipe->wants_snapshot = true;
    if (raft_last_applied(&node->raft) > snapshot || wipe->is_asking) return;
    wipe->is_asking = true;
    wipe->barrier.on_barrier = on_barrier;
    node_barrier(node, &wipe->barrier);
}
