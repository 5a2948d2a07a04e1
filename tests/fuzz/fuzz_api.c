/* Parsing of the paths, parameters, headers and bodies of requests. Byte 0:
 *
 *   'r'                      a path, for the node's own routes; byte 1 is the method
 *   'q' 'e' 'b'              the query of a GET of messages, of events, of a backup
 *   'p'                      the body of a message
 *   'm' 'M' 'D' 't' 'd'      bodies of an administrator's requests: members, one member (its name
 *                            is the first line) with POST and DELETE, transfer, drain
 *   'a'                      a header of an administrator
 *   'o'                      an Origin and an address, one per line
 *   'c' 's' 'f'              the token of a cookie, of a join, of a form
 *   'C' 'S'                  the name and node for such a token, which then gets a valid signature
 */
#include <ctype.h>

#include "api/admin_api.h"
#include "api/backup_api.h"
#include "api/parameters.h"
#include "api/send.h"
#include "auth/origin.h"
#include "base/json.h"
#include "base/text.h"
#include "config/admin.h"
#include "fuzz.h"
#include "live/token.h"

enum { NOW_S = 1764000000 };

static const struct token_keys keys = {.secrets = {SLICE("one secret of at least 32 bytes..."),
                                                   SLICE("an older one of 32 bytes or so...")}};

/* Messages go into JSON and to terminals. */
static void check_words(const struct errmsg *errmsg)
{
    struct slice words = slice_from(errmsg->text);
    FUZZ_HOLDS(words.len > 0 && text_valid(words) && !text_has_controls(words));
}

/* ---- addresses ---- */

static void find_route(struct slice rest)
{
    struct buf decoded;
    struct route_match match;
    if (rest.len < 1) return;
    unsigned method = (unsigned char)rest.at[0] % (HTTP_METHOD_OTHER + 1u);
    struct http_request request = {.method = (enum http_method)method, .path = slice_skip(rest, 1)};
    buf_init(&decoded, HTTP_LINE_MAX);
    const struct route *route = router_find(web_routes, ROUTE_NONE, &request, &decoded, &match);
    FUZZ_HOLDS(route == match.route && match.values_count <= ROUTE_VALUES_MAX);
    FUZZ_HOLDS(route == NULL || match.route->id < ROUTE_NONE);
    FUZZ_HOLDS(route != NULL || match.values_count == 0);
    FUZZ_HOLDS(request.method != HTTP_METHOD_OTHER || route == NULL);
    for (size_t i = 0; i < match.values_count; i++) {
        struct slice value = match.values[i];
        FUZZ_HOLDS(value.len > 0 && slice_find(value, '/') == value.len);
        FUZZ_HOLDS(slice_find(value, '\0') == value.len);
    }
    if (route == NULL && match.allowed != 0) { /* with an allowed method the path is found */
        while ((match.allowed & 1u << request.method) == 0)
            request.method = (enum http_method)((request.method + 1u) % HTTP_METHOD_OTHER);
        FUZZ_HOLDS(router_find(web_routes, ROUTE_NONE, &request, &decoded, &match) != NULL);
    }
    buf_close(&decoded);
}

static void read_query(struct slice text, enum web_route route)
{
    struct api_query query;
    struct errmsg errmsg = {""};
    uint32_t most = route == ROUTE_API_EVENTS ? API_EVENTS_MAX : 500;
    if (api_query_parse(&query, text, route, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    FUZZ_HOLDS(query.limit >= 1 && query.limit <= most && query.wait_ms <= 30000);
    FUZZ_HOLDS(query.wait_ms == 0 || query.has_after);
}

static void read_portion(struct slice text)
{
    struct backup_portion portion;
    struct errmsg errmsg = {""};
    if (backup_portion_parse(&portion, text, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    FUZZ_HOLDS(portion.from <= portion.to || portion.from == 0);
}

/* ---- bodies ---- */

static void read_post(const struct json *body, enum event_kind kind)
{
    struct api_post post;
    struct errmsg errmsg = {""};
    if (api_post_parse(&post, kind, body, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    FUZZ_HOLDS(text_valid(post.sender) && text_valid(post.text) && text_valid(post.id));
    FUZZ_HOLDS(post.thread != 0 || !post.is_in_room);
    FUZZ_HOLDS(post.has_id || post.id.len == 0);
}

static bool is_node_name(const char *name)
{
    for (const char *c = name; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr("-_.", *c) == NULL) return false;
    return name[0] != '\0';
}

static void read_change(const struct json *body, enum web_route route, bool is_delete,
                        struct slice name)
{
    struct change_request change;
    struct errmsg errmsg = {""};
    if (admin_change_parse(&change, route, is_delete, name, body, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    bool may_be_anybody = change.kind == CHANGE_TRANSFER && change.name[0] == '\0';
    FUZZ_HOLDS(may_be_anybody || is_node_name(change.name));
    FUZZ_HOLDS((change.kind == CHANGE_ADD) == (change.address[0] != '\0'));
    FUZZ_HOLDS(strpbrk(change.address, " ,=\t\r\n") == NULL);
    FUZZ_HOLDS(route != ROUTE_MEMBER || slice_is(name, change.name));
}

static void read_drain(const struct json *body)
{
    uint32_t timeout_ms = UINT32_MAX;
    struct errmsg errmsg = {""};
    if (admin_drain_parse(&timeout_ms, body, &errmsg) != 0)
        check_words(&errmsg);
    else
        FUZZ_HOLDS(timeout_ms <= DRAIN_MAX_MS);
}

static void read_body(char kind, struct slice name, struct slice text)
{
    struct json *body = NULL;
    struct errmsg errmsg = {""};
    if (text.len > 0 && json_parse(&body, text, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    switch (kind) {
    case 'p':
        for (int of = 0; of < EVENT_KINDS; of++)
            read_post(body, (enum event_kind)of);
        break;
    case 'm': read_change(body, ROUTE_MEMBERS, false, name); break;
    case 'M': read_change(body, ROUTE_MEMBER, false, name); break;
    case 'D': read_change(body, ROUTE_MEMBER, true, name); break;
    case 't': read_change(body, ROUTE_TRANSFER, false, name); break;
    default: read_drain(body); break;
    }
    json_free(body);
}

/* ---- who it is ---- */

static void compare_origins(struct slice rest)
{
    struct slice origin = slice_cut(&rest, '\n');
    bool is_of = origin_is_of(origin, rest);
    FUZZ_HOLDS(is_of == origin_is_of(rest, origin)); /* both ignore the path */
    FUZZ_HOLDS(!is_of || (slice_starts(rest, slice_of("http")) || rest.len > 0));
    FUZZ_HOLDS(!is_of || (origin_is_of(origin, origin) && origin_is_of(rest, rest)));
    FUZZ_HOLDS(!is_of || slice_find(origin, ':') < origin.len);
    FUZZ_HOLDS(!origin_is_of(slice_of("null"), rest) && !origin_is_of(slice_of(""), rest));
    FUZZ_HOLDS(!origin_is_of(origin, slice_of("https://tea.example")) ||
               origin_is_of(slice_of("https://tea.example:443/x"), origin));
}

static void believe(struct slice header)
{
    static const struct secret secret = {
        .count = 1, .lens = {32}, .bytes = {"0123456789abcdef0123456789abcdef"}};
    struct signed_request request = {.method = slice_of("GET"), .target = slice_of("/")};
    struct slice proof;
    /* Without the secret, nobody can make a token or a signature. */
    FUZZ_HOLDS(!admin_believes(&secret, header));
    FUZZ_HOLDS(!signature_read(&request, &proof, header) ||
               !admin_signed(&secret, &request, proof));
}

static void read_tokens(char kind, struct slice token)
{
    struct session cookie = {.issued_s = 1};
    uint8_t csrf[16];
    switch (kind) {
    case 'c': FUZZ_HOLDS(!token_read_cookie(&cookie, &keys, token, NOW_S)); break;
    case 's': FUZZ_HOLDS(!token_read_session(&cookie, &keys, token, NOW_S)); break;
    default: FUZZ_HOLDS(!token_read_csrf(csrf, &keys, token)); break;
    }
    FUZZ_HOLDS(cookie.issued_s == 1);
}

/* A token can be read back with the name as text_name writes it. It is not valid as another kind of
 * token, or with one changed bit. */
static void make_token(char kind, struct slice rest)
{
    struct session cookie = {.issued_s = NOW_S}, read;
    struct buf token, normal;
    size_t place = rest.len > 0 ? (unsigned char)rest.at[0] : 0;
    rest = slice_skip(rest, 1);
    struct slice name = slice_first(rest, rest.len % (NAME_MAX_BYTES + 1u));
    struct slice node = slice_first(slice_skip(rest, name.len), NODE_NAME_MAX);
    if (name.len > 0) memcpy(cookie.principal.name, name.at, name.len);
    if (node.len > 0) memcpy(cookie.node, node.at, node.len);
    cookie.principal.name_len = (uint8_t)name.len;
    cookie.node_len = (uint8_t)node.len;
    memset(cookie.id, (int)place, sizeof cookie.id);
    session_derive(&cookie);
    buf_init(&token, 2 * TOKEN_MAX);
    if (kind == 'C')
        token_add_cookie(&token, &keys, &cookie);
    else
        token_add_session(&token, &keys, &cookie);
    bool is_cookie = token_read_cookie(&read, &keys, buf_slice(&token), NOW_S);
    bool is_session = token_read_session(&read, &keys, buf_slice(&token), NOW_S);
    FUZZ_HOLDS(is_cookie == (kind == 'C') && is_session == (kind == 'S'));
    buf_init(&normal, NAME_MAX_BYTES);
    if (!text_name(&normal, name)) buf_reset(&normal);
    FUZZ_HOLDS(slice_equal(session_name(&read), buf_slice(&normal)));
    buf_close(&normal);
    FUZZ_HOLDS(memcmp(read.id, cookie.id, sizeof cookie.id) == 0);
    FUZZ_HOLDS(memcmp(read.csrf, cookie.csrf, sizeof cookie.csrf) == 0);
    FUZZ_HOLDS(kind == 'C' || slice_equal(slice_make(read.node, read.node_len), node));
    token.at[place % token.len] ^= 1;
    read_tokens(kind == 'C' ? 'c' : 's', buf_slice(&token));
    buf_close(&token);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1) return 0;
    char kind = (char)data[0];
    struct slice rest = slice_make(data + 1, size - 1), name = {NULL, 0};
    switch (kind) {
    case 'r': find_route(rest); break;
    case 'q': read_query(rest, ROUTE_API_MESSAGES); break;
    case 'e': read_query(rest, ROUTE_API_EVENTS); break;
    case 'b': read_portion(rest); break;
    case 'M':
    case 'D':
        name = slice_cut(&rest, '\n');
        read_body(kind, name, rest);
        break;
    case 'p':
    case 'm':
    case 't':
    case 'd': read_body(kind, name, rest); break;
    case 'a': believe(rest); break;
    case 'o': compare_origins(rest); break;
    case 'c':
    case 's':
    case 'f': read_tokens(kind, rest); break;
    case 'C':
    case 'S': make_token(kind, rest); break;
    default: break;
    }
    return 0;
}
