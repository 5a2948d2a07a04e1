#include "cluster/net/mesh.h"

#include <assert.h>
#include <string.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"

enum { RETRY_FIRST_MS = 1, RETRY_MIN_MS = 100, RETRY_MAX_MS = 1000 };

struct mesh_peer { /* and our link to it */
    struct mesh *mesh;
    struct mesh_peer *next, *prev;
    uint64_t id;
    char address[NODE_NAME_MAX + 1 + ADDRESS_MAX + 1];
    struct dial dial;
    struct link *out; /* NULL: being dialed, or waiting to be */
    struct link *in;  /* its newest link to us */
    uv_timer_t retry;
    unsigned wait_ms;
    uint64_t up_ms; /* clock_ms when `out` came up */
    bool is_rejected;
    int error; /* of the last dial */
    uint64_t messages_in, messages_out;
};

struct mesh {
    uv_loop_t *loop;
    struct transport *transport;
    struct mesh_handler handler;
    struct mesh_peer *peers;
    unsigned closing; /* removed peers whose timers libuv has not closed yet */
    bool is_stopping;
    void (*on_stopped)(void *owner);
    void *stopped_owner;
};

static struct mesh_peer *find(const struct mesh *mesh, uint64_t id)
{
    struct mesh_peer *peer;
    DL_FOREACH(mesh->peers, peer) {
        if (peer->id == id) return peer;
    }
    return NULL;
}

static void tell_link(struct mesh *mesh, uint64_t peer)
{
    if (mesh->is_stopping || mesh->handler.on_link == NULL) return;
    mesh->handler.on_link(mesh->handler.owner, peer);
}

static void close_in(void *owner)
{
    struct mesh_peer *peer = owner;
    if (peer->in == NULL) return;
    link_close(peer->in);
    peer->in = NULL;
    tell_link(peer->mesh, peer->id);
}

/* ---- our link to a peer ---- */

static void on_retry(uv_timer_t *timer)
{
    struct mesh_peer *peer = timer->data;
    transport_dial(peer->mesh->transport, &peer->dial, peer->mesh->handler.kind, peer->id,
                   peer->address);
}

static void dial_later(struct mesh_peer *peer)
{
    uint16_t random;
    if (uv_is_closing((uv_handle_t *)&peer->retry)) return;
    crypto_random(&random, sizeof random);
    unsigned wait_ms = peer->wait_ms / 2 + random % peer->wait_ms;
    uv_timer_start(&peer->retry, on_retry, wait_ms, 0);
    peer->wait_ms = peer->wait_ms * 2 > RETRY_MAX_MS ? RETRY_MAX_MS : peer->wait_ms * 2;
}

static void close_out(void *owner)
{
    struct mesh_peer *peer = owner;
    if (peer->out == NULL) return;
    link_close(peer->out);
    peer->out = NULL;
    /* A refused connection shows that the peer's process has ended, so find out at once. */
    if (clock_ms() - peer->up_ms >= RETRY_MIN_MS) peer->wait_ms = RETRY_FIRST_MS;
    dial_later(peer);
    tell_link(peer->mesh, peer->id);
}

/* The other side sends nothing here. Reading only shows when it closes the link. */
static ssize_t on_out_bytes(void *owner, struct slice bytes)
{
    const struct mesh_peer *peer = owner;
    (void)bytes;
    log_warn("cluster link closed", "peer=%s reason=\"bytes on a one-way link\"", peer->address);
    return ERR_FORMAT;
}

static void on_dialed(struct dial *dial, struct link *link, int status)
{
    struct mesh_peer *peer = dial->owner;
    bool was_rejected = peer->is_rejected;
    peer->is_rejected = status == UV_ECONNREFUSED;
    peer->error = status;
    if (status != 0) {
        log_debug("cluster peer not reached", "peer=%s reason=\"%s\"", peer->address,
                  uv_strerror(status));
        dial_later(peer);
        if (peer->is_rejected != was_rejected) tell_link(peer->mesh, peer->id);
        return;
    }
    struct link_reader reader = {.owner = peer, .on_bytes = on_out_bytes, .on_end = close_out};
    peer->out = link;
    peer->up_ms = clock_ms();
    peer->wait_ms = RETRY_MIN_MS;
    if (link_read(link, &reader, 1) != 0) {
        close_out(peer);
        return;
    }
    log_debug("cluster link up", "peer=%s", peer->address);
    tell_link(peer->mesh, peer->id);
}

static int send_to(struct mesh_peer *peer, const struct slice *parts, size_t count)
{
    const struct mesh_handler *handler = &peer->mesh->handler;
    if (peer->out == NULL) return ERR_CLOSED;
    int rv = link_write(peer->out, parts, count, handler->waiting_max);
    if (rv == 0) peer->messages_out++;
    if (rv == 0 || (rv == ERR_FULL && handler->drops_when_full)) return rv;
    if (rv == ERR_FULL) {
        log_warn("cluster link closed", "peer=%s reason=\"it does not read\"", peer->address);
    }
    close_out(peer);
    return rv;
}

int mesh_send(struct mesh *mesh, uint64_t to, const struct slice *parts, size_t count)
{
    struct mesh_peer *peer = find(mesh, to);
    return peer == NULL ? ERR_CLOSED : send_to(peer, parts, count);
}

void mesh_send_all(struct mesh *mesh, const struct slice *parts, size_t count)
{
    struct mesh_peer *peer, *next;
    DL_FOREACH_SAFE(mesh->peers, peer, next) {
        send_to(peer, parts, count);
    }
}

static void set_address(struct mesh_peer *peer, const char *address)
{
    assert(strlen(address) < sizeof peer->address);
    memcpy(peer->address, address, strlen(address) + 1);
    peer->wait_ms = RETRY_MIN_MS;
}

static void move(struct mesh_peer *peer, const char *address)
{
    if (strcmp(peer->address, address) == 0) return;
    set_address(peer, address);
    transport_hang_up(&peer->dial);
    close_in(peer); /* or a node at the old address would pass for the one at the new address */
    close_out(peer);
    uv_timer_start(&peer->retry, on_retry, 0, 0);
}

void mesh_add(struct mesh *mesh, uint64_t id, const char *address)
{
    if (mesh->is_stopping) return;
    struct mesh_peer *peer = find(mesh, id);
    if (peer != NULL) {
        move(peer, address);
        return;
    }
    peer = mem_new(sizeof *peer);
    *peer =
        (struct mesh_peer){.mesh = mesh, .id = id, .dial = {.owner = peer, .on_dialed = on_dialed}};
    set_address(peer, address);
    uv_timer_init(mesh->loop, &peer->retry);
    peer->retry.data = peer;
    DL_APPEND(mesh->peers, peer);
    on_retry(&peer->retry);
}

/* ---- their links to us ---- */

static ssize_t on_in_bytes(void *owner, struct slice bytes)
{
    struct mesh_peer *peer = owner;
    const struct mesh_handler *handler = &peer->mesh->handler;
    ssize_t taken = handler->on_bytes(handler->owner, peer->id, peer->address, bytes);
    if (taken > 0) peer->messages_in++;
    return taken;
}

void mesh_accept(struct mesh *mesh, uint64_t id, struct link *link)
{
    struct mesh_peer *peer = find(mesh, id);
    if (mesh->is_stopping || peer == NULL) {
        link_close(link);
        return;
    }
    struct link_reader reader = {.owner = peer, .on_bytes = on_in_bytes, .on_end = close_in};
    if (peer->in != NULL) link_close(peer->in);
    peer->in = link;
    if (link_read(link, &reader, mesh->handler.message_max) != 0) {
        close_in(peer);
        return;
    }
    /* The peer is up, so dial it now. */
    if (peer->out == NULL && uv_is_active((uv_handle_t *)&peer->retry)) {
        peer->wait_ms = RETRY_MIN_MS;
        uv_timer_start(&peer->retry, on_retry, 0, 0);
    }
    tell_link(mesh, id);
}

/* ---- the whole ---- */

bool mesh_peer_status(const struct mesh *mesh, uint64_t id, struct mesh_peer_status *status)
{
    const struct mesh_peer *peer = find(mesh, id);
    if (peer == NULL) return false;
    *status = (struct mesh_peer_status){.is_up = peer->out != NULL,
                                        .is_heard = peer->in != NULL,
                                        .is_rejected = peer->is_rejected,
                                        .error = peer->error,
                                        .stage = peer->dial.stage,
                                        .messages_in = peer->messages_in,
                                        .messages_out = peer->messages_out};
    return true;
}

bool mesh_peer_is_gone(const struct mesh *mesh, uint64_t id)
{
    const struct mesh_peer *peer = find(mesh, id);
    return peer != NULL && peer->is_rejected && peer->in == NULL;
}

struct mesh *mesh_new(uv_loop_t *loop, struct transport *transport,
                      const struct mesh_handler *handler)
{
    struct mesh *mesh = mem_new(sizeof *mesh);
    *mesh = (struct mesh){.loop = loop, .transport = transport, .handler = *handler};
    return mesh;
}

static void maybe_stopped(struct mesh *mesh)
{
    if (!mesh->is_stopping || mesh->closing > 0) return;
    void (*on_stopped)(void *) = mesh->on_stopped;
    void *owner = mesh->stopped_owner;
    mem_free(mesh);
    on_stopped(owner);
}

static void on_retry_closed(uv_handle_t *handle)
{
    struct mesh_peer *peer = handle->data;
    struct mesh *mesh = peer->mesh;
    mem_free(peer);
    mesh->closing--;
    maybe_stopped(mesh);
}

static void remove_peer(struct mesh_peer *peer)
{
    struct mesh *mesh = peer->mesh;
    DL_DELETE(mesh->peers, peer);
    mesh->closing++;
    uv_close((uv_handle_t *)&peer->retry, on_retry_closed);
    transport_hang_up(&peer->dial);
    close_in(peer);
    close_out(peer);
}

void mesh_remove(struct mesh *mesh, uint64_t id)
{
    struct mesh_peer *peer = find(mesh, id);
    if (peer != NULL) remove_peer(peer);
}

void mesh_keep(struct mesh *mesh, bool (*is_wanted)(void *owner, uint64_t id))
{
    struct mesh_peer *peer, *next;
    DL_FOREACH_SAFE(mesh->peers, peer, next) {
        if (!is_wanted(mesh->handler.owner, peer->id)) remove_peer(peer);
    }
}

void mesh_stop(struct mesh *mesh, void (*on_stopped)(void *owner), void *owner)
{
    mesh->is_stopping = true;
    mesh->on_stopped = on_stopped;
    mesh->stopped_owner = owner;
    while (mesh->peers != NULL)
        remove_peer(mesh->peers);
    maybe_stopped(mesh);
}
