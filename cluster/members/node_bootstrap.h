/* The first start: with whom a node forms a cluster, and when.
 *
 * An empty directory may be new, or it may belong to a node that has lost everything, including
 * its votes. If such a node formed the cluster again, there could be two histories. So all nodes
 * of the peers line must be up once, at the first start, and ask each other for the state of their
 * directories:
 *
 *   1. If all others are EMPTY or FORMING, the node marks its directory FORMING.
 *   2. If all others are FORMING, or one is FORMED, it bootstraps raft and marks its directory
 *      FORMED.
 *   3. If its directory is EMPTY and another is FORMED, the node is too late. It joins again
 *      under a new id (node_rejoin.h).
 *
 * A node that ends between steps 1 and 2 continues there. Only answers to this run of the process
 * count.
 *
 * Until raft begins, nothing that a node has written binds it: a directory in state FORMING or
 * JOINING, and the id in an event store without events, belong to a plan. If the configuration has
 * changed since, the node drops that plan and begins with the new one.
 *
 * That is safe because such a node has never voted or acknowledged anything, and because the
 * cluster's id is a hash of its name and peers line: nodes whose lines differ never count each
 * other as ready. If the others have formed the old cluster meanwhile, this node is one of its
 * members: they tell it so, and it takes its place there.
 */
#pragma once
#include "cluster/members/peers.h"
#include "cluster/net/rpc.h"
#include "store/data_dir.h"

enum bootstrap_step { BOOTSTRAP_WAIT, BOOTSTRAP_MARK, BOOTSTRAP_NOW, BOOTSTRAP_TOO_LATE };

struct bootstrap_peer {
    const char *name;
    bool is_heard;
    enum data_dir_state state;
};

/* Sets `waits_for` to the name of a node that it waits for, or, if it returns BOOTSTRAP_TOO_LATE,
 * of one that is FORMED. Pure. */
enum bootstrap_step bootstrap_decide(enum data_dir_state mine, const struct bootstrap_peer *others,
                                     size_t others_count, const char **waits_for);

struct node;

struct founding { /* only node_bootstrap.c changes it */
    struct peer founders[PEERS_MAX];
    size_t founders_count;             /* 0: this node joins a cluster */
    char waits_for[NODE_NAME_MAX + 1]; /* the founder that it waits for */
    uint64_t asked_ms;                 /* when it last asked the founders for their state */
    uint8_t dropped_plan[16]; /* the cluster that it formed with an earlier peers line; 0: none */
};

/* Takes this node's id and cluster from the data directory, or plans new ones from the
 * configuration. Returns 0, ERR_CONFIG, ERR_DATA or ERR_IO. */
int node_take_identity(struct node *node, struct errmsg *errmsg);
/* Writes the cluster's id into the event store. Replaces an earlier one if the store has no
 * events. */
int node_bind_store(struct node *node, struct errmsg *errmsg);
/* Removes a raft log that was begun and never used. */
int node_forget_beginning(struct node *node, struct errmsg *errmsg);

/* Links to the other founders. */
void node_bootstrap_start(struct node *node);
/* Returns true once the founders agree, so that raft can begin. */
bool node_bootstrap_step(struct node *node);
/* Call it when an empty founder finds that a cluster exists. If it also has cluster.join, it starts
 * again, and asks to be let in. Returns true if so. */
bool node_bootstrap_join_instead(struct node *node);
/* Ends the process: `formed` is a member of the cluster that this node wants to form. */
void node_bootstrap_too_late(const struct node *node, const char *formed);
/* Asks the founders for their state from time to time. */
void node_bootstrap_ask(struct node *node, uint64_t now_ms);
/* Tells all founders the state of this node's directory. They may wait for it. */
void node_bootstrap_tell(struct node *node);

/* Our link to `peer` is up. */
void node_bootstrap_linked(struct node *node, uint64_t peer);
int node_on_bootstrap(struct node *node, const struct rpc_frame *frame);
/* The founder at `address` has this state. Returns false if there is none at that address. */
bool node_bootstrap_heard(struct node *node, const char *address, enum data_dir_state state);
