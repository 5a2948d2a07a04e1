/* The links of one kind between this node and the others.
 *
 * Each node dials every other node and sends only on the link that it dialed. So two nodes have
 * two one-way links of each kind, and a response comes on the answerer's own link. A broken link is
 * dialed again at once, or after 100 ms if it did not last that long. The backoff grows to 1 s,
 * with jitter. A message is lost if there is no link; its sender must send it again.
 *
 * If a node opens a second link to us, the first one is closed: it may be half-open.
 */
#pragma once
#include "cluster/net/transport.h"

struct mesh;

struct mesh_handler {
    void *owner;
    enum link_kind kind;
    size_t message_max; /* bytes of one message */
    size_t waiting_max; /* bytes queued for a node that does not read */
    /* When the queue is full: true drops the message, false closes the link. */
    bool drops_when_full;
    /* As link_reader's on_bytes. `from` is the sender's id and `self` its name=host:port. */
    ssize_t (*on_bytes)(void *owner, uint64_t from, const char *self, struct slice bytes);
    /* Our link to this peer or its link to us came up or went down, or the peer began or stopped
     * rejecting connections. May be NULL. */
    void (*on_link)(void *owner, uint64_t peer);
};

struct mesh *mesh_new(uv_loop_t *loop, struct transport *transport,
                      const struct mesh_handler *handler);

/* Adds a peer and dials it. If a known peer's address has changed, both links begin again.
 * `address`, host:port or name=host:port, is copied. */
void mesh_add(struct mesh *mesh, uint64_t id, const char *address);

/* Closes the peer's links and forgets it. Does nothing if the id is unknown. */
void mesh_remove(struct mesh *mesh, uint64_t id);
/* Removes every peer for which is_wanted returns false. */
void mesh_keep(struct mesh *mesh, bool (*is_wanted)(void *owner, uint64_t id));

/* Takes a link that a peer has opened. Closes it if the peer is unknown. */
void mesh_accept(struct mesh *mesh, uint64_t id, struct link *link);

/* Sends the concatenated parts as one message. Returns 0, ERR_CLOSED if there is no link, or
 * ERR_FULL if the queue is full. */
int mesh_send(struct mesh *mesh, uint64_t to, const struct slice *parts, size_t count);
void mesh_send_all(struct mesh *mesh, const struct slice *parts, size_t count);

struct mesh_peer_status {
    bool is_up;            /* our link to it */
    bool is_heard;         /* its link to us */
    bool is_rejected;      /* the last time we dialed, nobody listened there */
    int error;             /* libuv's, of the last dial; 0 = it worked, or none has ended yet */
    enum dial_stage stage; /* how far that dial came */
    uint64_t messages_in, messages_out;
};

/* Returns false for an unknown peer. */
bool mesh_peer_status(const struct mesh *mesh, uint64_t id, struct mesh_peer_status *status);

/* Has the peer's process ended? Then it has no link to us, and its machine refuses connections. */
bool mesh_peer_is_gone(const struct mesh *mesh, uint64_t id);

/* Closes all links; frees the mesh, then calls on_stopped. */
void mesh_stop(struct mesh *mesh, void (*on_stopped)(void *owner), void *owner);
