/* Asks other nodes whether this one is a member, answers their questions (membership.h), and joins
 * a cluster.
 *
 * These nodes ask:
 *
 *   suspect     as a joining node, but only with probes, because it may be a copy (node_clones.h)
 *   joining     every ASK_EVERY_MS, all addresses of cluster.join and all members that it knows.
 *               A healing node also asks its peers, its former voters, and members that ask it.
 *   leaderless  a member that has heard no leader for some time asks the same way, as it may have
 *               been removed
 *   forming     the founders to which there is no link, and the members of a formed cluster that
 *               ask this node. If their peers lines differ, nodes reject each other's links, and
 *               the responses show the difference.
 *   leading     the members to which there is no link. A leader that runs on an old copy of its
 *               directory, from when it was alone, finds out this way.
 *   following   the leader, while a member is silent. If a response has another address for a
 *               silent member, any node asks there, too (node_members.h).
 *   rejected     every ASK_EVERY_MS, the members that accept a connection but reject the link.
 *               Another cluster may run at their address (node_split_brain.h).
 *
 * Each question has a connection of its own, for at most ASK_DEADLINE_MS. Questions and responses
 * fit into an empty socket, so writing never waits. node_askers.h remembers new nodes that ask.
 */
#pragma once
#include "cluster/members/membership.h"

struct link;
struct node;

struct join_answer { /* the most telling of the recent answers to this node's request to join */
    enum membership_verdict verdict;
    uint64_t at_ms;
    unsigned refusals; /* answers in a row from members that let it in only by a command */
    char note[sizeof((struct membership_response *)NULL)->error_message];
};

void node_asking_start(struct node *node);
void node_asking_close(struct node *node);
void node_asking_tick(struct node *node, uint64_t now_ms);
void node_on_ask(void *owner, struct link *link);

/* Makes this node a member if a cluster has let it in. Returns true if so: raft can begin. */
bool node_let_in(struct node *node);
