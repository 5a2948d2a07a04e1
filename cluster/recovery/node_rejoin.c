#include "cluster/recovery/node_rejoin.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "cluster/node_state.h"
#include "store/single_advice.h"

enum {
    FORGOTTEN_MS = 10 * 1000,   /* enough for a member that knows a new id to link to it */
    LEADER_MS = 5000,           /* enough for a node that has started to hear a leader */
    REFUSALS_MAX = MEMBERS_MAX, /* by then, a member that heals would have responded */
    REPORTED_MS = 7 * 24 * 3600 * 1000,
    LOOK_EVERY_MS = 1000
};

/* ---- beginning ---- */

static void begin(struct node *node, bool is_empty, const char *reason)
{
    struct errmsg errmsg;
    if (rejoin_begin(node->options.dir, is_empty, reason, &errmsg) != 0)
        node_fatal(node, 1, "%s", errmsg.text);
    node_restart(node);
}

void node_damaged(struct node *node, const char *format, ...)
{
    char reason[REJOIN_WORDS_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    const struct data_dir *dir = node->options.dir;
    if (!dir->rejoin.is_possible && node->heartbeats.count == 0 && rejoin_is_single(dir)) {
        char advice[REJOIN_WORDS_MAX];
        single_advice(dir, REMEDY_RECOVER, advice);
        node_fatal(node, 3, "%s. %s", reason, advice);
    }
    if (!dir->rejoin.is_possible) node_fatal_data(node, "%s", reason);
    begin(node, false, reason);
}

static void add_voter(char voters[REJOIN_VOTERS_SIZE], const char *self)
{
    size_t len = strlen(voters);
    snprintf(voters + len, REJOIN_VOTERS_SIZE - len, "%.*s ", ADDRESS_MAX, self_address(self));
}

/* Writes the addresses of the other voters. */
static void list_voters(char voters[REJOIN_VOTERS_SIZE], const struct node *node,
                        const struct membership_response *response)
{
    voters[0] = '\0';
    for (size_t i = 0; i < response->members_count; i++) {
        const struct listed_member *member = &response->members[i];
        if (member->role == RAFT_VOTER && strcmp(member->self, node->self) != 0)
            add_voter(voters, member->self);
    }
}

bool node_is_unused(const struct node *node)
{
    const struct chat *chat = node->options.chat;
    return node->raft.configuration.n == 1 && chat->rooms_count == 0 &&
           accounts_count(chat->accounts) == 0;
}

/* A first server has neither `peers` nor `join`, so it may have begun a cluster of its own. */
static bool has_nothing(const struct node *node, const struct membership_response *response)
{
    if (node->options.dir->state == DATA_DIR_EMPTY)
        return !cluster_id_is_set(node->founding.dropped_plan);
    if (node->phase == NODE_JOINING) return response->verdict == MEMBERSHIP_WAIT;
    return response->verdict == MEMBERSHIP_FOREIGN && node_is_unused(node);
}

bool node_rejoin_if_emptied(struct node *node, const struct membership_response *response)
{
    struct rejoin *rejoin = &node->options.dir->rejoin;
    if (!node->options.may_heal || rejoin->step != REJOIN_NONE || response->index == 0 ||
        strcmp(response->cluster_name, node->options.cluster_name) != 0)
        return false;
    if (!membership_lists(response, node->self) || !has_nothing(node, response)) return false;
    rejoin->id = 0;
    rejoin->former = (struct former_history){.number = 0};
    memcpy(rejoin->former.cluster, response->cluster, sizeof response->cluster);
    list_voters(rejoin->voters, node, response);
    if (rejoin->voters[0] == '\0')
        node_fatal_data(node, "%s is empty, but this node was the only voter", rejoin->path);
    begin(node, true, "its data directory was empty");
    return true;
}

/* Have the members gone back to images from before they admitted this node, which has no log? */
static bool is_forgotten(const struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++)
        if (neighbour_is_up(&node->heartbeats.neighbours[i])) return false;
    return node->raft.configuration.n == 0 && clock_ms() - node->started_ms >= FORGOTTEN_MS;
}

void node_rejoin_if_replaced(struct node *node, const struct membership_response *response,
                             uint64_t joined)
{
    if (!node->options.dir->rejoin.is_possible || node->members.is_removed) return;
    if (response->verdict == MEMBERSHIP_ADMITTED || !membership_lists(response, node->self)) return;
    if (response->index > joined)
        begin(node, false, "its data is a copy from before it last joined");
    else if (is_forgotten(node))
        begin(node, false, "the members have forgotten that it joined");
}

/* ---- asking ---- */

const struct former_history *node_former_history(const struct node *node)
{
    const struct data_dir *dir = node->options.dir;
    bool asks = dir->rejoin.step == REJOIN_ASKS && dir->raft_id == dir->rejoin.new_id;
    return asks ? &dir->rejoin.former : NULL;
}

void node_rejoin_admitted(struct node *node, const struct membership_response *admission)
{
    struct rejoin *rejoin = &node->options.dir->rejoin;
    struct errmsg errmsg;
    boot_file_begin(rejoin->path, node->id, node->options.boot_id);
    rejoin->step = REJOIN_ADMITTED;
    rejoin->joined = admission->index;
    list_voters(rejoin->voters, node, admission);
    memcpy(rejoin->former.cluster, admission->cluster, sizeof admission->cluster);
    if (rejoin_save(rejoin, &errmsg) != 0) node_fatal(node, 1, "%s", errmsg.text);
    log_info("let in again", "index=%" PRIu64, admission->index);
    node_restart(node);
}

bool node_may_be_emptied(const struct node *node)
{
    const struct node_options *options = &node->options;
    return options->may_heal && options->dir->state == DATA_DIR_EMPTY &&
           (options->peers_count > 1 || node_may_have_grown(node)) &&
           clock_ms() - node->started_ms < TO_BE_ASKED_MS;
}

bool node_is_rejoining(const struct node *node)
{
    return node->is_silent || node_former_history(node) != NULL || node_may_be_emptied(node) ||
           node->options.dir->state == DATA_DIR_ALONE ||
           (node->options.dir->rejoin.step == REJOIN_FETCHES && !node_has_been_ready(node));
}

/* ---- as a member ---- */

/* Notes what a healing would need. Returns true if the file should be written. */
static bool remember(struct node *node)
{
    struct rejoin *rejoin = &node->options.dir->rejoin;
    struct former_history *former = &rejoin->former;
    const struct chat *chat = node->options.chat;
    char voters[REJOIN_VOTERS_SIZE] = "";
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (node_votes(node, other->id)) add_voter(voters, other->address);
    }
    bool has_others = voters[0] != '\0', is_possible = node->options.may_heal && has_others;
    /* One event is enough to tell this history from that of an earlier founding. */
    bool is_changed = rejoin->id != node->id || strcmp(voters, rejoin->voters) != 0 ||
                      (rejoin->is_possible && !is_possible) ||
                      (has_others && former->number == 0 && chat->number > 0);
    rejoin_follow_version(node->options.dir);
    memcpy(rejoin->voters, voters, sizeof voters);
    former->number = chat->number;
    former->digest = chat->digest;
    rejoin->is_possible = is_possible;
    return is_changed;
}

/* Returns true if a healing has just ended. With REJOIN_ASKS, cluster.heal is off, and somebody has
 * repaired the old data. */
static bool finish(struct node *node)
{
    struct rejoin *rejoin = &node->options.dir->rejoin;
    if (rejoin->step == REJOIN_NONE || !node_is_refilled(node)) return false;
    rejoin->done_at_ms = rejoin->step == REJOIN_ASKS ? 0 : clock_wall_ms();
    rejoin->step = REJOIN_NONE;
    return true;
}

/* Writes to a deleted file succeed, so nothing else would notice before the next start. */
static void look_for_files(struct node *node)
{
    static const char *const names[] = {"VERSION", "raft", "history/data.mdb"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[512];
        bool is_there;
        data_dir_path(node->options.dir, names[i], path, sizeof path);
        if (file_exists(path, &is_there, NULL) == 0 && !is_there)
            node_damaged(node, "%s was deleted", path);
    }
}

static void keep_up(struct node *node, uint64_t now_ms)
{
    struct data_dir *dir = node->options.dir;
    struct rejoining *rejoining = &node->rejoining;
    bool has_ended = finish(node), is_changed = remember(node) || has_ended;
    bool is_time = is_due(&rejoining->looked_ms, now_ms, LOOK_EVERY_MS);
    /* On a full disk, these writes wait until there is room. */
    if (is_changed || (is_time && rejoining->is_unsaved))
        rejoining->is_unsaved = rejoin_save(&dir->rejoin, NULL) != 0;
    if (is_time && !dir->has_checksum) (void)data_dir_mark(dir, dir->state, NULL);
    if (is_time && dir->rejoin.is_possible) look_for_files(node);
}

static void report(struct node *node)
{
    const char *note = node->answer.note;
    const struct rejoin *rejoin = &node->options.dir->rejoin;
    enum healing_cause cause = rejoin->was_empty ? HEALING_EMPTY : HEALING_DAMAGED;
    if (rejoin->fork != FORK_NONE) cause = HEALING_FORK;
    /* The members may have found the fork in data that was only known to be damaged. */
    if (cause == HEALING_FORK && healing_is_open(&node->healings.of[HEALING_DAMAGED]))
        node_healing(node, HEALING_DAMAGED, HEALING_NONE, "%s", "");
    if (node_former_history(node) != NULL && node->answer.refusals > REFUSALS_MAX) {
        node_healing(node, cause, HEALING_STUCK, "%s. Found: %s.", note, rejoin->reason);
    } else if (node_former_history(node) != NULL) {
        node_healing(node, cause,
                     node->answer.verdict == MEMBERSHIP_DELAYED ? HEALING_DELAYED : HEALING_WAITS,
                     "It waits for a majority to admit it again. Found: %s.%s%s", rejoin->reason,
                     note[0] == '\0' ? "" : " Last answer: ", note);
    } else if (rejoin->step == REJOIN_FETCHES && !node_has_leader(node) &&
               clock_ms() - node->started_ms >= LEADER_MS) {
        node_healing(node, cause, HEALING_WAITS,
                     "It has joined again, and waits for a leader. Found: %s.", rejoin->reason);
    } else if (rejoin->step == REJOIN_FETCHES) {
        node_healing(node, cause, HEALING_REPAIRS,
                     "It has joined again, and fetches the history and the files. Found: %s.",
                     rejoin->reason);
    } else if (rejoin->repaired_at_ms != 0) {
        bool is_recent = llabs(clock_wall_ms() - rejoin->repaired_at_ms) < REPORTED_MS;
        node_healing(node, HEALING_DAMAGED, is_recent ? HEALING_DONE : HEALING_NONE,
                     "It has repaired its history. Check its disk. Found: %s.", rejoin->reason);
    } else if (rejoin->done_at_ms != 0 && cause == HEALING_FORK) {
        /* This node's disk was sound, and the rescue has its own report. */
        bool is_news =
            healing_is_open(&node->healings.of[cause]) || node->rescuing.file.parts_count > 0;
        node_healing(node, cause, is_news ? HEALING_DONE : HEALING_NONE,
                     "It has joined again, and has the chat's history.");
    } else if (rejoin->done_at_ms != 0) {
        bool is_recent = llabs(clock_wall_ms() - rejoin->done_at_ms) < REPORTED_MS;
        node_healing(node, cause, is_recent ? HEALING_DONE : HEALING_NONE,
                     "It has joined again, and got its data from the others. Found: %s.",
                     rejoin->reason);
    }
}

void node_rejoin_tick(struct node *node, uint64_t now_ms)
{
    /* A list without this node is from before it joined. */
    bool is_listed = node->raft_is_open && node_server(&node->raft.configuration, node->id) != NULL;
    if (node->members.is_removed)
        node->options.dir->rejoin.is_possible = false;
    else if (is_listed && node->options.dir->rejoin.path[0] != '\0')
        keep_up(node, now_ms);
    report(node);
}
