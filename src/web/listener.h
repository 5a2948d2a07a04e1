/* Accepts connections. Each web thread listens on its own socket, all on the same port
 * (SO_REUSEPORT). So the kernel spreads the connections, and threads never pass on a socket.
 */
#pragma once
#include "base/err.h"
#include "web/conn.h"

struct listener;

struct listen_options {
    uv_loop_t *loop;
    struct conn_server *server;
    const char *address; /* host:port; host may be a name, "[::1]" or empty for all */
    int backlog;
    bool is_shared; /* several threads listen, with SO_REUSEPORT */
    /* The first of those threads. It fails if another program listens on the port, because the
     * kernel would give that program part of the connections. */
    bool is_first;
};

/* Resolves the name and binds at once; this blocks, so call it at the start. Returns 0, or
 * ERR_BIND with the address in `errmsg`. Without free descriptors, accepting pauses for 100 ms. */
int listener_start(struct listener **out, const struct listen_options *options,
                   struct errmsg *errmsg);
/* Stops accepting, then closes and frees the listener. */
void listener_stop(struct listener *listener);

/* The real port, if port 0 was requested. */
int listener_port(const struct listener *listener);
