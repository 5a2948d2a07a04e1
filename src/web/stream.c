#include "web/stream.h"

#include <assert.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "web/conn_state.h"

enum {
    /* libuv reports that a socket is writable only by finishing a write. So this many bytes are
     * copied and queued when the kernel is full. */
    WAITING_BYTES = 4096,
    /* Unsent bytes in the kernel. It would take megabytes, and hide a slow client's progress. */
    UNSENT_MAX = 512 * 1024
};

struct slice stream_peek(struct conn *conn, bool *is_last)
{
    *is_last = false;
    if (conn->state != CONN_HTTP || conn->http == NULL) return slice_make(NULL, 0);
    if (conn->is_expecting)
        conn_queue(conn, shared_copy(slice_of("HTTP/1.1 100 Continue\r\n\r\n")), true);
    conn->is_expecting = false;
    *is_last = http_reader_is_complete(conn->http);
    return http_reader_body(conn->http);
}

void stream_take(struct conn *conn, size_t len)
{
    if (conn->state != CONN_HTTP || conn->http == NULL) return;
    http_reader_drop(conn->http, len);
    conn->since_ms = conn_now(conn->server);
    if (conn_is_receiving(conn) && http_reader_body(conn->http).len == 0) conn_read_on(conn);
}

void stream_begin(struct conn *conn, const struct http_response *response, uint64_t length)
{
    struct http_frame frame;
    struct buf *out = conn_response_begin(conn, &frame);
    uv_os_fd_t fd = -1;
    int unsent_max = UNSENT_MAX;

    if (out == NULL) return;
    assert(length > 0 && !frame.is_head);
    http_add_head(out, response, &frame, length);
    assert(!out->overflowed);
    conn->keep = frame.keep;
    conn->stream_left = length;
    conn->response_held = 0;
    conn->response_len = WAITING_BYTES;
    conn_queue(conn, shared_copy(buf_slice(out)), true);
    if (length > UNSENT_MAX && uv_fileno((uv_handle_t *)&conn->tcp, &fd) == 0)
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
}

size_t stream_write(struct conn *conn, struct slice bytes)
{
    if (conn->state != CONN_HTTP || conn->stream_left == 0 || conn->out.count > 0) return 0;
    assert(bytes.len <= conn->stream_left);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): libuv's buffer is not const */
    uv_buf_t buf = uv_buf_init((char *)(uintptr_t)bytes.at, (unsigned)bytes.len);
    int rv = uv_try_write((uv_stream_t *)&conn->tcp, &buf, 1);
    if (rv < 0 && rv != UV_EAGAIN) {
        conn_end(conn, CONN_END_CLIENT);
        return 0;
    }
    size_t taken = rv < 0 ? 0 : (size_t)rv;
    if (taken > 0) conn_count_sent(conn, taken);
    struct slice waiting = slice_first(slice_skip(bytes, taken), WAITING_BYTES);
    if (waiting.len > 0) conn_queue(conn, shared_copy(waiting), true);
    taken += waiting.len;
    conn->since_ms = conn_now(conn->server);
    conn->stream_left -= taken;
    if (conn->stream_left == 0) conn_response_end(conn, conn->keep && !conn->server->is_draining);
    return taken;
}
