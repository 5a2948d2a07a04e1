#include "cluster/members/node_askers.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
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
static bool check_history(struct node *node, struct asker *asker,
                          const struct former_history *former, struct membership_response *response)
{
    struct digest ours;
    uint64_t newest = node->options.chat->number;
    bool decides = guard_takes_commands(&node->guard), is_ahead = former->number > newest;
    asker->doubts = decides && is_ahead ? asker->doubts + 1 : 0;
    if (cluster_id_is_set(former->cluster) &&
        memcmp(former->cluster, response->cluster, sizeof former->cluster) != 0) {
        /* An emptied first server leads a cluster without events until the others find it. */
        if (newest == 0) return false;
        SAY("It belongs to another cluster");
    } else if (is_ahead) {
        /* A leader that was replaced lacks events, too, but steps down within two timeouts. */
        if (asker->doubts < DOUBTS_MIN + 2 * node->raft.election_timeout / ASK_EVERY_MS)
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
static bool is_too_soon(struct asker *asker)
{
    uint64_t since_ms = clock_ms() - asker->done_ms;
    if (since_ms > RECENT_MS) asker->count = 0;
    return since_ms < DELAY_MAX_MS && since_ms < (uint64_t)asker->count * DELAY_MS;
}

static struct asker *remember(struct node *node, const struct membership_question *question)
{
    struct asker *place = &node->askers[0];
    struct slice name = self_name(question->self);
    for (size_t i = 0; i < ASKERS_MAX; i++) {
        struct asker *asker = &node->askers[i];
        /* A node that was started again with an empty directory has a new id. */
        if (asker->heard_ms != 0 && slice_equal(self_name(asker->self), name)) {
            place = asker;
            break;
        }
        if (asker->heard_ms < place->heard_ms) place = asker; /* free, or the oldest */
    }
    if (place->id != question->id) log_info("a node asks to be let in", "peer=%s", question->self);
    if (strcmp(place->self, question->self) != 0) *place = (struct asker){0};
    place->id = question->id;
    place->heard_ms = clock_ms();
    place->old = 0;
    snprintf(place->self, sizeof place->self, "%s", question->self);
    return place;
}

/* Are this node and the one that asks the only voters? */
static bool is_other_of_two(const struct node *node, const struct membership_question *question)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_votes(node, other->id) != slice_is(self_name(question->self), other->name))
            return false;
    }
    return node_votes(node, node->id);
}

void node_askers_judge(struct node *node, const struct membership_question *question,
                       struct membership_response *response)
{
    struct change_view view;
    struct change_response why;
    struct asker *asker = remember(node, question);
    asker->may_come =
        !question->is_healing || check_history(node, asker, &question->former, response);
    if (!question->is_healing || response->verdict == MEMBERSHIP_CONTRADICTS) return;
    if (!node->options.may_heal || !membership_lists(response, question->self)) return;
    response->verdict = MEMBERSHIP_HEALS;
    node_view(node, &view);
    if (!node_has_leader(node) && is_other_of_two(node, question)) {
        SAY("One of two voters cannot admit the other. Stop that node, and run livetea recover on "
            "%s",
            node->options.name);
    } else if (!node_has_leader(node) || !change_has_majority(&view, &why)) {
        SAY("The members need a healthy majority to admit this node. Bring the others back. If "
            "their data is lost too, run livetea recover on a node that has its data");
    } else if (!asker->may_come) {
        SAY("The members compare this node's former history with theirs");
    } else if (is_too_soon(asker)) {
        response->verdict = MEMBERSHIP_DELAYED;
        SAY("This node has lost its data %u times in a row, so the members delay it. Check that "
            "its disk keeps data",
            asker->count + 1);
    } else {
        asker->old = node_silent_member(node, question->self);
        SAY("The members replace this node's former id once it is silent");
    }
}

/* A node that is admitted no longer asks. If it is removed at once, its id must not come back. */
void node_askers_tick(struct node *node, uint64_t now_ms)
{
    for (size_t i = 0; i < ASKERS_MAX; i++) {
        struct asker *asker = &node->askers[i];
        if (node_server(&node->raft.configuration_committed, asker->id) == NULL) continue;
        asker->id = 0;
        asker->count += asker->old != 0;
        asker->done_ms = now_ms;
    }
}

static bool is_asking(const struct asker *asker)
{
    return asker->id != 0 && asker->may_come && clock_ms() - asker->heard_ms < ASK_FRESH_MS;
}

const char *node_asker(const struct node *node, const char *name, uint64_t *id)
{
    for (size_t i = 0; i < ASKERS_MAX; i++) {
        const struct asker *asker = &node->askers[i];
        if (!is_asking(asker) || !slice_is(self_name(asker->self), name)) continue;
        *id = asker->id;
        return self_address(asker->self);
    }
    return NULL;
}

uint64_t node_successor(const struct node *node, uint64_t *old)
{
    const struct raft_configuration *list = &node->raft.configuration;
    for (size_t i = 0; i < ASKERS_MAX; i++) {
        const struct asker *asker = &node->askers[i];
        *old = asker->old;
        if (!is_asking(asker) || node_server(list, asker->id) != NULL) continue;
        if (node_server(list, *old) != NULL && *old == node_silent_member(node, asker->self))
            return asker->id;
    }
    return 0;
}
