#include "cluster/recovery/node_split_brain.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/node_state.h"

enum { RIVAL_LOG_MS = 60 * 1000 }; /* between two log lines about askers */

/* Returns false if the event store has no events. */
static bool first_digest(const struct node *node, struct digest *digest)
{
    struct event first;
    if (node_event_at(node, 1, &first) != 0) return false;
    *digest = first.digest;
    return true;
}

/* ---- the new cluster ---- */

static bool is_fresh(const struct rival *rival)
{
    return rival->asked_ms != 0 && clock_ms() - rival->asked_ms < RIVAL_FRESH_MS;
}

static void note_asker(struct node *node, const char *self)
{
    struct rivals *rivals = &node->rivals;
    struct rival *place = &rivals->askers[0];
    struct slice name = slice_first(self_name(self), NODE_NAME_MAX);
    uint64_t now_ms = clock_ms();
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct rival *rival = &rivals->askers[i];
        if (slice_is(name, rival->name)) {
            place = rival;
            break;
        }
        if (rival->asked_ms < place->asked_ms) place = rival; /* free, or the oldest */
    }
    bool is_new = !is_fresh(place);
    snprintf(place->name, sizeof place->name, "%.*s", (int)name.len, name.at);
    place->asked_ms = now_ms;
    if (is_new) node_changed(node);
    if (!is_due(&rivals->logged_ms, now_ms, RIVAL_LOG_MS)) return;
    log_error("another cluster counts this node as its member",
              "peer=%s note=\"stop the nodes of one cluster, and add them to the other with empty "
              "directories%s\"",
              self, data_dir_keep_words(node_data_path(node)));
}

static const struct neighbour *member_at(const struct node *node, const char *address)
{
    for (size_t i = 0; i < node->heartbeats.count; i++)
        if (strcmp(node->heartbeats.neighbours[i].address, address) == 0)
            return &node->heartbeats.neighbours[i];
    return NULL;
}

void node_rival_asked(struct node *node, const struct membership_question *question,
                      struct membership_response *response)
{
    if (question->joined == 0) return; /* its cluster has not formed, or is unused */
    note_asker(node, question->self);
    const char *address = self_address(question->self);
    bool is_ours = member_at(node, address) != NULL || !strcmp(address, node->options.advertise);
    response->claims_history =
        node->leadership.leader != 0 && !is_ours && first_digest(node, &response->first_digest);
}

bool node_has_rival(const struct node *node)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++)
        if (is_fresh(&node->rivals.askers[i])) return true;
    return false;
}

/* ---- an old member ---- */

void node_rival_responded(struct node *node, const char *address,
                          const struct membership_response *response)
{
    const struct neighbour *member = member_at(node, address);
    struct digest ours;
    if (member == NULL || !response->claims_history || node_is_superseded(node)) return;
    if (member->is_known && member->heard_ms > node->rivals.leaderless_ms) return;
    if (!first_digest(node, &ours) || memcmp(&ours, &response->first_digest, sizeof ours) != 0)
        return;
    node->rivals.successor = member->id;
    log_error("this cluster was replaced",
              "by=%s note=\"livetea recover or restore made a new cluster there, so this node "
              "accepts no messages. To keep this cluster, stop the new one and restart this node. "
              "To keep the new one, save this node's history with livetea export --stale, then add "
              "it there with an empty directory%s\"",
              member->name, data_dir_keep_words(node_data_path(node)));
    node_drop_readiness(node);
}

static void go_on(struct node *node)
{
    log_info("this cluster goes on", "peer=%s", node_name_of(node, node->rivals.successor));
    node->rivals.successor = 0;
    node_changed(node);
}

/* A damaged node of the new cluster names that cluster, and has not given it up. */
void node_split_brain_heard(struct node *node, const struct membership_question *question)
{
    const struct neighbour *member = member_at(node, self_address(question->self));
    bool is_emptied = question->is_healing && !cluster_id_is_set(question->former.cluster);
    if (is_emptied && member != NULL && member->id == node->rivals.successor) go_on(node);
}

void node_split_brain_tick(struct node *node, bool is_leaderless, uint64_t now_ms)
{
    if (is_leaderless) node->rivals.leaderless_ms = now_ms;
    if (!node_is_superseded(node)) return;
    const struct neighbour *member = heartbeats_know(&node->heartbeats, node->rivals.successor);
    if (member == NULL || neighbour_is_up(member)) go_on(node);
}

/* ---- status ---- */

void node_split_brain_status(const struct node *node, struct cluster_status *status)
{
    if (node_is_superseded(node)) {
        snprintf(status->superseded_by, sizeof status->superseded_by, "%s",
                 node_name_of(node, node->rivals.successor));
    }
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        const struct rival *rival = &node->rivals.askers[i];
        if (is_fresh(rival))
            memcpy(status->rivals[status->rivals_count++], rival->name, sizeof rival->name);
    }
}
