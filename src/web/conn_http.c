/* Requests on a connection, their responses, pipelined requests, and the upgrade to WebSocket. */
#include <assert.h>

#include "base/ascii.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "web/conn_state.h"

enum {
    PENDING_PAUSE = 16 * 1024, /* bytes of later requests at which we stop reading */
    PENDING_MAX = PENDING_PAUSE + CONN_READ_SIZE
};

static const char *const ALLOWED = "GET, HEAD, POST";

static void conn_begin_response(struct conn *conn, const struct http_request *request)
{
    conn_leave_line(conn);
    conn->phase = PHASE_RESPONSE;
    conn->since_ms = conn_now(conn->server);
    conn->is_head = request->method == HTTP_METHOD_HEAD;
    conn->keep = request->keep;
    conn->is_old = request->is_old;
    conn->is_read_by_people = http_header_has(request, "accept", "text/html");
}

struct buf *conn_response_begin(struct conn *conn, struct http_frame *frame)
{
    struct conn_server *server = conn->server;

    if (conn->state != CONN_HTTP || conn->phase != PHASE_RESPONSE || conn->stream_left > 0)
        return NULL;
    if (conn_is_receiving(conn)) {
        conn->keep = false; /* the rest of the body must not pass for a request */
        conn->is_discarding = true;
    }
    http_reader_free(conn->http);
    conn->http = NULL;
    *frame = (struct http_frame){
        .is_head = conn->is_head,
        .keep = conn->keep && !server->is_draining && (!conn->is_eof || conn->has_more),
        .is_old = conn->is_old,
        .every = buf_slice(&server->every),
        .date = conn_server_date(server),
    };
    buf_reset(&server->scratch);
    return &server->scratch;
}

void conn_response_end(struct conn *conn, bool keep)
{
    conn->is_owed = false;
    conn->phase = PHASE_NEXT;
    conn->since_ms = conn_now(conn->server);
    conn_leave_line(conn);
    conn_add_dirty(conn);
    if (keep) {
        conn_look_in(conn, HTTP_IDLE_MS);
    } else {
        conn_linger(conn, CONN_END_CLIENT);
    }
}

void http_respond(struct conn *conn, const struct http_response *response)
{
    struct http_frame frame;
    struct buf *out = conn_response_begin(conn, &frame);

    if (out == NULL) {
        shared_unref(response->body_shared);
        return;
    }
    struct shared *shared = response->body_shared;
    struct slice body = shared != NULL ? shared_slice(shared) : response->body;
    bool has_body = !frame.is_head && response->status != 204 && response->status != 304;
    if (response->close) frame.keep = false;
    http_add_head(out, response, &frame, body.len + (frame.is_head ? response->head_length : 0));
    if (out->overflowed) {
        log_error("answer's head is too large", "status=%d", response->status);
        buf_reset(out);
        body = (struct slice){NULL, 0};
        has_body = false;
        http_add_head(out, &(struct http_response){.status = 500}, &frame, 0);
    }
    bool is_one_piece = shared == NULL && has_body;
    struct shared *head = shared_new(out->len + (is_one_piece ? body.len : 0));
    memcpy(head->bytes, out->at, out->len);
    if (is_one_piece && body.len > 0) memcpy(head->bytes + out->len, body.at, body.len);
    if (!has_body) {
        shared_unref(shared);
        shared = NULL;
    }
    conn_leave_line(conn);
    conn->response_held = (uint32_t)head->len;
    conn->response_len = (uint32_t)(head->len + (shared == NULL ? 0 : shared->len));
    conn_queue(conn, head, shared == NULL);
    if (shared != NULL) conn_queue(conn, shared, true);
    conn_response_end(conn, frame.keep);
}

static void respond_line(struct conn *conn, int status, struct slice text, struct slice headers)
{

    LOCAL_BUF(body, RESPONSE_MAX);
    buf_add(&body, text);
    buf_add_char(&body, '\n');
    http_respond(conn, &(struct http_response){.status = status,
                                               .type = slice_of("text/plain; charset=utf-8"),
                                               .headers = headers,
                                               .body = buf_slice(&body)});
}

void http_respond_text(struct conn *conn, int status, struct slice text)
{
    respond_line(conn, status, text, (struct slice){NULL, 0});
}

void http_respond_method(struct conn *conn, const char *allow)
{

    LOCAL_BUF(lines, HTTP_HEAD_MAX);
    buf_printf(&lines, "Allow: %s\r\n", allow);
    respond_line(conn, 405, slice_from(http_status_words(405)), buf_slice(&lines));
}

/* Answers in the owner's place. The owner is still told when the connection ends. */
static void conn_respond(struct conn *conn, const struct http_response *response, enum conn_end end)
{
    bool is_owed = conn->is_owed;

    http_respond(conn, response);
    conn->is_owed = is_owed;
    conn->end = (uint8_t)end;
}

void conn_give_up(struct conn *conn)
{
    static const char said[] = "The server did not answer in time. The request may still have been "
                               "carried out, or will be "
                               "soon. Check first, and use the same id if you repeat it.";

    LOCAL_BUF(body, 512);
    buf_printf(&body,
               conn->is_read_by_people ? "%s\n" : "{\"error\":\"unknown\",\"message\":\"%s\"}\n",
               said);
    conn_respond(conn,
                 &(struct http_response){.status = 504,
                                         .type = conn->is_read_by_people
                                                     ? slice_of("text/plain; charset=utf-8")
                                                     : slice_of("application/json"),
                                         .body = buf_slice(&body),
                                         .close = true},
                 CONN_END_IDLE);
}

void conn_reject(struct conn *conn, int status, enum conn_end end)
{
    LOCAL_BUF(lines, 256);
    if (status == 405) buf_printf(&lines, "Allow: %s\r\n", ALLOWED);
    if (status == 426) {
        buf_printf(&lines, "Sec-WebSocket-Version: 13\r\nConnection: Upgrade\r\n"
                           "Upgrade: websocket\r\n");
    }
    if (status == 503) buf_printf(&lines, "Retry-After: 1\r\n");
    struct slice headers = buf_slice(&lines);
    if (conn->phase != PHASE_RESPONSE) {
        conn_begin_response(conn, &(struct http_request){.method = HTTP_METHOD_GET});
    }
    conn_respond(conn,
                 &(struct http_response){.status = status,
                                         .type = slice_of("text/plain; charset=utf-8"),
                                         .headers = headers,
                                         .body = slice_from(http_status_words(status)),
                                         .close = true},
                 end);
}

/* Closes the connection only for some statuses. */
static void conn_reject_upgrade(struct conn *conn, int status)
{
    if (status == 426 || status == 503 || status == 405) {
        conn_reject(conn, status, CONN_END_CLIENT);
    } else {
        http_respond_text(conn, status, slice_from(http_status_words(status)));
    }
}

/* Takes the client's address from X-Forwarded-For. Each proxy appends its peer, so this reads from
 * the end, past the trusted proxies. The client may have made up everything before its address. */
static void conn_believe_proxy(struct conn *conn, const struct http_request *request)
{
    enum { HOPS_MAX = 16 };
    struct slice text = {NULL, 0}, hops[HOPS_MAX]; /* a ring of the last elements */
    size_t count = 0;
    char counted[ADDRESS_TEXT_MAX + 1];

    for (size_t i = 0; i < request->headers_count; i++) {
        struct slice rest = request->headers[i].value;
        if (!ascii_is(request->headers[i].name, "X-Forwarded-For")) continue;
        while (rest.len > 0)
            hops[count++ % HOPS_MAX] = slice_trim(slice_cut(&rest, ','));
    }
    for (size_t back = 1; back <= count && back <= HOPS_MAX; back++) {
        struct slice hop = hops[(count - back) % HOPS_MAX];
        struct slice address = address_counted(hop, counted);
        if (address.len > 0) text = address;
        if (!address_is_among(hop, conn->server->limits.trusted_proxies)) break;
    }
    if (text.len == 0) return;
    struct address *before = conn->address;
    conn->address = ip_counts_enter(&conn->server->addresses, text);
    ip_counts_leave(&conn->server->addresses, before);
}

/* Checks the handshake by RFC 6455. Returns 0 and appends the response's key, or returns a
 * status. */
static int check_upgrade(const struct http_request *request, struct buf *accept)
{
    if (request->method != HTTP_METHOD_GET || !request->is_upgrade) return 400;
    if (!slice_is(http_header_get(request, "Sec-WebSocket-Version"), "13")) return 426;
    return ws_accept(accept, http_header_get(request, "Sec-WebSocket-Key")) ? 0 : 400;
}

static void conn_upgraded(struct conn *conn, struct slice accept)
{
    struct conn_server *server = conn->server;
    struct http_frame frame = {.every = buf_slice(&server->every)};

    LOCAL_BUF(headers, 256);
    buf_printf(&headers,
               "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %.*s\r\n",
               (int)accept.len, accept.at);
    buf_reset(&server->scratch);
    http_add_head(&server->scratch,
                  &(struct http_response){.status = 101, .headers = buf_slice(&headers)}, &frame,
                  0);
    conn_queue(conn, shared_copy(buf_slice(&server->scratch)), true);

    conn_move(conn, CONN_WEBSOCKET);
    conn->is_owed = true;
    conn->was_websocket = true;
    conn->pinged_ms = conn_now(server);
    conn_counted(conn)->websockets++;
    server->counters.websockets++;
    server->counters.opened++;
    conn_look_in(conn, WS_JOIN_DEADLINE_MS);
}

static void conn_upgrade(struct conn *conn, const struct http_request *request)
{
    struct conn_server *server = conn->server;

    LOCAL_BUF(accept, 64);
    int status = check_upgrade(request, &accept);
    if (status == 0 && server->is_draining) status = 503;
    if (status == 0) status = conn_count_request(conn, request, true);
    if (status == 0) status = server->handler.on_upgrade(server->handler.owner, conn, request);
    if (conn->state == CONN_HTTP) {
        if (status == 0) {
            conn_upgraded(conn, buf_slice(&accept));
        } else {
            conn_reject_upgrade(conn, status);
        }
    }
}

static void conn_dispatch(struct conn *conn, const struct http_request *request)
{
    const struct conn_handler *handler = &conn->server->handler;

    conn->server->counters.http_requests++;
    conn_begin_response(conn, request);
    conn_leave_account(conn); /* a proxy uses one connection for many people */
    if (conn->server->limits.behind_proxy) conn_believe_proxy(conn, request);
    bool is_upgrade = request->is_upgrade || http_header_has(request, "upgrade", "websocket") ||
                      http_header_get(request, "Sec-WebSocket-Key").len > 0;
    if (is_upgrade) {
        conn_upgrade(conn, request);
    } else {
        (void)conn_count_request(conn, request, false);
        conn->is_owed = true;
        conn_look_in(conn, HTTP_RESPONSE_MAX_MS);
        handler->on_request(handler->owner, conn, request);
    }
}

/* The request's text is freed when the handler returns. */
static void conn_dispatch_whole(struct conn *conn)
{
    struct http_reader *reader = conn->http;

    conn->http = NULL;
    conn_dispatch(conn, http_reader_request(reader));
    http_reader_free(reader);
}

/* The handler gets a copy, because a response frees the reader. */
static void conn_dispatch_head(struct conn *conn)
{
    struct http_request *head = http_request_copy(http_reader_request(conn->http));

    conn->has_more = false;
    conn_look_in(conn, CONN_STALLED_MS);
    conn_dispatch(conn, head);
    mem_free(head);
}

/* Offers the owner what has come of a streamed body. Reading pauses until it has taken all. */
static void conn_pass_body(struct conn *conn)
{
    const struct conn_handler *handler = &conn->server->handler;

    conn->is_expecting = false;
    if (http_reader_body(conn->http).len == 0 && conn_is_receiving(conn)) return;
    conn->since_ms = conn_now(conn->server);
    handler->on_stream(handler->owner, conn);
    if (conn_is_receiving(conn) && http_reader_body(conn->http).len > 0) conn_pause(conn);
}

static void conn_bad_request(struct conn *conn)
{
    int status = http_reader_status(conn->http);

    conn->server->counters.http_bad++;
    log_debug("request refused", "status=%d", status);
    conn_reject(conn, status, CONN_END_PROTOCOL);
}

struct slice conn_take_request(struct conn *conn, struct slice bytes)
{
    size_t used = 0;

    if (conn->http == NULL) {
        conn->http = http_reader_new();
        http_reader_ask(conn->http, conn->server->handler.body_max, conn->server->handler.streams,
                        conn->server->handler.owner);
        /* The deadline for the first request counts from accept. */
        if (conn->phase == PHASE_NEXT) {
            conn->since_ms = conn_now(conn->server);
            conn_line_up(conn, &conn->server->quiet);
        }
        conn->phase = PHASE_HEAD;
        conn->response_held = 0;
        conn_look_in(conn, HTTP_HEAD_DEADLINE_MS);
    }
    enum http_progress progress = http_read(conn->http, bytes, &used);
    if (progress == HTTP_READ_BAD) {
        conn_bad_request(conn);
        return (struct slice){NULL, 0};
    }
    if (conn->phase == PHASE_RESPONSE) {
        conn->has_more = used < bytes.len;
        conn_pass_body(conn);
    } else if (progress == HTTP_READ_HEAD && http_reader_request(conn->http)->is_streamed) {
        conn->is_expecting = http_reader_expects(conn->http) && used == bytes.len;
        conn_dispatch_head(conn);
    } else if (progress == HTTP_READ_HEAD) {
        conn->phase = PHASE_BODY;
        conn->since_ms = conn_now(conn->server);
        if (http_reader_expects(conn->http) && used == bytes.len) {
            conn_queue(conn, shared_copy(slice_of("HTTP/1.1 100 Continue\r\n\r\n")), true);
        }
    } else if (progress == HTTP_READ_ALL) {
        if (http_reader_request(conn->http)->is_too_large) used = bytes.len;
        conn->has_more = used < bytes.len;
        conn_dispatch_whole(conn);
    }
    return slice_skip(bytes, used);
}

/* ---- pipelined requests ---- */

bool conn_takes_input(const struct conn *conn)
{
    return conn->phase == PHASE_RESPONSE ? conn_is_receiving(conn) : conn->out.count == 0;
}

static size_t conn_unread(const struct conn *conn)
{
    return conn->pending == NULL ? 0 : conn->pending->len - conn->pending_read;
}

void conn_keep_for_later(struct conn *conn, struct slice bytes)
{
    if (conn->pending == NULL) {
        conn->pending = mem_new(sizeof *conn->pending);
        buf_init(conn->pending, PENDING_MAX);
    }
    /* Removes processed bytes only here, where less than PENDING_PAUSE is left to move. */
    if (conn->pending_read > 0) {
        memmove(conn->pending->at, conn->pending->at + conn->pending_read, conn_unread(conn));
        conn->pending->len = conn_unread(conn);
        conn->pending_read = 0;
    }
    buf_add(conn->pending, bytes);
    assert(!conn->pending->overflowed);
    conn->has_more = true;
    if (conn->pending->len >= PENDING_PAUSE) conn_pause(conn);
}

void conn_resume(struct conn *conn)
{
    struct buf *pending = conn->pending;
    struct slice rest = slice_skip(buf_slice(pending), conn->pending_read);

    conn->pending = NULL; /* a last answer would otherwise free it */
    while (rest.len > 0 && conn->state == CONN_HTTP && conn_takes_input(conn))
        rest = conn_take_request(conn, rest);
    if (rest.len > 0 && conn->state == CONN_HTTP) {
        conn->pending = pending;
        conn->pending_read = (uint32_t)(pending->len - rest.len);
    } else {
        if (conn->state == CONN_WEBSOCKET) conn_take_frames(conn, rest);
        conn->pending_read = 0;
        buf_close(pending);
        mem_free(pending);
    }
    if (conn_unread(conn) >= PENDING_PAUSE)
        conn_pause(conn);
    else if (conn->state != CONN_CLOSED &&
             !(conn_is_receiving(conn) && http_reader_body(conn->http).len > 0))
        conn_read_on(conn);
    if (conn->is_eof) conn_add_dirty(conn); /* ends the connection if nothing is left to do */
}
