/* Decides whether a node that has lost its data may replace its former id (node_rejoin.h). It may
 * if a silent member has its name and address, and what it knows of its history is the cluster's.
 * node_change.c then swaps the two ids (raft/swap.h).
 *
 * So the name never leaves the list of members, and no later step can be forgotten. A name that is
 * not listed was removed, and only a person lets it in again.
 */
#pragma once
#include "cluster/members/membership.h"

struct node;

struct replacement {  /* what a member remembers about the nodes that ask under one name */
    uint64_t old;     /* the id that the last one may replace; 0: none */
    unsigned doubts;  /* questions in a row in which it was ahead of this leader */
    unsigned count;   /* of recent replacements */
    uint64_t done_ms; /* clock_ms of the last one */
};

/* Answers a healing node that is not listed yet: sets the verdict and the sentence. */
void node_replace_judge(struct node *node, struct replacement *replacement,
                        const struct membership_question *question,
                        struct membership_response *response);
/* Returns the id of the member with this name=host:port if no node hears it, or else 0. */
uint64_t node_silent_member(const struct node *node, const char *self);
