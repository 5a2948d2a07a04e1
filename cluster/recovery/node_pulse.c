#include "cluster/recovery/node_pulse.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wire.h"
#include "cluster/node_state.h"

enum {
    FORMAT_PULSES = 7, /* from this data format on, every member has a pulse */
    PULSE_BYTES_MAX = 64 + 2 * MEMBERS_MAX * 32,
    SEND_EVERY_MS = 1000,
    SAVE_EVERY_MS = 1000 /* at most */
};

static const struct peer_pulse *know(const struct pulses *pulses, uint64_t id)
{
    for (size_t i = 0; i < pulses->count; i++)
        if (pulses->peers[i].id == id) return &pulses->peers[i];
    return NULL;
}

/* Returns NULL if the table is full. */
static struct peer_pulse *find_or_add(struct pulses *pulses, uint64_t id)
{
    const struct peer_pulse *known = know(pulses, id);
    if (known != NULL) return &pulses->peers[known - pulses->peers];
    if (pulses->count == sizeof pulses->peers / sizeof *pulses->peers) return NULL;
    pulses->peers[pulses->count] = (struct peer_pulse){.id = id, .heard_at = pulses->own};
    return &pulses->peers[pulses->count++];
}

static int64_t get_time(struct wire *wire)
{
    uint64_t ms = wire_get_u64(wire);
    return ms > (uint64_t)AT_MS_MAX ? 0 : (int64_t)ms;
}

/* ---- the file ---- */

struct pulse_write { /* one write of PULSE; it may outlive the node */
    uv_work_t work;
    struct node *node; /* NULL once the node is freed */
    uint64_t own;
    int64_t own_at_ms;
    char dir[256];
    struct buf bytes;
    int status;
    struct errmsg errmsg;
};

static void write_file(uv_work_t *work) /* on libuv's pool */
{
    struct pulse_write *job = work->data;
    job->status = file_save_checked(job->dir, "PULSE", &job->bytes, &job->errmsg);
}

static void on_written(uv_work_t *work, int status)
{
    struct pulse_write *job = work->data;
    struct pulses *pulses = job->node == NULL ? NULL : &job->node->pulses;
    (void)status;
    if (job->status != 0) log_warn("cannot write a file", "reason=\"%s\"", job->errmsg.text);
    if (pulses != NULL) pulses->write = NULL;
    if (pulses != NULL && job->status == 0) {
        pulses->own = job->own;
        pulses->own_at_ms = job->own_at_ms;
        pulses->sent_ms = 0;
    }
    buf_close(&job->bytes);
    mem_free(job);
}

/* If the write fails, the next rise repeats it. */
static void save(struct node *node, uint64_t own, int64_t own_at_ms)
{
    struct pulses *pulses = &node->pulses;
    const struct data_dir *dir = node->options.dir;
    struct pulse_write *job = mem_new(sizeof *job);
    *job = (struct pulse_write){.node = node, .own = own, .own_at_ms = own_at_ms};
    job->work.data = job;
    snprintf(job->dir, sizeof job->dir, "%s", dir->path);
    buf_init(&job->bytes, PULSE_BYTES_MAX);
    buf_append(&job->bytes, dir->cluster, sizeof dir->cluster);
    wire_put_u64(&job->bytes, node->id);
    wire_put_u64(&job->bytes, own);
    wire_put_u64(&job->bytes, (uint64_t)own_at_ms);
    for (size_t i = 0; i < pulses->count; i++) {
        struct peer_pulse *peer = &pulses->peers[i];
        wire_put_u64(&job->bytes, peer->id);
        wire_put_u64(&job->bytes, peer->pulse);
        wire_put_u64(&job->bytes, peer->heard_at);
        wire_put_u64(&job->bytes, (uint64_t)peer->left_out_at_ms);
        peer->saved = peer->pulse;
    }
    pulses->must_save = false;
    pulses->write = job;
    uv_queue_work(node->options.loop, &job->work, write_file, on_written);
}

void node_pulse_start(struct node *node)
{
    const struct data_dir *dir = node->options.dir;
    struct pulses *pulses = &node->pulses;
    uint8_t cluster[sizeof dir->cluster];
    LOCAL_BUF(bytes, PULSE_BYTES_MAX);
    if (file_load_checked(dir->path, "PULSE", &bytes, NULL) != 0) return;
    struct wire wire = wire_of(buf_slice(&bytes));
    wire_copy(&wire, cluster, sizeof cluster);
    if (wire_get_u64(&wire) != node->id || memcmp(cluster, dir->cluster, sizeof cluster) != 0)
        return;
    pulses->own = wire_get_u64(&wire);
    pulses->own_at_ms = get_time(&wire);
    while (wire.rest.len > 0 && !wire.failed) {
        struct peer_pulse *peer = find_or_add(pulses, wire_get_u64(&wire));
        if (peer == NULL) break;
        peer->pulse = peer->saved = wire_get_u64(&wire);
        peer->heard_at = wire_get_u64(&wire);
        peer->left_out_at_ms = get_time(&wire);
    }
    if (wire.failed) *pulses = (struct pulses){.own = 0};
}

void node_pulse_close(struct node *node)
{
    if (node->pulses.write != NULL) node->pulses.write->node = NULL;
}

/* ---- members that are left out ---- */

static void set_left_out(struct node *node, uint64_t id, int64_t at_ms)
{
    struct peer_pulse *peer = find_or_add(&node->pulses, id);
    if (peer == NULL) return;
    peer->left_out_at_ms = at_ms;
    node->pulses.must_save = true;
    node->pulses.sent_ms = 0;
    node_changed(node);
}

int64_t node_left_out_at(const struct node *node, uint64_t id)
{
    const struct peer_pulse *peer = know(&node->pulses, id);
    return peer == NULL ? 0 : peer->left_out_at_ms;
}

/* Keeps an earlier time, because the member may have messages from before it. */
void node_leave_out(struct node *node, uint64_t id)
{
    if (node_left_out_at(node, id) == 0) set_left_out(node, id, clock_wall_ms());
}

/* A waiting node judges by its own disk who is long gone. The sender's mark may be out of date. */
static void take_left_out(struct node *node, uint64_t id, int64_t at_ms, bool is_waiting)
{
    const struct neighbour *other = heartbeats_know(&node->heartbeats, id);
    if (other != NULL && other->is_away && node_left_out_at(node, id) == 0 && !is_waiting)
        set_left_out(node, id, at_ms);
    if (id != node->id || node->pulses.is_left_out || node_is_up_to_date(node, 0)) return;
    node->pulses.is_left_out = true;
    log_warn("the chat went on without this node", "note=\"%s\"",
             "it brings back what only it has");
}

static bool has_caught_up(const struct node *node, const struct neighbour *other)
{
    return (other->last.flags & (HEARTBEAT_READY | HEARTBEAT_COPIED)) == HEARTBEAT_READY &&
           other->last.term >= node->raft.current_term && other->differs_at == 0;
}

/* ---- between nodes ---- */

static void send_pulse(struct node *node, const struct peer_pulse *to, uint64_t own)
{
    const struct pulses *pulses = &node->pulses;
    struct buf *out = &node->scratch;
    uint8_t left_out = 0;
    for (size_t i = 0; i < pulses->count; i++)
        if (pulses->peers[i].left_out_at_ms != 0) left_out++;
    buf_reset(out);
    wire_put_u64(out, own);
    wire_put_u64(out, to->pulse);
    wire_put_u8(out, left_out);
    for (size_t i = 0; i < pulses->count; i++) {
        if (pulses->peers[i].left_out_at_ms == 0) continue;
        wire_put_u64(out, pulses->peers[i].id);
        wire_put_u64(out, (uint64_t)pulses->peers[i].left_out_at_ms);
    }
    rpc_send(node->links, to->id, RPC_PULSE, 0, buf_slice(out));
}

int node_on_pulse(struct node *node, const struct rpc_frame *frame, bool is_waiting)
{
    if (!node->raft_is_open || heartbeats_know(&node->heartbeats, frame->peer) == NULL) return 0;
    struct wire wire = wire_of(frame->body);
    uint64_t pulse = wire_get_u64(&wire), recalled = wire_get_u64(&wire);
    for (unsigned left_out = wire_get_u8(&wire); left_out > 0; left_out--) {
        uint64_t id = wire_get_u64(&wire);
        int64_t at_ms = get_time(&wire);
        if (!wire.failed) take_left_out(node, id, at_ms, is_waiting);
    }
    if (wire.failed) return ERR_FORMAT;
    struct peer_pulse *peer = find_or_add(&node->pulses, frame->peer);
    if (peer == NULL) return 0;
    peer->has_told = true;
    peer->recalled = recalled;
    if (pulse > peer->pulse) peer->pulse = pulse;
    return 0;
}

/* ---- evidence ---- */

/* Until then a node may have run release 0.6.0, during which its pulse stood still. */
static bool is_upgrading(const struct node *node)
{
    return node->options.dir->format < FORMAT_PULSES;
}

enum pulse_verdict node_pulse_verdict(const struct node *node, const struct neighbour *other)
{
    const struct peer_pulse *peer = know(&node->pulses, other->id);
    uint64_t own = node->pulses.own;
    if (!other->is_known) return PULSE_NO_EVIDENCE;
    if (peer == NULL || !peer->has_told) return PULSE_NO_EVIDENCE;
    if (peer->recalled == 0) {
        bool is_excused = is_upgrading(node) && other->last.format < FORMAT_PULSES;
        return is_excused ? PULSE_VOUCHES : PULSE_NO_EVIDENCE;
    }
    if (peer->recalled > own) return PULSE_KNOWS_MORE;
    return own - peer->recalled <= PULSE_SLACK ? PULSE_VOUCHES : PULSE_NO_EVIDENCE;
}

bool node_is_long_gone(const struct node *node, uint64_t id)
{
    const struct peer_pulse *peer = know(&node->pulses, id);
    if (peer == NULL || is_upgrading(node)) return false;
    /* The pulse stood still during the wait that has left it out. */
    return peer->left_out_at_ms != 0 || node->pulses.own > peer->heard_at + PULSE_SLACK;
}

/* ---- time ---- */

static void forget_former_members(struct node *node)
{
    struct pulses *pulses = &node->pulses;
    size_t kept = 0;
    for (size_t i = 0; i < pulses->count; i++)
        if (node_has_member(node, pulses->peers[i].id)) pulses->peers[kept++] = pulses->peers[i];
    pulses->count = kept;
}

static uint64_t next_pulse(const struct pulses *pulses)
{
    uint64_t highest = pulses->own;
    for (size_t i = 0; i < pulses->count; i++)
        if (pulses->peers[i].recalled > highest) highest = pulses->peers[i].recalled;
    return highest + 1;
}

/* One further pulse of a member can wait for our next rise, which saves writes in an idle chat. */
static bool has_news(const struct pulses *pulses, bool is_rising)
{
    for (size_t i = 0; i < pulses->count; i++) {
        const struct peer_pulse *peer = &pulses->peers[i];
        bool may_wait = is_rising && peer->saved != 0 && peer->pulse == peer->saved + 1;
        if (peer->pulse != peer->saved && !may_wait) return true;
    }
    return pulses->must_save;
}

void node_pulse_tick(struct node *node, uint64_t now_ms, bool is_waiting)
{
    struct pulses *pulses = &node->pulses;
    if (node->heartbeats.count == 0) return;
    forget_former_members(node);
    if (node_is_up_to_date(node, 0)) pulses->is_left_out = false;
    bool must_send = is_due(&pulses->sent_ms, now_ms, SEND_EVERY_MS);
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        struct peer_pulse *peer = find_or_add(pulses, other->id);
        if (peer == NULL || !neighbour_is_up(other)) continue;
        peer->heard_at = pulses->own;
        if (peer->left_out_at_ms != 0 && has_caught_up(node, other))
            set_left_out(node, other->id, 0);
        if (must_send) send_pulse(node, peer, is_waiting ? 0 : pulses->own);
    }
    if (pulses->write != NULL) return;
    bool is_stopping = node->phase != NODE_RUNNING;
    bool is_rising = !is_waiting && !is_stopping && node_has_leader(node);
    if (is_rising && is_due(&pulses->risen_ms, now_ms, PULSE_MS))
        save(node, next_pulse(pulses), clock_wall_ms());
    else if (has_news(pulses, is_rising) &&
             (is_stopping || is_due(&pulses->saved_ms, now_ms, SAVE_EVERY_MS)))
        save(node, pulses->own, pulses->own_at_ms);
}
