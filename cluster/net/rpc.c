#include "cluster/net/rpc.h"

#include <assert.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/wire.h"

enum { HEAD_SIZE = 4 + 1 + 8 };

static void fill_head(uint8_t head[HEAD_SIZE], enum rpc_type type, uint64_t id, size_t body_len)
{
    assert(HEAD_SIZE - 4 + body_len <= RPC_FRAME_MAX);
    little_store(head, HEAD_SIZE - 4 + body_len, 4);
    head[4] = (uint8_t)type;
    little_store(head + 5, id, 8);
}

int rpc_send_parts(struct mesh *links, uint64_t to, enum rpc_type type, uint64_t id,
                   struct slice first, struct slice second)
{
    uint8_t head[HEAD_SIZE];
    fill_head(head, type, id, first.len + second.len);
    return mesh_send(links, to, (struct slice[]){slice_make(head, HEAD_SIZE), first, second}, 3);
}

int rpc_send(struct mesh *links, uint64_t to, enum rpc_type type, uint64_t id, struct slice body)
{
    return rpc_send_parts(links, to, type, id, body, slice_make(NULL, 0));
}

void rpc_send_all(struct mesh *links, enum rpc_type type, uint64_t id, struct slice body)
{
    uint8_t head[HEAD_SIZE];
    fill_head(head, type, id, body.len);
    mesh_send_all(links, (struct slice[]){slice_make(head, HEAD_SIZE), body}, 2);
}

ssize_t rpc_take(struct slice bytes, uint64_t peer, rpc_frame_fn on_frame, void *owner)
{
    if (bytes.len < 4) return 0;
    uint64_t len = little_load(bytes.at, 4);
    if (len < HEAD_SIZE - 4 || len > RPC_FRAME_MAX) {
        log_warn("cluster link closed", "reason=\"a frame of %llu bytes\"",
                 (unsigned long long)len);
        return ERR_FORMAT;
    }
    if (bytes.len < 4 + len) return 0;
    struct rpc_frame frame = {.peer = peer,
                              .type = (uint8_t)bytes.at[4],
                              .id = little_load(bytes.at + 5, 8),
                              .body = slice_make(bytes.at + HEAD_SIZE, len + 4 - HEAD_SIZE)};
    int rv = on_frame(owner, &frame);
    if (rv == 0) return (ssize_t)(4 + len);
    log_warn("cluster link closed", "reason=\"a frame of type %d is damaged\"", frame.type);
    return rv;
}
