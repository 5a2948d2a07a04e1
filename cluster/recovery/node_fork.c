#include "cluster/recovery/node_fork.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/node_state.h"
#include "cluster/raft/log_replay.h"
#include "store/read_all.h"

enum {
    FIRST_EVENTS = 1024,
    MORE_EVENTS = 4,             /* times as many, after each refusal */
    STALE_MS = 2 * ASK_EVERY_MS, /* a refusal may still be about the question before */
    PATH_SIZE = 512
};

/* ---- reading the end of a history ---- */

struct reading {
    struct saved_part part;
    struct event_meta meta;
    struct chat chat; /* a copy, for the entries of the log */
    uint64_t last;    /* index of the last entry that has made an event; 0: none */
};

static bool keep_event(void *owner, const struct event *event, struct slice bytes)
{
    (void)event;
    saved_part_add(owner, shared_copy(bytes));
    return true;
}

static int read_store(struct reading *reading, struct event_store *store, uint64_t count,
                      struct errmsg *errmsg)
{
    struct event_reader *reader;
    int rv = event_reader_once(&reader, store, &reading->meta);
    if (rv != 0) return errmsg_fail(errmsg, rv, "its history cannot be read: %s", err_words(rv));
    uint64_t last = reading->meta.number;
    reading->part.fork = last > count ? last - count : 0;
    /* No event can show later that such a part is this chat's (node_rescue.c). */
    reading->part.is_compared = last == 0;
    for (uint64_t number = reading->part.fork + 1; rv == 0 && number <= last; number++) {
        rv = event_reader_from(reader, number, 1, keep_event, &reading->part);
        if (rv != 0) errmsg_set(errmsg, "event %" PRIu64 " cannot be read", number);
        if (rv != ERR_UNREADABLE) continue;
        log_error("a damaged event cannot be saved", "number=%" PRIu64, number);
        rv = 0;
    }
    event_reader_close(reader);
    return rv;
}

static void keep_replayed(void *owner, const struct event *event, struct shared *bytes)
{
    struct reading *reading = owner;
    saved_part_add(&reading->part, bytes);
    reading->last = event->index;
}

/* Applies the entries that the store lacks to a copy of the chat. */
static int read_log(struct reading *reading, const struct node *node, struct event_store *store,
                    struct errmsg *errmsg)
{
    char path[PATH_SIZE];
    const struct chat *own = node->options.chat;
    struct log_replay replay = {.chat = &reading->chat,
                                .index = reading->meta.index,
                                .on_event = keep_replayed,
                                .owner = reading,
                                .errmsg = errmsg};
    snprintf(path, sizeof path, "%s/raft", node_data_path(node));
    chat_init(&reading->chat, &own->limits);
    dedup_close(&reading->chat.window);
    dedup_init(&reading->chat.window, own->window.events_max);
    int rv = event_store_restore(store, &reading->chat, errmsg);
    if (rv == 0) rv = log_replay(&replay, path);
    chat_close(&reading->chat);
    return rv == ERR_CLOSED || rv == ERR_NOT_FOUND ? 0 : rv;
}

static void cannot_save(const struct node *node, int rv, const struct errmsg *errmsg)
{
    node_fatal(node, rv == ERR_IO || rv == ERR_FULL ? 1 : 3,
               "%s may have messages that the chat lacks, and this node cannot save them: %s",
               node_data_path(node), errmsg->text);
}

/* Takes over the part, and saves it durably. Returns false if RESCUE had all of it. Otherwise the
 * node must start again, unless it is starting or healing. */
static bool save(struct node *node, struct saved_part part)
{
    struct rescue_file *file = &node->rescuing.file;
    struct errmsg errmsg;
    if (node->rescuing.flaw != NULL) {
        saved_part_close(&part);
        errmsg_set(&errmsg, "its file RESCUE %s. Move that away", node->rescuing.flaw);
        cannot_save(node, ERR_DATA, &errmsg);
    }
    bool is_new = rescue_file_add(file, part);
    if (is_new) log_warn("the end of the history is saved", "path=%s/RESCUE", node_data_path(node));
    int rv = rescue_file_save(file, node_data_path(node), &errmsg);
    if (rv != 0) cannot_save(node, rv, &errmsg);
    return is_new;
}

/* ---- the log's end ---- */

struct cut {
    raft_index index; /* of the first entry that may go; 0: none */
    raft_term term;   /* of what replaces it */
    raft_term leader_term;
};

static struct cut cut_of(const struct raft *raft, const struct raft_message *message)
{
    const struct raft_install_snapshot *snapshot = &message->install_snapshot;
    const struct raft_append_entries *append = &message->append_entries;
    if (message->type == RAFT_INSTALL_SNAPSHOT &&
        snapshot->last_index > raft->trail.snapshot.index &&
        guard_term_at(raft, snapshot->last_index) != snapshot->last_term)
        return (struct cut){raft->commit_index + 1, snapshot->last_term, snapshot->term};
    for (unsigned i = 0; message->type == RAFT_APPEND_ENTRIES && i < append->n_entries; i++) {
        raft_index index = append->prev_log_index + 1 + i;
        raft_term have = guard_term_at(raft, index);
        if (have == 0) break;
        if (have != append->entries[i].term)
            return (struct cut){index, append->entries[i].term, append->term};
    }
    return (struct cut){.index = 0};
}

static bool is_ordinary(const struct node *node, struct cut cut)
{
    raft_term own = node_log_end(node).term;
    if (node_is_only_voter(node)) return false; /* it commits whatever it has written */
    if (!node->pulses.is_left_out && !may_be_lost_history(own, cut.leader_term)) return true;
    /* A snapshot of our last term may simply continue our log. */
    return cut.term >= own && !may_be_lost_history(own, cut.term);
}

bool node_fork_allows(struct node *node, const struct raft_message *message)
{
    struct forking *forking = &node->forking;
    struct cut cut = cut_of(&node->raft, message);
    /* The guard notices a cut of committed entries, and takes nothing onto a full disk. */
    if (cut.index <= node->raft.commit_index || cut.leader_term < node->raft.current_term ||
        node->guard.is_disk_full || is_ordinary(node, cut))
        return true;
    struct log_end end = node_log_end(node);
    if (end.index == forking->examined.index && end.term == forking->examined.term) return true;
    if (node->guard.durable < node->options.chat->number) return false; /* the store must rest */

    struct errmsg errmsg;
    struct reading reading = {.last = 0};
    int rv = read_store(&reading, node->options.store, 1, &errmsg);
    if (rv == 0) rv = read_log(&reading, node, node->options.store, &errmsg);
    if (rv != 0) cannot_save(node, rv, &errmsg);
    if (reading.last < cut.index) {
        saved_part_close(&reading.part);
    } else if (save(node, reading.part)) {
        node_restart(node);
        return false;
    }
    forking->examined = end;
    return true;
}

/* ---- a fork ---- */

void node_forked(struct node *node, bool has_own_log, const char *reason)
{
    struct errmsg errmsg;
    if (!node->options.may_heal) {
        node_fatal_data(node,
                        "%s. To bring its messages back, start it once with cluster.heal = true. "
                        "Otherwise keep a copy of this directory",
                        reason);
    }
    if (!node->options.dir->rejoin.is_possible)
        node_fatal_data(
            node, "%s. If messages are missing in the chat, keep a copy of this directory", reason);
    if (rejoin_begin_fork(node->options.dir, has_own_log, reason, &errmsg) != 0)
        node_fatal(node, 1, "%s", errmsg.text);
    node_restart(node);
}

static void on_old_damage(void *owner, const char *what)
{
    (void)owner;
    log_warn("the former history is damaged", "reason=\"%s\"", what);
}

/* Saves the old history's last `count` events, and from now on shows the first of them. */
static void save_former(struct node *node, uint64_t count)
{
    struct rejoin *rejoin = &node->options.dir->rejoin;
    struct reading reading = {.last = 0};
    struct event_store *store = NULL;
    struct errmsg errmsg;
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "%s/history", rejoin->path);
    const struct event_store_options options = {
        .dir = path, .read_only = true, .may_heal = true, .on_damage = on_old_damage};
    int rv = event_store_open(&store, &options, &errmsg);
    if (rv == 0) rv = read_store(&reading, store, count, &errmsg);
    size_t stored = reading.part.count;
    if (rv == 0 && rejoin->fork != FORK_IN_HISTORY) rv = read_log(&reading, node, store, &errmsg);
    event_store_close(store);
    if (rv != 0) cannot_save(node, rv, &errmsg);
    node->forking.saved_events = count;
    node->forking.saved_ms = clock_ms();
    if (reading.part.count == 0) return;
    struct event first = saved_part_event(&reading.part, 0);
    (void)save(node, reading.part);
    if (stored == 0) return;
    rejoin->former.number = first.number;
    rejoin->former.digest = first.digest;
}

void node_fork_start(struct node *node)
{
    if (node_former_history(node) != NULL && node->options.dir->rejoin.fork != FORK_NONE)
        save_former(node, FIRST_EVENTS);
}

void node_fork_refused(struct node *node, const struct membership_response *response)
{
    const struct forking *forking = &node->forking;
    struct rejoin *rejoin = &node->options.dir->rejoin;
    uint64_t shown = rejoin->former.number;
    if (forking->saved_events != 0 && clock_ms() - forking->saved_ms < STALE_MS) return;
    bool is_ours = memcmp(rejoin->former.cluster, response->cluster, sizeof response->cluster) == 0;
    if (is_ours && shown > 1) {
        if (rejoin->fork == FORK_NONE) rejoin->fork = FORK_IN_LOG;
        save_former(node, forking->saved_events == 0 ? FIRST_EVENTS
                                                     : MORE_EVENTS * forking->saved_events);
    }
    if (rejoin->former.number < shown) return;
    node_fatal(node, 3,
               "the history in %s is not the cluster's, so this node keeps it and does not "
               "heal. %s. To join that cluster, move the directory's content aside%s, and use a "
               "token from livetea members invite. livetea setup --join TOKEN --replace does both",
               rejoin->path, response->error_message, data_dir_keep_words(rejoin->path));
}
