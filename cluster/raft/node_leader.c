#include "cluster/raft/node_leader.h"

#include <assert.h>
#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/node_state.h"

enum { LAST_TRIES_MAX = 3 }; /* handovers that a leader tries before it stops */

/* ---- who leads ---- */

static void announce(struct node *node)
{
    struct leadership *leadership = &node->leadership;
    const char *name = node_name_of(node, leadership->leader);
    leadership->changes++;
    leadership->elected = leadership->leader;
    leadership->elected_term = leadership->term;
    log_info("leader elected", "leader=%s term=%" PRIu64, name, leadership->term);
    node_event(node, CLUSTER_ELECTED, name, (uint64_t)node->guard.silence);
    forward_leader_changed(node->forward);
    barrier_leader_changed(node->barrier);
}

void node_update_leader(struct node *node)
{
    struct leadership *leadership = &node->leadership;
    uint64_t before = leadership->leader;
    leadership->is_ours = node->raft.state == RAFT_LEADER;
    leadership->leader = node->guard.view.leader;
    leadership->term = raft_current_term(&node->raft);
    if (leadership->leader == 0 && before != 0) {
        log_info("leader lost", "leader=%s", node_name_of(node, before));
        node_event(node, CLUSTER_LOST_LEADER, node_name_of(node, before), 0);
    }
    bool is_news =
        leadership->leader != leadership->elected || leadership->term != leadership->elected_term;
    if (leadership->leader != 0 && is_news) announce(node);
}

void node_lose_leadership(struct node *node)
{
    assert(node->leadership.is_ours);
    node->leadership.is_ours = false;
}

bool node_has_leader(const struct node *node)
{
    if (!node->raft_is_open || node->phase == NODE_CLOSING) return false;
    return node_leads(node) || node_reaches(node, node->leadership.leader);
}

/* ---- whom to hand over to ---- */

static bool says_unfit(const struct neighbour *neighbour)
{
    unsigned unfit = HEARTBEAT_CATCHING_UP | HEARTBEAT_DISK_FULL | HEARTBEAT_COPIED;
    return (neighbour->last.flags & unfit) != 0;
}

bool node_may_succeed(const struct node *node, const struct neighbour *other)
{
    return neighbour_is_up(other) && !says_unfit(other) && node_votes(node, other->id);
}

/* A voter that has just frozen does not count as away yet, but others were heard after it. */
static uint64_t voter_heard_last(const struct node *node)
{
    const struct neighbour *best = NULL;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_may_succeed(node, other) && (best == NULL || other->heard_ms > best->heard_ms))
            best = other;
    }
    return best == NULL ? 0 : best->id;
}

uint64_t node_healthy_voter(const struct node *node)
{
    const struct neighbour *best = NULL;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_may_succeed(node, other)) continue;
        bool is_better = best == NULL || other->last.applied_index > best->last.applied_index;
        if (is_better) best = other;
    }
    return best == NULL ? 0 : best->id;
}

/* Returns the healthy voter to hand leadership to, or 0 if there is none. Also returns 0 if all
 * nodes are healthy: then raft can choose, which does not know which nodes are unhealthy. */
static uint64_t heir_of(const struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (says_unfit(other) || other->is_away) return node_healthy_voter(node);
    }
    return 0;
}

/* ---- handing over ---- */

static void move(struct leadership *leadership, enum handover to)
{
    static const enum handover from[][2] = {[NO_HANDOVER] = {HANDING_OVER, HANDING_OVER_LAST},
                                            [HANDING_OVER] = {NO_HANDOVER, NO_HANDOVER},
                                            [HANDING_OVER_LAST] = {HANDING_OVER, HANDING_OVER}};
    assert(leadership->handover == from[to][0] || leadership->handover == from[to][1]);
    leadership->handover = to;
}

static void on_transferred(struct raft_transfer *transfer)
{
    struct node *node = transfer->data;
    struct leadership *leadership = &node->leadership;
    raft_id leader;
    const char *address;
    move(leadership, NO_HANDOVER);
    leadership->handed_over_ms = clock_ms();
    raft_leader(&node->raft, &leader, &address);
    if (leadership->on_handed_over != NULL) leadership->on_handed_over(node, leader);
    if (leader == 0 || leader == node->id) return;
    log_info("leadership handed over", "to=%s", node_name_of(node, leader));
    node_event(node, CLUSTER_TRANSFERRED, node_name_of(node, leader), 0);
}

int node_hand_over(struct node *node, uint64_t to,
                   void (*on_handed_over)(struct node *node, uint64_t leader))
{
    struct leadership *leadership = &node->leadership;
    if (leadership->handover != NO_HANDOVER) return ERR_BUSY;
    if (to == 0) to = heir_of(node);
    leadership->transfer.data = node;
    leadership->on_handed_over = on_handed_over;
    int rv = raft_transfer(&node->raft, &leadership->transfer, to, on_transferred);
    if (rv == 0) move(leadership, HANDING_OVER);
    if (rv == RAFT_NOTLEADER) return ERR_DENIED;
    if (rv == RAFT_NOTFOUND || rv == RAFT_BADID) return ERR_NOT_FOUND;
    return rv == 0 ? 0 : ERR_BUSY;
}

void node_give_away(struct node *node, uint64_t to, const char *reason)
{
    if (node_hand_over(node, to, NULL) != 0) return;
    log_info("hands over leadership", "to=%s reason=%s", to == 0 ? "any" : node_name_of(node, to),
             reason);
}

void node_hand_over_last(struct node *node)
{
    struct leadership *leadership = &node->leadership;
    if (!node_leads(node) || leadership->handover == HANDING_OVER_LAST) return;
    bool is_first = leadership->last_tries == 0;
    uint64_t to = is_first ? 0 : voter_heard_last(node);
    if (!is_first && (to == 0 || leadership->last_tries == LAST_TRIES_MAX)) return;
    leadership->last_tries++;
    bool is_begun = leadership->handover == HANDING_OVER || node_hand_over(node, to, NULL) == 0;
    if (is_begun) move(leadership, HANDING_OVER_LAST);
}

void node_transfer(struct node *node)
{
    if (node->phase == NODE_RUNNING && node_leads(node)) (void)node_hand_over(node, 0, NULL);
}
