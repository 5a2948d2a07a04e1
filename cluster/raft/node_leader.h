/* The cluster's leader, and handing leadership over to another node.
 *
 *               node_hand_over               node_stop
 *   NO_HANDOVER ---------------> HANDING_OVER ---------> HANDING_OVER_LAST
 *        ^    raft knows the new      |                        |
 *        +--- leader, or gives up ----+------------------------+
 */
#pragma once
#include <raft.h>

struct neighbour;
struct node;

enum handover { NO_HANDOVER, HANDING_OVER, HANDING_OVER_LAST };

struct leadership {                 /* only node_leader.c changes it */
    bool is_ours;                   /* this node leads */
    uint64_t leader, term;          /* leader 0: none known */
    uint64_t elected, elected_term; /* the last leader that was reported */
    uint64_t changes;               /* leaders reported since the process started */
    enum handover handover;
    unsigned last_tries;     /* handovers that were tried because this node stops */
    uint64_t handed_over_ms; /* when the last handover ended */
    void (*on_handed_over)(struct node *node, uint64_t leader);
    struct raft_transfer transfer;
};

/* Reads from raft and the guard who leads, and reports a new leader. */
void node_update_leader(struct node *node);
/* raft no longer leads. */
void node_lose_leadership(struct node *node);

/* Is there a leader, and a link to it? */
bool node_has_leader(const struct node *node);

/* Is this node a healthy voter, which could take leadership over? */
bool node_may_succeed(const struct node *node, const struct neighbour *other);
/* Returns the healthy voter that has applied most entries, or 0 if there is none. */
uint64_t node_healthy_voter(const struct node *node);

/* Hands leadership to `to`, or to the best voter if it is 0. Returns 0, ERR_NOT_FOUND,
 * ERR_DENIED (this node does not lead) or ERR_BUSY. Then on_handed_over gets the leader that raft
 * knows, or 0. It may be NULL. */
int node_hand_over(struct node *node, uint64_t to,
                   void (*on_handed_over)(struct node *node, uint64_t leader));
/* The same, and logs the reason. Does nothing if nobody can take it. */
void node_give_away(struct node *node, uint64_t to, const char *reason);
/* Hands leadership over because this node stops. Call it at each tick: if the other node does not
 * take over, it tries the next one. */
void node_hand_over_last(struct node *node);
