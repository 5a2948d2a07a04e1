/* A server of src/web and its clients in one loop, over loopback, for cmocka tests.
 *
 * Nothing sleeps: UNTIL turns the loop until a condition holds, and conn_server_skip moves the
 * server's clock. The server answers these paths:
 *
 *   /later      when the test answers `waiting`
 *   /large      LARGE bytes of its own                /hangup     closes the connection
 *   /asset      LARGE bytes that all answers share    other ones  their path
 *
 * It accepts all WebSockets. The message "join" joins, and "bye" makes it close the connection.
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <uv.h>

#include "promise.h"
#include "web/conn.h"
#include "web/listener.h"

#define HOST "Host: t\r\n"
#define UPGRADE                                                                   \
    "GET /live HTTP/1.1\r\n" HOST "Upgrade: websocket\r\nConnection: Upgrade\r\n" \
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"

enum { CLIENTS_MAX = 64, LARGE = 3 * 1024 * 1024, PATIENCE_MS = 60000 };

struct client {
    struct test_server *server;
    int fd; /* -1 = closed */
    struct buf got;
    bool is_over; /* the server has ended the stream */
};

struct test_server {
    uv_loop_t loop;
    struct conn_server *conns;
    struct listener *listener;
    struct client clients[CLIENTS_MAX];
    struct conn *waiting;               /* the request for /later, until it is answered */
    struct conn *browsers[CLIENTS_MAX]; /* open WebSockets */
    size_t browsers_count;
    struct buf received;    /* targets, bodies and messages, with a '|' after each request */
    unsigned closed_count;  /* calls of on_closed */
    enum conn_end last_end; /* of the last one */
    int reject;             /* answers upgrades with this status; 0 = accepts them */
    bool is_stopped;
};

/* For cmocka_unit_test_setup_teardown: *state is a server without limits. */
int test_server_setup(void **state);
int test_server_teardown(void **state);
#define SERVER_TEST(test) \
    cmocka_unit_test_setup_teardown(test, test_server_setup, test_server_teardown)

/* The same for a test that shows a promise: promise.h. */
#define SERVER_PROMISE(numbers, test) \
    PROMISE_WITH(numbers, test, test_server_setup, test_server_teardown)

/* Replaces the server by one with these limits. */
void test_server_limit(struct test_server *server, const struct conn_limits *limits);
/* Stops the server and waits until all its connections have ended. */
void test_server_stop(struct test_server *server);
struct sockaddr_in test_server_address(const struct test_server *server);
const struct conn_counters *counters(const struct test_server *server);

/* Turns the loop `times` times without waiting for events. */
void turns(struct test_server *server, unsigned times);

#define UNTIL(server, condition)                                                             \
    do {                                                                                     \
        uint64_t until_end = uv_hrtime() + PATIENCE_MS * 1000000ull;                         \
        while (!(condition)) {                                                               \
            if (uv_hrtime() > until_end) fail_msg("this never became true: %s", #condition); \
            turns(server, 1);                                                                \
        }                                                                                    \
    } while (0)

/* A test can only check that a deadline has not passed yet if the machine was fast enough. */
bool was_quick(uint64_t begun_ns, uint64_t deadline_ms);

/* ---- clients; the teardown closes those that are open ---- */

struct client *client_open(struct test_server *server);
/* With a small receive buffer. */
struct client *client_open_small(struct test_server *server);
/* With small buffers on both sides: SLOW_SIZE bytes in the server's kernel. */
struct client *client_open_slow(struct test_server *server);
enum { SLOW_SIZE = 16 * 1024 };
/* Opens a WebSocket. */
struct client *client_upgrade(struct test_server *server);
/* Uses a connected socket. */
struct client *client_take(struct test_server *server, int fd);
void client_close(struct client *client);
/* Returns the server's descriptor of this connection, or -1. */
int client_other_end(const struct client *client);

/* Reads what has arrived into `got`. Returns true at the end of the stream. */
bool client_read(struct client *client);
/* Waits until `got` has these words. Fails if the stream ends without them. */
void client_expect(struct client *client, const char *words);
void client_send(struct client *client, struct slice bytes);
/* Sends everything before the server's next turn. It must fit into a socket's buffer. */
void client_send_at_once(struct client *client, const struct buf *bytes);
void client_get(struct client *client, const char *path);
/* Sends a text message. */
void client_say(struct client *client, const char *text);
/* Makes the next close reset the connection. */
void client_reset_on_close(struct client *client);

/* Sends a text message from the server. */
void send_text(struct conn *conn, const char *text);

bool has(const struct buf *buf, const char *words);
size_t count_of(const struct buf *buf, const char *words);
