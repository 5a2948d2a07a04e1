/* Listening and accepting. */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "test_server.h"

/* Counts the attempts to accept a connection. */
int __real_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags);
int __wrap_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags);
static unsigned accepts;

int __wrap_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags)
{
    accepts++;
    return __real_accept4(fd, address, len, flags);
}

static void a_taken_or_invalid_address_is_reported(void **state)
{
    struct test_server *server = *state;
    static const char *const invalid[] = {"",           "4000",        "host",
                                          "127.0.0.1:", "127.0.0.1:x", "127.0.0.1:65536",
                                          "::1:4000",   "[::1:4000"};
    struct listener *second = NULL;
    struct errmsg errmsg;
    char address[32];

    (void)snprintf(address, sizeof address, "127.0.0.1:%d", listener_port(server->listener));
    struct listen_options options = {.loop = &server->loop,
                                     .server = server->conns,
                                     .address = address,
                                     .is_shared = true,
                                     .is_first = true};
    assert_int_equal(listener_start(&second, &options, &errmsg), ERR_BIND);
    assert_non_null(strstr(errmsg.text, address));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        options.address = invalid[i];
        assert_int_equal(listener_start(&second, &options, &errmsg), ERR_BIND);
    }
}

static void threads_share_a_port(void **state)
{
    struct test_server *server = *state;
    struct listener *first = NULL;
    struct listener *second = NULL;
    struct errmsg errmsg;
    char address[32];

    struct listen_options options = {.loop = &server->loop,
                                     .server = server->conns,
                                     .address = "127.0.0.1:0",
                                     .is_shared = true,
                                     .is_first = true};
    assert_int_equal(listener_start(&first, &options, &errmsg), 0);
    (void)snprintf(address, sizeof address, "127.0.0.1:%d", listener_port(first));
    options.address = address;
    options.is_first = false;
    assert_int_equal(listener_start(&second, &options, &errmsg), 0);
    assert_int_equal(listener_port(second), listener_port(first));
    options.is_first = true; /* as for another program */
    struct listener *third = NULL;
    assert_int_equal(listener_start(&third, &options, &errmsg), ERR_BIND);
    listener_stop(first);
    listener_stop(second);
}

static void clients_that_leave_before_they_are_accepted_do_no_harm(void **state)
{
    struct test_server *server = *state;
    struct sockaddr_in to = test_server_address(server);
    for (int i = 0; i < 5; i++) {
        struct client *gone = client_take(server, socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        assert_int_equal(connect(gone->fd, (const struct sockaddr *)&to, sizeof to), 0);
        client_reset_on_close(gone);
        client_close(gone);
    }
    struct client *client = client_open(server);
    client_get(client, "/tea");
    client_expect(client, "/tea\n");
    UNTIL(server, counters(server)->connections == 1);
}

static void accepting_pauses_while_descriptors_are_missing(void **state)
{
    struct test_server *server = *state;
    struct rlimit before;

    struct client *client = client_open(server);
    UNTIL(server, counters(server)->connections == 1);
    struct client *second = client_take(server, socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    struct sockaddr_in to = test_server_address(server);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    struct rlimit none = {.rlim_cur = (rlim_t)second->fd + 1, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    assert_int_equal(connect(second->fd, (const struct sockaddr *)&to, sizeof to), 0);
    accepts = 0;
    uint64_t start = uv_hrtime();
    turns(server, 1000);
    /* One attempt, and one more for each tenth of a second. */
    assert_true(accepts >= 1 && accepts <= 2 + (uv_hrtime() - start) / 100000000);
    assert_int_equal(counters(server)->connections, 1);
    client_get(client, "/tea");
    client_expect(client, "/tea\n");
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    UNTIL(server, counters(server)->connections == 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(a_taken_or_invalid_address_is_reported),
        SERVER_TEST(threads_share_a_port),
        SERVER_TEST(clients_that_leave_before_they_are_accepted_do_no_harm),
        SERVER_TEST(accepting_pauses_while_descriptors_are_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
