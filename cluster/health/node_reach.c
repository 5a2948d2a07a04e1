#include "cluster/health/node_reach.h"

#include "cluster/node_state.h"

enum { DOUBLINGS_MAX = 8 };

/* Does this voter reach all nodes that we reach, and at least one more? */
static bool reaches_more(const struct node *node, uint64_t voter_id)
{
    bool has_more = false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        uint64_t id = node->heartbeats.neighbours[i].id;
        bool we_do = node_are_in_touch(node, node->id, id);
        bool it_does = id == voter_id ? we_do : node_are_in_touch(node, voter_id, id);
        if (!it_does && (we_do || id == voter_id)) return false;
        if (it_does && !we_do) has_more = true;
    }
    return has_more;
}

void node_reach_tick(struct node *node, uint64_t now_ms)
{
    struct reach *reach = &node->reach;
    uint64_t better_id = 0;
    for (size_t i = 0; i < node->heartbeats.count && better_id == 0; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_may_succeed(node, other) && reaches_more(node, other->id)) better_id = other->id;
    }
    if (better_id == 0) reach->attempts = 0;
    /* Nodes notice at different times that another one has left or come back, so wait. */
    if (better_id == 0 || better_id != reach->better_id || !node_leads(node))
        reach->since_ms = now_ms;
    reach->better_id = better_id;
    if (now_ms - reach->since_ms < (uint64_t)DEAF_MS << reach->attempts) return;
    reach->since_ms = now_ms;
    if (reach->attempts < DOUBLINGS_MAX) reach->attempts++;
    node_give_away(node, better_id, "unreached_node");
}
