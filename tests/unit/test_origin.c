#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <uv.h>

#include "auth/origin.h"

static bool is_of(const char *origin, const char *url)
{
    return origin_is_of(slice_from(origin), slice_from(url));
}

static void an_origin_is_scheme_host_and_port(void **state)
{
    (void)state;
    assert_true(is_of("https://tea.example", "https://tea.example/lobby"));
    assert_true(is_of("https://TEA.example:443", "https://tea.example"));
    assert_true(is_of("http://localhost:4000", "http://127.0.0.1:4000"));
    assert_true(is_of("http://[::1]:4000", "http://127.0.0.1:4000"));
    assert_false(is_of("http://tea.example", "https://tea.example"));
    assert_false(is_of("https://tea.example:444", "https://tea.example"));
    assert_false(is_of("https://tea.example.evil", "https://tea.example"));
    assert_false(is_of("null", "https://tea.example"));
    assert_false(is_of("", ""));
}

static struct origins *own(void)
{
    static struct origins origins;
    origins = (struct origins){.public_url = "https://tea.example",
                               .allowed = "https://cups.example:8443 http://[2001:db8::7]:4000",
                               .address = "tea-1.office.example:7000",
                               .machine = "Tea-1.lan",
                               .domains = "floor-2.example corp.example "};
    return &origins;
}

/* A request with these headers, over HTTP. */
static bool allows(const struct origins *origins, const char *origin, const char *host)
{
    return origins_allow(
        origins, &(struct origin_request){.origin = slice_from(origin), .host = slice_from(host)});
}

static void members_are_remembered_until_many_others_follow(void **state)
{
    struct origins *origins = own();
    char url[64];
    (void)state;
    assert_false(allows(origins, "http://tea-1.example:4000", ""));
    for (int again = 0; again < 2 * ORIGINS_MAX; again++) {
        origins_keep(origins, "http://tea-1.example:4000", "127.0.0.1:7000");
        origins_keep(origins, "", "");
    }
    assert_true(allows(origins, "http://tea-1.example:4000", ""));
    assert_false(allows(origins, "http://tea-2.example:4000", ""));
    assert_false(allows(origins, "", ""));
    assert_int_equal(origins->count, 1);

    for (int i = 2; i <= ORIGINS_MAX; i++) {
        snprintf(url, sizeof url, "http://tea-%d.example:4000", i);
        origins_keep(origins, url, "");
    }
    assert_true(allows(origins, "http://tea-1.example:4000", ""));
    origins_keep(origins, "http://one-more.example:4000", "");
    assert_false(allows(origins, "http://tea-1.example:4000", ""));
    assert_true(allows(origins, "http://tea-2.example:4000", ""));
    assert_true(allows(origins, "http://one-more.example:4000", ""));
}

static void a_member_that_was_never_heard_has_our_port(void **state)
{
    struct origins *origins = own();
    (void)state;
    origins->public_url = "http://10.0.0.11:4000";
    origins_keep(origins, "", "10.0.0.12:7000");
    assert_true(allows(origins, "http://10.0.0.12:4000", ""));
    assert_false(allows(origins, "http://10.0.0.12:4001", ""));
    assert_false(allows(origins, "http://10.0.0.13:4000", ""));
}

static bool is_address(const char *host, const char *name)
{
    struct sockaddr_storage address;
    if (uv_ip4_addr(name, 4000, (struct sockaddr_in *)&address) != 0)
        assert_int_equal(uv_ip6_addr(name, 4000, (struct sockaddr_in6 *)&address), 0);
    return origin_host_is_address(slice_from(host), (const struct sockaddr *)&address);
}

static void a_page_was_opened_by_the_address_of_this_node(void **state)
{
    (void)state;
    assert_true(is_address("10.0.0.11:4000", "10.0.0.11"));
    assert_true(is_address("10.0.0.11", "::ffff:10.0.0.11"));
    assert_true(is_address("[2001:db8::11]:4000", "2001:db8::11"));
    assert_false(is_address("203.0.113.9:4000", "10.0.0.11")); /* anybody may claim this */
    assert_false(is_address("tea-1:4000", "10.0.0.11"));
    assert_false(is_address("127.0.0.1:4000", "127.0.0.1")); /* then members have no other URLs */
    assert_false(is_address("", "10.0.0.11"));
}

static void a_member_has_a_url_by_address(void **state)
{
    char url[URL_MAX + 1], long_name[URL_MAX + 1];
    (void)state;
    assert_true(origin_by_address(url, "http://tea-1:4000", "10.0.0.11:7000"));
    assert_string_equal(url, "http://10.0.0.11:4000");
    assert_true(origin_by_address(url, "http://tea-1", "[2001:db8::11]:7000"));
    assert_string_equal(url, "http://[2001:db8::11]:80");
    assert_false(origin_by_address(url, "https://tea-1:4000", "10.0.0.11:7000"));
    assert_false(origin_by_address(url, "http://tea-1:4000", "127.0.0.1:7000"));
    assert_false(origin_by_address(url, "http://tea-1:4000", ""));
    assert_false(origin_by_address(url, "", "10.0.0.11:7000"));
    memset(long_name, 'x', URL_MAX);
    long_name[URL_MAX] = '\0';
    assert_false(origin_by_address(url, "http://tea-1:4000", long_name));
}

static void a_local_member_has_a_url_under_the_name_of_the_page(void **state)
{
    char url[URL_MAX + 1];
    const char *name = origin_local_name(slice_of("localhost:4002"));
    (void)state;
    assert_true(origin_by_local_name(url, "http://127.0.0.1:4001", name));
    assert_string_equal(url, "http://localhost:4001");
    assert_true(origin_by_local_name(url, "http://localhost", "127.0.0.1"));
    assert_string_equal(url, "http://127.0.0.1");
    assert_false(origin_by_local_name(url, "https://127.0.0.1:4001", name));
    assert_false(origin_by_local_name(url, "http://127.0.0.10:4001", name));
    assert_false(origin_by_local_name(url, "", name));
    assert_false(origin_by_local_name(url, "http://127.0.0.1:4001", NULL));
    assert_null(origin_local_name(slice_of("localhost.example:4002")));
}

/* Strangers cannot decide what these names resolve to. */
static void names_of_this_node(void **state)
{
    static const char *const ours[] = {"127.0.0.1:4000",     "192.0.2.9",
                                       "[::1]:4000",         "[2001:db8::9]",
                                       "localhost:4000",     "tea-1",
                                       "intranet:80",        "tea-1.lan:4000",
                                       "TEA-1.LAN",          "tea-1.local:4000",
                                       "tea-1.lan.:4000",    "tea.example",
                                       "tea.example:9999",   "cups.example",
                                       "tea-2.example:4000", "tea-1.floor-2.example:4000",
                                       "TEA-1.corp.example", "tea-1.office.example:4000"};
    static const char *const strangers[] = {"evil.example",
                                            "evil.example:4000",
                                            "tea-1.evil.example",
                                            "tea-2.floor-2.example",
                                            "tea-1.example",
                                            "floor-2.example",
                                            "tea-2.office.example",
                                            "tea-1.lan.evil.example",
                                            "tea-1.locals",
                                            "xtea.example",
                                            "tea.example.evil.example",
                                            "192.0.2.9.evil.example",
                                            "192.0.2",
                                            "192.0.2.999",
                                            "0x7f.0.0.1",
                                            "[evil.example]",
                                            "[evil.example",
                                            "[::1",
                                            "[]",
                                            "[::1]evil.example",
                                            "",
                                            ":4000",
                                            "."};
    struct origins *origins = own();
    (void)state;
    origins_keep(origins, "http://tea-2.example:4000", "10.0.0.12:7000");
    for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
        if (!origins_have_host(origins, slice_from(ours[i]))) fail_msg("%s is ours", ours[i]);
    for (size_t i = 0; i < sizeof strangers / sizeof *strangers; i++)
        if (origins_have_host(origins, slice_from(strangers[i])))
            fail_msg("%s is a stranger's", strangers[i]);
}

/* "Name: value" lines, as clients send them. */
static bool accepts(const char *host, const char *const lines[4])
{
    struct http_header headers[4];
    struct http_request request = {.host = slice_from(host), .headers = headers};
    for (; request.headers_count < 4 && lines[request.headers_count] != NULL;
         request.headers_count++) {
        struct slice value = slice_from(lines[request.headers_count]);
        struct slice name = slice_cut(&value, ':');
        headers[request.headers_count] = (struct http_header){name, slice_trim(value)};
    }
    return origins_accept(own(), &request);
}

static void only_browsers_must_use_a_name_of_this_node(void **state)
{
    static const char *const browsers[][4] = {
        {"User-Agent: Mozilla/5.0 (X11; rv:140.0) Gecko/20100101", "Accept-Language: en"},
        {"User-Agent: curl/8", "Accept-Language: "}, /* a script in Firefox can send these */
        {"User-Agent: Mozilla/5.0 AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140", "Accept: "},
        {"accept-language: en", "Sec-Fetch-Mode: cors", "Sec-Fetch-Site: same-origin"}};
    static const char *const bots[][4] = {
        {"User-Agent: curl/8.5.0", "Accept: */*"},
        {"User-Agent: python-requests/2.32", "Accept-Encoding: gzip, deflate"},
        {"User-Agent: Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1"},
        {"Accept-Language: *", "Sec-Fetch-Mode: cors", "User-Agent: node"},
        {NULL}};
    (void)state;
    for (size_t i = 0; i < sizeof browsers / sizeof *browsers; i++) {
        assert_false(accepts("evil.example:4000", browsers[i]));
        assert_true(accepts("tea.example:4000", browsers[i]));
        assert_true(accepts("192.0.2.9", browsers[i]));
    }
    for (size_t i = 0; i < sizeof bots / sizeof *bots; i++)
        assert_true(accepts("tea.another.example:4000", bots[i]));
    assert_true(accepts("", browsers[0])); /* HTTP/1.0 */
}

static void a_page_may_use_the_node_that_it_came_from(void **state)
{
    struct origins *origins = own();
    (void)state;
    assert_true(allows(origins, "http://192.0.2.9:4000", "192.0.2.9:4000"));
    assert_true(allows(origins, "http://[2001:db8::9]:4000", "[2001:db8::9]:4000"));
    assert_true(allows(origins, "http://tea-1:4000", "tea-1:4000"));
    assert_true(allows(origins, "http://tea-1.lan", "tea-1.lan"));
    assert_true(allows(origins, "http://tea-1.lan", "tea-1.lan:80"));

    assert_false(allows(origins, "http://192.0.2.9:4000", "192.0.2.9:4001"));
    assert_false(allows(origins, "http://192.0.2.8:4000", "192.0.2.9:4000"));
    assert_false(allows(origins, "https://tea-1.lan", "tea-1.lan"));
    assert_false(allows(origins, "null", "null"));
    assert_false(allows(origins, "http://", ""));
    /* With DNS rebinding both headers agree, although the page belongs to a stranger. */
    assert_false(allows(origins, "http://evil.example:4000", "evil.example:4000"));

    struct origin_request request = {
        .origin = slice_of("https://tea-1.lan"), .host = slice_of("tea-1.lan"), .is_tls = true};
    assert_true(origins_allow(origins, &request));
    request.origin = slice_of("http://tea-1.lan");
    assert_false(origins_allow(origins, &request));
}

static void a_page_may_move_to_another_member(void **state)
{
    struct origins *origins = own();
    (void)state;
    origins_keep(origins, "http://tea-1.lan:4000", "10.0.0.11:7000");
    assert_true(allows(origins, "http://tea-1.lan:4000", "tea-2.lan:4000"));
    assert_true(allows(origins, "http://tea-1:4000", "tea-2.lan:4000"));
    assert_true(allows(origins, "http://10.0.0.11:4000", "10.0.0.12:4000"));
    assert_false(allows(origins, "http://tea-1:80", "tea-2.lan:4000"));
    assert_false(allows(origins, "http://tea:4000", "tea-2.lan:4000"));
    assert_false(allows(origins, "http://10:4000", "tea-2.lan:4000"));
    assert_false(allows(origins, "http://10.0.0.11:7000", "10.0.0.12:4000"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_origin_is_scheme_host_and_port),
        cmocka_unit_test(members_are_remembered_until_many_others_follow),
        cmocka_unit_test(a_member_that_was_never_heard_has_our_port),
        cmocka_unit_test(a_page_was_opened_by_the_address_of_this_node),
        cmocka_unit_test(a_member_has_a_url_by_address),
        cmocka_unit_test(a_local_member_has_a_url_under_the_name_of_the_page),
        cmocka_unit_test(names_of_this_node),
        cmocka_unit_test(only_browsers_must_use_a_name_of_this_node),
        cmocka_unit_test(a_page_may_use_the_node_that_it_came_from),
        cmocka_unit_test(a_page_may_move_to_another_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
