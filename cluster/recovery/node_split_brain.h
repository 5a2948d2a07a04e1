/* Detects a rival: a second cluster that uses the address of one of this cluster's members.
 *
 * `livetea recover` and `restore` start a new cluster on a member's machine. If the other old
 * members come back, they elect a leader, and both clusters accept messages. The old members notice
 * it, because they ask every member that rejects their links (node_join.h).
 *
 *   the new cluster   goes on. The node that is asked reports the asker for RIVAL_FRESH_MS.
 *   an old member     is superseded: it drops raft's messages and rejects commands. It changes no
 *                     data, so a backup can still save the messages that only it has. This lasts
 *                     until it restarts, until the real member is back, or until an emptied node
 *                     asks to heal from that address.
 *
 * A restored node does not begin beside a majority that it can reach (node_clones.h).
 *
 * The new cluster wins because the operator has declared the old one lost. A node is superseded
 * only if all of this holds:
 *
 *   - Both histories begin with the same event. A node that lost its directory and started an empty
 *     cluster replaces nobody.
 *   - The other cluster has a leader, and no member at this node's address. So an old directory
 *     that is put back on a machine of the new cluster cannot stop that cluster.
 *   - This node has started, or has been without a leader, since it last heard that member.
 *     Otherwise its cluster was never lost, as when an operator tries `recover` on a copy. Then
 *     both clusters go on, and both report the other.
 *
 * For the domain thread.
 */
#pragma once
#include "cluster/members/membership.h"
#include "cluster/status.h"

struct node;

enum { RIVAL_FRESH_MS = 20 * 1000 }; /* a rival counts for this long after its last question */

struct rivals { /* only node_split_brain.c changes it; times are clock_ms */
    struct rival {
        char name[NODE_NAME_MAX + 1];
        uint64_t asked_ms; /* 0: the entry is free */
    } askers[MEMBERS_MAX];
    uint64_t logged_ms;     /* when an asker was last logged */
    uint64_t leaderless_ms; /* when this node last had been without a leader for long */
    uint64_t successor;     /* id of the member at whose address the new cluster runs; 0: none */
};

/* A member of another cluster has asked. Notes it, and adds to the response what it needs to
 * know. */
void node_rival_asked(struct node *node, const struct membership_question *question,
                      struct membership_response *response);
/* Another cluster has answered at `address`. */
void node_rival_responded(struct node *node, const char *address,
                          const struct membership_response *response);
/* Call it with each question. */
void node_split_brain_heard(struct node *node, const struct membership_question *question);
/* `is_leaderless`: this node has been without a leader for longer than an election takes. */
void node_split_brain_tick(struct node *node, bool is_leaderless, uint64_t now_ms);

/* Has a member of another cluster asked recently? */
bool node_has_rival(const struct node *node);
void node_split_brain_status(const struct node *node, struct cluster_status *status);
