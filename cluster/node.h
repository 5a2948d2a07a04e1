/* This process as a member of its cluster. The domain thread starts the node, sends commands
 * through it, and gets back the events that the cluster has agreed on.
 *
 *   starting   The node finds its place in the cluster by itself:
 *              - after a restart, it goes on as the same member;
 *              - alone, it starts a cluster of its own;
 *              - with `peers`, it waits for all of them, and they start a cluster together
 *                (node_bootstrap.h);
 *              - with `join`, it asks the members until `livetea members add` or the issuer of
 *                its join token lets it in (membership.h, node_admit.h).
 *              - with both, it begins as with `peers`, and joins if one of them has a cluster.
 *   commands   node_send passes a command to the leader, and repeats it if the leader changes or
 *              does not answer (forward.h). on_response follows when this node has applied it, or
 *              when it was rejected (requests.h).
 *   events     on_event reports each event once, in the order of the log, on every node. After a
 *              restart it begins with the first event that the event store does not have. If the
 *              log no longer has all events, the node first fetches the missing ones from another
 *              node (node_gap.h).
 *   stopping   node_stop hands leadership over before it closes anything.
 *
 * An entry is one record of raft's log. It holds some commands, and each command makes at most one
 * event. All members have the log, but only voters elect a leader and confirm entries. The others
 * are stand-bys.
 *
 * All functions are for the domain thread and its loop. Data from other nodes counts only after the
 * handshake of transport.h, and their commands are checked again here.
 */
#pragma once
#include <uv.h>

#include "chat/chat.h"
#include "cluster/files/view.h"
#include "cluster/gossip/presence.h"
#include "cluster/members/peers.h"
#include "cluster/requests.h"
#include "cluster/status.h"
#include "store/data_dir.h"
#include "store/mend.h"
#include "store/read_markers.h"
#include "store/webhook_cursors.h"

struct link;
struct node;

struct node_handler {
    void *owner;
    /* The node keeps its reference to `bytes`; take your own to keep them. */
    void (*on_event)(void *owner, const struct event *event, struct shared *bytes);
    /* All events of the raft entry at `index` have been reported; it may have none. The event store
     * may write up to here. */
    void (*on_entry)(void *owner, uint64_t index);
    /* Call event_store_mend, release the copy, and pass the result to node_mended. */
    void (*on_mend)(void *owner, const struct mending *mending);
    /* node_status has changed: role, leader, readiness, or the state of a member. */
    void (*on_change)(void *owner);
    /* Something happened that the page /cluster lists: a new leader, a node that went away, a full
     * disk. */
    void (*on_cluster_event)(void *owner, const struct cluster_event *event);
    /* The node cannot go on, for example because its disk fails. Must end the process with this
     * exit code: 1 (failed while running), 2 (wrong configuration) or 3 (unusable data). Any
     * thread may call it, as a write may fail on libuv's pool. */
    void (*on_fatal)(void *owner, int exit_code, const char *error_message);
    /* This node was removed from the cluster, and its directory is marked. Stop in good order, so
     * that its browsers move to other nodes. */
    void (*on_removed)(void *owner);
    /* The node has fallen silent to heal. Stop it, close its store and its directory, and start it
     * again. Do that after this call, which may come before node_start returns. */
    void (*on_restart)(void *owner);
    /* A member has opened a link for files (files/files.h). Takes the link. May be NULL. */
    void (*on_file_link)(void *owner, uint64_t id, struct link *link);
};

struct node_options {
    uv_loop_t *loop;
    struct node_handler handler;
    struct chat *chat;         /* the caller's; the node applies commands to it */
    struct data_dir *dir;      /* open; the node updates its state */
    struct event_store *store; /* the node reads events for others, and sets the cluster's id */
    struct read_markers
        *markers;             /* the caller's; the node exchanges read markers with the others */
    struct event_meta meta;   /* of the event store when `chat` was loaded */
    struct trusted_date date; /* at the start */
    const char *name, *cluster_name;
    const char *listen;              /* host:port on which this node listens for others */
    const char *advertise;           /* host:port at which they reach it */
    const char *http_url, *version;  /* for their status pages */
    const struct peer *peers;        /* sorted, and including this node */
    size_t peers_count;              /* 0: alone, or `join` */
    const char *join;                /* "name=host:port, ..." of some members; empty: do not join */
    struct slice secret, old_secret; /* the second may be empty */
    struct slice welcome;            /* for a new node with a join token (node_admit.h) */
    unsigned keep_log;       /* raft makes a snapshot after this many entries, and keeps as many */
    uint64_t keep_log_bytes; /* limit in bytes for these entries; 0: LOG_BYTES_MAX */
    unsigned heartbeat_ms, election_timeout_ms;
    bool may_heal;         /* cluster.heal */
    uint32_t boot_wait_ms; /* cluster.boot_wait; UINT32_MAX: forever */
    const char *boot_id;   /* changes when the machine boots; NULL or empty: unknown */
};

/* Returns at once, before the node has found its place. Returns 0, ERR_BIND, ERR_CONFIG, ERR_DATA
 * or ERR_IO. The strings in `options` must live as long as the node. */
int node_start(struct node **out, const struct node_options *options, struct errmsg *errmsg);

/* Hands leadership over, which takes at most one election timeout, closes everything, frees the
 * node, and calls on_stopped. Waiting requests get a response first: node_send UNKNOWN, or REJECTED
 * (no_leader) if it was never sent; node_barrier ERR_CLOSED; node_change UNKNOWN. */
void node_stop(struct node *node, void (*on_stopped)(void *owner), void *owner);

/* ---- requests (requests.h); a callback may come before the function returns ---- */

/* Sends a command to the leader. */
void node_send(struct node *node, struct command_request *request);
/* Answers when this node has applied everything that any node had accepted before the call. A
 * backup begins like this (barrier.h). */
void node_barrier(struct node *node, struct barrier_request *request);
/* Adds, promotes or removes a member, or hands leadership over (change.h). Any node takes the
 * request, and the leader decides. It takes up to CHANGE_DEADLINE_MS, because a node that is added
 * has to ask first. */
void node_change(struct node *node, struct change_request *request);
/* Starts to hand leadership to the most up-to-date voter. Does nothing on a follower. */
void node_transfer(struct node *node);
/* Tells the other nodes that this one is about to stop on purpose, so that they report no crash. */
void node_announce_stop(struct node *node);

/* The cursors of outgoing webhooks that are committed in the log. */
const struct webhook_cursors *node_cursors(const struct node *node);
/* Appends cursors to the log, if this node leads and is ready. Call it again until node_cursors has
 * them. */
void node_save_cursors(struct node *node, const struct webhook_cursors *cursors);

/* ---- what the node must know of the event store and the disk ---- */

/* The event store has everything up to this event on disk. */
void node_durable(struct node *node, uint64_t number);
/* Bytes of events that on_event has reported and that are not on disk yet. Above
 * STORE_LAG_BYTES_MAX the node takes no new entries. If the store does not move for
 * STORE_STUCK_MS, a leader hands over. */
void node_lag(struct node *node, size_t bytes);
/* The index up to which raft's log is on disk here and committed. The event store records it, and
 * the next start compares it with the log. */
uint64_t node_raft_durable(const struct node *node);

/* Free space on the disk. Call it once a second. Below DISK_FREE_LOW a leader hands leadership
 * over; below DISK_FREE_MIN the node takes no entries, which raft would keep in memory, and is not
 * ready (status.h). */
void node_disk(struct node *node, uint64_t free_bytes);

/* The result of on_mend. */
void node_mended(struct node *node, int status);
/* A commit of the event store has succeeded after this time. */
void node_committed(struct node *node, uint64_t took_ms);

struct store_use {
    uint64_t bytes, map_bytes; /* the size of the event store's file, and its limit */
    bool is_refusing;          /* the last commit failed for lack of room */
};

/* Call it at the start and after each commit. An event store that is near its limit or rejects a
 * commit counts as a full disk. */
void node_store_use(struct node *node, const struct store_use *use);

/* ---- files (files/files.h) ---- */

void node_files_view(const struct node *node, struct files_view *view);
/* Until the first call, the node counts as one that has all files. */
void node_set_files(struct node *node, const struct files_status *status);

/* ---- what a rescue could not bring back (recovery/node_rescue.h) ----
 *
 * Each member reports its rescue as the healing HEALING_RESCUE, whose detail has the counts:
 *
 *   HEALING_WAITS    It has saved a lost part, and cannot send it yet.
 *   HEALING_REPAIRS  It sends.
 *   HEALING_STUCK    It has ended, and some events are left. That lasts until they are dismissed.
 *   HEALING_DONE     Nothing is left.
 */

struct rescue_leftover { /* valid until the next turn of the loop */
    /* Its numbers are those of the lost history. It may be erased. Its body may have a secret, such
     * as the hash of a password, unless it is a message or an edit. */
    struct event event;
    const char *why; /* an English sentence */
    bool is_detail;  /* it belongs to another leftover's act, as an edit does to its message */
};

/* Call it before people see the leftovers. Returns false while they may have a text that the chat
 * has deleted since. */
bool node_rescue_prepare(struct node *node);
/* Gets the leftover at this place, which counts from 0. Returns false after the last one. */
bool node_rescue_leftover(const struct node *node, size_t place, struct rescue_leftover *leftover);
/* Deletes the leftovers for good, and sets *count to the number of acts, which may be 0. A part
 * that has yet to be sent stays. Returns 0 or ERR_IO. */
int node_rescue_dismiss(struct node *node, size_t *count, struct errmsg *errmsg);

/* ---- status ---- */

/* Numbers that other nodes show in their status. They go out with the next status heartbeat, the
 * report that nodes send each other four times a second (heartbeat.h). */
void node_set_browsers(struct node *node, uint64_t browsers, uint64_t disk_bytes);
void node_set_pushes(struct node *node, uint64_t sent, uint64_t failed);
/* The checks that have failed (health/checks.h), and the bytes that this machine's disk lacks for
 * its next backup. */
void node_set_checks(struct node *node, uint32_t failed_checks, uint64_t backup_lacks);
void node_set_mail_problem(struct node *node, const char *problem);
/* As in struct member_settings. Copies the texts. A new number goes out at once. */
void node_set_settings(struct node *node, uint64_t number, const char *problem, const char *values);
/* Has each other member that serves reported the settings of event `number`, or later ones? A
 * member that reports no number does not count. */
bool node_others_use_settings(const struct node *node, uint64_t number);
void node_set_warnings(struct node *node, const struct member_warnings *warnings);
/* Who is online. The caller adds and removes its own pages there. */
struct presence *node_presence(struct node *node);

void node_status(const struct node *node, struct cluster_status *status);
