/* Keeps a node that may have forgotten votes or entries from doing harm, and lets it catch up. This
 * follows the recovery of Viewstamped Replication. A node is in doubt for these reasons:
 *
 *   boot  Its disk may be an old image.
 *   move  cluster.advertise has changed, so it may be a clone. It exits if it is one, or is old.
 *   copy  MEMBERS shows that the directory was copied (peer_progress.h).
 *   old   Another node remembers that this one had more.
 *
 * It then takes three steps:
 *
 *   1. It stays out of raft until it has heard a member of every quorum that it may have been part
 *      of. A mere copy may follow a leader meanwhile.
 *   2. It enters the highest term that it has heard of, and gives no vote there. An old node enters
 *      the next one, which forces an election, and so clears the leader's record of its log.
 *   3. It votes only for a log that lacks nothing, until its own lacks nothing.
 *
 * Time alone ends no wait. The node gives up absent members in two cases:
 *
 *   - It has only booted, and is a majority with the voters that vouch for it (node_pulse.h). The
 *     others first get cluster.boot_wait to boot, unless they were long gone when it stopped.
 *   - The operator runs `livetea go-on`.
 *
 * It then marks them as left out, and skips at least TERM_JUMP terms. If one returns with entries
 * that the chat lacks, it saves them and brings them back (node_fork.h).
 *
 * After any start, a node may also lack removals and revocations from the time when it was off. So
 * it serves no reads until it has been up to date once, or the operator runs `livetea go-on`. That
 * does not limit its votes. An only voter has missed nothing.
 *
 * Every node also drops a member's raft messages until it has that member's first status heartbeat,
 * but only for some seconds: a member that does not know this node sends it none.
 */
#pragma once
#include <raft.h>

#include "cluster/gossip/heartbeat.h"
#include "cluster/members/membership.h"
#include "cluster/recovery/boot_file.h"
#include "cluster/requests.h"

struct doubt { /* only node_doubt.c changes it; times are clock_ms */
    struct boot_file file;
    uint64_t unsaved_ms; /* when writing `file` failed; 0: it is on disk */
    bool is_copied;      /* a copy, or old, and its log may still lack entries */
    bool has_heard;      /* steps 1 and 2 are done */
    bool has_led_alone;  /* as an old only voter, so that its log has entries of its own */
    bool is_verified;    /* it has been up to date since its start, or the operator ran go-on */
    uint64_t since_ms;   /* when step 1 began */
    struct progress_mark forgotten; /* the most that others have recalled beyond this log */
    uint64_t gave_up_ms;            /* when it last gave up absent members; 0: not in this wait */
    uint64_t logged_ms;
    uint64_t waited_ms; /* when it last reported a wait */
};

/* Call it before raft starts. */
void node_doubt_start(struct node *node);
void node_doubt_tick(struct node *node, uint64_t now_ms);
/* Call these after each status heartbeat, question, and response from this cluster. */
void node_doubt_heard(struct node *node, struct neighbour *from);
void node_doubt_asked(struct node *node, const struct membership_question *question);
void node_doubt_answered(struct node *node, const char *where,
                         const struct membership_response *response);

/* Ends the wait for the members that are absent now, or rejects that. */
void node_go_on(struct node *node, struct change_response *response);

bool node_is_in_doubt(const struct node *node);
bool node_is_old(const struct node *node);
/* In doubt or old. It serves no reads, because it may have removed texts and revoked tokens. */
bool node_is_waiting(const struct node *node);
/* Is this member absent, and does the wait go on because of that? */
bool node_awaits(const struct node *node, const struct neighbour *other);
/* May it lack changes from before its start? It then serves no reads either. */
bool node_is_unverified(const struct node *node);
/* Is this member absent, and would `livetea go-on` end a wait for it, to vote or to serve? */
bool node_misses(const struct node *node, const struct neighbour *other);
/* Must this node still ask that one for its list of members? A newer log may have other voters. */
bool node_needs_list(const struct node *node, const struct neighbour *other);
/* The guard's is_held and may_receive. */
bool node_is_held(void *owner);
bool node_may_receive(void *owner, const struct raft_message *message);
