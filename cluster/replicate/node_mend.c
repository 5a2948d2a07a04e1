#include "cluster/replicate/node_mend.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/platform.h"
#include "cluster/node_state.h"

enum { ROUND_PAUSE_MS = 250, PLACEHOLDER_AFTER_MS = 10 * 1000 };

static void report(struct node *node)
{
    struct flaw first;
    size_t count = event_store_flaws(node->options.store, &first);
    if (first.has_placeholder) {
        node_healing(node, HEALING_EVENT, HEALING_STUCK,
                     "Message %" PRIu64 " is unreadable (damaged events: %zu). If no backup has "
                     "it, run `livetea remove '%s' %" PRIu64 "`. Otherwise stop the node, and run: "
                     "livetea verify --backup FILE --data-dir %s",
                     first.number, count, first.room, first.number,
                     platform_quote(node->options.dir->path).text);
    } else if (count > 0) {
        node_healing(
            node, HEALING_EVENT, HEALING_REPAIRS, "Event %" PRIu64 " is damaged.%s", first.number,
            node->heartbeats.count == 0 ? "" : " The node looks for a copy on other nodes.");
    } else if (node->mender.reported != 0) {
        node_healing(node, HEALING_EVENT, HEALING_DONE,
                     "Event %" PRIu64 " was damaged. The history is sound again.",
                     node->mender.reported);
    }
    node->mender.reported = first.number;
}

/* Backfill's ids count upwards from the same number. */
static uint64_t request_id(const struct node *node)
{
    return node->before_ids - node->mender.requests;
}

static void write_event(struct node *node, struct shared *copy)
{
    struct mending mending = node->mender.mending;
    mending.copy = copy;
    node->mender.is_writing = true;
    node->options.handler.on_mend(node->options.handler.owner, &mending);
}

/* Returns false if no member is left. */
static bool ask_next_member(struct node *node)
{
    struct mender *mender = &node->mender;
    uint64_t number = mender->mending.flaw.number;
    mender->requests++;
    buf_reset(&node->scratch);
    backfill_ask_encode(&node->scratch, number, number, BACKFILL_BYTES_MIN);
    while (mender->asked < node->heartbeats.count) {
        const struct neighbour *other = &node->heartbeats.neighbours[mender->asked++];
        if (!neighbour_is_up(other) || rpc_send(node->links, other->id, RPC_EVENTS_ASK,
                                                request_id(node), buf_slice(&node->scratch)) != 0)
            continue;
        mender->peer = other->id;
        mender->due_ms = clock_ms() + BACKFILL_REPLY_MS;
        return true;
    }
    return false;
}

static bool has_nobody_a_copy(const struct node *node)
{
    return node->mender.lacking >= node->heartbeats.count;
}

static void turn_to_next_flaw(struct node *node)
{
    struct mender *mender = &node->mender;
    struct flaw *flaw = &mender->mending.flaw;
    mender->asked = mender->lacking = 0;
    uint64_t last = flaw->number;
    *flaw = event_store_next_flaw(node->options.store, last);
    bool ends_round = flaw->number == 0 && last != 0;
    mender->due_ms = ends_round ? clock_ms() + ROUND_PAUSE_MS : 0;
    /* Caches and read models still have a placeholder that a copy has replaced. */
    if (ends_round && event_store_must_rebuild(node->options.store)) node_restart(node);
}

void node_mend_tick(struct node *node, uint64_t now_ms)
{
    struct mender *mender = &node->mender;
    const struct flaw *flaw = &mender->mending.flaw;
    report(node);
    if (mender->is_writing || now_ms < mender->due_ms || node->phase != NODE_RUNNING) return;
    mender->peer = 0;
    if (flaw->number == 0) turn_to_next_flaw(node);
    if (flaw->number == 0 || ask_next_member(node)) return;
    /* If there is a placeholder already, the store only looks whether it was erased. */
    if (flaw->has_placeholder || has_nobody_a_copy(node) ||
        (now_ms >= flaw->found_ms + PLACEHOLDER_AFTER_MS && !flaw->needs_copy))
        write_event(node, NULL);
    else
        turn_to_next_flaw(node);
}

bool node_mend_heard(struct node *node, const struct rpc_frame *frame)
{
    struct mender *mender = &node->mender;
    struct backfill_head head;
    struct slice events;
    if (frame->peer != mender->peer || frame->id != request_id(node) ||
        backfill_head_decode(&head, frame->body, &events) != 0)
        return false;
    mender->peer = mender->due_ms = 0;
    mender->lacking += head.status == BACKFILL_DAMAGED;
    mender->mending.source_last = head.last;
    if (head.count > 0) write_event(node, shared_copy(backfill_event_take(&events)));
    return true;
}

void node_mended(struct node *node, int status)
{
    struct mender *mender = &node->mender;
    mender->is_writing = false;
    mender->lacking += status == ERR_DENIED;
    if (node->phase != NODE_RUNNING || status == ERR_DENIED || status == ERR_BUSY) return;
    if (status == ERR_UNREADABLE && has_nobody_a_copy(node)) {
        node_fatal(node, 3,
                   "event %" PRIu64 " of the history in %s is damaged%s. "
                   "Take it from a backup: livetea verify --backup FILE --data-dir %s",
                   mender->mending.flaw.number, node->options.dir->path,
                   node->heartbeats.count == 0 ? "" : ", and no other node has a copy",
                   platform_quote(node->options.dir->path).text);
    }
    turn_to_next_flaw(node);
}
