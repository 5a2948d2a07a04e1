#include "cluster/members/node_rollback.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/node_state.h"

enum {
    DIFFERS_MS = 1000,               /* enough for a status heartbeat from every node */
    VOTES_MS = 3 * LINK_DEADLINE_MS, /* enough to connect, even if the first attempt hangs */
    MEMBERS_EVERY_MS = 10 * 1000,    /* between two writes of MEMBERS while nobody is away */
    COPIED_LOG_MS = 30 * 1000        /* between two log lines that the node waits */
};

/* ---- the file MEMBERS ---- */

struct members_write { /* one write of MEMBERS; it may outlive the node */
    uv_work_t work;
    struct node *node;          /* NULL once the node is freed */
    struct members_write *next; /* starts when this one has ended; or NULL */
    pthread_mutex_t mutex;      /* held while the file is written; guards is_copied */
    bool is_copied;
    char path[512], path_new[512], dir[256];
    uint8_t cluster[16];
    struct peer_progress progress;
    int error; /* errno, or 0 */
};

static bool identify(int fd, struct file_identity *file)
{
    struct statx found;
    if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &found) != 0) return false;
    *file = (struct file_identity){.inode = found.stx_ino};
    if ((found.stx_mask & STATX_BTIME) != 0)
        file->born_ns = (uint64_t)found.stx_btime.tv_sec * 1000000000 + found.stx_btime.tv_nsec;
    return true;
}

static bool write_peer_progress(int fd, const struct members_write *job)
{
    struct file_identity file = {.inode = 0};
    if (!job->is_copied && !identify(fd, &file)) return false;
    LOCAL_BUF(text, PEER_PROGRESS_FILE_MAX);
    peer_progress_encode(&text, &job->progress, job->cluster, &file);
    return file_write(fd, buf_slice(&text)) == 0;
}

static void replace_members(struct members_write *job)
{
    struct errmsg errmsg;
    (void)unlink(job->path_new); /* left over if the process died during a write */
    int fd = file_open_own(job->path_new, O_WRONLY | O_CREAT | O_EXCL);
    bool is_written = fd >= 0 && write_peer_progress(fd, job) && fsync(fd) == 0;
    if (!is_written || rename(job->path_new, job->path) != 0) job->error = errno;
    if (fd >= 0) close(fd);
    if (job->error == 0) (void)file_sync_directory(job->dir, &errmsg); /* the next write retries */
}

static void write_members(uv_work_t *work) /* on libuv's pool */
{
    struct members_write *job = work->data;
    pthread_mutex_lock(&job->mutex);
    replace_members(job);
    pthread_mutex_unlock(&job->mutex);
}

static void warn_if_failed(const struct members_write *job)
{
    if (job->error != 0)
        log_warn("cannot write a file", "path=%s reason=\"%s\"", job->path, strerror(job->error));
}

static void on_members_written(uv_work_t *work, int status)
{
    struct members_write *job = work->data;
    (void)status;
    warn_if_failed(job);
    if (job->node != NULL) {
        job->node->history.write = NULL;
        if (job->error != 0) job->node->history.progress.is_changed = true;
    }
    if (job->next != NULL)
        uv_queue_work(work->loop, &job->next->work, write_members, on_members_written);
    mem_free(job);
}

static void begin_write(uv_loop_t *loop, struct members_write *job)
{
    uv_queue_work(loop, &job->work, write_members, on_members_written);
}

static struct members_write *make_write(struct node *node)
{
    const struct data_dir *dir = node->options.dir;
    struct members_write *job = mem_new(sizeof *job);
    *job = (struct members_write){.mutex = PTHREAD_MUTEX_INITIALIZER,
                                  .is_copied = node->history.is_copied,
                                  .progress = node->history.progress};
    job->work.data = job;
    memcpy(job->cluster, dir->cluster, sizeof job->cluster);
    snprintf(job->dir, sizeof job->dir, "%s", dir->path);
    data_dir_path(dir, "MEMBERS", job->path, sizeof job->path);
    data_dir_path(dir, "MEMBERS.new", job->path_new, sizeof job->path_new);
    node->history.progress.is_changed = false;
    return job;
}

void node_history_start(struct node *node)
{
    char path[512], text[PEER_PROGRESS_FILE_MAX];
    size_t len = 0;
    struct file_identity is, was;
    data_dir_path(node->options.dir, "MEMBERS", path, sizeof path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return; /* a new node, or one that ran release 0.1.0 until now */
    bool is_read = identify(fd, &is) && file_read(fd, text, sizeof text, &len) == 0;
    close(fd);
    if (is_read && peer_progress_decode(&node->history.progress, slice_make(text, len),
                                        node->options.dir->cluster, &was)) {
        node->history.is_copied = !peer_progress_is_same_file(&is, &was);
        return;
    }
    log_warn("file ignored", "path=%s reason=\"damaged, or of another cluster\"", path);
    node->history.progress.is_changed = true; /* a new one takes its place */
}

/* ---- an older copy of this directory ---- */

/* An image of a whole disk does not show that it is a copy, and the node that knows may be away at
 * the next start. So MEMBERS must say it before the process ends. */
static void mark_as_copied(struct node *node)
{
    if (node->history.is_copied) return;
    node->history.is_copied = true;
    /* A write that is under way must not undo the mark, so it is the one that makes it. */
    struct members_write *job = node->history.write;
    if (job == NULL) job = node->history.write = make_write(node);
    pthread_mutex_lock(&job->mutex);
    job->is_copied = true;
    job->error = 0;
    replace_members(job);
    warn_if_failed(job);
    pthread_mutex_unlock(&job->mutex);
}

static void check_recalled(struct node *node, const struct neighbour *from)
{
    raft_index last = raft_last_index(&node->raft);
    raft_term term = raft_current_term(&node->raft);
    const struct progress_mark *recalled = &from->recalled;
    if (recalled->stored <= last && recalled->term <= term) return;
    mark_as_copied(node);
    node_fatal_data(
        node,
        "%s is an older copy of this node's data, or its disk lost data. According to %s, "
        "this node had entry %" PRIu64 " of term %" PRIu64
        " on disk, but the log ends at entry %" PRIu64 " of term %" PRIu64
        ". If the newer directory still exists, put it back. Otherwise replace this node",
        node->options.dir->path, from->name, recalled->stored, recalled->term, (uint64_t)last,
        (uint64_t)term);
}

/* Returns a voter that has not sent a status heartbeat yet, or NULL. */
static const struct neighbour *unheard_voter(const struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!other->is_known && node_votes(node, other->id)) return other;
    }
    return NULL;
}

static bool is_newer(struct log_end one, struct log_end other)
{
    return one.term != other.term ? one.term > other.term : one.index > other.index;
}

/* Does a log that ends there have all that may be committed? It does if every voter would vote for
 * it. What they report as committed is not enough, because a restart forgets that; but a node of
 * release 0.2.0 reports nothing else. */
static bool has_all_committed(const struct node *node, struct log_end end)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        if (!node_votes(node, other->id)) continue;
        if (is_newer(other->last.log_end, end) || other->last.stored_index > end.index)
            return false;
    }
    return true;
}

/* A copy has forgotten its votes, and maybe its last entries. So it only helps to elect a node that
 * has everything. */
static bool may_elect(const struct node *node, const struct raft_message *message)
{
    if (message->type != RAFT_REQUEST_VOTE || unheard_voter(node) != NULL) return false;
    const struct raft_request_vote *vote = &message->request_vote;
    return has_all_committed(node, (struct log_end){vote->last_log_term, vote->last_log_index});
}

bool node_may_receive(void *owner, const struct raft_message *message)
{
    struct node *node = owner;
    struct neighbour *from = heartbeats_find(&node->heartbeats, message->server_id);
    bool is_election = message->type == RAFT_REQUEST_VOTE ||
                       message->type == RAFT_REQUEST_VOTE_RESULT ||
                       message->type == RAFT_TIMEOUT_NOW;
    if (node->history.is_copied && is_election && !may_elect(node, message)) return false;
    if (from == NULL || from->is_known) return true;
    /* Wait for the first status heartbeat, but not forever. A node that was away does not know new
     * members and sends them no status heartbeats, and only raft's messages can tell it about
     * them. */
    uint64_t now_ms = clock_ms();
    if (from->first_raft_ms == 0) from->first_raft_ms = now_ms;
    return now_ms - from->first_raft_ms >= (is_election ? VOTES_MS : HEARTBEAT_AWAY_MS);
}

/* A new leader does not know at once what is committed, so its log counts, too. */
static bool has_caught_up(const struct node *node)
{
    const struct neighbour *leader = heartbeats_know(&node->heartbeats, node->leadership.leader);
    return leader != NULL && node_is_up_to_date(node, 0) &&
           !is_newer(leader->last.log_end, node_log_end(node));
}

static void check_copy(struct node *node, uint64_t now_ms)
{
    const struct neighbour *unheard = unheard_voter(node);
    bool is_whole = unheard == NULL && has_all_committed(node, node_log_end(node));
    if (is_whole || has_caught_up(node)) {
        log_info("the data directory was copied, and nothing is missing in it", "path=%s",
                 node->options.dir->path);
        node->history.is_copied = false;
        node->history.progress.is_changed = true;
        node->history.written_ms = 0;
        return;
    }
    if (now_ms - node->started_ms < HEARTBEAT_AWAY_MS) return;
    if (!is_due(&node->history.copied_logged_ms, now_ms, COPIED_LOG_MS)) return;
    log_warn("this node does not vote yet",
             "waits_for=%s reason=\"%s was copied, and may be out of date. If it is the newest "
             "copy, stop this node, delete MEMBERS in that directory and start the node again\"",
             unheard == NULL ? "a leader" : unheard->name, node->options.dir->path);
}

/* ---- another history ---- */

/* Compares our event with the one in `with`'s last status heartbeat. If we do not have it on disk
 * yet, a later tick does. */
static void compare(struct node *node, struct neighbour *with)
{
    struct digest mine;
    uint64_t number = with->compared.number;
    if (number == 0 || node->fsm.has_gap || number > node->options.chat->number) return;
    if (fsm_digest(&node->fsm, number, &mine) != 0) return;
    bool differs = memcmp(&mine, &with->compared.digest, sizeof mine) != 0;
    with->compared.number = 0;
    if (differs)
        node_note_difference(node, with->id, number);
    else
        with->differs_at = 0;
}

/* Returns the node for which this one must end, or NULL. See "other history" above. */
static const struct neighbour *contradicted_by(const struct node *node, uint64_t now_ms)
{
    const struct neighbour *leader = NULL, *any = NULL;
    size_t voters = node_votes(node, node->id), with_us = voters, against_us = 0;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool differs = other->differs_at != 0;
        bool counts = node_votes(node, other->id);
        voters += counts;
        with_us += counts && !differs && neighbour_is_up(other);
        if (!differs || now_ms - other->differs_since_ms < DIFFERS_MS) continue;
        against_us += counts;
        any = other;
        if (other->id == node->leadership.leader) leader = other;
    }
    if (2 * against_us > voters) return any;
    return 2 * with_us > voters ? NULL : leader;
}

static void end_if_contradicted(const struct node *node, uint64_t now_ms)
{
    const struct neighbour *other = contradicted_by(node, now_ms);
    if (other == NULL) return;
    node_fatal_data(
        node, "the history in %s is not the cluster's: event %" PRIu64 " is a different one on %s",
        node->options.dir->path, other->differs_at, other->name);
}

/* ---- calls from the node ---- */

void node_history_heard(struct node *node, struct neighbour *from)
{
    if (!node->raft_is_open) return;
    check_recalled(node, from);
    peer_progress_note(&node->history.progress, from->id, &from->last);
    if (from->last.number == 0 || from->compared.number != 0) return;
    /* Compare a node that is catching up later: reading old events is slow. */
    if ((from->last.flags & HEARTBEAT_CATCHING_UP) != 0) return;
    from->compared.number = from->last.number;
    from->compared.digest = from->last.digest;
}

/* A leader knows more than the member's last status heartbeat said: which entries it has
 * acknowledged since. */
struct progress_mark node_recall(struct node *node, uint64_t id)
{
    struct progress_mark reached = peer_progress_of(&node->history.progress, id).reached;
    raft_index acknowledged;
    if (!node_leads(node) || raft_match_index(&node->raft, id, &acknowledged) != 0) return reached;
    raft_index committed = raft_commit_index(&node->raft);
    if (acknowledged > committed) acknowledged = committed; /* the rest may be replaced */
    if (acknowledged > reached.stored) reached.stored = acknowledged;
    return reached;
}

static bool is_member(const void *owner, uint64_t id)
{
    return node_has_member(owner, id);
}

void node_history_tick(struct node *node, uint64_t now_ms)
{
    bool is_away = false;
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        compare(node, &node->heartbeats.neighbours[i]);
        is_away = is_away || node->heartbeats.neighbours[i].is_away;
    }
    end_if_contradicted(node, now_ms);
    if (node->history.is_copied) check_copy(node, now_ms);
    if (!node->history.progress.is_changed || node->history.write != NULL) return;
    /* Write more often while a node is away, to keep what it last reported. */
    uint64_t every_ms = is_away ? HEARTBEAT_AWAY_MS : MEMBERS_EVERY_MS;
    if (!is_due(&node->history.written_ms, now_ms, every_ms)) return;
    peer_progress_keep(&node->history.progress, is_member, node);
    node->history.write = make_write(node);
    node->history.write->node = node;
    begin_write(node->options.loop, node->history.write);
}

void node_history_close(struct node *node)
{
    struct members_write *before = node->history.write;
    if (before != NULL) before->node = NULL;
    if (!node->history.progress.is_changed || node->id == 0) return;
    struct members_write *last = make_write(node);
    if (before == NULL) {
        begin_write(node->options.loop, last);
    } else {
        before->next = last; /* one after the other, as both write the same file */
    }
}
