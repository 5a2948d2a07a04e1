/* Brings back the lost parts of the history that this node has saved in RESCUE (node_fork.h).
 *
 *   1. It waits until it is ready, and its digests agree with the leader's. A forked node can be
 *      ready for a moment, and would then find every id in its own store.
 *   2. It drops the saved events that the chat has under the same number. RESCUE may have outlived
 *      its directory, so the node sends nothing unless the file continues this chat's history.
 *   3. It sends what the planner plans (chat/rescue/rescue.h), one command at a time. A majority
 *      gets the command's files first (files/rescued.c).
 *   4. It replaces the part by the events that are left (node_leftovers.h).
 *
 * After a kill it begins the part again, and the planner skips the ids that the chat has. That also
 * lets several nodes send the same part. For the domain thread; node.h has the rest.
 */
#pragma once
#include "chat/rescue/rescue.h"
#include "cluster/files/view.h"
#include "cluster/recovery/rescue_file.h"
#include "cluster/requests.h"

struct node;

enum rescue_stage { RESCUE_PLANS, RESCUE_AWAITS_FILE, RESCUE_AWAITS_ANSWER };

struct rescuing { /* only node_fork.c, node_rescue.c and node_leftovers.c change it */
    struct rescue_file file;
    const char *flaw;  /* why the file on disk is not used, and stays as it is; or NULL */
    bool is_unsaved;   /* the file on disk is older */
    uint64_t saved_ms; /* clock_ms of the last attempt */
    uint64_t goal;     /* the store needs this event before a part begins; 0: not known yet */
    uint64_t swept;    /* the leftovers follow the chat's events up to here; 0: none */
    uint64_t aged_ms;  /* clock_ms when they were last compared with the retention times */
    uint64_t sent;     /* commands, since the start */

    /* The oldest part, while it is being sent */
    struct rescue *planner;
    struct leftovers left;
    enum rescue_stage stage;
    struct rescue_step step;
    struct slice lost_files, new_files; /* of that step, which a majority still lacks */
    struct rescued_file wanted;
    struct command_request request;
    struct barrier_request barrier;
    struct command_id doubted; /* it was rejected once */
    struct leftover refused;   /* where the command that was given up would have gone */
    uint64_t again_ms;         /* clock_ms */
};

/* Loads RESCUE. Drops the read markers if they may name numbers of a lost part. */
void node_rescue_start(struct node *node);
void node_rescue_tick(struct node *node, uint64_t now_ms);
/* Call it when no request waits any more. */
void node_rescue_close(struct node *node);
