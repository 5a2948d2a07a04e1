/* How many connections a server and a client address may have. */
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "test_server.h"

static void too_many_busy_connections_get_503(void **state)
{
    struct test_server *server = *state;
    test_server_limit(server, &(struct conn_limits){.connections_max = 3});
    (void)client_upgrade(server);
    struct client *waits = client_open(server);
    client_get(waits, "/later");
    UNTIL(server, server->waiting != NULL);
    struct client *reads = client_open_slow(server);
    client_get(reads, "/large");
    UNTIL(server, counters(server)->queued_bytes > 0);

    struct client *other = client_open(server);
    UNTIL(server, client_read(other));
    assert_true(has(&other->got, " 503 "));
    assert_true(has(&other->got, "Retry-After: 1\r\n"));
    client_close(other);
    UNTIL(server, counters(server)->connections == 3);

    /* After its answer, a connection is idle and makes room. */
    UNTIL(server, client_read(reads) || reads->got.len > LARGE);
    UNTIL(server, counters(server)->queued_bytes == 0);
    other = client_open(server);
    client_get(other, "/tea");
    client_expect(other, " 200 ");
    UNTIL(server, client_read(reads));
    assert_int_equal(server->browsers_count, 1);
    http_respond_text(server->waiting, 200, slice_of("now"));
    client_expect(waits, "now\n");
}

/* Idle are connections without a complete request. Others get their answer, however many clients
 * connect after them. */
static void the_connection_idle_longest_makes_room(void **state)
{
    struct test_server *server = *state;
    static const struct slice idle_requests[] = {
        SLICE(""), SLICE("GET / HT"), SLICE("GET /tea HTTP/1.1\r\n" HOST "\r\n"),
        SLICE("GET /tea HTTP/1.1\r\n" HOST "\r\nGET / HT"),
        SLICE("POST /tea HTTP/1.1\r\n" HOST "Content-Length: 9\r\n\r\nab")};
    enum { IDLE = sizeof idle_requests / sizeof *idle_requests, MORE = 40 };
    struct client *idle[IDLE], *more[MORE];

    test_server_limit(server, &(struct conn_limits){.connections_max = IDLE + 1});
    struct client *waits = client_open(server);
    client_get(waits, "/later");
    UNTIL(server, server->waiting != NULL);
    for (size_t i = 0; i < IDLE; i++) {
        idle[i] = client_open(server);
        client_send(idle[i], idle_requests[i]);
        turns(server, 5);
    }
    for (size_t i = 0; i < MORE; i++) {
        more[i] = client_open(server);
        struct client *gone = i < IDLE ? idle[i] : more[i - IDLE];
        UNTIL(server, client_read(gone));
        assert_false(has(&gone->got, " 503 "));
        for (size_t j = i + 1; j < IDLE; j++)
            assert_false(client_read(idle[j]));
        UNTIL(server, counters(server)->connections == IDLE + 1);
    }
    client_get(more[MORE - 1], "/tea");
    client_expect(more[MORE - 1], "/tea\n");
    assert_false(more[MORE - 1]->is_over);
    http_respond_text(server->waiting, 200, slice_of("now"));
    client_expect(waits, "now\n");
}

/* The server accepts all of them in one turn. Those that it ends no longer count, although they are
 * closed in a later turn. */
static void the_last_of_many_new_connections_gets_an_answer(void **state)
{
    struct test_server *server = *state;
    enum { MANY = 200 };
    static int fds[MANY];
    test_server_limit(server, &(struct conn_limits){.connections_max = 2});
    struct sockaddr_in to = test_server_address(server);
    for (int i = 0; i < MANY; i++) {
        fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        assert_true(fds[i] >= 0);
        int rv = connect(fds[i], (const struct sockaddr *)&to, sizeof to);
        assert_true(rv == 0 || errno == EINPROGRESS);
    }
    struct client *last = client_take(server, fds[MANY - 1]);
    client_get(last, "/tea");
    client_expect(last, "/tea\n");
    assert_false(last->is_over);
    UNTIL(server, counters(server)->connections == 2);
    for (int i = 0; i < MANY - 1; i++)
        (void)close(fds[i]);
}

static void one_address_gets_no_more_than_its_limit(void **state)
{
    struct test_server *server = *state;
    struct client *clients[3];

    test_server_limit(server, &(struct conn_limits){.connections_max = 100, .per_address_max = 2});
    for (int i = 0; i < 2; i++)
        clients[i] = client_upgrade(server);
    assert_true(slice_is(conn_ip(server->browsers[0]), "127.0.0.1"));
    clients[2] = client_open(server);
    client_send(clients[2], slice_of(UPGRADE));
    client_expect(clients[2], " 429 ");
    client_close(clients[0]);
    UNTIL(server, server->browsers_count == 1);
    client_close(clients[2]);
    UNTIL(server, counters(server)->connections == 1);
    (void)client_upgrade(server);
}

/* Asks for a WebSocket as a proxy would, with this header. */
static struct client *upgrade_behind_proxy(struct test_server *server, const char *forwarded)
{
    struct client *client = client_open(server);
    struct buf request;
    buf_init(&request, 1024);
    buf_add(&request, slice_of(UPGRADE));
    buf_truncate(&request, request.len - 2);
    buf_printf(&request, "X-Forwarded-For: %s\r\n\r\n", forwarded);
    client_send(client, buf_slice(&request));
    buf_close(&request);
    return client;
}

static void x_forwarded_for_counts_only_behind_a_proxy(void **state)
{
    struct test_server *server = *state;
    static const struct {
        const char *forwarded, *counted; /* NULL = the proxy's own address */
    } table[] = {
        {"6.6.6.6, 192.0.2.7", "192.0.2.7"}, {"6.6.6.6, 192.0.2.7:51234", "192.0.2.7"},
        {"2001:db8::1", "2001:db8::/64"},    {"192.0.2.7, [2001:db8::2]:51234", "2001:db8::/64"},
        {"::ffff:192.0.2.7", "192.0.2.7"},   {"192.0.2.7, unknown", NULL},
    };

    for (size_t i = 0; i < 2 * sizeof table / sizeof *table; i++) {
        const char *counted = i % 2 == 0 ? NULL : table[i / 2].counted;
        test_server_limit(server, &(struct conn_limits){.behind_proxy = i % 2 == 1});
        (void)upgrade_behind_proxy(server, table[i / 2].forwarded);
        UNTIL(server, server->browsers_count == 1);
        assert_true(
            slice_is(conn_ip(server->browsers[0]), counted == NULL ? "127.0.0.1" : counted));
    }
}

static void the_client_is_the_last_address_that_is_not_a_trusted_proxy(void **state)
{
#define FOUR_HOPS ", 10.0.0.1, 10.0.0.1, 10.0.0.1, 10.0.0.1"
    struct test_server *server = *state;
    const struct conn_limits limits = {.behind_proxy = true,
                                       .trusted_proxies = slice_of("10.0.0.0/8 2001:db8::5")};
    static const char *const table[][2] = {
        {"192.0.2.9, 192.0.2.7, 10.1.2.3:443, [2001:db8::5]:443", "192.0.2.7"},
        {"192.0.2.9, 10.1.2.3, 192.0.2.7", "192.0.2.7"},
        {"192.0.2.7\r\nX-Forwarded-For: ::ffff:10.1.2.3", "192.0.2.7"},
        {"192.0.2.9, 2001:db8::6", "2001:db8::/64"}, /* only a neighbour of the proxy */
        {"10.0.0.2, 10.0.0.3", "10.0.0.2"},
        {"192.0.2.9, unknown, 10.0.0.3", "10.0.0.3"},
        {"192.0.2.9" FOUR_HOPS FOUR_HOPS FOUR_HOPS FOUR_HOPS, "10.0.0.1"}};

    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        test_server_limit(server, &limits);
        (void)upgrade_behind_proxy(server, table[i][0]);
        UNTIL(server, server->browsers_count == 1);
        assert_true(slice_is(conn_ip(server->browsers[0]), table[i][1]));
    }
}

static void an_ipv6_network_counts_as_one_address(void **state)
{
    struct test_server *server = *state;
    static const char *const table[][2] = {{"2001:db8:0:1::1", " 101 "},
                                           {"2001:db8:0:1::2", " 101 "},
                                           {"2001:db8:0:1::3", " 429 "},
                                           {"2001:db8:0:2::4", " 101 "}};

    test_server_limit(server, &(struct conn_limits){.per_address_max = 2, .behind_proxy = true});
    for (size_t i = 0; i < sizeof table / sizeof *table; i++)
        client_expect(upgrade_behind_proxy(server, table[i][0]), table[i][1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(too_many_busy_connections_get_503),
        SERVER_TEST(the_connection_idle_longest_makes_room),
        SERVER_TEST(the_last_of_many_new_connections_gets_an_answer),
        SERVER_TEST(one_address_gets_no_more_than_its_limit),
        SERVER_TEST(x_forwarded_for_counts_only_behind_a_proxy),
        SERVER_TEST(the_client_is_the_last_address_that_is_not_a_trusted_proxy),
        SERVER_TEST(an_ipv6_network_counts_as_one_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
