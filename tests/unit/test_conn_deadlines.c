/* Clients that read slowly, wait for long or send nothing. */
#include "base/limits.h"
#include "promise.h"
#include "test_server.h"
#include "web/conn_state.h"

enum {
    CHECK_MS = CONN_STALLED_MS / CONN_STALL_LOOKS
}; /* how often the server checks a write that waits */

static void a_large_answer_is_sent_as_fast_as_the_client_reads(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open_small(server);
    client_send(client, slice_of("GET /large HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n"));
    UNTIL(server, counters(server)->queued_bytes > 0);
    conn_server_skip(server->conns,
                     WS_CLOSE_MS * 5); /* no stall, although the connection ends after it */
    UNTIL(server, client_read(client));
    assert_true(client->got.len > LARGE);
    assert_int_equal(counters(server)->queued_bytes, 0);
    client_close(client);
    UNTIL(server, counters(server)->connections == 0);
}

static void a_client_that_does_not_read_its_answer_is_closed(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open_small(server);
    client_get(client, "/large");
    UNTIL(server, counters(server)->queued_bytes > 0);
    for (int i = 0; i < 8 && counters(server)->connections > 0; i++) {
        turns(server, 5);
        conn_server_skip(server->conns, CHECK_MS);
        turns(server, 1);
    }
    assert_int_equal(counters(server)->connections, 0);
    assert_int_equal(counters(server)->queued_bytes, 0);
}

/* It reads a little every ten seconds, so the answer would take hours. */
static void a_client_that_reads_its_answer_too_slowly_is_closed(void **state)
{
    struct test_server *server = *state;
    static const struct slice requests[] = {
        SLICE("GET /large HTTP/1.1\r\n" HOST "\r\n"),
        SLICE("GET /large HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n")};
    const unsigned checks_max =
        (CONN_STALLED_MS + LARGE / RESPONSE_BYTES_PER_S_MIN * 1000) / CHECK_MS;

    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        uint64_t begun_ns = uv_hrtime();
        unsigned checks = 0;
        struct client *client = client_open_slow(server);
        client_send(client, requests[i]);
        UNTIL(server, counters(server)->queued_bytes > 0);
        for (; checks < checks_max + 3 && counters(server)->connections > 0; checks++) {
            size_t before = client->got.len;
            UNTIL(server, client_read(client) || client->got.len >= before + 3 * SLOW_SIZE);
            conn_server_skip(server->conns, CHECK_MS);
            turns(server, 1);
        }
        assert_int_equal(counters(server)->connections, 0);
        assert_true(client->got.len < LARGE);
        if (was_quick(begun_ns, CHECK_MS)) assert_true(checks >= checks_max - 1);
        client_close(client);
    }
}

/* Three large answers and their headers fit into the limit. */
static void with_too_many_slow_readers_the_slowest_is_closed(void **state)
{
    struct test_server *server = *state;
    struct client *clients[5];
    struct client *assets[5];

    test_server_limit(server, &(struct conn_limits){.responses_max = 4 * LARGE});
    for (size_t i = 0; i < 5; i++) {
        /* Assets do not count, because all answers share their bytes. */
        assets[i] = client_open_slow(server);
        client_get(assets[i], "/asset");
        UNTIL(server, counters(server)->http_requests == i + 1);
    }
    for (size_t i = 0; i < 5; i++) {
        clients[i] = client_open_slow(server);
        client_get(clients[i], "/large");
        UNTIL(server, counters(server)->http_requests == 5 + i + 1);
        turns(server, 2);
    }
    struct client *quick = client_open(server);
    client_get(quick, "/large");
    UNTIL(server, client_read(quick) || quick->got.len > LARGE);
    assert_false(quick->is_over);

    /* The first two are closed, and the last two get everything. The third may be closed, because
     * the quick client's answer may have waited for a moment. */
    for (size_t i = 0; i < 5; i++) {
        UNTIL(server, client_read(clients[i]) || clients[i]->got.len > LARGE);
        if (i < 2) assert_true(clients[i]->is_over && clients[i]->got.len < LARGE);
        if (i > 2) assert_false(clients[i]->is_over);
    }
    for (size_t i = 0; i < 5; i++) {
        UNTIL(server, client_read(assets[i]) || assets[i]->got.len > LARGE);
        assert_false(assets[i]->is_over);
        client_close(assets[i]);
        client_close(clients[i]);
    }
}

static void requests_and_answers_have_deadlines(void **state)
{
    struct test_server *server = *state;
    static const struct {
        struct slice text;
        uint64_t ms;
        const char *status; /* NULL: closed without an answer */
    } table[] = {
        {SLICE(""), HTTP_HEAD_DEADLINE_MS, NULL},
        {SLICE("GET / HT"), HTTP_HEAD_DEADLINE_MS, " 408 "},
        {SLICE("POST / HTTP/1.1\r\n" HOST "Content-Length: 9\r\n\r\nab"), HTTP_HEAD_DEADLINE_MS,
         " 408 "},
        {SLICE("GET / HTTP/1.1\r\n" HOST "\r\n"), HTTP_IDLE_MS, NULL},
        {SLICE("GET /later HTTP/1.1\r\n" HOST "\r\n"), HTTP_RESPONSE_MAX_MS, " 504 "},
    };

    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        uint64_t begun_ns = uv_hrtime();
        struct client *client = client_open(server);
        client_send(client, table[i].text);
        turns(server, 10);
        conn_server_skip(server->conns, table[i].ms - 1000);
        turns(server, 10);
        (void)client_read(client);
        if (was_quick(begun_ns, 1000)) assert_false(client->is_over);
        conn_server_skip(server->conns, 1000);
        UNTIL(server, client_read(client));
        if (table[i].status != NULL) assert_true(has(&client->got, table[i].status));
        client_close(client);
        UNTIL(server, counters(server)->connections == 0);
    }
    assert_int_equal(server->closed_count, 1); /* for /later, which was not answered */
    assert_null(server->waiting);
}

/* Answers are written at the end of a turn of the loop, but deadlines are checked during it. */
static void a_deadline_does_not_end_a_queued_answer(void **state)
{
    struct test_server *server = *state;
    conn_server_skip(server->conns, 2 * HTTP_IDLE_MS);
    struct client *client = client_open(server);
    client_get(client, "/later");
    UNTIL(server, server->waiting != NULL);
    http_respond_text(server->waiting, 200, slice_of("in time"));
    conn_server_skip(server->conns, HTTP_HEAD_DEADLINE_MS);
    client_expect(client, "in time");
    assert_false(client->is_over);
}

static void a_connection_becomes_idle_after_its_answer(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open_slow(server);
    client_get(client, "/large");
    UNTIL(server, counters(server)->queued_bytes > 0);
    for (unsigned ms = 0; ms <= HTTP_IDLE_MS; ms += CHECK_MS) {
        size_t before = client->got.len;
        UNTIL(server, client_read(client) || client->got.len >= before + 3 * SLOW_SIZE);
        conn_server_skip(server->conns, CHECK_MS);
    }
    UNTIL(server, client_read(client) || client->got.len > LARGE);
    UNTIL(server, counters(server)->queued_bytes == 0);
    conn_server_skip(server->conns, CHECK_MS);
    client_get(client, "/tea");
    client_expect(client, "/tea\n");
    assert_false(client->is_over);
}

static void a_late_answer_is_ignored(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_open(server);
    client_get(client, "/later");
    UNTIL(server, server->waiting != NULL);
    conn_server_skip(server->conns, HTTP_RESPONSE_MAX_MS);
    assert_non_null(server->waiting); /* on_closed comes later */
    http_respond_text(server->waiting, 200, slice_of("late"));
    UNTIL(server, client_read(client));
    assert_true(has(&client->got, " 504 "));
    assert_false(has(&client->got, "late"));
}

/* The owner may still do it, so the answer must not say that nothing was done. */
static void a_change_that_is_not_answered_in_time_is_reported_as_unknown(void **state)
{
    struct test_server *server = *state;
    static const struct {
        struct slice text;
        const char *type, *body;
    } table[] = {
        {SLICE("POST /later HTTP/1.1\r\n" HOST "Accept: */*\r\nContent-Length: 1\r\n\r\nx"),
         "\r\nContent-Type: application/json\r\n",
         "\r\n\r\n{\"error\":\"unknown\",\"message\":\"The server"},
        {SLICE("POST /later HTTP/1.1\r\n" HOST
               "Accept: text/html, */*;q=0.8\r\nContent-Length: 1\r\n\r\nx"),
         "\r\nContent-Type: text/plain; charset=utf-8\r\n", "\r\n\r\nThe server did not answer"},
        {SLICE("DELETE /later HTTP/1.1\r\n" HOST "\r\n"), "\r\nContent-Type: application/json\r\n",
         "\"unknown\""},
    };

    for (unsigned i = 0; i < sizeof table / sizeof *table; i++) {
        struct client *client = client_open(server);
        client_send(client, table[i].text);
        UNTIL(server, server->waiting != NULL);
        conn_server_skip(server->conns, HTTP_RESPONSE_MAX_MS);
        UNTIL(server, client_read(client));
        assert_true(has(&client->got, "HTTP/1.1 504 Gateway Timeout\r\n"));
        assert_false(has(&client->got, "Retry-After"));
        assert_true(has(&client->got, table[i].type));
        assert_true(has(&client->got, table[i].body));
        client_close(client);
        UNTIL(server, server->closed_count == i + 1);
        assert_int_equal(server->last_end, CONN_END_IDLE);
    }
}

static void a_page_that_does_not_read_is_closed_with_4000(void **state)
{
    struct test_server *server = *state;
    struct buf text;

    struct client *client = client_open_small(server);
    client_send(client, slice_of(UPGRADE));
    UNTIL(server, server->browsers_count == 1);
    buf_init(&text, 10000);
    memset(buf_extend(&text, 10000), 'x', 10000);
    struct shared *frame = ws_text_frame(buf_slice(&text));
    for (int i = 0; i < 2000 && counters(server)->queued_bytes < CONN_OUT_MAX; i++) {
        conn_send(server->browsers[0], frame);
        turns(server, 1);
    }
    assert_true(counters(server)->queued_bytes < CONN_OUT_MAX + frame->len);
    conn_send(server->browsers[0], frame);
    assert_int_equal(server->closed_count, 0);
    /* Frames not yet started are dropped at once. */
    assert_true(counters(server)->queued_bytes <= frame->len + 4);

    /* When it reads again, it gets whole frames, and the close frame at the end. */
    UNTIL(server, client_read(client) ||
                      (client->got.len > 4 &&
                       memcmp(client->got.at + client->got.len - 4, "\x88\x02\x0f\xa0", 4) == 0));
    const char *head = memmem(client->got.at, client->got.len, "\r\n\r\n", 4);
    assert_non_null(head);
    size_t len = client->got.len - (size_t)(head + 4 - client->got.at);
    assert_int_equal(len % frame->len, 4);
    client_send(client, slice_of("\x88\x82\0\0\0\0\x0f\xa0"));
    UNTIL(server, server->closed_count == 1);
    assert_int_equal(server->last_end, CONN_END_SLOW);
    assert_int_equal(counters(server)->queued_bytes, 0);
    assert_int_equal(atomic_load(&frame->references), 1);
    shared_unref(frame);
    buf_close(&text);
}

static void a_page_that_stalls_is_closed(void **state)
{
    struct test_server *server = *state;
    struct buf text;

    struct client *client = client_open_small(server);
    client_send(client, slice_of(UPGRADE));
    UNTIL(server, server->browsers_count == 1);
    conn_joined(server->browsers[0]);
    buf_init(&text, 10000);
    memset(buf_extend(&text, 10000), 'x', 10000);
    struct shared *frame = ws_text_frame(buf_slice(&text));
    while (counters(server)->queued_bytes < 20000) {
        conn_send(server->browsers[0], frame);
        turns(server, 1);
    }
    for (int i = 0; i < 8 && server->closed_count == 0; i++) {
        conn_server_skip(server->conns, CHECK_MS);
        turns(server, 1);
    }
    assert_int_equal(server->closed_count, 1);
    assert_int_equal(server->last_end, CONN_END_SLOW);
    shared_unref(frame);
    buf_close(&text);
}

static void joins_and_silence_have_deadlines(void **state)
{
    struct test_server *server = *state;
    struct client *client = client_upgrade(server);
    conn_server_skip(server->conns, WS_JOIN_DEADLINE_MS);
    UNTIL(server, client_read(client) || client->got.len > 0);
    assert_true(slice_equal(buf_slice(&client->got), slice_of("\x88\x02\x03\xe9"))); /* 1001 */
    client_close(client);
    UNTIL(server, server->closed_count == 1);
    assert_int_equal(server->last_end, CONN_END_IDLE);

    client = client_upgrade(server);
    client_say(client, "join");
    UNTIL(server, has(&server->received, "join|"));
    conn_server_skip(server->conns, WS_PING_EVERY_MS);
    UNTIL(server, client_read(client) || client->got.len > 0);
    assert_true(slice_equal(buf_slice(&client->got), slice_of("\x89\x03tea")));
    client_send(client, slice_of("\x8a\x80\0\0\0\0"));
    turns(server, 5);
    buf_reset(&client->got);
    for (int i = 0; i < 3; i++) {
        conn_server_skip(server->conns, WS_PING_EVERY_MS);
        turns(server, 5);
    }
    client_expect(client, "\x88\x02\x03\xe9");
    assert_true(slice_starts(buf_slice(&client->got), slice_of("\x89\x03tea\x89\x03tea")));
    client_close(client);
    UNTIL(server, server->closed_count == 2);
    assert_int_equal(server->last_end, CONN_END_IDLE);
}

/* The lifetime is longer than one turn of the wheel, and the client only answers pings. */
static void a_page_is_closed_at_the_end_of_its_lifetime(void **state)
{
    enum { PINGS = 20 };
    struct test_server *server = *state;
    struct client *client = client_upgrade(server);
    struct conn *conn = server->browsers[0];
    conn_joined(conn);
    conn_set_lifetime(conn, PINGS * WS_PING_EVERY_MS);
    for (int i = 0; i < PINGS; i++) {
        uint64_t received = counters(server)->received_bytes;
        client_send(client, slice_of("\x8a\x80\0\0\0\0"));
        UNTIL(server, counters(server)->received_bytes > received);
        assert_int_equal(conn->state, CONN_WEBSOCKET);
        conn_server_skip(server->conns, WS_PING_EVERY_MS);
    }
    assert_int_equal(conn->state, CONN_DRAINING);
    send_text(conn, "too late");
    client_expect(client, "\x88\x02\x03\xf4"); /* 1012 */
    assert_false(has(&client->got, "too late"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SERVER_TEST(a_large_answer_is_sent_as_fast_as_the_client_reads),
        SERVER_TEST(a_client_that_does_not_read_its_answer_is_closed),
        SERVER_TEST(a_client_that_reads_its_answer_too_slowly_is_closed),
        SERVER_TEST(with_too_many_slow_readers_the_slowest_is_closed),
        SERVER_TEST(requests_and_answers_have_deadlines),
        SERVER_TEST(a_deadline_does_not_end_a_queued_answer),
        SERVER_TEST(a_connection_becomes_idle_after_its_answer),
        SERVER_TEST(a_late_answer_is_ignored),
        SERVER_TEST(a_change_that_is_not_answered_in_time_is_reported_as_unknown),
        SERVER_PROMISE("P8", a_page_that_does_not_read_is_closed_with_4000),
        SERVER_PROMISE("P8", a_page_that_stalls_is_closed),
        SERVER_TEST(joins_and_silence_have_deadlines),
        SERVER_TEST(a_page_is_closed_at_the_end_of_its_lifetime),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
