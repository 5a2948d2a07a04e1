/* What requests, frames and the server need from a connection: its state, its lists, its queue. */
#include <assert.h>

#include <utlist.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "web/conn_state.h"

/* ---- time ---- */

uint64_t conn_server_now(const struct conn_server *server)
{
    return uv_now(server->loop) + server->skipped_ms;
}

void conn_look_in(struct conn *conn, uint32_t ms)
{
    wheel_set_sooner(&conn->server->wheel, &conn->deadline, conn_server_now(conn->server) + ms);
}

struct slice conn_server_date(struct conn_server *server)
{
    static const char days[] = "SunMonTueWedThuFriSat";
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    int64_t wall_ms = clock_wall_ms();
    uint64_t second = (uint64_t)wall_ms / 1000;

    if (second != server->date_second) {
        struct civil civil = clock_civil(wall_ms);
        struct buf text;
        buf_init(&text, CONN_DATE_MAX - 1);
        buf_printf(&text, "%.3s, %02d %.3s %04d %02d:%02d:%02d GMT", days + 3 * civil.weekday,
                   civil.day, months + 3 * (civil.month - 1), civil.year, civil.hour, civil.minute,
                   civil.second);
        memcpy(server->date, text.at, text.len);
        server->date[text.len] = '\0';
        buf_close(&text);
        server->date_second = second;
    }
    return slice_from(server->date);
}

/* ---- lists of a server ---- */

void conn_server_remove(struct conn_server *server, struct conn *conn)
{
    if (server->drain_at == conn) server->drain_at = conn->next;
    if (conn->prev != NULL) conn->prev->next = conn->next;
    if (conn->next != NULL) conn->next->prev = conn->prev;
    if (server->conns == conn) server->conns = conn->next;
    if (server->conns_last == conn) server->conns_last = conn->prev;
    server->counters.connections--;
}

void conn_leave_line(struct conn *conn)
{
    if (conn->line == NULL) return;
    if (conn->line == &conn->server->slow) conn->server->responses_held -= conn->response_held;
    DL_DELETE2(*conn->line, conn, line_prev, line_next);
    conn->line = NULL;
}

void conn_line_up(struct conn *conn, struct conn **line)
{
    conn_leave_line(conn);
    DL_APPEND2(*line, conn, line_prev, line_next);
    conn->line = line;
    if (line == &conn->server->slow) conn->server->responses_held += conn->response_held;
}

void conn_add_dirty(struct conn *conn)
{
    struct conn_server *server = conn->server;

    if (conn->is_dirty || conn->state == CONN_CLOSED) return;
    conn->is_dirty = true;
    conn->dirty_prev = NULL;
    conn->dirty_next = server->dirty;
    if (server->dirty != NULL) server->dirty->dirty_prev = conn;
    server->dirty = conn;
}

void conn_leave_dirty(struct conn *conn)
{
    if (!conn->is_dirty) return;
    conn->is_dirty = false;
    if (conn->dirty_prev != NULL) conn->dirty_prev->dirty_next = conn->dirty_next;
    if (conn->dirty_next != NULL) conn->dirty_next->dirty_prev = conn->dirty_prev;
    if (conn->server->dirty == conn) conn->server->dirty = conn->dirty_next;
    if (conn->server->flushing == conn) conn->server->flushing = conn->dirty_next;
}

/* ---- the end ---- */

void conn_server_finish(struct conn_server *server)
{
    void (*on_stopped)(void *owner) = server->on_stopped;
    void *owner = server->stop_owner;

    if (!server->is_stopping || server->handles_open > 0 || server->conns != NULL) return;
    buf_close(&server->every);
    buf_close(&server->scratch);
    ws_pool_free(server->ws_pool);
    shared_unref(server->ping);
    shared_unref_all(server->kept, server->kept_count);
    mem_free(server->kept);
    mem_free(server);
    if (on_stopped != NULL) on_stopped(owner);
}

#define TO(state) (1u << (state))
static const unsigned conn_next[] = {
    [CONN_HTTP] = TO(CONN_WEBSOCKET) | TO(CONN_DRAINING) | TO(CONN_CLOSED),
    [CONN_WEBSOCKET] = TO(CONN_DRAINING) | TO(CONN_CLOSED),
    [CONN_DRAINING] = TO(CONN_CLOSED),
    [CONN_CLOSED] = 0,
};

void conn_move(struct conn *conn, enum conn_state state)
{
    assert((conn_next[conn->state] & TO(state)) != 0);
    conn_leave_line(conn);
    conn->state = (uint8_t)state;
    conn->since_ms = conn_now(conn->server);
}

void conn_drop_pending(struct conn *conn)
{
    if (conn->pending == NULL) return;
    buf_close(conn->pending);
    mem_free(conn->pending);
    conn->pending = NULL;
    conn->pending_read = 0;
}

static void on_conn_gone(uv_handle_t *handle)
{
    struct conn *conn = handle->data;
    struct conn_server *server = conn->server;

    if (conn->was_websocket) {
        server->counters.websockets--;
        server->counters.closed[conn->end]++;
        address_count_websocket(conn->address, -1);
    }
    server->counters.queued_bytes -= conn->out.bytes;
    out_close(&conn->out);
    http_reader_free(conn->http);
    ws_stream_close(&conn->ws);
    conn_drop_pending(conn);
    conn_server_remove(server, conn);
    server->ending--;
    if (conn->is_owed) server->handler.on_closed(server->handler.owner, conn, conn->end);
    ip_counts_leave(&server->addresses, conn->address);
    mem_free(conn);
    conn_server_finish(server);
}

void conn_end(struct conn *conn, enum conn_end end)
{
    if (conn->state == CONN_CLOSED) return;
    if (conn->state != CONN_DRAINING) conn->end = (uint8_t)end;
    conn_move(conn, CONN_CLOSED);
    conn->server->ending++;
    conn_leave_dirty(conn);
    wheel_remove(&conn->deadline);
    uv_close((uv_handle_t *)&conn->tcp, on_conn_gone);
}

/* ---- sending ---- */

void conn_queue(struct conn *conn, struct shared *piece, bool ends_frame)
{
    conn->server->counters.queued_bytes += piece->len;
    if (conn->out.count == 0) conn->moved_ms = conn_now(conn->server);
    out_push(&conn->out, piece, ends_frame);
    conn_add_dirty(conn);
}

/* Clients that read fast never stay in this line for long. Rejecting new answers instead would
 * let a few slow clients block all others. It would also be wrong, because the request may have
 * been carried out. */
void conn_is_slow(struct conn *conn)
{
    struct conn_server *server = conn->server;

    if (conn->was_websocket || conn->line == &server->slow) return;
    if (conn->response_held <= HTTP_HEAD_MAX) return; /* ending it would free little memory */
    conn_line_up(conn, &server->slow);
    while (server->responses_held > server->limits.responses_max && server->slow != conn) {
        log_warn("an answer is not sent to its end: too many are read too slowly",
                 "held_bytes=%zu bytes=%u", server->responses_held, server->slow->response_len);
        conn_end(server->slow, CONN_END_SLOW);
    }
}

/* ---- receiving ---- */

int conn_start_reading(struct conn *conn)
{
    return uv_read_start((uv_stream_t *)&conn->tcp, conn->server->on_alloc, conn->server->on_read);
}

void conn_read_on(struct conn *conn)
{
    if (!conn->is_paused || conn->is_eof) return;
    conn->is_paused = false;
    (void)conn_start_reading(conn);
}

void conn_linger(struct conn *conn, enum conn_end end)
{
    conn->end = (uint8_t)end;
    conn->is_lingering = true;
    conn_move(conn, CONN_DRAINING);
    http_reader_free(conn->http);
    conn->http = NULL;
    conn_drop_pending(conn);
    conn_read_on(conn);
    conn_add_dirty(conn);
    conn_look_in(conn, CONN_STALLED_MS / CONN_STALL_LOOKS);
}
