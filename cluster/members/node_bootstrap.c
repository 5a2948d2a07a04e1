#include "cluster/members/node_bootstrap.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/log.h"
#include "base/wire.h"
#include "cluster/node_state.h"
#include "cluster/raft/log_check.h"

enum { BOOTSTRAP_EVERY_MS = 200 };

/* ---- the next step ---- */

enum bootstrap_step bootstrap_decide(enum data_dir_state mine, const struct bootstrap_peer *others,
                                     size_t others_count, const char **waits_for)
{
    *waits_for = NULL;
    for (size_t i = 0; i < others_count; i++) {
        if (mine == DATA_DIR_EMPTY && others[i].is_heard && others[i].state == DATA_DIR_FORMED) {
            *waits_for = others[i].name;
            return BOOTSTRAP_TOO_LATE;
        }
    }
    for (size_t i = 0; i < others_count; i++) {
        /* The other node knew that all directories were marked, ours too. So we may bootstrap,
         * even if others are away by now. */
        bool has_begun = mine == DATA_DIR_FORMING && others[i].state == DATA_DIR_FORMED;
        if (has_begun && others[i].is_heard) return BOOTSTRAP_NOW;
    }
    for (size_t i = 0; i < others_count; i++) {
        bool is_behind = mine == DATA_DIR_FORMING && others[i].state == DATA_DIR_EMPTY;
        if (!others[i].is_heard || is_behind) {
            *waits_for = others[i].name;
            return BOOTSTRAP_WAIT;
        }
    }
    return mine == DATA_DIR_EMPTY ? BOOTSTRAP_MARK : BOOTSTRAP_NOW;
}

/* ---- the founders ---- */

static void take_alone(struct node *node)
{
    struct peer *self = &node->founding.founders[0];
    *self = (struct peer){.name = ""};
    snprintf(self->name, sizeof self->name, "%s", node->options.name);
    snprintf(self->address, sizeof self->address, "%s", node->options.advertise);
    node->founding.founders_count = 1;
}

static int take_founders(struct node *node, struct errmsg *errmsg)
{
    const struct node_options *options = &node->options;
    bool is_among = false;
    assert(options->peers_count <= PEERS_MAX);
    for (size_t i = 0; i < options->peers_count; i++) {
        node->founding.founders[i] = options->peers[i];
        if (strcmp(options->peers[i].name, options->name) == 0) is_among = true;
    }
    node->founding.founders_count = options->peers_count;
    if (is_among) return 0;
    return errmsg_fail(errmsg, ERR_CONFIG, "peers does not name this node, %s", options->name);
}

static bool may_join(const struct node *node)
{
    return node->options.join != NULL && node->options.join[0] != '\0';
}

static bool must_join(const struct node *node)
{
    enum data_dir_state state = node->options.dir->state;
    bool may_found = state == DATA_DIR_EMPTY || state == DATA_DIR_FORMING;
    return may_join(node) && (node->options.peers_count == 0 || !may_found);
}

static int take_part(struct node *node, struct errmsg *errmsg)
{
    const struct node_options *options = &node->options;
    struct data_dir *dir = options->dir;
    if (dir->state == DATA_DIR_REMOVED) {
        char words[REJOIN_WORDS_MAX];
        data_dir_rejoin_words(dir, options->advertise, words);
        return errmsg_fail(errmsg, ERR_DATA, "this node was removed from its cluster. %s", words);
    }
    if (dir->state == DATA_DIR_ALONE) {
        if (options->peers_count > 1) {
            log_warn("this node begins a cluster of its own",
                     "peers=%zu note=\"its data was restored. The others must join it with empty "
                     "directories\"",
                     options->peers_count);
        }
        /* A restored history names its format in the new log's first entry (fsm_base_entry).
         * An empty one has no such entry. So begin with format 1, and let the leader switch
         * through the log, where nodes that join later see it. */
        if (options->meta.number == 0) dir->format = 1;
        take_alone(node);
        return 0;
    }
    if (must_join(node)) return 0;
    if (options->peers_count > 0) return take_founders(node, errmsg);
    take_alone(node);
    return 0;
}

/* ---- the directory and its cluster ---- */

/* Founders compute the same cluster id. The cluster of a lone node gets a random one. If the node
 * loses its directory, it then begins a new cluster, and nobody mistakes it for the old member. */
static void plan_cluster(const struct node *node, uint8_t cluster[16])
{
    if (node->founding.founders_count > 1) {
        cluster_id_of(cluster, node->options.cluster_name, node->founding.founders,
                      node->founding.founders_count);
        return;
    }
    while (!cluster_id_is_set(cluster))
        crypto_random(cluster, 16);
}

/* Does the directory's unfinished plan match the configuration? */
static bool follows_plan(const struct node *node)
{
    const struct data_dir *dir = node->options.dir;
    uint8_t cluster[16];
    if (dir->state == DATA_DIR_JOINING) return must_join(node);
    if (must_join(node)) return false;
    if (node->founding.founders_count == 1) return node->options.meta.number > 0;
    plan_cluster(node, cluster);
    return memcmp(cluster, dir->cluster, sizeof cluster) == 0;
}

static int drop_plan(struct node *node, struct errmsg *errmsg)
{
    struct data_dir *dir = node->options.dir;
    if (node->options.meta.number > 0)
        return errmsg_fail(errmsg, ERR_DATA,
                           "the history in %s belongs to a cluster with another name or peers line",
                           dir->path);
    if (node->founding.founders_count != 1) { /* a lone node has a new plan at each start */
        log_info("the configuration has changed before the cluster was formed",
                 "note=\"this node begins anew with it\"");
    }
    if (dir->state == DATA_DIR_FORMING)
        memcpy(node->founding.dropped_plan, dir->cluster, sizeof node->founding.dropped_plan);
    dir->state = DATA_DIR_EMPTY; /* VERSION keeps the old plan until the new one is agreed on */
    dir->raft_id = 0;
    memset(dir->cluster, 0, sizeof dir->cluster);
    return 0;
}

int node_bind_store(struct node *node, struct errmsg *errmsg)
{
    struct event_meta *meta = &node->options.meta;
    const uint8_t *cluster = node->options.dir->cluster;
    if (node->options.store == NULL) return 0;
    if (memcmp(meta->cluster, cluster, sizeof meta->cluster) == 0) return 0;
    int rv = meta->number == 0 ? event_store_rebind(node->options.store, cluster, errmsg)
                               : event_store_bind(node->options.store, cluster, errmsg);
    if (rv == 0) memcpy(meta->cluster, cluster, sizeof meta->cluster);
    return rv;
}

/* Picks a random raft id. Saves it before any other node sees it, so that it is never used
 * again. */
static int make_identity(struct node *node, struct errmsg *errmsg)
{
    struct data_dir *dir = node->options.dir;
    while (dir->raft_id == 0)
        crypto_random(&dir->raft_id, sizeof dir->raft_id);
    int rv = node_bind_store(node, errmsg); /* clears the cluster's id */
    if (rv == 0) rv = data_dir_mark(dir, DATA_DIR_JOINING, errmsg);
    if (rv == 0) boot_file_begin(dir->path, dir->raft_id, node->options.boot_id);
    return rv;
}

static int check_history(const struct node *node, struct errmsg *errmsg)
{
    const struct data_dir *dir = node->options.dir;
    const struct event_meta *meta = &node->options.meta;
    bool is_new = dir->state == DATA_DIR_EMPTY || dir->state == DATA_DIR_JOINING;
    bool is_bound = cluster_id_is_set(meta->cluster);
    if (is_new && meta->number > 0) {
        return errmsg_fail(
            errmsg, ERR_DATA,
            "%s has a history but no VERSION file to say whose it is. If VERSION was lost, put it "
            "back together with raft/. If a restore or import was interrupted, repeat it in "
            "another directory. Keep this one until your messages are safe",
            dir->path);
    }
    if (is_new || !is_bound || memcmp(meta->cluster, dir->cluster, sizeof dir->cluster) == 0)
        return 0;
    if (dir->state == DATA_DIR_FORMING && meta->number == 0) return 0;
    return errmsg_fail(errmsg, ERR_DATA, "the history in %s belongs to another cluster", dir->path);
}

int node_take_identity(struct node *node, struct errmsg *errmsg)
{
    struct data_dir *dir = node->options.dir;
    node->id = dir->raft_id;
    if (node_former_history(node) != NULL) return 0;
    int rv = take_part(node, errmsg);
    if (rv == 0) rv = check_history(node, errmsg);
    bool is_planned = dir->state == DATA_DIR_FORMING || dir->state == DATA_DIR_JOINING;
    if (rv == 0 && is_planned && !follows_plan(node)) rv = drop_plan(node, errmsg);
    if (rv != 0) return rv;
    if (dir->state == DATA_DIR_EMPTY && must_join(node)) {
        rv = make_identity(node, errmsg);
    } else if (dir->state == DATA_DIR_EMPTY) {
        dir->raft_id = peer_id(node->options.name);
        plan_cluster(node, dir->cluster);
    }
    node->id = dir->raft_id;
    return rv;
}

/* ---- messages between founders ---- */

static void tell(struct node *node, uint64_t to, bool wants_response)
{
    buf_reset(&node->scratch);
    wire_put_u8(&node->scratch, (uint8_t)node->options.dir->state);
    wire_put_u8(&node->scratch, wants_response ? 1 : 0);
    rpc_send(node->links, to, RPC_BOOTSTRAP, 0, buf_slice(&node->scratch));
}

static void tell_all(struct node *node, bool wants_response)
{
    for (size_t i = 0; i < node->heartbeats.count; i++)
        tell(node, node->heartbeats.neighbours[i].id, wants_response);
}

void node_bootstrap_tell(struct node *node)
{
    tell_all(node, false);
}

void node_bootstrap_ask(struct node *node, uint64_t now_ms)
{
    if (is_due(&node->founding.asked_ms, now_ms, BOOTSTRAP_EVERY_MS)) tell_all(node, true);
}

void node_bootstrap_linked(struct node *node, uint64_t peer)
{
    if (node->phase == NODE_FORMING) tell(node, peer, true);
}

int node_on_bootstrap(struct node *node, const struct rpc_frame *frame)
{
    struct wire wire = wire_of(frame->body);
    struct neighbour *neighbour = heartbeats_find(&node->heartbeats, frame->peer);
    int state = wire_get_u8(&wire);
    bool wants_response = wire_get_u8(&wire) != 0;
    if (wire.failed || state > DATA_DIR_FORMED) return ERR_FORMAT;
    if (neighbour != NULL) {
        neighbour->is_bootstrap_heard = true;
        neighbour->bootstrap_state = state;
    }
    if (wants_response) tell(node, frame->peer, false);
    return 0;
}

bool node_bootstrap_heard(struct node *node, const char *address, enum data_dir_state state)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        struct neighbour *founder = &node->heartbeats.neighbours[i];
        if (strcmp(founder->address, address) != 0) continue;
        founder->is_bootstrap_heard = true;
        founder->bootstrap_state = (int)state;
        return true;
    }
    return false;
}

/* ---- forming a cluster ---- */

int node_forget_beginning(struct node *node, struct errmsg *errmsg)
{
    char path[512];
    data_dir_path(node->options.dir, "raft", path, sizeof path);
    if (access(path, F_OK) != 0 && errno == ENOENT) return 0;
    return log_check_forget_beginning(path, errmsg);
}

/* The store comes first, so that VERSION never names a cluster that the store does not know. */
static void mark_forming(struct node *node)
{
    struct errmsg errmsg;
    int rv = node_bind_store(node, &errmsg);
    if (rv == 0) rv = data_dir_mark(node->options.dir, DATA_DIR_FORMING, &errmsg);
    if (rv != 0) node_fatal(node, 1, "%s", errmsg.text);
    if (node->founding.founders_count > 1)
        boot_file_begin(node->options.dir->path, node->id, node->options.boot_id);
}

bool node_bootstrap_join_instead(struct node *node)
{
    struct data_dir *dir = node->options.dir;
    struct errmsg errmsg;
    if (!may_join(node)) return false;
    dir->raft_id = 0;
    memset(dir->cluster, 0, sizeof dir->cluster);
    if (make_identity(node, &errmsg) != 0) node_fatal(node, 1, "%s", errmsg.text);
    node_restart(node);
    return true;
}

void node_bootstrap_too_late(const struct node *node, const char *formed)
{
    node_fatal_data(
        node,
        "%s is a member of a cluster that has formed already, but %s is empty. A member "
        "that has lost its data must not vote",
        formed, node->options.dir->path);
}

bool node_bootstrap_step(struct node *node)
{
    struct bootstrap_peer others[2 * MEMBERS_MAX] = {{0}};
    const struct data_dir *dir = node->options.dir;
    const char *waits_for;
    struct errmsg errmsg;
    if (node->founding.founders_count == 1 && node_may_be_emptied(node)) return false;
    if (node_looks_for_cluster(node)) return false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        others[i] = (struct bootstrap_peer){.name = other->name,
                                            .is_heard = other->is_bootstrap_heard,
                                            .state = (enum data_dir_state)other->bootstrap_state};
    }
    enum bootstrap_step step =
        bootstrap_decide(dir->state, others, node->heartbeats.count, &waits_for);
    if (waits_for != NULL)
        snprintf(node->founding.waits_for, sizeof node->founding.waits_for, "%s", waits_for);
    if (step == BOOTSTRAP_MARK) {
        mark_forming(node);
        step = bootstrap_decide(dir->state, others, node->heartbeats.count, &waits_for);
    }
    /* To heal, the node needs a response from that member (node_rejoin.h). */
    if (step == BOOTSTRAP_TOO_LATE && !node->options.may_heal && !may_join(node))
        node_bootstrap_too_late(node, waits_for);
    if (step != BOOTSTRAP_NOW) return false;
    if (node_bind_store(node, &errmsg) != 0) node_fatal(node, 1, "%s", errmsg.text);
    return true;
}

void node_bootstrap_start(struct node *node)
{
    node_enter(node, NODE_FORMING);
    if (node->founding.founders_count > 1) {
        log_info("this node has no cluster yet",
                 "note=\"a new one is founded only when all %zu peers are present and empty\"",
                 node->founding.founders_count);
    }
    for (size_t i = 0; i < node->founding.founders_count; i++) {
        char address[SELF_SIZE];
        const struct peer *founder = &node->founding.founders[i];
        uint64_t id = peer_id(founder->name);
        if (id == node->id) continue;
        snprintf(address, sizeof address, "%s=%s", founder->name, founder->address);
        heartbeats_add(&node->heartbeats, id, founder->name, founder->address, clock_ms());
        node_link_to(node, id, address);
    }
}
