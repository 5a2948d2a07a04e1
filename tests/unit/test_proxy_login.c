/* Names from a login (http.user_header). The address of the proxy is made up here. */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>
#include <uv.h>

#include "auth/proxy_login.h"
#include "base/mem.h"
#include "base/text.h"

static const char *proxy; /* the IP address at the other end of the connection; NULL = it is gone */

bool __wrap_conn_ends(const struct conn *conn, struct sockaddr_storage *there,
                      struct sockaddr_storage *here);
bool __wrap_conn_ends(const struct conn *conn, struct sockaddr_storage *there,
                      struct sockaddr_storage *here)
{
    (void)conn;
    (void)here;
    if (proxy == NULL) return false;
    if (uv_ip4_addr(proxy, 4000, (struct sockaddr_in *)there) != 0)
        assert_int_equal(uv_ip6_addr(proxy, 4000, (struct sockaddr_in6 *)there), 0);
    return true;
}

static int set_up(void **state)
{
    struct config *config = mem_new(sizeof *config);
    *config = (struct config){.http.user_header = "X-Remote-User", .http.user_recheck_ms = 1000};
    proxy = "127.0.0.1";
    *state = config;
    return 0;
}

static int tear_down(void **state)
{
    mem_free(*state);
    return 0;
}

static enum login read_header(struct session *session, const struct config *config,
                              const char *value)
{
    const struct http_header headers[] = {
        {.name = SLICE("Host"), .value = SLICE("tea.example")},
        {.name = SLICE("x-remote-USER"), .value = slice_from(value)}};
    return login_read(session, config, NULL,
                      &(struct http_request){.headers = headers, .headers_count = 2});
}

static void assert_name(const struct config *config, const char *value, const char *name)
{
    struct session session;
    assert_int_equal(read_header(&session, config, value), LOGIN_KNOWN);
    assert_int_equal(session.principal.name_len, strlen(name));
    assert_memory_equal(session.principal.name, name, strlen(name));
    assert_true(session_is_login(session.id) && session_is_login(session.csrf));
}

static void a_percent_sign_is_a_part_of_the_name(void **state)
{
    assert_name(*state, "%6Bari", "%6Bari");
    assert_name(*state, "100%", "100%");
    assert_name(*state, "K\xc3\xa5re N", "K\xc3\xa5re N");
}

static void a_name_can_be_utf8_or_percent_encoded(void **state)
{
    ((struct config *)*state)->http.user_header_encoded = true;
    assert_name(*state, "kari", "kari");
    assert_name(*state, "K\xc3\xa5re N", "K\xc3\xa5re N");
    assert_name(*state, "K%C3%a5re%20N", "K\xc3\xa5re N");
    assert_name(*state,
                "Ka\xcc\x8a"
                "re",
                "K\xc3\xa5re"); /* a and a combining ring */
    assert_name(*state, "kari%40tea.example", "kari@tea.example");
}

/* Each of these could otherwise look like a different login. */
static void an_invalid_name_is_no_other_name(void **state)
{
    static const char *const values[] = {
        "K\xe5re",          /* Latin-1 */
        "K%E5re",           /* the same, encoded */
        "kari%",            /* an incomplete escape */
        "kari%00",          /* a control character */
        "kari\xe2\x80\x8b", /* an invisible character, which names do not keep */
        "kari%E2%80%8B",    /* the same, encoded */
        "%20kari",          /* a blank, which names do not keep */
        "%20",              /* nothing else */
        "ola  nordmann",    /* two blanks */
        "12345678901234567890123456789012345678901",
    };
    struct session session;
    ((struct config *)*state)->http.user_header_encoded = true;
    for (size_t i = 0; i < sizeof values / sizeof *values; i++)
        if (read_header(&session, *state, values[i]) != LOGIN_INVALID) fail_msg("%s", values[i]);

    char *long_value = mem_new(9000);
    memset(long_value, 'a', 8999);
    long_value[8999] = '\0';
    assert_int_equal(read_header(&session, *state, long_value), LOGIN_INVALID);
    mem_free(long_value);
}

static void two_headers_are_invalid_and_an_empty_one_is_no_login(void **state)
{
    const struct http_header twice[] = {{.name = SLICE("X-Remote-User"), .value = SLICE("kari")},
                                        {.name = SLICE("X-Remote-User"), .value = SLICE("kari")}};
    struct session session;
    assert_int_equal(login_read(&session, *state, NULL,
                                &(struct http_request){.headers = twice, .headers_count = 2}),
                     LOGIN_INVALID);
    assert_int_equal(login_read(&session, *state, NULL, &(struct http_request){.headers_count = 0}),
                     LOGIN_NONE);
    assert_int_equal(read_header(&session, *state, ""), LOGIN_NONE);
}

static void only_the_proxy_is_believed(void **state)
{
    struct config *config = *state;
    struct session session;
    static const struct {
        const char *from, *proxies;
        enum login login;
    } table[] = {
        {"127.0.0.1", "", LOGIN_KNOWN},
        {"::1", "", LOGIN_KNOWN},
        {"::ffff:127.0.0.1", "", LOGIN_KNOWN},
        {"192.0.2.1", "", LOGIN_NONE},
        {"192.0.2.1", "192.0.2.1 2001:db8::/32", LOGIN_KNOWN},
        {"2001:db8::7", "192.0.2.1 2001:db8::/32", LOGIN_KNOWN},
        {"192.0.2.2", "192.0.2.1 2001:db8::/32", LOGIN_NONE},
        {"127.0.0.1", "192.0.2.1", LOGIN_NONE},
        {NULL, "", LOGIN_NONE},
    };
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        proxy = table[i].from;
        snprintf(config->http.user_header_from, sizeof config->http.user_header_from, "%s",
                 table[i].proxies);
        if (read_header(&session, config, "kari") != table[i].login) fail_msg("row %zu", i);
        /* An invalid header from elsewhere changes nothing either. */
        if (table[i].login == LOGIN_NONE)
            assert_int_equal(read_header(&session, config, "%"), LOGIN_NONE);
    }
    proxy = "127.0.0.1";
    config->http.user_header_from[0] = config->http.user_header[0] = '\0';
    assert_int_equal(read_header(&session, config, "kari"), LOGIN_NONE);
}

static int check(uint8_t csrf[16], const struct config *config, const char *user)
{
    const struct http_header header = {.name = SLICE("X-Remote-User"), .value = slice_from(user)};
    return login_check_upgrade(csrf, config, NULL,
                               &(struct http_request){.headers = &header, .headers_count = 1});
}

/* A join is accepted only if its session has the csrf id that the upgrade left. */
static void a_page_connects_only_as_its_own_login(void **state)
{
    struct session kari, again;
    uint8_t csrf[16], random[16] = {1, 2, 3};
    session_of_login(&kari, slice_of("kari"));
    session_of_login(&again, slice_of("kari"));
    assert_memory_equal(kari.csrf, again.csrf, sizeof kari.csrf);
    assert_memory_equal(&kari.principal.id, &again.principal.id, sizeof kari.principal.id);
    assert_memory_not_equal(kari.id, again.id, sizeof kari.id);

    memcpy(csrf, kari.csrf, sizeof csrf);
    assert_int_equal(check(csrf, *state, "kari"), 0);
    assert_memory_equal(csrf, kari.csrf, sizeof csrf);
    assert_int_equal(check(csrf, *state, "ola"), 0);
    assert_memory_not_equal(csrf, kari.csrf, sizeof csrf);

    memcpy(csrf, kari.csrf, sizeof csrf);
    assert_int_equal(check(csrf, *state, ""), 403); /* signed out */
    assert_int_equal(check(csrf, *state, "K\xe5re"), 400);

    memcpy(csrf, random, sizeof csrf); /* a page from before the login */
    assert_int_equal(check(csrf, *state, ""), 0);
    assert_memory_equal(csrf, random, sizeof csrf);
    assert_int_equal(check(csrf, *state, "kari"), 0);
    assert_memory_equal(csrf, kari.csrf, sizeof csrf);
}

static void all_connections_through_a_proxy_are_checked_again(void **state)
{
    struct config *config = *state;
    config->http.user_header[0] = '\0';
    assert_int_equal(login_open_ms(config), 0);
    config->http.behind_proxy = true;
    for (int i = 0; i < 100; i++)
        assert_in_range(login_open_ms(config), 751, 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_percent_sign_is_a_part_of_the_name),
        TEST(a_name_can_be_utf8_or_percent_encoded),
        TEST(an_invalid_name_is_no_other_name),
        TEST(two_headers_are_invalid_and_an_empty_one_is_no_login),
        TEST(only_the_proxy_is_believed),
        TEST(a_page_connects_only_as_its_own_login),
        TEST(all_connections_through_a_proxy_are_checked_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
