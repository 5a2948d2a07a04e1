#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/mem.h"
#include "cli/cli.h"
#include "client/client.h"
#include "client/requester.h"
#include "fake_node.h"
#include "scratch.h"

#define OK(type, body) "HTTP/1.1 200 OK\r\nContent-Type: " type "\r\n\r\n" body

/* ---- addresses ---- */

static void nodes_are_separated_by_commas(void **state)
{
    struct client client;
    struct errmsg errmsg;
    (void)state;
    assert_int_equal(
        client_init(&client, "http://10.0.0.1:4001, tea-2 ,http://[::1]:4003/", &errmsg), 0);
    assert_int_equal(client.nodes_count, 3);
    assert_string_equal(client.nodes[0].host, "10.0.0.1");
    assert_string_equal(client.nodes[0].port, "4001");
    assert_string_equal(client.nodes[1].host, "tea-2");
    assert_string_equal(client.nodes[1].port, "4000");
    assert_string_equal(client.nodes[2].host, "::1");
    assert_string_equal(client.nodes[2].port, "4003");
}

static void expect_node(const char *text, const char *host, const char *port, bool is_https)
{
    struct client client;
    struct errmsg errmsg = {{0}};
    if (client_init(&client, text, &errmsg) != 0) fail_msg("%s: %s", text, errmsg.text);
    assert_int_equal(client.nodes_count, 1);
    assert_string_equal(client.nodes[0].host, host);
    assert_string_equal(client.nodes[0].port, port);
    assert_int_equal(client.nodes[0].is_https, is_https);
}

static void a_bare_number_is_a_port_of_this_machine(void **state)
{
    (void)state;
    expect_node("23021", "127.0.0.1", "23021", false);
    expect_node(" 80 ", "127.0.0.1", "80", false);
}

static void an_address_is_a_url_or_a_host_and_a_port(void **state)
{
    (void)state;
    expect_node("http://tea-1.example", "tea-1.example", "80", false);
    expect_node("HTTP://tea_1:4001//", "tea_1", "4001", false);
    expect_node("https://tea.example/", "tea.example", "443", true);
    expect_node("https://[fe80::1%eth0]:8443", "fe80::1%eth0", "8443", true);
    expect_node("tea-2", "tea-2", "4000", false);
    expect_node("http://tea.1:7", "tea.1", "7", false);
    expect_node("tea-2.example.:7", "tea-2.example.", "7", false);
}

/* The first release accepted these, so scripts may rely on them. */
static void extra_commas_and_short_loopback_addresses_are_accepted(void **state)
{
    (void)state;
    expect_node("http://10.0.0.1:4000,", "10.0.0.1", "4000", false);
    expect_node("10.0.0.1:4000,", "10.0.0.1", "4000", false);
    expect_node(", ,tea", "tea", "4000", false);
    expect_node("127.1", "127.1", "4000", false);
    expect_node("http://127.1:4001", "127.1", "4001", false);
}

static void an_invalid_address_is_rejected_with_the_reason(void **state)
{
    static const char *const bad[][2] = {
        {"", "contains no address"},
        {",", "contains no address"},
        {"http://", "needs a host"},
        {":4000", "needs a host"},
        {"a b", "spaces or non-ASCII"},
        {"tea\r\nX:1", "spaces or non-ASCII"},
        {"bl\xc3\xa5", "spaces or non-ASCII"},
        {"0", "needs a port from 1"},
        {"65536", "needs a port from 1"},
        {"tea:0", "needs a port from 1"},
        {"tea:x", "needs a port from 1"},
        {"localhost:", "needs a port after the colon"},
        {"1.2.3:4000", "not a valid IPv4 address"},
        {"http://23021", "not a valid IPv4 address"},
        {"0x0a000001", "not a valid IPv4 address"},
        {"010.0.0.1", "not a valid IPv4 address"},
        {"10.0.0.256", "not a valid IPv4 address"},
        {"1.2.3.4.5", "not a valid IPv4 address"},
        {"tea..example", "not a valid host name"},
        {"tea.example..", "not a valid host name"},
        {"tea!", "not a valid host name"},
        {"::1", "needs brackets"},
        {"[::1", "needs a ']'"},
        {"[tea]:1", "valid IPv6 address in"},
        {"[::1]x", "after the ']'"},
        {"http://a/b", "a path"},
        {"tea:4000/status", "a path"},
        {"http://tea?x", "a path"},
        {"ftp://tea", "must start with http"},
        {"user:secret@tea", "a user name or password"},
        {"http://user:secret@tea", "a user name or password"},
    };
    struct client client;
    struct errmsg errmsg;
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        if (client_init(&client, bad[i][0], &errmsg) != ERR_CONFIG) fail_msg("'%s'", bad[i][0]);
        if (strstr(errmsg.text, bad[i][1]) == NULL) fail_msg("'%s': %s", bad[i][0], errmsg.text);
        assert_null(strstr(errmsg.text, "secret"));
    }
}

/* ---- answers ---- */

static int ask(const char *nodes, struct client *client, struct client_response *response,
               struct errmsg *errmsg)
{
    assert_int_equal(client_init(client, nodes, errmsg), 0);
    return client_ask(client,
                      &(struct client_request){
                          .method = "GET", .path = slice_of("/status"), .deadline_ms = 10000},
                      response, errmsg);
}

/* A node answers with the text and closes the connection. Returns like client_ask. */
static int take(const char *text, struct client_response *response)
{
    struct fake_node node;
    struct client client;
    char nodes[16];
    fake_node_say(&node, (const char *const[]){text, NULL});
    snprintf(nodes, sizeof nodes, "%u", node.port);
    int rv = ask(nodes, &client, response, NULL);
    fake_node_stop(&node);
    return rv;
}

static void an_answer_ends_with_its_length_its_last_chunk_or_the_connection(void **state)
{
    struct client_response response;
    (void)state;
    client_response_init(&response);
    assert_int_equal(take("HTTP/1.1 201 Created\r\ncontent-length: 2\r\n\r\n{}", &response), 0);
    assert_int_equal(response.status, 201);
    assert_true(slice_is(buf_slice(&response.body), "{}"));
    assert_int_equal(take("HTTP/1.1 200 OK\r\n\r\nall of it", &response), 0);
    assert_true(slice_is(buf_slice(&response.body), "all of it"));
    const char *chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                          "4\r\nall \r\n5\r\nof it\r\n0\r\n\r\n";
    assert_int_equal(take(chunked, &response), 0);
    assert_true(slice_is(buf_slice(&response.body), "all of it"));
    const char *twice = "HTTP/1.1 103 Early Hints\r\nLink: </x>\r\n\r\n"
                        "HTTP/1.1 429 Slow\r\nRetry-After: 3\r\nContent-Length: 0\r\n\r\n";
    assert_int_equal(take(twice, &response), 0);
    assert_int_equal(response.status, 429);
    assert_int_equal(response.retry_after_s, 3);
    client_response_close(&response);
}

static void a_truncated_answer_is_an_error(void **state)
{
    const char *const whole[] = {"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nabcd",
                                 "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                                 "4\r\nabcd\r\n0\r\n\r\n"};
    struct client_response response;
    char part[128];
    (void)state;
    client_response_init(&response);
    for (size_t i = 0; i < 2; i++) {
        for (size_t len = 0; len < strlen(whole[i]); len++) {
            snprintf(part, sizeof part, "%.*s", (int)len, whole[i]);
            int rv = take(part, &response);
            /* libcurl 7.88 does not wait for the very last byte after the last chunk. */
            if (rv == 0 && i == 1 && whole[i][len + 1] == '\0') continue;
            if (rv == 0) fail_msg("accepted: %s", part);
            assert_true(response.was_sent);
        }
    }
    client_response_close(&response);
}

static void answers_that_are_not_http_are_rejected(void **state)
{
    const char *const bad[] = {"SSH-2.0-OpenSSH_9.2\r\n\r\n", "HTTP/1.1 20\r\n\r\n",
                               "HTTP/1.1 abc OK\r\n\r\n",
                               "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
                               "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n"};
    static char long_head[20 * 1024];
    struct client_response response;
    (void)state;
    client_response_init(&response);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (take(bad[i], &response) != ERR_FORMAT) fail_msg("%s", bad[i]);
    snprintf(long_head, sizeof long_head, "HTTP/1.1 200 OK\r\nX: %017000d\r\n\r\n", 0);
    assert_int_equal(take(long_head, &response), ERR_FORMAT);
    client_response_close(&response);
}

/* ---- asking ---- */

static void a_node_that_is_away_is_skipped(void **state)
{
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[128];
    (void)state;
    fake_node_say(&node, (const char *const[]){OK("text/plain", "hello"), NULL});
    snprintf(nodes, sizeof nodes, "http://127.0.0.1:%u,http://127.0.0.1:%u", fake_node_gone(),
             node.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_true(slice_is(buf_slice(&response.body), "hello"));
    assert_false(response.was_sent);
    assert_int_equal(client.preferred, 1);
    client_response_close(&response);
    fake_node_stop(&node);
}

static void a_node_that_cannot_answer_now_is_skipped(void **state)
{
    struct fake_node first, second;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[128];
    (void)state;
    const char *const unable[] = {"HTTP/1.1 503 Service Unavailable\r\n\r\nbusy",
                                  "HTTP/1.1 421 Misdirected Request\r\n\r\nnot me"};
    for (size_t i = 0; i < sizeof unable / sizeof *unable; i++) {
        fake_node_say(&first, (const char *const[]){unable[i], NULL});
        fake_node_say(&second, (const char *const[]){OK("text/plain", "fine"), NULL});
        snprintf(nodes, sizeof nodes, "127.0.0.1:%u,127.0.0.1:%u", first.port, second.port);
        client_response_init(&response);
        assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
        if (response.status != 200) fail_msg("the second node was not asked after: %s", unable[i]);
        client_response_close(&response);
        fake_node_stop(&first);
        fake_node_stop(&second);
    }
}

static void a_refusal_counts_if_the_next_node_is_away(void **state)
{
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[128];
    (void)state;
    const char *busy = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 4\r\n\r\nbusy";
    fake_node_say(&node, (const char *const[]){busy, NULL});
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u,127.0.0.1:%u", node.port, fake_node_gone());
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_int_equal(response.status, 503);
    assert_true(slice_is(buf_slice(&response.body), "busy"));
    client_response_close(&response);
    fake_node_stop(&node);
}

static void a_node_that_has_just_started_is_asked_again(void **state)
{
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    const char *starting = "HTTP/1.1 503 No\r\nContent-Type: application/json\r\n\r\n"
                           "{\"error\":\"catching_up\"}";
    fake_node_say(&node, (const char *const[]){starting, OK("text/plain", "fine"), NULL});
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u", node.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_int_equal(response.status, 200);
    client_response_close(&response);
    fake_node_stop(&node);
}

static void a_caller_that_keeps_the_connection_learns_when_it_ends(void **state)
{
    struct client_response response;
    int ends[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    client_response_init(&response);
    response.is_held = true;
    response.held_fd = ends[0];
    assert_int_equal(client_wait_end(&response, 0), ERR_TIMEOUT);
    assert_int_equal(write(ends[1], "more", 4), 4); /* bytes do not mean the end */
    assert_int_equal(client_wait_end(&response, 0), ERR_TIMEOUT);
    close(ends[1]);
    assert_int_equal(client_wait_end(&response, 0), 0);
    client_response_close(&response);
    assert_int_equal(fcntl(ends[0], F_GETFD), -1); /* closed with the answer */
}

static void a_request_that_must_not_be_repeated_goes_to_one_node(void **state)
{
    struct fake_node first, second;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[128];
    struct client_request request = {.method = "POST",
                                     .path = slice_of("/api/cluster/transfer"),
                                     .bearer = "a-token",
                                     .deadline_ms = 10000,
                                     .once = true};
    (void)state;
    client_response_init(&response);

    /* The node died after it got the request, so the result is unknown. */
    fake_node_say(&first, (const char *const[]){"", NULL});
    fake_node_say(&second, (const char *const[]){OK("application/json", "{}"), NULL});
    snprintf(nodes, sizeof nodes, "%u,%u,%u", fake_node_gone(), first.port, second.port);
    assert_int_equal(client_init(&client, nodes, &errmsg), 0);
    assert_int_not_equal(client_ask(&client, &request, &response, &errmsg), 0);
    assert_true(response.was_sent);
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u", second.port);
    assert_int_equal(ask(nodes, &client, &response, &errmsg),
                     0); /* this is the first request it receives */
    fake_node_stop(&first);
    fake_node_stop(&second);
    assert_true(strncmp(second.heard, "GET /status ", 12) == 0);
    assert_non_null(strstr(first.heard, "POST /api/cluster/transfer HTTP/1.1\r\n"));
    assert_non_null(strstr(first.heard, "\r\nAuthorization: Bearer a-token\r\n"));
    assert_non_null(strstr(first.heard, "\r\nContent-Length: 0\r\n"));

    /* The answer says that nothing was done, so the next node gets the request. */
    fake_node_say(&first, (const char *const[]){"HTTP/1.1 503 No\r\n\r\n{}", NULL});
    fake_node_say(&second, (const char *const[]){OK("application/json", "{}"), NULL});
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u,127.0.0.1:%u", first.port, second.port);
    assert_int_equal(client_init(&client, nodes, &errmsg), 0);
    request.method = "DELETE";
    assert_int_equal(client_ask(&client, &request, &response, &errmsg), 0);
    assert_int_equal(response.status, 200);
    fake_node_stop(&first);
    fake_node_stop(&second);
    assert_true(strncmp(second.heard, "DELETE ", 7) == 0);
    client_response_close(&response);
}

static void a_body_can_have_any_bytes(void **state)
{
    static const char bytes[] = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n\0\xff\r\n\r\n";
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    fake_node_start(&node, &(struct fake_answer){bytes, sizeof bytes - 1}, 1);
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u", node.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_int_equal(response.body.len, 6);
    assert_memory_equal(response.body.at, "\0\xff\r\n\r\n", 6);
    client_response_close(&response);
    fake_node_stop(&node);
}

static void redirects_are_not_followed(void **state)
{
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    fake_node_say(&node, (const char *const[]){"HTTP/1.1 302 Found\r\nLocation: /\r\n\r\n", NULL});
    snprintf(nodes, sizeof nodes, "127.0.0.1:%u", node.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_int_equal(response.status, 302);
    assert_string_equal(response.location, "/");
    client_response_close(&response);
    fake_node_stop(&node);
}

static void a_refusal_counts_if_the_next_answer_is_truncated(void **state)
{
    struct fake_node first, second;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    fake_node_say(&first, (const char *const[]){"HTTP/1.1 503 No\r\n\r\nbusy", NULL});
    fake_node_say(&second,
                  (const char *const[]){"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", NULL});
    snprintf(nodes, sizeof nodes, "%u,%u", first.port, second.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), 0);
    assert_int_equal(response.status, 503);
    assert_true(slice_is(buf_slice(&response.body), "busy"));
    assert_true(response.was_sent);
    client_response_close(&response);
    fake_node_stop(&first);
    fake_node_stop(&second);
}

/* ---- time ---- */

/* Waiting for a silent node skips all but the last half second. */
static uint64_t skipped_ms;
static bool node_is_silent;

uint64_t __real_clock_ms(void);
uint64_t __wrap_clock_ms(void);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __real_requester_ask(struct requester *requester, const struct plain_request *request,
                         struct client_response *response, struct errmsg *errmsg);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
int __wrap_requester_ask(struct requester *requester, const struct plain_request *request,
                         struct client_response *response, struct errmsg *errmsg);

uint64_t __wrap_clock_ms(void)
{
    return __real_clock_ms() + skipped_ms;
}

int __wrap_requester_ask(struct requester *requester, const struct plain_request *request,
                         struct client_response *response, struct errmsg *errmsg)
{
    if (node_is_silent) skipped_ms += request->response_ms - clock_ms() - 500;
    node_is_silent = false;
    return __real_requester_ask(requester, request, response, errmsg);
}

static void a_silent_node_leaves_time_for_the_others(void **state)
{
    struct fake_node silent, fine;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    fake_node_say(&silent, (const char *const[]){fake_silence, NULL});
    fake_node_say(&fine, (const char *const[]){OK("text/plain", "fine"), NULL});
    snprintf(nodes, sizeof nodes, "%u,%u", silent.port, fine.port);
    client_response_init(&response);
    assert_int_equal(client_init(&client, nodes, &errmsg), 0);
    skipped_ms = 0;
    client.until_ms = clock_ms() + 60000;
    node_is_silent = true;
    int rv = client_ask(&client,
                        &(struct client_request){
                            .method = "GET", .path = slice_of("/status"), .deadline_ms = 60000},
                        &response, &errmsg);
    assert_int_equal(rv, 0);
    assert_in_range(skipped_ms, 1, 30000);
    assert_true(slice_is(buf_slice(&response.body), "fine"));
    client_response_close(&response);
    fake_node_stop(&silent);
    fake_node_stop(&fine);
}

/* ---- https ---- */

static char scratch[SCRATCH_MAX];

/* Sends a request with a token to https://HOST. Returns the result of client_ask. */
static int ask_proxy(const char *host, const struct fake_certificate *certificate, bool trusts,
                     struct fake_node *proxy, struct client_response *response,
                     struct errmsg *errmsg)
{
    struct client client;
    char nodes[64];
    fake_proxy_say(proxy, (const char *const[]){OK("text/plain", "hello"), NULL}, certificate);
    snprintf(nodes, sizeof nodes, "https://%s:%u", host, proxy->port);
    assert_int_equal(client_init(&client, nodes, errmsg), 0);
    if (trusts) client.ca_file = certificate->file;
    int rv = client_ask(&client,
                        &(struct client_request){.method = "GET",
                                                 .path = slice_of("/status"),
                                                 .bearer = "a-token",
                                                 .deadline_ms = 10000},
                        response, errmsg);
    fake_node_stop(proxy);
    return rv;
}

static void https_reaches_a_node_behind_a_proxy(void **state)
{
    static const char *const hosts[] = {"localhost", "127.0.0.1"};
    char file[SCRATCH_MAX + 16];
    struct fake_node proxy;
    struct client_response response;
    struct errmsg errmsg = {{0}};
    (void)state;
    client_response_init(&response);
    scratch_make(scratch, "client");
    snprintf(file, sizeof file, "%s/ca.pem", scratch);
    for (size_t i = 0; i < 2; i++) {
        struct fake_certificate good = {"DNS:localhost, IP:127.0.0.1", 3600, file, NULL};
        if (ask_proxy(hosts[i], &good, true, &proxy, &response, &errmsg) != 0)
            fail_msg("%s", errmsg.text);
        assert_true(slice_is(buf_slice(&response.body), "hello"));
        assert_non_null(strstr(proxy.heard, "Bearer a-token"));
    }
    client_response_close(&response);
    unlink(file);
    rmdir(scratch);
}

static void nothing_is_sent_to_a_server_with_an_invalid_certificate(void **state)
{
    static const struct {
        const char *host, *names;
        long ends_in_s;
        bool trusts;
        const char *why;
    } cases[] = {
        {"localhost", "DNS:localhost", 3600, false, "does not trust the issuer"},
        {"localhost", "DNS:tea.example", 3600, true, "not valid for localhost"},
        {"127.0.0.1", "DNS:localhost", 3600, true, "not valid for 127.0.0.1"},
        {"localhost", "DNS:localhost", -60, true, "certificate has expired"},
    };
    char file[SCRATCH_MAX + 16];
    struct fake_node proxy;
    struct client_response response;
    struct errmsg errmsg = {{0}};
    (void)state;
    client_response_init(&response);
    scratch_make(scratch, "client");
    snprintf(file, sizeof file, "%s/ca.pem", scratch);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct fake_certificate bad = {cases[i].names, cases[i].ends_in_s, file, NULL};
        assert_int_equal(
            ask_proxy(cases[i].host, &bad, cases[i].trusts, &proxy, &response, &errmsg),
            ERR_DENIED);
        if (strstr(errmsg.text, cases[i].why) == NULL) fail_msg("%s", errmsg.text);
        assert_string_equal(proxy.heard, "");
        assert_false(response.was_sent);
    }
    client_response_close(&response);
    unlink(file);
    rmdir(scratch);
}

static void a_ca_file_adds_to_the_folder_of_certificates(void **state)
{
    char in_folder[SCRATCH_MAX + 16], file[SCRATCH_MAX + 16];
    struct fake_node proxy;
    struct client client;
    struct client_response response;
    struct errmsg errmsg = {{0}};
    const struct client_request request = {
        .method = "GET", .path = slice_of("/status"), .deadline_ms = 10000};
    (void)state;
    client_response_init(&response);
    scratch_make(scratch, "client");
    snprintf(in_folder, sizeof in_folder, "%s/38f0f5c9.0", scratch); /* the hash of its subject */
    snprintf(file, sizeof file, "%s/ca.pem", scratch);
    struct fake_certificate other = {"IP:127.0.0.1", 3600, file, "another"};
    assert_int_equal(ask_proxy("127.0.0.1", &other, true, &proxy, &response, &errmsg), 0);

    char nodes[64];
    fake_proxy_say(&proxy, (const char *const[]){OK("text/plain", "hello"), NULL},
                   &(struct fake_certificate){"IP:127.0.0.1", 3600, in_folder, NULL});
    snprintf(nodes, sizeof nodes, "https://127.0.0.1:%u", proxy.port);
    assert_int_equal(client_init(&client, nodes, &errmsg), 0);
    client.ca_file = file;
    setenv("SSL_CERT_DIR", scratch, 1);
    if (client_ask(&client, &request, &response, &errmsg) != 0) fail_msg("%s", errmsg.text);
    unsetenv("SSL_CERT_DIR");
    fake_node_stop(&proxy);
    client_response_close(&response);
    unlink(in_folder);
    unlink(file);
    rmdir(scratch);
}

static void a_node_itself_has_no_tls(void **state)
{
    struct fake_node node;
    struct client client;
    struct client_response response;
    struct errmsg errmsg;
    char nodes[64];
    (void)state;
    fake_node_say(&node, (const char *const[]){"HTTP/1.1 400 Bad Request\r\n\r\n", NULL});
    snprintf(nodes, sizeof nodes, "https://127.0.0.1:%u", node.port);
    client_response_init(&response);
    assert_int_equal(ask(nodes, &client, &response, &errmsg), ERR_IO);
    if (strstr(errmsg.text, "no TLS on this port") == NULL) fail_msg("%s", errmsg.text);
    client_response_close(&response);
    fake_node_stop(&node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_are_separated_by_commas),
        cmocka_unit_test(a_bare_number_is_a_port_of_this_machine),
        cmocka_unit_test(an_address_is_a_url_or_a_host_and_a_port),
        cmocka_unit_test(extra_commas_and_short_loopback_addresses_are_accepted),
        cmocka_unit_test(an_invalid_address_is_rejected_with_the_reason),
        cmocka_unit_test(an_answer_ends_with_its_length_its_last_chunk_or_the_connection),
        cmocka_unit_test(a_truncated_answer_is_an_error),
        cmocka_unit_test(answers_that_are_not_http_are_rejected),
        cmocka_unit_test(a_node_that_is_away_is_skipped),
        cmocka_unit_test(a_node_that_cannot_answer_now_is_skipped),
        cmocka_unit_test(a_refusal_counts_if_the_next_node_is_away),
        cmocka_unit_test(a_node_that_has_just_started_is_asked_again),
        cmocka_unit_test(a_caller_that_keeps_the_connection_learns_when_it_ends),
        cmocka_unit_test(a_request_that_must_not_be_repeated_goes_to_one_node),
        cmocka_unit_test(a_body_can_have_any_bytes),
        cmocka_unit_test(redirects_are_not_followed),
        cmocka_unit_test(a_refusal_counts_if_the_next_answer_is_truncated),
        cmocka_unit_test(a_silent_node_leaves_time_for_the_others),
        cmocka_unit_test(https_reaches_a_node_behind_a_proxy),
        cmocka_unit_test(nothing_is_sent_to_a_server_with_an_invalid_certificate),
        cmocka_unit_test(a_ca_file_adds_to_the_folder_of_certificates),
        cmocka_unit_test(a_node_itself_has_no_tls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
