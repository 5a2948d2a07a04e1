/* Sends this node's status heartbeats and presence to the others, and notices who falls silent
 * (heartbeat.h). */
#pragma once
#include "cluster/gossip/heartbeat.h"
#include "cluster/net/rpc.h"
#include "cluster/upgrade/upgrade.h"

struct node;

struct own_status {   /* only node_heartbeats.c changes it */
    uint64_t sent_ms; /* when the last status heartbeat was sent */
    uint64_t browsers, disk_bytes, pushes_sent, pushes_failed;
    uint64_t backup_lacks;
    struct member_settings settings;
    struct member_warnings warnings;
    struct mail_problem mail_problem;
    uint32_t commit_p99_us, failed_checks; /* as in struct heartbeat */
    uint64_t newest_number;                /* the newest event of any node at sent_ms */
    uint64_t due_number; /* the same one heartbeat earlier: every node should have it by now */
    int64_t last_backup_at_ms; /* may be in the future: read it with node_last_backup */
    bool finishes_by_hand;     /* as in struct heartbeat */
    bool is_stopping;          /* as in struct heartbeat */
};

struct heartbeat node_own_heartbeat(const struct node *node);
void node_heartbeats_tick(struct node *node, uint64_t now_ms);
/* Sends a status heartbeat at once, because the other node drops our raft messages until it has
 * one. */
void node_greet(struct node *node, uint64_t peer);
/* Is it a stand-by that was added, and has never answered? */
bool neighbour_is_joining(const struct node *node, const struct neighbour *neighbour);
int node_on_heartbeat(struct node *node, const struct rpc_frame *frame);

/* Sets this node's figure of the last second, for the status of all nodes. */
void node_set_commit_p99(struct node *node, uint32_t us);
void node_set_finish_by_hand(struct node *node, bool is_by_hand);
/* What an unfinished upgrade waits for, as far as this node knows. */
struct upgrade node_upgrade(const struct node *node);

/* A good backup was made at this time. Each node keeps the latest one, and sends it to the others
 * in its status heartbeats. */
void node_note_backup(struct node *node, int64_t at_ms);
/* Returns 0 if there is none. A time in the future does not count: a wrong clock would otherwise
 * hide that backups fail. */
int64_t node_last_backup(const struct node *node);
