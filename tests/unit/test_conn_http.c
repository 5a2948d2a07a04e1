/* Requests and answers over a connection that stays open. */
#include <sys/socket.h>

#include "test_server.h"
#include "web/conn_state.h"

static void a_request_is_answered_and_the_connection_stays_open(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    for (int i = 0; i < 3; i++) {
        buf_reset(&client->got);
        client_get(client, "/tea");
        client_expect(client, "/tea\n");
        assert_true(has(&client->got, "HTTP/1.1 200 OK\r\n"));
        assert_true(has(&client->got, "Content-Length: 5\r\n"));
        assert_true(has(&client->got, "X-Node: n1\r\n"));
        assert_true(has(&client->got, "\r\nDate: "));
        assert_false(has(&client->got, "Connection: "));
        assert_false(client->is_over);
    }
    assert_int_equal(counters(server)->http_requests, 3);
    client_close(client);
    UNTIL(server, counters(server)->connections == 0);
    assert_int_equal(server->closed_count, 0); /* on_closed is only for unanswered requests */
}

static void a_request_can_arrive_byte_by_byte(void **state)
{
    struct test_server *server = *state;
    struct slice text = slice_of("POST /a HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n"
                                 "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");

    struct client *client = client_open(server);
    for (size_t i = 0; i < text.len; i++)
        client_send(client, slice_make(text.at + i, 1));
    client_expect(client, "/a\n");
    assert_true(slice_is(buf_slice(&server->received), "/aabcde|"));
}

static void a_head_request_gets_the_length_but_no_body(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_send(client, slice_of("HEAD /tea HTTP/1.1\r\n" HOST "\r\n"
                                 "GET /end HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n"));
    UNTIL(server, client_read(client));
    assert_false(has(&client->got, "/tea\n"));
    assert_int_equal(count_of(&client->got, "Content-Length: 5\r\n"), 2);
    assert_int_equal(count_of(&client->got, "Connection: close\r\n"), 1);
}

static void pipelined_requests_are_answered_one_at_a_time_in_order(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_send(client,
                slice_of("GET /1 HTTP/1.1\r\n" HOST "\r\nGET /later HTTP/1.1\r\n" HOST
                         "\r\nGET /3 HTTP/1.1\r\n" HOST "\r\nGET /4 HTTP/1.1\r\n" HOST "\r\n"));
    client_expect(client, "/1\n");
    UNTIL(server, server->waiting != NULL);
    turns(server, 5);
    assert_true(slice_is(buf_slice(&server->received), "/1|/later|"));
    http_respond_text(server->waiting, 200, slice_of("now"));
    client_expect(client, "/4\n");
    assert_true(slice_is(buf_slice(&server->received), "/1|/later|/3|/4|"));
    assert_true(memmem(client->got.at, client->got.len, "now\n", 4) <
                memmem(client->got.at, client->got.len, "/3\n", 3));
}

/* The server reads more requests when it has answered earlier ones. It must not lose any bytes, or
 * read them twice. */
static void pipelined_requests_can_have_any_length(void **state)
{
    struct test_server *server = *state;
    enum { MANY = 500 };
    struct buf expected;
    struct buf bytes;

    struct client *client = client_open(server);
    buf_init(&expected, 1 << 22);
    buf_init(&bytes, 1 << 22);
    for (unsigned i = 0; i < MANY; i++) {
        unsigned len = i * 7919 % 1500;
        buf_printf(&bytes, "POST /%u HTTP/1.1\r\n" HOST "Content-Length: %u\r\n\r\n", i, len);
        buf_printf(&expected, "/%u", i);
        for (struct buf *to = &bytes; to != NULL; to = to == &bytes ? &expected : NULL) {
            for (unsigned at = 0; at < len; at++)
                buf_add_char(to, (char)('a' + (i + at) % 26));
        }
        buf_add_char(&expected, '|');
    }
    client_send(client, buf_slice(&bytes));
    UNTIL(server, counters(server)->http_requests == MANY);
    assert_true(slice_equal(buf_slice(&server->received), buf_slice(&expected)));
    UNTIL(server, client_read(client) || count_of(&client->got, "HTTP/1.1 200 OK\r\n") == MANY);
    buf_close(&bytes);
    buf_close(&expected);
}

static void many_requests_do_not_delay_other_clients(void **state)
{
    struct test_server *server = *state;
    enum { MANY = 2000 };
    struct buf bytes;

    struct client *many = client_open(server);
    struct client *one = client_open(server);
    buf_init(&bytes, CONN_READ_SIZE);
    for (int i = 0; i < MANY; i++)
        buf_add(&bytes, slice_of("HEAD /x HTTP/1.1\r\n" HOST "\r\n"));
    client_send_at_once(many, &bytes);
    buf_reset(&bytes);
    buf_add(&bytes, slice_of("GET /one HTTP/1.1\r\n" HOST "\r\n"));
    client_send_at_once(one, &bytes);
    client_expect(one, "/one\n");
    assert_in_range(counters(server)->http_requests, 1, MANY / 2);

    /* The loop must not sleep while requests wait. */
    while (counters(server)->http_requests < MANY + 1) {
        assert_int_equal(uv_backend_timeout(&server->loop), 0);
        turns(server, 1);
    }
    UNTIL(server, uv_backend_timeout(&server->loop) != 0);
    UNTIL(server, client_read(many) || count_of(&many->got, "HTTP/1.1 200 OK\r\n") == MANY);
    buf_close(&bytes);
}

static void a_client_that_has_ended_its_half_gets_its_answers(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_send(client, slice_of("GET /later HTTP/1.1\r\n" HOST "\r\nGET /2 HTTP/1.1\r\n" HOST
                                 "\r\nGET /3 HTTP/1.1\r\n" HOST "\r\n"));
    shutdown(client->fd, SHUT_WR);
    UNTIL(server, server->waiting != NULL);
    turns(server, 5);
    http_respond_text(server->waiting, 200, slice_of("now"));
    UNTIL(server, client_read(client));
    assert_true(has(&client->got, "now\n"));
    assert_true(has(&client->got, "/2\n"));
    assert_true(has(&client->got, "/3\n"));
    assert_int_equal(count_of(&client->got, "Connection: close\r\n"), 1);
    UNTIL(server, counters(server)->connections == 0);
}

static void http_1_0_stays_open_only_on_request(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_send(client, slice_of("GET /1 HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"));
    client_expect(client, "/1\n");
    assert_true(has(&client->got, "Connection: keep-alive\r\n"));
    client_send(client, slice_of("GET /2 HTTP/1.0\r\n\r\n"));
    UNTIL(server, client_read(client));
    assert_true(has(&client->got, "/2\n"));
    assert_true(has(&client->got, "Connection: close\r\n"));
}

static void an_invalid_request_gets_one_answer_and_the_connection_ends(void **state)
{
    struct test_server *server = *state;
    static const struct {
        struct slice text;
        const char *status;
    } table[] = {
        {SLICE("GET / HTTP/1.1\r\n\r\nGET /smuggled HTTP/1.1\r\n" HOST "\r\n"), "400"},
        {SLICE("POST / HTTP/1.1\r\n" HOST "Content-Length: 44\r\nTransfer-Encoding: chunked\r\n\r\n"
               "0\r\n\r\nGET /smuggled HTTP/1.1\r\n" HOST "\r\n"),
         "400"},
        {SLICE("GET / HTTP/1.1\r\n" HOST "Content-Length: 40\r\n\r\nGET /smuggled HTTP/1.1\r\n" HOST
               "\r\n"),
         "400"},
        {SLICE("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), "505"},
        {SLICE("CONNECT t:1 HTTP/1.1\r\n" HOST "\r\nGET /smuggled HTTP/1.1\r\n\r\n"), "405"},
        {SLICE("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"), "400"},
        {SLICE("POST / HTTP/1.1\r\n" HOST "Content-Length: 70000\r\n\r\n"), "413"},
        {SLICE("POST / HTTP/1.1\r\n" HOST "Expect: tea\r\nContent-Length: 1\r\n\r\n"), "417"},
    };

    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        char line[32];
        struct client *client = client_open(server);
        client_send(client, table[i].text);
        UNTIL(server, client_read(client));
        (void)snprintf(line, sizeof line, "HTTP/1.1 %s ", table[i].status);
        assert_int_equal(count_of(&client->got, "HTTP/1.1 "), 1);
        assert_true(has(&client->got, line));
        assert_true(has(&client->got, "Connection: close\r\n"));
        client_close(client);
        UNTIL(server, counters(server)->connections == 0);
    }
    assert_int_equal(server->received.len, 0);
    assert_int_equal(server->closed_count, 0);
    assert_int_equal(counters(server)->http_bad, sizeof table / sizeof *table);
}

static void other_methods_reach_the_owner(void **state)
{
    struct test_server *server = *state;
    static const char *const methods[] = {"PUT", "PATCH", "OPTIONS", "TRACE"};

    struct client *client = client_open(server);
    for (size_t i = 0; i < 4; i++) {
        struct buf text;
        buf_init(&text, 200);
        buf_printf(&text, "%s / HTTP/1.1\r\n" HOST "\r\n", methods[i]);
        client_send(client, buf_slice(&text));
        UNTIL(server, client_read(client) || count_of(&client->got, " 405 ") == i + 1);
        buf_close(&text);
    }
    assert_int_equal(count_of(&client->got, "Allow: GET, HEAD, POST\r\n"), 4);
}

static void expect_100_continue_is_answered(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_send(client, slice_of("POST /x HTTP/1.1\r\n" HOST
                                 "Expect: 100-continue\r\nContent-Length: 3\r\n\r\n"));
    client_expect(client, "HTTP/1.1 100 Continue\r\n\r\n");
    client_send(client, slice_of("abc"));
    client_expect(client, "/x\n");
    assert_true(slice_is(buf_slice(&server->received), "/xabc|"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(a_request_is_answered_and_the_connection_stays_open),
        SERVER_TEST(a_request_can_arrive_byte_by_byte),
        SERVER_TEST(a_head_request_gets_the_length_but_no_body),
        SERVER_TEST(pipelined_requests_are_answered_one_at_a_time_in_order),
        SERVER_TEST(pipelined_requests_can_have_any_length),
        SERVER_TEST(many_requests_do_not_delay_other_clients),
        SERVER_TEST(a_client_that_has_ended_its_half_gets_its_answers),
        SERVER_TEST(http_1_0_stays_open_only_on_request),
        SERVER_TEST(an_invalid_request_gets_one_answer_and_the_connection_ends),
        SERVER_TEST(other_methods_reach_the_owner),
        SERVER_TEST(expect_100_continue_is_answered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
