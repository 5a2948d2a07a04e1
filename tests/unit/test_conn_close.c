/* How connections end, by the client, the owner or the server. */
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/limits.h"
#include "test_server.h"

static void a_client_can_leave_after_any_byte(void **state)
{
    struct test_server *server = *state;
    struct slice text = slice_of("GET /later HTTP/1.1\r\n" HOST "\r\n");
    struct slice frames = slice_of(UPGRADE "\x01\x82\0\0\0\0hi\x89\x81\0\0\0\0p\x80\x80\0\0\0\0"
                                           "\x88\x80\0\0\0\0");

    for (size_t len = 0; len <= frames.len; len++) {
        for (int how = 0; how < 4; how++) {
            struct client *client = client_open(server);
            client_send(client, slice_first(how < 2 ? text : frames, len));
            if (how % 2 == 0) client_reset_on_close(client);
            client_close(client);
            if (how == 1) { /* the client may only have ended its half, so answer */
                turns(server, 3);
                if (server->waiting != NULL) http_respond_text(server->waiting, 200, slice_of("x"));
                server->waiting = NULL;
            }
            UNTIL(server, counters(server)->connections == 0);
        }
    }
    assert_int_equal(counters(server)->websockets, 0);
    assert_int_equal(counters(server)->queued_bytes, 0);
}

static void the_owner_learns_that_a_client_left_before_its_answer(void **state)
{
    struct test_server *server = *state;

    struct client *client = client_open(server);
    client_get(client, "/later");
    UNTIL(server, server->waiting != NULL);
    client_reset_on_close(client);
    client_close(client);
    UNTIL(server, server->closed_count == 1);
    assert_int_equal(server->last_end, CONN_END_CLIENT);

    client = client_open(server);
    client_get(client, "/hangup");
    UNTIL(server, client_read(client));
    assert_int_equal(client->got.len, 0);
    assert_int_equal(server->closed_count, 2);
    client_close(client);

    /* After other requests, when the client has ended its half. */
    struct buf bytes;
    buf_init(&bytes, 4096);
    for (unsigned before = 1; before < 8; before++) {
        buf_reset(&bytes);
        for (unsigned i = 0; i < before; i++)
            buf_add(&bytes, slice_of("GET /1 HTTP/1.1\r\n" HOST "\r\n"));
        buf_add(&bytes, slice_of("GET /hangup HTTP/1.1\r\n" HOST "\r\n"
                                 "GET /2 HTTP/1.1\r\n" HOST "\r\n"));
        client = client_open(server);
        client_send_at_once(client, &bytes);
        shutdown(client->fd, SHUT_WR);
        UNTIL(server, client_read(client));
        assert_int_equal(count_of(&client->got, "/1\n"), before);
        assert_false(has(&client->got, "/2\n"));
        UNTIL(server, counters(server)->connections == 0);
        if (before < 7) client_close(client);
    }
    buf_close(&bytes);
}

static void a_close_frame_is_returned_with_its_code(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_upgrade(server);
    client_send(client, slice_of("\x88\x82\0\0\0\0\x03\xe9"));
    UNTIL(server, client_read(client));
    assert_true(slice_equal(buf_slice(&client->got), slice_of("\x88\x02\x03\xe9")));
    UNTIL(server, server->closed_count == 1);
}

static void the_server_waits_for_the_clients_close_frame(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_upgrade(server);
    uint64_t begun_ns = uv_hrtime();
    conn_close(server->browsers[0], WS_RESTART, CONN_END_DRAIN);
    send_text(server->browsers[0], "nothing any more");
    UNTIL(server, client_read(client) || client->got.len > 0);
    assert_true(slice_equal(buf_slice(&client->got), slice_of("\x88\x02\x03\xf4")));
    client_say(client, "still here");
    turns(server, 10);
    assert_int_equal(server->received.len, 0);
    if (was_quick(begun_ns, WS_CLOSE_MS)) assert_int_equal(server->closed_count, 0);
    client_send(client, slice_of("\x88\x82\0\0\0\0\x03\xf4"));
    UNTIL(server, client_read(client));
    UNTIL(server, server->closed_count == 1);
    assert_int_equal(server->last_end, CONN_END_DRAIN);
    client_close(client);

    client = client_upgrade(server); /* this one does not answer */
    begun_ns = uv_hrtime();
    conn_close(server->browsers[0], WS_RESTART, CONN_END_DRAIN);
    turns(server, 10);
    if (was_quick(begun_ns, WS_CLOSE_MS)) assert_int_equal(server->closed_count, 1);
    conn_server_skip(server->conns, WS_CLOSE_MS);
    UNTIL(server, server->closed_count == 2);
}

static void the_owner_can_close_while_it_handles_a_message(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_upgrade(server);
    client_send(client, slice_of("\x81\x83\0\0\0\0bye\x81\x82\0\0\0\0no"));
    UNTIL(server, client_read(client) || client->got.len > 0);
    assert_true(slice_is(buf_slice(&server->received), "bye|"));
    assert_int_equal(server->closed_count, 0); /* on_closed comes later */
    client_send(client, slice_of("\x88\x80\0\0\0\0"));
    UNTIL(server, server->closed_count == 1);
}

static void a_drain_closes_all_websockets(void **state)
{
    struct test_server *server = *state;
    struct client *clients[5];

    for (int i = 0; i < 5; i++)
        clients[i] = client_upgrade(server);
    struct client *idle = client_open(server);
    struct client *working = client_open(server);
    client_get(working, "/later");
    UNTIL(server, server->waiting != NULL);
    conn_server_drain(server->conns);
    UNTIL(server, client_read(idle));
    for (int i = 0; i < 5; i++) {
        UNTIL(server, client_read(clients[i]) || clients[i]->got.len > 0);
        assert_true(slice_equal(buf_slice(&clients[i]->got), slice_of("\x88\x02\x03\xf4")));
        client_close(clients[i]);
    }
    UNTIL(server, server->closed_count == 5);
    assert_int_equal(counters(server)->closed[CONN_END_DRAIN], 5);
    http_respond_text(server->waiting, 200, slice_of("done"));
    UNTIL(server, client_read(working));
    assert_true(has(&working->got, "Connection: close\r\n"));
    assert_true(has(&working->got, "done\n"));
}

static void a_connection_can_outlive_its_server(void **state)
{
    struct test_server *server = *state;
    struct client *asks = client_open(server);
    client_get(asks, "/later");
    UNTIL(server, server->waiting != NULL);
    assert_true(conn_outlive(server->waiting));
    http_respond_text(server->waiting, 202, slice_of("wait"));
    UNTIL(server, counters(server)->connections == 0); /* so a drain does not wait for it */
    assert_false(client_read(asks));
    assert_true(has(&asks->got, "Connection: close\r\n"));
    assert_true(has(&asks->got, "wait\n"));
    struct client *idle = client_open(server);
    test_server_stop(server);
    assert_true(client_read(idle));
    assert_false(client_read(asks));

    int fd = client_other_end(asks);
    assert_true(fd >= 0);
    assert_int_equal(fcntl(fd, F_GETFD) & FD_CLOEXEC, FD_CLOEXEC);
    (void)close(fd); /* as the kernel does when the process ends */
    assert_int_equal(client_other_end(asks), -1);
    assert_true(client_read(asks));
}

static void a_stop_ends_all_connections_at_once(void **state)
{
    struct test_server *server = *state;
    struct client *clients[3];

    clients[0] = client_upgrade(server);
    send_text(server->browsers[0], "queued and never sent");
    clients[1] = client_open(server);
    client_get(clients[1], "/later");
    clients[2] = client_open(server);
    client_send(clients[2], slice_of("GET / HT"));
    UNTIL(server, server->waiting != NULL);
    test_server_stop(server);
    assert_int_equal(server->closed_count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(a_client_can_leave_after_any_byte),
        SERVER_TEST(the_owner_learns_that_a_client_left_before_its_answer),
        SERVER_TEST(a_close_frame_is_returned_with_its_code),
        SERVER_TEST(the_server_waits_for_the_clients_close_frame),
        SERVER_TEST(the_owner_can_close_while_it_handles_a_message),
        SERVER_TEST(a_drain_closes_all_websockets),
        SERVER_TEST(a_connection_can_outlive_its_server),
        SERVER_TEST(a_stop_ends_all_connections_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
