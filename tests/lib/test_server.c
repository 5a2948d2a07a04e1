#include "test_server.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"

/* ---- the server ---- */

static void respond_asset(struct conn *conn)
{
    struct shared **asset = conn_kept(conn, 0, 1);
    if (*asset == NULL) {
        *asset = shared_new(LARGE);
        memset((*asset)->bytes, 'x', LARGE);
    }
    http_respond(conn, &(struct http_response){.status = 200, .body_shared = shared_ref(*asset)});
}

static void on_request(void *owner, struct conn *conn, const struct http_request *request)
{
    static char large[LARGE];
    struct test_server *server = owner;

    buf_add(&server->received, request->target);
    buf_add(&server->received, request->body);
    buf_add_char(&server->received, '|');
    if (slice_is(request->path, "/later")) {
        server->waiting = conn;
    } else if (slice_is(request->path, "/large")) {
        memset(large, 'x', sizeof large);
        http_respond(
            conn, &(struct http_response){.status = 200, .body = slice_make(large, sizeof large)});
    } else if (slice_is(request->path, "/asset")) {
        respond_asset(conn);
    } else if (request->method > HTTP_METHOD_POST) {
        http_respond_method(conn, "GET, HEAD, POST");
    } else if (slice_is(request->path, "/hangup")) {
        conn_close(conn, 0, CONN_END_CLIENT);
    } else {
        http_respond_text(conn, 200, request->path);
    }
}

static int on_upgrade(void *owner, struct conn *conn, const struct http_request *request)
{
    struct test_server *server = owner;

    (void)request;
    if (server->reject != 0) return server->reject;
    conn_set_user(conn, server);
    server->browsers[server->browsers_count++] = conn;
    return 0;
}

static void on_message(void *owner, struct conn *conn, struct slice text)
{
    struct test_server *server = owner;

    buf_add(&server->received, text);
    buf_add_char(&server->received, '|');
    if (slice_is(text, "join")) conn_joined(conn);
    if (slice_is(text, "bye")) conn_close(conn, WS_POLICY, CONN_END_PROTOCOL);
}

static void on_closed(void *owner, struct conn *conn, enum conn_end end)
{
    struct test_server *server = owner;
    size_t kept = 0;

    server->closed_count++;
    server->last_end = end;
    if (server->waiting == conn) server->waiting = NULL;
    for (size_t i = 0; i < server->browsers_count; i++)
        if (server->browsers[i] != conn) server->browsers[kept++] = server->browsers[i];
    server->browsers_count = kept;
}

static void start(struct test_server *server, const struct conn_limits *limits)
{
    struct errmsg errmsg;

    *server = (struct test_server){.closed_count = 0};
    for (size_t i = 0; i < CLIENTS_MAX; i++)
        server->clients[i].fd = -1;
    uv_loop_init(&server->loop);
    buf_init(&server->received, 1 << 22);
    server->conns =
        conn_server_new(&(struct conn_server_options){.loop = &server->loop,
                                                      .handler = {.owner = server,
                                                                  .on_request = on_request,
                                                                  .on_upgrade = on_upgrade,
                                                                  .on_message = on_message,
                                                                  .on_closed = on_closed},
                                                      .limits = *limits,
                                                      .every = slice_of("X-Node: n1\r\n")});
    struct listen_options options = {
        .loop = &server->loop, .server = server->conns, .address = "127.0.0.1:0"};
    assert_int_equal(listener_start(&server->listener, &options, &errmsg), 0);
}

static void on_stopped(void *owner)
{
    struct test_server *server = owner;
    server->is_stopped = true;
}

void test_server_stop(struct test_server *server)
{
    if (server->is_stopped) return;
    listener_stop(server->listener);
    conn_server_stop(server->conns, on_stopped, server);
    uv_run(&server->loop, UV_RUN_DEFAULT);
    assert_true(server->is_stopped);
    assert_int_equal(server->browsers_count, 0);
    assert_int_equal(uv_loop_close(&server->loop), 0);
}

static void finish(struct test_server *server)
{
    for (size_t i = 0; i < CLIENTS_MAX; i++)
        client_close(&server->clients[i]);
    test_server_stop(server);
    buf_close(&server->received);
}

int test_server_setup(void **state)
{
    (void)signal(SIGPIPE, SIG_IGN);
    *state = mem_new(sizeof(struct test_server));
    start(*state, &(struct conn_limits){.connections_max = 1000});
    return 0;
}

int test_server_teardown(void **state)
{
    finish(*state);
    mem_free(*state);
    return 0;
}

void test_server_limit(struct test_server *server, const struct conn_limits *limits)
{
    finish(server);
    start(server, limits);
}

struct sockaddr_in test_server_address(const struct test_server *server)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)listener_port(server->listener)),
                                .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
}

const struct conn_counters *counters(const struct test_server *server)
{
    return conn_server_counters(server->conns);
}

void turns(struct test_server *server, unsigned times)
{
    for (unsigned i = 0; i < times; i++)
        uv_run(&server->loop, UV_RUN_NOWAIT);
}

bool was_quick(uint64_t begun_ns, uint64_t deadline_ms)
{
    return uv_hrtime() - begun_ns < deadline_ms * 1000000;
}

void send_text(struct conn *conn, const char *text)
{
    struct shared *frame = ws_text_frame(slice_from(text));
    conn_send(conn, frame);
    shared_unref(frame);
}

/* ---- clients ---- */

int client_other_end(const struct client *client)
{
    struct sockaddr_in own, peer;
    socklen_t len = sizeof own;
    assert_int_equal(getsockname(client->fd, (struct sockaddr *)&own, &len), 0);
    for (int fd = 0; fd < 1024; fd++) {
        len = sizeof peer;
        if (getpeername(fd, (struct sockaddr *)&peer, &len) == 0 && peer.sin_family == AF_INET &&
            peer.sin_port == own.sin_port)
            return fd;
    }
    return -1;
}

struct client *client_take(struct test_server *server, int fd)
{
    size_t free_slot = 0;
    while (free_slot < CLIENTS_MAX && server->clients[free_slot].fd >= 0)
        free_slot++;
    assert_true(free_slot < CLIENTS_MAX);
    struct client *client = &server->clients[free_slot];
    *client = (struct client){.server = server, .fd = fd};
    buf_init(&client->got, 1 << 24);
    return client;
}

static struct client *open_with(struct test_server *server, int receive_size)
{
    struct sockaddr_in to = test_server_address(server);
    struct client *client = client_take(server, socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (receive_size > 0)
        setsockopt(client->fd, SOL_SOCKET, SO_RCVBUF, &receive_size, sizeof receive_size);
    assert_int_equal(connect(client->fd, (const struct sockaddr *)&to, sizeof to), 0);
    UNTIL(server, client_other_end(client) >= 0);
    return client;
}

struct client *client_open(struct test_server *server)
{
    return open_with(server, 0);
}

struct client *client_open_small(struct test_server *server)
{
    return open_with(server, 4096);
}

struct client *client_open_slow(struct test_server *server)
{
    const int size = SLOW_SIZE;
    struct client *client = client_open_small(server);
    int fd = client_other_end(client);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size), 0);
    return client;
}

struct client *client_upgrade(struct test_server *server)
{
    size_t before = server->browsers_count;
    struct client *client = client_open(server);
    client_send(client, slice_of(UPGRADE));
    UNTIL(server, server->browsers_count > before && (client_read(client) || client->got.len > 0));
    assert_true(has(&client->got, "HTTP/1.1 101 "));
    assert_true(has(&client->got, "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    buf_reset(&client->got);
    return client;
}

void client_close(struct client *client)
{
    if (client->fd < 0) return;
    (void)close(client->fd);
    client->fd = -1;
    buf_close(&client->got);
}

bool client_read(struct client *client)
{
    char bytes[65536];

    for (;;) {
        ssize_t count = recv(client->fd, bytes, sizeof bytes, MSG_DONTWAIT);
        if (count < 0 && errno == EAGAIN) return false;
        if (count <= 0) {
            client->is_over = true;
            return true;
        }
        buf_append(&client->got, bytes, (size_t)count);
    }
}

void client_expect(struct client *client, const char *words)
{
    UNTIL(client->server, client_read(client) || has(&client->got, words));
    if (!has(&client->got, words)) fail_msg("the server did not send: %s", words);
}

void client_send(struct client *client, struct slice bytes)
{
    while (bytes.len > 0) {
        ssize_t count = send(client->fd, bytes.at, bytes.len, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (count < 0 && errno != EAGAIN) return;
        if (count > 0) bytes = slice_skip(bytes, (size_t)count);
        turns(client->server, 1);
    }
}

void client_send_at_once(struct client *client, const struct buf *bytes)
{
    int size = 1 << 20;
    assert_int_equal(setsockopt(client->fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size), 0);
    assert_int_equal(send(client->fd, bytes->at, bytes->len, MSG_NOSIGNAL | MSG_DONTWAIT),
                     bytes->len);
}

void client_get(struct client *client, const char *path)
{
    struct buf request;
    buf_init(&request, 1000);
    buf_printf(&request, "GET %s HTTP/1.1\r\n" HOST "\r\n", path);
    client_send(client, buf_slice(&request));
    buf_close(&request);
}

void client_say(struct client *client, const char *text)
{
    struct buf frame; /* masked with zeros */
    buf_init(&frame, 1000);
    buf_add(&frame, slice_of("\x81"));
    buf_add_char(&frame, (char)(0x80 | strlen(text)));
    buf_add(&frame, slice_of("\0\0\0\0"));
    buf_add(&frame, slice_from(text));
    client_send(client, buf_slice(&frame));
    buf_close(&frame);
}

void client_reset_on_close(struct client *client)
{
    const struct linger at_once = {.l_onoff = 1};
    assert_int_equal(setsockopt(client->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once), 0);
}

/* ---- texts ---- */

bool has(const struct buf *buf, const char *words)
{
    return count_of(buf, words) > 0;
}

size_t count_of(const struct buf *buf, const char *words)
{
    size_t count = 0;
    const char *at = buf->at;
    while (at != NULL) {
        at = memmem(at, buf->len - (size_t)(at - buf->at), words, strlen(words));
        if (at == NULL) break;
        count++;
        at++;
    }
    return count;
}
