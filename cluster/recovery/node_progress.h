/* Keeps the file MEMBERS: how far the other members' logs were (peer_progress.h). */
#pragma once
#include "cluster/recovery/peer_progress.h"

struct node;
struct members_write;

struct progress_file {
    struct peer_progress peers;
    struct members_write *write; /* of the file MEMBERS, under way; or NULL */
    uint64_t written_ms;         /* when the last one began */
};

/* Returns true if the file shows that the directory was copied. */
bool node_progress_load(struct node *node);
/* Makes the next tick write the file. */
void node_progress_rewrite(struct node *node);
void node_progress_tick(struct node *node, uint64_t now_ms);
/* How far this member's log was, as far as we know. */
struct progress_mark node_recall(struct node *node, uint64_t id);
void node_progress_close(struct node *node);
