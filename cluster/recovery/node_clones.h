/* Keeps a copy of a machine from harming its original: a clone or an empty twin with the same name
 * and cluster.advertise, or a restored backup. node_doubt.h handles a clone at a new address.
 *
 * The member is the process to which its address leads. So a node starts as a suspect: it opens no
 * link, and sends only probes (membership.h), which change nothing where they arrive. It probes its
 * own address, too. The suspicion ends when
 *
 *   - it listens on exactly that address, or its own probe arrives through a numeric one. A host
 *     name proves nothing, because /etc/hosts may lead each copy to itself;
 *   - another node connects. Behind NAT this may be the only proof, so suspects probe all members;
 *   - the members list nobody with this name and address, so that there is no original.
 *
 * If another process answers at the address under this node's name, this node exits with 3. Silence
 * only keeps it waiting. A node that has once been reached never exits for this reason.
 *
 * A restored node is also a suspect until it has looked for its former cluster. It exits with 3 if
 * a majority of the voters answers, and has a member at this node's address.
 *
 * For the domain thread; node_join.c sends the probes.
 */
#pragma once
#include "cluster/members/membership.h"

struct node;

struct copy_check {     /* only node_clones.c changes it; times are clock_ms */
    bool is_reached;    /* its address has led some node, or itself, to this process */
    bool is_cleared;    /* it may use its name and address */
    uint64_t listed_ms; /* when a response last listed its name and address; 0: never */
    bool has_cluster;   /* it is restored, and a response has had a member at its address */
    uint64_t voters[MEMBERS_MAX]; /* ids of the voters that have responded so */
    size_t voters_count;
};

/* Call it once the transport is open. */
void node_clones_start(struct node *node);
bool node_is_suspect(const struct node *node);
/* Is it still a suspect, although members answer it and have had time to call it? */
bool node_is_unreached(const struct node *node);
/* Is it restored, and must not begin its new cluster yet? */
bool node_looks_for_cluster(const struct node *node);

/* Another node has connected. */
void node_clones_reached(struct node *node);
/* Call it with each question. Returns false for this node's own probe, which needs no response. */
bool node_clones_asked(struct node *node, const struct membership_question *question);
struct membership_question node_probe(const struct node *node, bool is_to_own_address);
/* The node at `where` has responded to a probe. May end the process. */
void node_clones_answered(struct node *node, const char *where,
                          const struct membership_response *response);
