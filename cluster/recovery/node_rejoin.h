/* A member that has lost its data joins again, inside its process. It has forgotten its votes, so
 * it takes a new id, and Raft's rules for changing the members keep that safe.
 *
 *   1. The node falls silent, and its owner starts it again with an empty store.
 *   2. It asks the members to replace its former id (node_join.h). The old data is untouched.
 *   3. Once a majority has admitted it, its owner starts it again, without the old data.
 *   4. It catches up like a member that was away for long.
 *
 * store/rejoin.h keeps the step on disk. For the domain thread.
 */
#pragma once
#include "cluster/members/membership.h"
#include "store/rejoin.h"

struct node;

struct rejoining {      /* only node_rejoin.c changes it */
    uint64_t looked_ms; /* when it last looked for deleted files */
    bool is_unsaved;    /* REJOIN could not be written */
};

/* This node's data cannot be used. Begins to heal and returns. If cluster.heal is off, or no other
 * node votes, ends the process like node_fatal_data. A history that contradicts the cluster's needs
 * node_forked: it may have the only copy of some messages. */
__attribute__((format(printf, 2, 3))) void node_damaged(struct node *node, const char *format, ...);

/* Is its directory new, and has a cluster not had the time yet to claim this node? */
bool node_may_be_emptied(const struct node *node);
/* Is it the only member of a cluster without rooms and accounts? It may give that cluster up. */
bool node_is_unused(const struct node *node);
/* Call it with each response. If this node's directory is new, but the response lists its name and
 * address, begins to heal and returns true. */
bool node_rejoin_if_emptied(struct node *node, const struct membership_response *response);
/* Begins to heal if a response of its cluster shows that another id has this member's place.
 * `joined` is node_joined. */
void node_rejoin_if_replaced(struct node *node, const struct membership_response *response,
                             uint64_t joined);

/* Returns NULL unless this node wants to replace its former id. */
const struct former_history *node_former_history(const struct node *node);
/* A committed list of members has the new id. The node starts again, so raft must not begin. */
void node_rejoin_admitted(struct node *node, const struct membership_response *admission);
/* May it lack a part of the history that it has had? Then it must serve no chat. */
bool node_is_rejoining(const struct node *node);

void node_rejoin_tick(struct node *node, uint64_t now_ms);
