/* The new nodes that ask this member to let them in, and which of them may come.
 *
 * Most wait for `livetea members add`. One that has lost its data (node_rejoin.h) may replace a
 * silent member with its name and address, if what it knows of its history is the cluster's.
 * node_change.c then swaps the two ids (raft/swap.h).
 *
 * So the name never leaves the list of members, and no later step can be forgotten. A name that is
 * not listed was removed, and only a person lets it in again.
 */
#pragma once
#include "cluster/members/membership.h"

struct node;

enum { ASK_FRESH_MS = 5 * ASK_EVERY_MS }; /* how long a question or an answer counts */

struct asker {            /* the last node that has asked under one name */
    uint64_t id;          /* 0: it was admitted */
    uint64_t heard_ms;    /* 0: the entry is free */
    char self[SELF_SIZE]; /* name=host:port */
    bool may_come;        /* it has no events that the cluster lacks */
    uint64_t old;         /* the id that it may replace; 0: none */
    unsigned doubts;      /* questions in a row in which it was ahead of this leader */
    unsigned count;       /* of recent replacements under this name */
    uint64_t done_ms;     /* clock_ms of the last one */
};

/* Remembers a node that is not listed yet. If it heals, sets the verdict and the sentence. */
void node_askers_judge(struct node *node, const struct membership_question *question,
                       struct membership_response *response);
void node_askers_tick(struct node *node, uint64_t now_ms);
/* Returns the address of the node that asks to join under this name, and its id; or NULL. */
const char *node_asker(const struct node *node, const char *name, uint64_t *id);
/* Returns the id of a healing node that may now replace the member `*old`; or 0. */
uint64_t node_successor(const struct node *node, uint64_t *old);
/* Returns the id of the member with this name=host:port if no node hears it, or else 0. */
uint64_t node_silent_member(const struct node *node, const char *self);
