#include "cluster/members/node_replace.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "cluster/node_state.h"

enum {
    DOUBTS_MIN = 10,
    DELAY_MS = 5000, /* between two replacements, for each recent one */
    DELAY_MAX_MS = 30 * 1000,
    RECENT_MS = 24 * 60 * 60 * 1000
};

#define SAY(...) snprintf(response->error_message, sizeof response->error_message, __VA_ARGS__)

uint64_t node_silent_member(const struct node *node, const char *self)
{
    struct peer peer;
    if (!peer_parse(&peer, slice_from(self))) return 0;
    const struct neighbour *member = heartbeats_named(&node->heartbeats, peer.name);
    if (member == NULL || strcmp(member->address, peer.address) != 0) return 0;
    return member->is_away && !node_runs(node, member->id) ? member->id : 0;
}

/* Returns true if this node has the asker's history. Otherwise a leader may refuse it for good. */
static bool check_history(struct node *node, struct replacement *replacement,
                          const struct former_history *former, struct membership_response *response)
{
    struct digest ours;
    uint64_t newest = node->options.chat->number;
    bool decides = guard_takes_commands(&node->guard), is_ahead = former->number > newest;
    replacement->doubts = decides && is_ahead ? replacement->doubts + 1 : 0;
    if (cluster_id_is_set(former->cluster) &&
        memcmp(former->cluster, response->cluster, sizeof former->cluster) != 0) {
        /* An emptied first server leads a cluster without events until the others find it. */
        if (newest == 0) return false;
        SAY("It belongs to another cluster");
    } else if (is_ahead) {
        /* A leader that was replaced lacks events, too, but steps down within two timeouts. */
        if (replacement->doubts < DOUBTS_MIN + 2 * node->raft.election_timeout / ASK_EVERY_MS)
            return false;
        SAY("It has %" PRIu64 " events, but the cluster has only %" PRIu64, former->number, newest);
    } else {
        if (former->number == 0) return true;
        if (fsm_digest(&node->fsm, former->number, &ours) != 0) return false; /* not stored yet */
        if (memcmp(&ours, &former->digest, sizeof ours) == 0) return true;
        SAY("Its event %" PRIu64 " is a different one in the cluster", former->number);
    }
    if (decides) response->verdict = MEMBERSHIP_CONTRADICTS;
    return false;
}

/* An emptied node has forgotten how often it has healed, so it cannot delay itself. */
static bool is_too_soon(struct replacement *replacement, const struct former_history *former)
{
    uint64_t since_ms = clock_ms() - replacement->done_ms;
    if (since_ms > RECENT_MS) replacement->count = 0;
    return !cluster_id_is_set(former->cluster) && since_ms < DELAY_MAX_MS &&
           since_ms < (uint64_t)replacement->count * DELAY_MS;
}

void node_replace_judge(struct node *node, struct replacement *replacement,
                        const struct membership_question *question,
                        struct membership_response *response)
{
    struct change_view view;
    struct change_response why;
    uint64_t old = node_silent_member(node, question->self);
    bool is_listed = membership_lists(response, question->self);
    bool is_ours = check_history(node, replacement, &question->former, response);
    if (response->verdict == MEMBERSHIP_CONTRADICTS || !is_listed) return;
    if (!node->options.may_heal) return;
    response->verdict = MEMBERSHIP_HEALS;
    node_view(node, &view);
    if (!node_has_leader(node) || !change_has_majority(&view, &why)) {
        SAY("The members need a healthy majority to admit this node. Bring the others back. If "
            "their data is lost too, run livetea recover on a node that has its data");
    } else if (!is_ours) {
        SAY("The members compare this node's former history with theirs");
    } else if (is_too_soon(replacement, &question->former)) {
        SAY("This node has lost its data %u times in a row, so the members delay it. Check that "
            "its "
            "disk keeps data",
            replacement->count + 1);
    } else {
        replacement->old = old;
        SAY("The members replace this node's former id once it is silent");
    }
}
