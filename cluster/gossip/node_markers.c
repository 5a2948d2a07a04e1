#include "cluster/gossip/node_markers.h"

#include "base/clock.h"
#include "cluster/node_state.h"

enum { DAY_MS = 24 * 3600 * 1000 };

/* Release 0.1.0 does not know these frames. */
static bool can_exchange(const struct neighbour *neighbour)
{
    return neighbour->is_known && !neighbour->last.is_short;
}

static void tell_news(struct node *node, uint64_t now_ms)
{
    struct read_markers *markers = node->options.markers;
    /* This node's browsers are moving to the others, so send everything now. */
    if (node->phase == NODE_HANDING_OVER) node->markers_sent_ms = 0;
    buf_reset(&node->scratch);
    if (!marker_sync_take_news(markers, &node->markers_sent_ms, now_ms, &node->scratch)) return;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *neighbour = &node->heartbeats.neighbours[i];
        if (can_exchange(neighbour))
            rpc_send(node->links, neighbour->id, RPC_MARKERS, 0, buf_slice(&node->scratch));
    }
}

void node_markers_tick(struct node *node, uint64_t now_ms)
{
    struct read_markers *markers = node->options.markers;
    int64_t at_ms = node->options.chat->at_ms;
    if (at_ms == 0) at_ms = clock_wall_ms(); /* nobody has written yet */
    markers_set_day(markers, (uint32_t)(at_ms / DAY_MS));
    tell_news(node, now_ms);
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        struct neighbour *neighbour = &node->heartbeats.neighbours[i];
        buf_reset(&node->scratch);
        if (can_exchange(neighbour) &&
            marker_sync_ask(&neighbour->markers, markers, now_ms, &node->scratch))
            rpc_send(node->links, neighbour->id, RPC_MARKERS_ASK, 0, buf_slice(&node->scratch));
    }
}

int node_on_markers_ask(struct node *node, const struct rpc_frame *frame)
{
    buf_reset(&node->scratch);
    int rv = marker_sync_respond(node->options.markers, frame->body, &node->scratch);
    if (rv == 0) rpc_send(node->links, frame->peer, RPC_MARKERS, 0, buf_slice(&node->scratch));
    return rv;
}

int node_on_markers(struct node *node, const struct rpc_frame *frame)
{
    struct neighbour *neighbour = heartbeats_find(&node->heartbeats, frame->peer);
    if (neighbour == NULL) return 0;
    return marker_sync_receive(&neighbour->markers, node->options.markers, frame->body, clock_ms());
}

void node_markers_linked(struct node *node, uint64_t peer)
{
    struct neighbour *neighbour = heartbeats_find(&node->heartbeats, peer);
    if (neighbour != NULL) neighbour->markers = (struct marker_sync_peer){.due_ms = 0};
}
