/* Dialing a node by a name that is looked up slowly, or has several addresses. */
#include <netinet/in.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>
#include <uv.h>

#include "base/limits.h"
#include "cluster/net/transport.h"
#include "slow_names.h"

static uv_loop_t loop;
static struct transport *here, *there;
static unsigned closed;

/* ---- two nodes ---- */

static bool may_link(void *owner, enum link_kind kind, uint64_t id)
{
    (void)owner;
    (void)kind;
    (void)id;
    return true;
}

static void on_link(void *owner, enum link_kind kind, uint64_t id, const char *self,
                    struct link *link)
{
    (void)owner;
    (void)kind;
    (void)id;
    (void)self;
    link_close(link);
}

static struct transport *open_at(const char *listen, uint64_t id)
{
    struct transport *transport;
    struct errmsg errmsg;
    struct transport_options options = {.loop = &loop,
                                        .listen = listen,
                                        .self = "tea=127.0.0.1:1",
                                        .id = id,
                                        .cluster = {7},
                                        .secret = slice_of("a shared secret of thirty-two bytes"),
                                        .may_link = may_link,
                                        .on_link = on_link};
    assert_int_equal(transport_open(&transport, &options, &errmsg), 0);
    return transport;
}

static struct transport *open_one(uint64_t id)
{
    return open_at("127.0.0.1:0", id);
}

static void on_closed(void *owner)
{
    (void)owner;
    closed++;
}

static int setup(void **state)
{
    (void)state;
    signal(SIGPIPE, SIG_IGN);
    assert_int_equal(uv_loop_init(&loop), 0);
    here = open_one(1);
    there = open_one(2);
    closed = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    transport_close(here, on_closed, NULL);
    transport_close(there, on_closed, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(closed, 2);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

static struct dial dial;
static bool is_over;
static int result;

static void on_dialed(struct dial *dialed, struct link *link, int status)
{
    (void)dialed;
    is_over = true;
    result = status;
    if (link != NULL) link_close(link);
}

static void begin(void)
{
    is_over = false;
    dial = (struct dial){.on_dialed = on_dialed};
    transport_dial(here, &dial, LINK_RPC, 2, "tea-2.test:7000");
}

static int outcome(void)
{
    begin();
    while (!is_over)
        uv_run(&loop, UV_RUN_ONCE);
    return result;
}

/* ---- tests ---- */

/* As when the first name server is dead. */
static void a_lookup_may_take_longer_than_a_handshake(void **state)
{
    (void)state;
    slow_names = (struct slow_names){
        .takes_ms = 3 * LINK_DEADLINE_MS / 2, .ports = {transport_port(there)}, .count = 1};
    assert_int_equal(outcome(), 0);
}

/* Nobody accepts its connections. The first one fills the queue and gets no answer; the SYNs of all
 * later ones are dropped. */
static int listen_in_vain(int *port)
{
    struct sockaddr_in address;
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 0), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    *port = ntohs(address.sin_port);
    return fd;
}

static void the_next_address_is_tried_after_a_silent_one(void **state)
{
    (void)state;
    int port, silent = listen_in_vain(&port);
    slow_names = (struct slow_names){.ports = {port, port, transport_port(there)}, .count = 3};
    assert_int_equal(outcome(), 0);
    slow_names.count = 2;
    assert_int_equal(outcome(), UV_ETIMEDOUT);
    close(silent);
}

static void on_late(uv_timer_t *timer)
{
    uv_close((uv_handle_t *)timer, NULL);
}

static void a_dial_can_be_hung_up_at_the_second_address(void **state)
{
    (void)state;
    static uv_timer_t late;
    int port, silent = listen_in_vain(&port);
    slow_names = (struct slow_names){.ports = {port, port, port}, .count = 3};
    begin();
    uv_timer_init(&loop, &late);
    uv_timer_start(&late, on_late, 3 * LINK_DEADLINE_MS / 2, 0);
    while (!uv_is_closing((uv_handle_t *)&late))
        uv_run(&loop, UV_RUN_ONCE);
    assert_false(is_over);
    transport_hang_up(&dial);
    close(silent);
}

static void a_port_alone_listens_on_all_addresses(void **state)
{
    (void)state;
    struct transport *any = open_at(":0", 2);
    slow_names = (struct slow_names){.ports = {transport_port(any)}, .count = 1};
    assert_int_equal(outcome(), 0);
    transport_close(any, on_closed, NULL);
    while (closed == 0)
        uv_run(&loop, UV_RUN_ONCE);
    closed = 0;
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_lookup_may_take_longer_than_a_handshake),
        TEST(the_next_address_is_tried_after_a_silent_one),
        TEST(a_port_alone_listens_on_all_addresses),
        TEST(a_dial_can_be_hung_up_at_the_second_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
