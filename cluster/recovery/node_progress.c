#include "cluster/recovery/node_progress.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/node_state.h"

enum { MEMBERS_EVERY_MS = 10 * 1000 }; /* between two writes of MEMBERS while nobody is away */

struct members_write { /* one write of MEMBERS; it may outlive the node */
    uv_work_t work;
    struct node *node;          /* NULL once the node is freed */
    struct members_write *next; /* starts when this one has ended; or NULL */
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

static void write_members(uv_work_t *work) /* on libuv's pool */
{
    struct members_write *job = work->data;
    struct errmsg errmsg;
    (void)unlink(job->path_new); /* left over if the process died during a write */
    int fd = file_open_own(job->path_new, O_WRONLY | O_CREAT | O_EXCL);
    bool is_written = fd >= 0 && write_peer_progress(fd, job) && fsync(fd) == 0;
    if (!is_written || rename(job->path_new, job->path) != 0) job->error = errno;
    if (fd >= 0) close(fd);
    if (job->error == 0) (void)file_sync_directory(job->dir, &errmsg); /* the next write retries */
}

static void on_members_written(uv_work_t *work, int status)
{
    struct members_write *job = work->data;
    (void)status;
    if (job->error != 0)
        log_warn("cannot write a file", "path=%s reason=\"%s\"", job->path, strerror(job->error));
    if (job->node != NULL) {
        job->node->progress.write = NULL;
        if (job->error != 0) job->node->progress.peers.is_changed = true;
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
    *job = (struct members_write){.is_copied = node->doubt.is_copied,
                                  .progress = node->progress.peers};
    job->work.data = job;
    memcpy(job->cluster, dir->cluster, sizeof job->cluster);
    snprintf(job->dir, sizeof job->dir, "%s", dir->path);
    data_dir_path(dir, "MEMBERS", job->path, sizeof job->path);
    data_dir_path(dir, "MEMBERS.new", job->path_new, sizeof job->path_new);
    node->progress.peers.is_changed = false;
    return job;
}

bool node_progress_load(struct node *node)
{
    char path[512], text[PEER_PROGRESS_FILE_MAX];
    size_t len = 0;
    struct file_identity is, was;
    data_dir_path(node->options.dir, "MEMBERS", path, sizeof path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false; /* a new node, or one with data of format 1 */
    bool is_read = identify(fd, &is) && file_read(fd, text, sizeof text, &len) == 0;
    close(fd);
    if (is_read && peer_progress_decode(&node->progress.peers, slice_make(text, len),
                                        node->options.dir->cluster, &was))
        return !peer_progress_is_same_file(&is, &was);
    log_warn("file ignored", "path=%s reason=\"damaged, or of another cluster\"", path);
    node->progress.peers.is_changed = true; /* a new one takes its place */
    return false;
}

void node_progress_rewrite(struct node *node)
{
    node->progress.peers.is_changed = true;
    node->progress.written_ms = 0;
}

/* A leader knows more than the member's last status heartbeat said: which entries it has
 * acknowledged since. */
struct progress_mark node_recall(struct node *node, uint64_t id)
{
    struct progress_mark reached = peer_progress_of(&node->progress.peers, id).reached;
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

void node_progress_tick(struct node *node, uint64_t now_ms)
{
    bool is_away = false;
    for (size_t i = 0; i < node->heartbeats.count; i++)
        is_away = is_away || node->heartbeats.neighbours[i].is_away;
    if (!node->progress.peers.is_changed || node->progress.write != NULL) return;
    /* Write more often while a node is away, to keep what it last reported. */
    uint64_t every_ms = is_away ? HEARTBEAT_AWAY_MS : MEMBERS_EVERY_MS;
    if (!is_due(&node->progress.written_ms, now_ms, every_ms)) return;
    peer_progress_keep(&node->progress.peers, is_member, node);
    node->progress.write = make_write(node);
    node->progress.write->node = node;
    begin_write(node->options.loop, node->progress.write);
}

void node_progress_close(struct node *node)
{
    struct members_write *before = node->progress.write;
    if (before != NULL) before->node = NULL;
    if (!node->progress.peers.is_changed || node->id == 0) return;
    struct members_write *last = make_write(node);
    if (before == NULL) {
        begin_write(node->options.loop, last);
    } else {
        before->next = last; /* one after the other, as both write the same file */
    }
}
