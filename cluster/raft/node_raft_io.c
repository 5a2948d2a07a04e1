#include "cluster/raft/node_raft_io.h"

#include <stddef.h>

#include "base/log.h"
#include "base/not_zeroed.h"
#include "cluster/node_state.h"
#include "cluster/raft/log_check.h"
#include "cluster/raft/raft_codec.h"

enum { HURRY_EVERY_MS = 2 };

/* ---- a transport that connects to nobody ---- */

static int do_init(struct raft_uv_transport *transport, raft_id id, const char *address)
{
    (void)transport;
    (void)id;
    (void)address;
    return 0;
}

static int do_listen(struct raft_uv_transport *transport, raft_uv_accept_cb on_accept)
{
    (void)transport;
    (void)on_accept;
    return 0;
}

static int do_connect(struct raft_uv_transport *transport, struct raft_uv_connect *connect,
                      raft_id id, const char *address, raft_uv_connect_cb on_connect)
{
    (void)transport;
    (void)connect;
    (void)id;
    (void)address;
    (void)on_connect;
    return RAFT_NOCONNECTION;
}

static void do_close(struct raft_uv_transport *transport, raft_uv_transport_close_cb on_closed)
{
    on_closed(transport);
}

struct raft_uv_transport null_transport(void)
{
    return (struct raft_uv_transport){.version = 1,
                                      .init = do_init,
                                      .listen = do_listen,
                                      .connect = do_connect,
                                      .close = do_close};
}

/* ---- replacements in raft_io ---- */

static struct node *node_of(struct raft_io *io)
{
    return CONTAINER_OF(io, struct node, io);
}

/* The link copies the message, so on_sent is called at once. libraft only frees the message there,
 * whatever the status: it treats a message that could not be sent like one that was lost, and
 * sends it again. Always returns 0: after an error libraft would free entries twice. */
static int send_message(struct raft_io *io, struct raft_io_send *request,
                        const struct raft_message *message, raft_io_send_cb on_sent)
{
    struct node *node = node_of(io);
    NOT_ZEROED struct slice parts[RAFT_CODEC_PARTS_MAX];
    buf_reset(&node->messages.head);
    size_t count = raft_codec_encode(&node->messages.head, parts, message);
    int rv = node->is_silent ? ERR_CLOSED
                             : mesh_send(node->raft_links, message->server_id, parts, count);
    on_sent(request, rv == 0 ? 0 : RAFT_NOCONNECTION);
    return 0;
}

static void mark_vote(const struct node *node, bool is_synced)
{
    char path[512];
    data_dir_path(node->options.dir, "raft", path, sizeof path);
    log_check_mark_vote(path, is_synced);
}

static int set_term(struct raft_io *io, raft_term term)
{
    int rv = node_of(io)->messages.real.set_term(io, term);
    if (rv == 0) mark_vote(node_of(io), true);
    return rv;
}

static int set_vote(struct raft_io *io, raft_id id)
{
    int rv = node_of(io)->messages.real.set_vote(io, id);
    if (rv == 0) mark_vote(node_of(io), true);
    return rv;
}

static int start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct node *node = node_of(io);
    node->messages.take = recv;
    mark_vote(node, false); /* the last process may have died before its sync */
    return node->messages.real.start(io, msecs, tick, recv);
}

int node_raft_io_init(struct node *node, const char *path)
{
    node->messages.null_transport = null_transport();
    int rv = raft_uv_init(&node->io, node->options.loop, path, &node->messages.null_transport);
    if (rv != 0) return rv;
    node->messages.real = node->io;
    node->io.set_term = set_term;
    node->io.set_vote = set_vote;
    node->io.start = start;
    node->io.send = send_message;
    return 0;
}

/* ---- receiving ---- */

static ssize_t on_bytes(void *owner, uint64_t from, const char *self, struct slice bytes)
{
    struct node *node = owner;
    struct raft_message message;
    ssize_t taken = raft_codec_decode(&message, bytes);
    if (taken < 0) {
        log_warn("cluster link closed", "peer=%s reason=\"a damaged raft message\"", self);
    }
    if (taken <= 0) return taken;
    message.server_id = from;
    message.server_address = self;
    if (node->messages.take == NULL || node->phase == NODE_CLOSING) {
        raft_codec_drop(&message);
    } else {
        node->messages.take(&node->io, &message);
    }
    return taken;
}

/* ---- a leader whose process has ended ---- */

static void on_hurry(uv_timer_t *timer)
{
    struct node *node = timer->data;
    if (node->phase != NODE_RUNNING || !guard_hurry(&node->guard)) uv_timer_stop(timer);
}

static void on_link(void *owner, uint64_t peer)
{
    struct node *node = owner;
    if (node->phase != NODE_RUNNING || !mesh_peer_is_gone(node->raft_links, peer)) return;
    if (guard_forget_leader(&node->guard, peer))
        uv_timer_start(&node->hurry, on_hurry, 0, HURRY_EVERY_MS);
}

void node_raft_io_open(struct node *node)
{
    buf_init(&node->messages.head, RAFT_CODEC_HEAD_MAX);
    node->raft_links = mesh_new(node->options.loop, node->transport,
                                &(struct mesh_handler){.owner = node,
                                                       .kind = LINK_RAFT,
                                                       .message_max = RAFT_MESSAGE_MAX,
                                                       .waiting_max = RAFT_OUT_MAX,
                                                       .drops_when_full = true,
                                                       .on_bytes = on_bytes,
                                                       .on_link = on_link});
}
