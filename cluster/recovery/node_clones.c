#include "cluster/recovery/node_clones.h"

#include "base/clock.h"
#include "base/ip.h"
#include "cluster/node_state.h"

enum {
    LISTED_MS = 5000, /* until a list with this node no longer outweighs one without it */
    COUNT_MS = 5000   /* for a restored node to hear a majority, if it has found a member */
};

/* ---- whose address is it? ---- */

static bool has_numeric_address(const struct node *node)
{
    char host[IP_HOST_SIZE], port[IP_PORT_SIZE];
    return ip_split(node->options.advertise, host, port) && ip_is_range(slice_from(host));
}

static void clear(struct node *node)
{
    if (node->copy_check.is_cleared) return;
    node->copy_check.is_cleared = true;
    transport_hold(node->transport, false);
    node_changed(node);
}

void node_clones_start(struct node *node)
{
    bool is_bound = strcmp(node->options.listen, node->options.advertise) == 0;
    node->copy_check = (struct copy_check){.is_reached = is_bound, .is_cleared = is_bound};
    transport_hold(node->transport, !is_bound);
}

void node_clones_reached(struct node *node)
{
    node->copy_check.is_reached = true;
    clear(node);
}

struct membership_question node_probe(const struct node *node, bool is_to_own_address)
{
    return (struct membership_question){.id = node->before_ids + (is_to_own_address ? 1 : 2),
                                        .self = MEMBERSHIP_NOBODY};
}

bool node_clones_asked(struct node *node, const struct membership_question *question)
{
    bool is_probe = membership_is_probe(question);
    /* cluster.join may have another address of this machine, which proves nothing. */
    if (is_probe && question->id == node_probe(node, false).id) return false;
    bool is_own = is_probe && question->id == node_probe(node, true).id;
    node->copy_check.is_reached = true;
    if (!is_own || has_numeric_address(node)) clear(node);
    return !is_own;
}

/* Stale DNS may lead this node's host name to another member. */
static bool is_original(const struct node *node, const struct membership_response *response)
{
    return response->verdict == MEMBERSHIP_PROBED && strcmp(response->self, node->self) == 0;
}

bool node_is_unreached(const struct node *node)
{
    const struct copy_check *check = &node->copy_check;
    return !check->is_cleared && check->listed_ms >= node->started_ms + LINK_DEADLINE_MS &&
           clock_ms() - check->listed_ms < LISTED_MS;
}

/* A member may have an old list, so the others and the original get time to respond. */
static void check_listed(struct node *node, const struct membership_response *response)
{
    uint64_t now_ms = clock_ms(), *listed_ms = &node->copy_check.listed_ms;
    if (membership_lists(response, node->self)) *listed_ms = now_ms;
    bool is_listed = *listed_ms != 0 && now_ms - *listed_ms < LISTED_MS;
    if (!is_listed && now_ms - node->started_ms >= LINK_DEADLINE_MS) clear(node);
}

/* ---- a restored node ---- */

/* A first server has neither `peers` nor `join`, but its former members ask it. */
bool node_looks_for_cluster(const struct node *node)
{
    const struct node_options *options = &node->options;
    bool knows_others =
        options->peers_count > 1 || (options->join != NULL && options->join[0] != '\0');
    uint64_t limit_ms = TO_BE_ASKED_MS;
    if (node->copy_check.has_cluster) limit_ms = COUNT_MS;
    return options->dir->state == DATA_DIR_ALONE && (knows_others || node_may_have_grown(node)) &&
           clock_ms() - node->started_ms < limit_ms;
}

static const struct listed_member *listed_at(const struct membership_response *response,
                                             const char *address)
{
    for (size_t i = 0; i < response->members_count; i++)
        if (strcmp(self_address(response->members[i].self), address) == 0)
            return &response->members[i];
    return NULL;
}

static void count_voter(struct copy_check *check, uint64_t id)
{
    for (size_t i = 0; i < check->voters_count; i++)
        if (check->voters[i] == id) return;
    if (check->voters_count < MEMBERS_MAX) check->voters[check->voters_count++] = id;
}

/* A majority counts even without a leader, because it may elect one in a moment. */
static void check_restored(struct node *node, const char *where,
                           const struct membership_response *response)
{
    struct copy_check *check = &node->copy_check;
    const struct listed_member *responder = listed_at(response, where);
    if (listed_at(response, node->options.advertise) == NULL) return;
    check->has_cluster = true;
    if (responder != NULL && responder->role == RAFT_VOTER) count_voter(check, responder->id);
    size_t voters = 0;
    for (size_t i = 0; i < response->members_count; i++)
        voters += response->members[i].role == RAFT_VOTER;
    if (2 * check->voters_count <= voters) return;
    node_fatal(node, 3,
               "%s would begin a second chat: %zu of the %zu voters of this machine's cluster "
               "still run, one at %s. To get this machine back, empty that directory and start the "
               "node: it heals itself. To take the whole chat back, stop the other nodes first",
               node->options.dir->path, check->voters_count, voters, where);
}

/* ---- both ---- */

bool node_is_suspect(const struct node *node)
{
    return !node->copy_check.is_cleared || node->options.dir->state == DATA_DIR_ALONE;
}

void node_clones_answered(struct node *node, const char *where,
                          const struct membership_response *response)
{
    bool is_own_address = strcmp(where, node->options.advertise) == 0;
    if (is_own_address && !node->copy_check.is_reached && is_original(node, response)) {
        node_fatal(node, 3,
                   "this machine is a copy: another node already runs as %s. For staging, "
                   "restore a backup with another name, address and secret instead. To add this "
                   "machine, give it its own node.name and cluster.advertise, "
                   "and an empty directory. To move the node here, stop the other one first",
                   node->self);
    }
    if (is_own_address || response->index == 0) return;
    check_listed(node, response);
    if (node->options.dir->state == DATA_DIR_ALONE) check_restored(node, where, response);
}
