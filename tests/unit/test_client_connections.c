/* The client's handling of connections. The client runs on a thread, and each test plays the
 * node step by step. */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/client.h"

#define DONE  "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
#define NONCE "HTTP/1.1 401 No\r\nX-Livetea-Nonce: a-nonce\r\nContent-Length: 0\r\n\r\n"

enum { PATIENCE_MS = 30000, LARGE = 6 * 1024 * 1024 };

static const uint8_t key[SHA256_SIZE] = {1, 2, 3};
static const char large[LARGE];

static struct {
    struct client client;
    struct client_request request;
    struct client_response response;
    struct errmsg errmsg;
    pthread_t thread;
    int rv, listener;
    char port[8], heard[4096];
    const char *addresses[2]; /* of tea.test */
} it;

/* ---- the name service ---- */

static sem_t never;

/* libcurl calls this one, too. hangs.test gets no answer. */
__attribute__((visibility("default"))) int getaddrinfo(const char *name, const char *service,
                                                       const struct addrinfo *req,
                                                       struct addrinfo **pai)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (strcmp(name, "hangs.test") == 0) sem_wait(&never);
    if (strcmp(name, "unknown.test") == 0) return EAI_NONAME;
    if (strcmp(name, "tea.test") != 0) return real(name, service, req, pai);
    int rv = real(it.addresses[0], service, req, pai);
    return rv != 0 ? rv : real(it.addresses[1], service, req, &(*pai)->ai_next);
}

/* ---- the node ---- */

/* The first call chooses the port. Returns -1 if this machine lacks the address. */
static int listen_at(const char *ip)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *at;
    assert_int_equal(getaddrinfo(ip, it.port, &hints, &at), 0);
    int fd = socket(at->ai_family, SOCK_STREAM, 0);
    bool is_bound = bind(fd, at->ai_addr, at->ai_addrlen) == 0 && listen(fd, 8) == 0 &&
                    getsockname(fd, at->ai_addr, &at->ai_addrlen) == 0;
    getnameinfo(at->ai_addr, at->ai_addrlen, NULL, 0, it.port, sizeof it.port, NI_NUMERICSERV);
    freeaddrinfo(at);
    if (!is_bound) close(fd);
    return is_bound ? fd : -1;
}

static bool is_readable(int fd, int ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms) == 1;
}

static int take(int listener)
{
    assert_true(is_readable(listener, PATIENCE_MS));
    return accept(listener, NULL, NULL);
}

/* Reads a request's head. It is empty if the client closes the connection first. */
static const char *hear(int fd)
{
    size_t len = 0;
    memset(it.heard, 0, sizeof it.heard);
    while (strstr(it.heard, "\r\n\r\n") == NULL) {
        assert_true(len + 1 < sizeof it.heard && is_readable(fd, PATIENCE_MS));
        if (read(fd, it.heard + len++, 1) <= 0) break;
    }
    return it.heard;
}

static void answer(int fd, const char *expected, const char *response)
{
    if (strstr(hear(fd), expected) == NULL) fail_msg("no '%s' in: %s", expected, it.heard);
    assert_int_equal(write(fd, response, strlen(response)), strlen(response));
}

/* Call it after the client has ended. */
static void assert_no_more_requests(int listener)
{
    while (is_readable(listener, 0)) {
        int fd = take(listener);
        assert_string_equal(hear(fd), "");
        close(fd);
    }
}

/* ---- the client ---- */

static void *ask(void *unused)
{
    it.rv = client_ask(&it.client, &it.request, &it.response, &it.errmsg);
    return unused;
}

static void aim_at(const char *host)
{
    char nodes[64];
    snprintf(nodes, sizeof nodes, "%s:%s", host, it.port);
    assert_int_equal(client_init(&it.client, nodes, &it.errmsg), 0);
}

static void begin(void)
{
    assert_int_equal(pthread_create(&it.thread, NULL, ask, NULL), 0);
}

static int end(void)
{
    assert_int_equal(pthread_join(it.thread, NULL), 0);
    return it.rv;
}

static void assert_error(int rv, const char *words, bool was_sent)
{
    assert_int_equal(end(), rv);
    if (strstr(it.errmsg.text, words) == NULL) fail_msg("%s", it.errmsg.text);
    assert_int_equal(it.response.was_sent, was_sent);
}

static int set_up(void **state)
{
    (void)state;
    memset(&it, 0, sizeof it);
    it.port[0] = '0';
    it.listener = listen_at("127.0.0.1");
    it.request = (struct client_request){
        .method = "POST", .path = slice_of("/change"), .once = true, .deadline_ms = PATIENCE_MS};
    client_response_init(&it.response);
    aim_at("127.0.0.1");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    client_response_close(&it.response);
    close(it.listener);
    return 0;
}

/* ---- holding ---- */

static void a_held_connection_stays_open_until_the_node_closes_it(void **state)
{
    static const char *const accepted[] = {
        "HTTP/1.1 202 Accepted\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}",
        "HTTP/1.1 202 Accepted\r\nContent-Length: 2\r\n\r\n{}"};
    (void)state;
    it.request.hold = true;
    it.request.key = key;
    for (size_t i = 0; i < 2; i++) {
        begin();
        int fd = take(it.listener);
        answer(fd, "GET /api/cluster/backup ", NONCE);
        answer(fd, "POST /change ", accepted[i]);
        assert_int_equal(end(), 0);
        assert_true(it.response.is_held);
        assert_false(is_readable(fd, 0)); /* the client has not even closed its half */
        assert_int_equal(client_wait_end(&it.response, 0), ERR_TIMEOUT);
        close(fd);
        assert_int_equal(client_wait_end(&it.response, PATIENCE_MS), 0);
    }
}

static void a_rejection_is_not_held(void **state)
{
    (void)state;
    it.request.hold = true;
    begin();
    int fd = take(it.listener);
    answer(fd, "POST /change ", "HTTP/1.1 409 No\r\nContent-Length: 0\r\n\r\n");
    assert_int_equal(end(), 0);
    assert_false(it.response.is_held);
    assert_string_equal(hear(fd), "");
    close(fd);
}

/* ---- at most once ---- */

/* Left alone, libcurl repeats such a request on a new connection. */
static void a_request_is_not_repeated_when_a_reused_connection_dies(void **state)
{
    (void)state;
    it.request.key = key;
    it.request.deadline_ms = 5000;
    for (int is_reset = 0; is_reset < 2; is_reset++) {
        begin();
        int fd = take(it.listener);
        answer(fd, "GET /api/cluster/backup ", NONCE);
        answer(fd, "POST /change ", "");
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){is_reset, 0}, sizeof(struct linger));
        close(fd);
        assert_error(ERR_IO, "Connection reset by peer", true);
        assert_no_more_requests(it.listener);
    }
}

static void a_request_counts_as_sent_if_its_node_dies_and_then_refuses(void **state)
{
    (void)state;
    it.request.key = key;
    begin();
    int fd = take(it.listener);
    answer(fd, "GET /api/cluster/backup ", NONCE);
    answer(fd, "POST /change ", "");
    shutdown(it.listener, SHUT_RDWR);
    close(fd);
    assert_error(ERR_IO, "Connection reset by peer", true);
}

static void a_reset_within_a_response_is_reported_as_one(void **state)
{
    (void)state;
    begin();
    int fd = take(it.listener);
    answer(fd, "POST /change ", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf");
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
    close(fd);
    assert_error(ERR_IO, "Connection reset by peer", true);
}

static void a_request_does_not_count_as_sent_if_only_its_nonce_was_asked_for(void **state)
{
    (void)state;
    it.request.key = key;
    begin();
    int fd = take(it.listener);
    answer(fd, "GET /api/cluster/backup ", "");
    close(fd);
    assert_error(ERR_IO, "Connection reset by peer", false);
}

static void a_request_does_not_count_as_sent_without_a_connection(void **state)
{
    (void)state;
    shutdown(it.listener, SHUT_RDWR);
    begin();
    assert_error(ERR_IO, ": Connection refused", false);
    aim_at("unknown.test");
    begin();
    assert_error(ERR_IO, "resolve host: unknown.test", false);
}

static void a_kept_connection_is_reused_and_replaced_if_it_ends_while_idle(void **state)
{
    struct client_kept kept = {0};
    (void)state;
    it.request.kept = &kept;
    for (int connections = 0; connections < 2; connections++) {
        int fd = -1;
        for (int requests = 0; requests < 3; requests++) {
            begin();
            if (fd < 0) fd = take(it.listener);
            answer(fd, "POST /change ", DONE);
            assert_int_equal(end(), 0);
            assert_false(it.response.was_sent);
        }
        close(fd);
    }
    client_kept_close(&kept);
    assert_no_more_requests(it.listener);
}

/* ---- signatures ---- */

/* Answers a request, which must be signed for this host and address. */
static void answer_signed(int fd, const char *host, const char *ip, const char *response)
{
    char expected[128];
    snprintf(expected, sizeof expected, "node=\"http://%s:%s\", address=\"%s:%s\"", host, it.port,
             ip, it.port);
    answer(fd, expected, response);
    assert_int_equal(end(), 0);
    assert_int_equal(it.response.status, 200);
    assert_false(it.response.was_sent);
    close(fd);
}

static void a_signature_names_the_address_that_took_the_connection(void **state)
{
    (void)state;
    it.request.key = key;
    it.addresses[0] = "127.0.0.2"; /* refuses */
    it.addresses[1] = "127.0.0.1";
    aim_at("tea.test");
    begin();
    int fd = take(it.listener);
    answer(fd, "GET /api/cluster/backup ", NONCE);
    answer_signed(fd, "tea.test", "127.0.0.1",
                  "HTTP/1.1 200 OK\r\nX-Livetea-Nonce: next\r\nContent-Length: 0\r\n\r\n");

    /* The client has a nonce from one address, but its next connection ends at the other. */
    int other = listen_at("127.0.0.2");
    begin();
    fd = take(other);
    assert_string_equal(hear(fd), "");
    close(fd);
    fd = take(other);
    answer(fd, "GET /api/cluster/backup ", NONCE);
    answer_signed(fd, "tea.test", "127.0.0.2", DONE);
    assert_no_more_requests(it.listener);
    close(other);
}

static void a_signature_names_an_ipv6_address_without_its_zone(void **state)
{
    static const char *const hosts[] = {"[::1]", "[::1%lo]"};
    int listener = listen_at("::1");
    (void)state;
    if (listener < 0) skip();
    it.request.key = key;
    for (size_t i = 0; i < 2; i++) {
        aim_at(hosts[i]);
        begin();
        int fd = take(listener);
        answer(fd, "\r\nHost: [::1]:", NONCE);
        answer_signed(fd, "[::1]", "[::1]", DONE);
    }
    close(listener);
}

static void a_nonce_cannot_add_a_line_to_the_next_request(void **state)
{
    (void)state;
    it.request.key = key;
    begin();
    int fd = take(it.listener);
    answer(fd, "GET ", "HTTP/1.1 401 No\r\nX-Livetea-Nonce: a\rX: 1\r\nContent-Length: 0\r\n\r\n");
    assert_null(strstr(hear(fd), "X: 1"));
    close(fd);
    end();
}

/* ---- what is sent ---- */

static void a_request_goes_straight_to_the_node_with_its_path_unchanged(void **state)
{
    char proxy[32];
    int other = listen_at("127.0.0.2");
    (void)state;
    snprintf(proxy, sizeof proxy, "http://127.0.0.2:%s", it.port);
    setenv("http_proxy", proxy, 1);
    setenv("no_proxy", "", 1);
    it.request.method = "DELETE";
    it.request.path = slice_of("/a/../b//%2f%C3%a5/.?x=%31&y#z");
    begin();
    int fd = take(it.listener);
    answer(fd, "DELETE /a/../b//%2f%C3%a5/.?x=%31&y#z HTTP/1.1\r\n", DONE);
    assert_int_equal(end(), 0);
    assert_null(strstr(it.heard, "Content-"));
    assert_false(is_readable(other, 0));
    unsetenv("http_proxy");
    close(other);
    close(fd);
}

static void a_node_may_reject_a_large_body_without_reading_it(void **state)
{
    (void)state;
    it.request.method = "PUT";
    it.request.body = slice_make(large, sizeof large);
    it.request.is_binary = true;
    begin();
    int fd = take(it.listener);
    answer(fd, "\r\nContent-Type: application/octet-stream\r\nContent-Length: 6291456\r\n",
           "HTTP/1.1 413 No\r\nConnection: close\r\nContent-Length: 3\r\n\r\nbig");
    assert_int_equal(end(), 0);
    assert_int_equal(it.response.status, 413);
    assert_true(slice_is(buf_slice(&it.response.body), "big"));
    assert_null(strstr(it.heard, "Expect"));
    close(fd);
}

/* ---- limits ---- */

static void a_body_without_a_length_has_a_limit(void **state)
{
    (void)state;
    begin();
    int fd = take(it.listener);
    answer(fd, "POST ", "HTTP/1.1 200 OK\r\n\r\n");
    for (size_t sent = 0; sent <= CLIENT_BODY_MAX; sent += sizeof large)
        send(fd, large, sizeof large, MSG_NOSIGNAL);
    close(fd);
    assert_error(ERR_FORMAT, "too long", true);
}

static void a_deadline_that_has_passed_is_still_a_deadline(void **state)
{
    (void)state;
    it.client.until_ms = 1;
    begin();
    assert_int_equal(end(), ERR_TIMEOUT);
}

static void a_name_service_that_hangs_ends_at_the_deadline(void **state)
{
    (void)state;
    sem_init(&never, 0, 0);
    aim_at("hangs.test");
    it.request.deadline_ms = 500;
    for (int i = 0; i < 2; i++) {
        begin();
        assert_error(ERR_TIMEOUT, "looking up the host name timed out", false);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_held_connection_stays_open_until_the_node_closes_it),
        TEST(a_rejection_is_not_held),
        TEST(a_request_is_not_repeated_when_a_reused_connection_dies),
        TEST(a_request_counts_as_sent_if_its_node_dies_and_then_refuses),
        TEST(a_reset_within_a_response_is_reported_as_one),
        TEST(a_request_does_not_count_as_sent_if_only_its_nonce_was_asked_for),
        TEST(a_request_does_not_count_as_sent_without_a_connection),
        TEST(a_kept_connection_is_reused_and_replaced_if_it_ends_while_idle),
        TEST(a_signature_names_the_address_that_took_the_connection),
        TEST(a_signature_names_an_ipv6_address_without_its_zone),
        TEST(a_nonce_cannot_add_a_line_to_the_next_request),
        TEST(a_request_goes_straight_to_the_node_with_its_path_unchanged),
        TEST(a_node_may_reject_a_large_body_without_reading_it),
        TEST(a_body_without_a_length_has_a_limit),
        TEST(a_deadline_that_has_passed_is_still_a_deadline),
        TEST(a_name_service_that_hangs_ends_at_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
