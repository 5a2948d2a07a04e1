#include "web/conn.h"

#include <assert.h>
#include <fcntl.h>
#include <sys/socket.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "web/conn_state.h"

enum { WRITE_PIECES_MAX = 64 };

struct conn_write {
    uv_write_t request;
    size_t len;
};

/* ---- out ---- */

static void conn_sent(struct conn *conn, size_t len)
{
    struct conn_counters *counters = &conn->server->counters;

    counters->sent_bytes += len;
    counters->queued_bytes -= len;
    counters->writes++;
    conn->moved_ms = conn_now(conn->server);
    unsigned frames = out_advance(&conn->out, len);
    if (conn->was_websocket) counters->sent_frames += frames;
}

static void on_written(uv_write_t *request, int status)
{
    struct conn_write *write = request->data;
    struct conn *conn = request->handle->data;
    size_t len = write->len;

    mem_free(write);
    conn->write = NULL;
    if (conn->state == CONN_CLOSED) return;
    if (status != 0) {
        conn_end(conn, CONN_END_CLIENT);
        return;
    }
    conn_sent(conn, len);
    conn_add_dirty(conn);
}

/* The kernel accepts no more now. Waits with the rest of the current frame only, so that later
 * frames can still be dropped. */
static void conn_wait_writable(struct conn *conn)
{
    uv_buf_t bufs[WRITE_PIECES_MAX];
    unsigned count = out_fill(&conn->out, bufs, WRITE_PIECES_MAX, true);
    struct conn_write *write = mem_new(sizeof *write);

    write->request.data = write;
    for (unsigned i = 0; i < count; i++)
        write->len += bufs[i].len;
    int rv = uv_write(&write->request, (uv_stream_t *)&conn->tcp, bufs, count, on_written);
    if (rv != 0) {
        mem_free(write);
        conn_end(conn, CONN_END_CLIENT);
        return;
    }
    conn->write = write;
    conn_is_slow(conn);
    conn->write_left = (uint32_t)uv_stream_get_write_queue_size((uv_stream_t *)&conn->tcp);
    conn_look_in(conn, CONN_STALLED_MS / CONN_STALL_LOOKS);
}

static void conn_shut(struct conn *conn)
{
    uv_os_fd_t fd = -1;

    if (conn->is_shut) return;
    conn->is_shut = true;
    if (uv_fileno((uv_handle_t *)&conn->tcp, &fd) == 0) (void)shutdown(fd, SHUT_WR);
}

/* The kernel has accepted everything queued. */
static void conn_all_sent(struct conn *conn)
{
    bool is_idle = conn->state == CONN_HTTP && conn->phase != PHASE_RESPONSE;

    if (conn->line == &conn->server->slow) conn_leave_line(conn);
    if (is_idle && conn->pending != NULL) {
        conn_resume(conn); /* handles one request; its response is sent in the next flush */
        return;
    }
    if (conn->is_eof && (is_idle || conn->state == CONN_WEBSOCKET)) {
        conn_end(conn, CONN_END_CLIENT);
    } else if (is_idle && conn->phase == PHASE_NEXT) {
        conn_line_up(conn, &conn->server->quiet);
    }
    if (conn->state != CONN_DRAINING) return;
    if (conn->is_eof || conn->is_peer_done || conn->is_outlived) {
        conn_end(conn, CONN_END_CLIENT);
    } else if (conn->is_lingering && !conn->is_shut) {
        conn_shut(conn);
        conn->since_ms = conn_now(conn->server);
        conn_look_in(conn, WS_CLOSE_MS);
    }
}

void conn_flush(struct conn *conn)
{
    uv_buf_t bufs[WRITE_PIECES_MAX];

    while (conn->out.count > 0 && conn->write == NULL && conn->state != CONN_CLOSED) {
        unsigned count = out_fill(&conn->out, bufs, WRITE_PIECES_MAX, false);
        int rv = uv_try_write((uv_stream_t *)&conn->tcp, bufs, count);
        if (rv >= 0) conn_sent(conn, (size_t)rv);
        if (rv == UV_EAGAIN || (rv >= 0 && conn->out.sent > 0)) {
            conn_wait_writable(conn);
        } else if (rv < 0) {
            conn_end(conn, CONN_END_CLIENT);
        }
    }
    if (conn->out.count == 0) conn_all_sent(conn);
}

/* ---- frames ---- */

static bool conn_has_room(struct conn *conn)
{
    const struct out *out = &conn->out;
    size_t bytes_max = conn->server->limits.out_max;

    if (out->bytes < bytes_max && out->frames < CONN_OUT_FRAMES_MAX) return true;
    /* All of this may have been queued in this turn, for a client that reads fast. */
    if (conn->write == NULL) conn_flush(conn);
    if (conn->state != CONN_WEBSOCKET) return false;
    if (out->bytes < bytes_max && out->frames < CONN_OUT_FRAMES_MAX) return true;
    log_debug("browser is too slow", "bytes=%zu frames=%u", out->bytes, (unsigned)out->frames);
    conn_say_close(conn, WS_SLOW, CONN_END_SLOW);
    return false;
}

void conn_send(struct conn *conn, struct shared *frame)
{
    if (conn->state != CONN_WEBSOCKET || !conn_has_room(conn)) return;
    conn_queue(conn, shared_ref(frame), true);
}

void conn_send_pieces(struct conn *conn, struct shared *const pieces[], size_t pieces_count)
{
    if (conn->state != CONN_WEBSOCKET || !conn_has_room(conn)) return;
    for (size_t i = 0; i < pieces_count; i++) {
        conn_queue(conn, shared_ref(pieces[i]), i + 1 == pieces_count);
    }
}

static void conn_take(struct conn *conn, struct slice bytes)
{
    while (bytes.len > 0) {
        switch ((enum conn_state)conn->state) {
        case CONN_HTTP:
            if (!conn_is_between(conn) || conn->pending != NULL) {
                conn_keep_for_later(conn, bytes);
                return;
            }
            bytes = conn_take_request(conn, bytes);
            break;
        case CONN_WEBSOCKET: conn_take_frames(conn, bytes); return;
        case CONN_DRAINING:
            if (conn->was_websocket && !conn->is_lingering && !conn->is_peer_done) {
                conn_take_frames(conn, bytes);
            }
            return;
        case CONN_CLOSED: return;
        }
    }
}

/* ---- in ---- */

void conn_on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct conn *conn = handle->data;
    /* libuv reads as long as there is data. An empty buffer stops it, so that others get a turn. */
    bool was_read = conn->read_turn == conn->server->turns;

    (void)suggested;
    conn->read_turn = conn->server->turns;
    *buf = uv_buf_init(conn->server->bytes, was_read ? 0 : CONN_READ_SIZE);
}

static void conn_on_eof(struct conn *conn)
{
    conn->is_eof = true;
    uv_read_stop((uv_stream_t *)&conn->tcp);
    /* A client may close its half after its last request and still expect the response. */
    bool is_working = conn->state == CONN_HTTP && (conn->phase == PHASE_RESPONSE ||
                                                   conn->pending != NULL || conn->out.count > 0);
    bool is_sending = conn->state == CONN_DRAINING && !conn->was_websocket && conn->out.count > 0;
    /* Send first what the kernel accepts, such as the response to the upgrade. */
    if (conn->state == CONN_WEBSOCKET) conn_flush(conn);
    if (!is_working && !is_sending) conn_end(conn, CONN_END_CLIENT);
}

void conn_on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
    struct conn *conn = stream->data;

    if (count == 0 || count == UV_ENOBUFS) return;
    if (count == UV_EOF) {
        conn_on_eof(conn);
        return;
    }
    if (count < 0) {
        conn_end(conn, CONN_END_CLIENT);
        return;
    }
    conn->server->counters.received_bytes += (uint64_t)count;
    conn->heard_ms = conn_now(conn->server);
    conn_take(conn, slice_make(buf->base, (size_t)count));
}

/* ---- for the owner ---- */

void conn_set_user(struct conn *conn, void *user)
{
    conn->user = user;
}

void *conn_user(const struct conn *conn)
{
    return conn->user;
}

struct slice conn_ip(const struct conn *conn)
{
    return address_text(conn->address);
}

bool conn_is_admin(const struct conn *conn)
{
    return conn->server->admin;
}

bool conn_ends(const struct conn *conn, struct sockaddr_storage *there,
               struct sockaddr_storage *here)
{
    int there_len = sizeof *there, here_len = sizeof *here;
    return uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)there, &there_len) == 0 &&
           uv_tcp_getsockname(&conn->tcp, (struct sockaddr *)here, &here_len) == 0;
}

void conn_joined(struct conn *conn)
{
    conn->is_joined = true;
}

void conn_set_lifetime(struct conn *conn, uint32_t ms)
{
    conn->lifetime_ms = ms;
    if (ms != 0) conn_look_in(conn, ms);
}

bool conn_outlive(struct conn *conn)
{
    uv_os_fd_t fd = -1;

    assert(conn->state == CONN_HTTP && conn->phase == PHASE_RESPONSE);
    if (uv_fileno((uv_handle_t *)&conn->tcp, &fd) != 0) return false;
    if (fcntl(fd, F_DUPFD_CLOEXEC, 0) < 0) return false;
    conn->is_outlived = true;
    conn->keep = false;
    return true;
}
