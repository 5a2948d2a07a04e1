#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "pages/pages.h"

static struct page_route address;
static struct buf to;

static enum live_find find(const char *path)
{
    buf_close(&to);
    buf_init(&to, 4 * 1024);
    return pages_find(slice_from(path), &address, &to);
}

static void every_path_shows_its_page(void **state)
{
    (void)state;
    assert_int_equal(find("/"), LIVE_FOUND);
    assert_ptr_equal(address.view, home_page.view);
    assert_int_equal(find("/?e=too_fast"), LIVE_FOUND);
    assert_int_equal(address.hint, CHAT_TOO_FAST);
    assert_int_equal(find("/cluster"), LIVE_FOUND);
    assert_ptr_equal(address.view, cluster_page.view);
    assert_int_equal(find("/lobby?a=b&e=no_leader#latest"), LIVE_FOUND);
    assert_ptr_equal(address.view, &room_view);
    assert_true(slice_is(slice_make(address.room, address.room_len), "lobby"));
    assert_int_equal(address.hint, CHAT_NO_LEADER);
    assert_int_equal(find("/lobby?e=unknown"), LIVE_FOUND);
    assert_int_equal(address.hint, HINT_UNKNOWN);
    assert_int_equal(find("/lobby#latest"), LIVE_FOUND);
    assert_int_equal(address.hint, CHAT_ACCEPTED);
    assert_int_equal(find("/lobby?e=nonsense"), LIVE_FOUND);
    assert_int_equal(address.hint, CHAT_ACCEPTED);
    assert_int_equal(find("/r%C3%B8m"), LIVE_FOUND);
    assert_true(slice_is(slice_make(address.room, address.room_len), "r\xc3\xb8m"));
    assert_int_equal(find("/%6Cobby"), LIVE_FOUND);
}

static void a_room_has_one_address(void **state)
{
    (void)state;
    assert_int_equal(find("/lobby/48214"), LIVE_FOUND);
    assert_int_equal(address.number, 48214);
    assert_int_equal(find("/Lobby/48214"), LIVE_ELSEWHERE);
    for (size_t j = 0; j < 4; j++) {
        static const char *const invalid[] = {"/lobby/", "/lobby/x", "/lobby/07", "/api/7"};
        assert_int_equal(find(invalid[j]), LIVE_NOWHERE);
    }
    assert_int_equal(find("/Lobby"), LIVE_ELSEWHERE);
    assert_true(slice_is(buf_slice(&to), "/lobby"));
    assert_int_equal(find("/tea%20and%20biscuits"), LIVE_ELSEWHERE);
    assert_true(slice_is(buf_slice(&to), "/tea-and-biscuits"));
    assert_int_equal(find("/R%C3%98M"), LIVE_ELSEWHERE);
    assert_true(slice_is(buf_slice(&to), "/r%C3%B8m"));
}

static void invalid_rooms_are_not_found(void **state)
{
    (void)state;
    static const char *const paths[] = {
        "",         "lobby",    "/api",         "/assets/app.js", "/live/websocket",
        "/status",  "/API",     "/a/b",         "/lobby/",        "//",
        "/.hidden", "/%zz",     "/%00",         "/%ff",           "/-a",
        "/a%2Fb",   "/session", "/favicon.ico", "/%3Cb%3E",       "/robots.txt",
    };
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        assert_int_equal(find(paths[i]), LIVE_NOWHERE);

    char path[400] = "/";
    memset(path + 1, 'a', 65);
    assert_int_equal(find(path), LIVE_NOWHERE);
    path[65] = '\0';
    assert_int_equal(find(path), LIVE_FOUND);
}

static const char *text_of(struct buf *buf)
{
    buf_add_char(buf, '\0');
    return buf->at;
}

static void the_frame_has_the_data_that_the_client_reads(void **state)
{
    (void)state;
    struct buf out;
    buf_init(&out, 64 * 1024);
    pages_frame(&out,
                &(struct frame){.title = slice_of("#a<b"),
                                .ui_title = slice_of("Tea & Co"),
                                .csrf = slice_of("CSRF"),
                                .session = slice_of("SESSION"),
                                .nodes = slice_of("http://a:1 http://b:2"),
                                .content = slice_of("<p>inside</p>")},
                NULL);
    const char *html = text_of(&out);
    assert_non_null(strstr(html, "<div id=\"lt\" data-phx-main data-phx-session=\"SESSION\" "
                                 "data-phx-static=\"\"><p>inside</p></div>"));
    assert_non_null(strstr(html, "<title data-suffix=\" - Tea &amp; Co\">#a&lt;b - Tea &amp; Co<"));
    assert_non_null(strstr(html, "<meta name=\"csrf-token\" content=\"CSRF\">"));
    assert_non_null(strstr(html, "<meta name=\"nodes\" content=\"http://a:1 http://b:2\">"));
    assert_non_null(strstr(html, "src=\"/assets/phoenix.min.js\""));
    assert_null(strstr(html, "style="));
    buf_close(&out);

    buf_init(&out, 64 * 1024);
    pages_frame(&out, &(struct frame){.title = slice_of("x"), .ui_title = slice_of("Tea")}, NULL);
    html = text_of(&out);
    assert_null(strstr(html, "data-phx-"));
    assert_null(strstr(html, "<script defer"));
    assert_non_null(strstr(html, "<script src=\"/assets/first_keys.js\">"));
    buf_close(&out);
}

static void the_policy_allows_the_nodes_sockets_and_nothing_else(void **state)
{
    (void)state;
    struct buf out;
    buf_init(&out, 4 * 1024);
    pages_csp(&out, slice_of("http://a:1 https://b ftp://c http://x;script-src"), "N", false);
    assert_string_equal(text_of(&out),
                        "default-src 'none'; script-src 'self' http://a:1/assets/ "
                        "https://b/assets/; style-src 'self' 'nonce-N'; "
                        "img-src 'self' data: blob: http://a:1 https://b; "
                        "media-src 'self' blob: http://a:1 https://b; "
                        "connect-src 'self' ws: wss: http: https:; "
                        "manifest-src 'self'; font-src 'none'; base-uri 'none'; form-action 'self' "
                        "http://a:1 https://b; frame-ancestors 'none'");

    /* Addresses that cannot be written in a Content-Security-Policy. */
    buf_reset(&out);
    pages_csp(&out,
              slice_of("http://[::1]:4000 https://tea_1 http://tea..x http://tea.:4 http://b.c"),
              NULL, false);
    assert_non_null(
        strstr(text_of(&out), "img-src 'self' data: blob: http: https: http: http: http://b.c; "));
    assert_non_null(strstr(text_of(&out), "form-action 'self' http://b.c; "));

    /* Behind a proxy, a page has only its own address. */
    buf_reset(&out);
    pages_csp(&out, slice_of(""), NULL, false);
    assert_non_null(strstr(text_of(&out), "connect-src 'self'; "));
    buf_close(&out);
}

static void the_style_nonce_depends_on_the_session(void **state)
{
    (void)state;
    struct session who = {.id = {1}, .issued_s = 1795596423};
    char first[PAGES_NONCE], again[PAGES_NONCE], later[PAGES_NONCE], other[PAGES_NONCE];
    pages_style_nonce(first, &who);
    who.principal.name_len = 4;
    pages_style_nonce(again, &who);
    who.issued_s++;
    pages_style_nonce(later, &who);
    who.id[0] = 2;
    pages_style_nonce(other, &who);
    assert_int_equal(strlen(first), PAGES_NONCE - 1);
    assert_string_equal(first, again);
    assert_string_not_equal(first, later);
    assert_string_not_equal(later, other);
}

static void a_missing_page_says_so(void **state)
{
    (void)state;
    struct buf out;
    buf_init(&out, 4 * 1024);
    pages_not_found(&out, slice_of("/a/<script>"), LANGUAGE_ENGLISH);
    const char *html = text_of(&out);
    assert_non_null(strstr(html, "/a/&lt;script&gt;"));
    assert_non_null(strstr(html, "href=\"/\""));
    buf_close(&out);

    buf_init(&out, 4 * 1024);
    pages_unavailable(&out, slice_of("This node is catching up."), NULL, slice_of("/"),
                      LANGUAGE_ENGLISH);
    assert_non_null(strstr(text_of(&out), "This node is catching up."));
    buf_close(&out);
}

static int end(void **state)
{
    (void)state;
    buf_close(&to);
    return 0;
}

static void pages_have_a_prefix_that_is_no_room(void **state)
{
    (void)state;
    static const char *const nowhere[] = {"/-/x", "/-", "/-/", "/-/7", "/-/home/", "/-/home/7"};
    assert_int_equal(find("/-/home?e=too_fast"), LIVE_FOUND);
    assert_true(address.view == home_page.view && address.page == PAGE_home);
    assert_int_equal(find("/-/cluster"), LIVE_FOUND);
    assert_true(address.view == cluster_page.view && address.page == PAGE_cluster);
    assert_int_equal(address.room_len, 0);
    for (size_t i = 0; i < sizeof nowhere / sizeof *nowhere; i++)
        if (find(nowhere[i]) != LIVE_NOWHERE) fail_msg("%s was found", nowhere[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_path_shows_its_page),
        cmocka_unit_test(a_room_has_one_address),
        cmocka_unit_test(invalid_rooms_are_not_found),
        cmocka_unit_test(the_frame_has_the_data_that_the_client_reads),
        cmocka_unit_test(the_policy_allows_the_nodes_sockets_and_nothing_else),
        cmocka_unit_test(the_style_nonce_depends_on_the_session),
        cmocka_unit_test(a_missing_page_says_so),
        cmocka_unit_test(pages_have_a_prefix_that_is_no_room),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
