#include "cluster/raft/null_transport.h"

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
