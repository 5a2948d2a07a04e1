#include "cluster/recovery/node_digests.h"

#include <inttypes.h>
#include <string.h>

#include "cluster/node_state.h"

enum { DIFFERS_MS = 1000 }; /* enough for a status heartbeat from every node */

/* Compares our event with the one in `with`'s last status heartbeat. If we do not have it on disk
 * yet, a later tick does. */
static void compare(struct node *node, struct neighbour *with)
{
    struct digest mine;
    uint64_t number = with->compared.number;
    if (number == 0 || node->fsm.has_gap || number > node->options.chat->number) return;
    if (fsm_digest(&node->fsm, number, &mine) != 0) return;
    bool differs = memcmp(&mine, &with->compared.digest, sizeof mine) != 0;
    with->compared.number = 0;
    if (differs)
        node_note_difference(node, with->id, number);
    else
        with->differs_at = 0;
}

/* Returns the node to which this one must give way, or NULL. */
static const struct neighbour *contradicted_by(const struct node *node, uint64_t now_ms)
{
    const struct neighbour *leader = NULL, *any = NULL;
    size_t voters = node_votes(node, node->id), with_us = voters, against_us = 0;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool differs = other->differs_at != 0;
        bool counts = node_votes(node, other->id);
        voters += counts;
        with_us += counts && !differs && neighbour_is_up(other);
        if (!differs || now_ms - other->differs_since_ms < DIFFERS_MS) continue;
        against_us += counts;
        any = other;
        if (other->id == node->leadership.leader) leader = other;
    }
    if (2 * against_us > voters) return any;
    return 2 * with_us > voters ? NULL : leader;
}

/* Peers give two foundings the same ids, so nothing tells one from a fork before the first event. A
 * rescue could pour an earlier chat into a new one. */
static void check_origin(const struct node *node)
{
    size_t voters = node_votes(node, node->id), refused = 0, linked = 0;
    transport_note_other_chats(node->transport, !node_has_leader(node));
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_votes(node, other->id)) continue;
        voters++;
        if (transport_has_other_chat(node->transport, other->id))
            refused++;
        else if (other->differs_at == 1) /* its link is older than its first event */
            linked++;
    }
    if (refused == 0 || 2 * (refused + linked) <= voters) return;
    node_fatal_data(node,
                    "the history in %s is not the cluster's: most voters have another first "
                    "event. If messages are missing in the chat, keep a copy of this directory",
                    node->options.dir->path);
}

void node_digests_tick(struct node *node, uint64_t now_ms)
{
    check_origin(node);
    for (size_t i = 0; i < node->heartbeats.count; i++)
        compare(node, &node->heartbeats.neighbours[i]);
    const struct neighbour *other = contradicted_by(node, now_ms);
    if (other == NULL) return;
    struct errmsg reason;
    errmsg_set(&reason,
               "the history in %s is not the cluster's: event %" PRIu64 " is a different one on %s",
               node->options.dir->path, other->differs_at, other->name);
    node_forked(node, true, reason.text);
}

/* A leader that has applied its whole log has every event from before this node's start. An only
 * voter also calls itself leader while it is in doubt. */
static bool leads_empty_chat(const struct node *node, const struct heartbeat *other)
{
    return other->number == 0 && other->state == RAFT_LEADER &&
           (other->flags & HEARTBEAT_COPIED) == 0 &&
           other->term >= raft_current_term(&node->raft) && other->log_end.index > 0 &&
           other->applied_index >= other->log_end.index;
}

void node_digests_heard(const struct node *node, struct neighbour *from)
{
    if (node->options.meta.number > 0 && leads_empty_chat(node, &from->last)) {
        node_fatal_data(node, "the history in %s is not the cluster's: %s leads an empty chat",
                        node->options.dir->path, from->name);
    }
    if (from->last.number == 0 || from->compared.number != 0) return;
    /* Compare a node that is catching up later: reading old events is slow. */
    if ((from->last.flags & HEARTBEAT_CATCHING_UP) != 0) return;
    from->compared.number = from->last.number;
    from->compared.digest = from->last.digest;
}

uint64_t node_origin(void *owner)
{
    struct node *node = owner;
    struct event first; /* from the store: the chat lacks the digest of an unreadable event */
    /* An old image of a single server must still learn that it has members (node_doubt.h). */
    if (!node->raft_is_open || node->raft.configuration.n < 2) return 0;
    if (node->origin == 0 && node_event_at(node, 1, &first) == 0)
        node->origin = little_load(&first.digest, ORIGIN_SIZE);
    return node->origin;
}
