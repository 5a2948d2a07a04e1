/* Parsing of the paths, parameters, headers and bodies of requests. Byte 0:
 *
 *   'r'                      a path, for the node's own routes; byte 1 is the method
 *   'q' 'e' 'b'              the query of a GET of messages, of events, of a backup
 *   'p'                      the body of a message
 *   'm' 'M' 'D' 't' 'd'      bodies of an administrator's requests: members, one member (its name
 *                            is the first line) with POST and DELETE, transfer, drain
 *   'a'                      a header of an administrator
 *   'B'                      a bot's token
 *   'W'                      another node's warning about a bot
 *   'o'                      an Origin and an address, one per line
 *   'c' 's' 'f'              the token of a cookie, of a join, of a form
 *   'C' 'S'                  the name and node for such a token, which then gets a valid signature
 *   'T'                      the payload of each kind of token, which then gets a valid signature
 *   'k'                      a Cookie header; %T is a valid cookie
 *   'l' 'L'                  the login header of a proxy, plain and percent-encoded
 *   'u'                      a message's "files"; %T is a valid token of an upload
 *   'R'                      Range, If-Range and If-None-Match, one per line
 *   'w'                      the body of an incoming webhook
 *   'A'                      a call of Slack's Web API: the query in the first line, then the body
 *   'n'                      the `ts`, `channel`, `user` or `cursor` of such a call
 *   'P'                      a position in the feed
 */
#include <ctype.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <strings.h>

#include "api/admin_api.h"
#include "api/backup_api.h"
#include "api/parameters.h"
#include "api/send.h"
#include "api/slack/arguments.h"
#include "api/slack/channel.h"
#include "api/slack_body.h"
#include "auth/cookie.h"
#include "auth/origin.h"
#include "auth/proxy_login.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "chat/files/file_tokens.h"
#include "chat/rooms/bot_rooms.h"
#include "chat/rooms/room.h"
#include "config/admin.h"
#include "fuzz.h"
#include "node/domain/refused_bots.h"
#include "node/worker/web_thread.h"
#include "slack/ids.h"
#include "slack/message.h"
#include "store/position.h"
#include "web/range.h"

enum { NOW_S = 1764000000, FILLED_MAX = 1024 * 1024 };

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

static bool read_fields(struct params *params, const struct field *fields, struct slice query)
{
    struct field_error error;
    bool is_valid = fields_read_query(params, fields, query, QUERY_STRICT, &error);
    if (!is_valid) check_words(&error.message);
    return is_valid;
}

static void read_query(struct slice text, enum web_route route)
{
    struct api_query query;
    bool is_events = route == ROUTE_API_EVENTS;
    uint32_t most = is_events ? API_EVENTS_MAX : 500;
    LOCAL_PARAMS(params);
    if (!read_fields(&params, is_events ? api_events_fields : api_messages_fields, text) ||
        api_query_take(&query, &params, 1) != NULL)
        return;
    FUZZ_HOLDS(query.limit >= 1 && query.limit <= most && query.wait_ms <= 30000);
    FUZZ_HOLDS(query.wait_ms == 0 || query.has_after);
}

static void read_portion(struct slice text)
{
    struct backup_portion portion;
    LOCAL_PARAMS(params);
    if (!read_fields(&params, backup_fields, text) || !backup_portion_read(&portion, &params))
        return;
    FUZZ_HOLDS(portion.from <= portion.to || portion.from == 0);
}

/* ---- bodies ---- */

static void read_post(const struct json *body, enum event_kind kind)
{
    struct params params;
    struct field_error error;
    params_init(&params);
    if (api_send_read(&params, kind, body, &error)) {
        for (size_t i = 0; i < params.count; i++)
            FUZZ_HOLDS(text_valid(params.fields[i].value));
        FUZZ_HOLDS(params_number(&params, "thread", 0) != 0 || !params_flag(&params, "in_room"));
    } else {
        check_words(&error.message);
    }
    params_close(&params);
}

static bool is_node_name(const char *name)
{
    for (const char *c = name; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr("-_.", *c) == NULL) return false;
    return name[0] != '\0';
}

static bool read_members(struct params *params, const struct field *fields, const struct json *body)
{
    struct field_error error;
    bool is_valid = fields_read_json(params, fields, body, &error);
    if (!is_valid) check_words(&error.message);
    return is_valid;
}

static void read_change(const struct json *body, enum change_kind kind, struct slice name)
{
    struct change_request change;
    struct errmsg errmsg = {""};
    LOCAL_PARAMS(params);
    if (!read_members(&params, admin_changes[kind].fields, body)) return;
    if (admin_change_take(&change, kind, name, &params, &errmsg) != 0) {
        check_words(&errmsg);
        return;
    }
    bool may_be_anybody = change.kind == CHANGE_TRANSFER && change.name[0] == '\0';
    FUZZ_HOLDS(may_be_anybody || is_node_name(change.name));
    FUZZ_HOLDS((change.kind == CHANGE_ADD) == (change.address[0] != '\0'));
    FUZZ_HOLDS(strpbrk(change.address, " ,=\t\r\n") == NULL);
    FUZZ_HOLDS((kind != CHANGE_PROMOTE && kind != CHANGE_REMOVE) || slice_is(name, change.name));
}

static void read_drain(const struct json *body)
{
    LOCAL_PARAMS(params);
    if (read_members(&params, admin_drain_fields, body))
        FUZZ_HOLDS(params_number(&params, "timeout_ms", 0) <= DRAIN_MAX_MS);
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
    case 'm': read_change(body, CHANGE_ADD, name); break;
    case 'M': read_change(body, CHANGE_PROMOTE, name); break;
    case 'D': read_change(body, CHANGE_REMOVE, name); break;
    case 't': read_change(body, CHANGE_TRANSFER, name); break;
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
    char member[URL_MAX + 1], local[URL_MAX + 1];
    text_copy(member, sizeof member, origin);
    if (origin_by_local_name(local, member, origin_local_name(rest)))
        FUZZ_HOLDS(slice_starts(slice_from(local), slice_of("http://")));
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
               !admin_signed(&secret, &request, proof, &(struct body_keys){0}));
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

static void check_session(const struct session *session)
{
    FUZZ_HOLDS(session->node_len <= NODE_NAME_MAX && text_valid(session_name(session)));
    FUZZ_HOLDS(!text_has_controls(session_name(session)));
    FUZZ_HOLDS(session->issued_s >= NOW_S - COOKIE_AGE_S);
}

/* Each reader accepts only its own kind of token. */
static void read_signed(enum token_kind kind, struct slice token, struct slice payload)
{
    struct session session;
    struct ticket ticket;
    struct credential_ref ref;
    struct buf list;
    int64_t end_ms;
    if (token_read_cookie(&session, &keys, token, NOW_S)) {
        FUZZ_HOLDS(kind == TOKEN_COOKIE);
        check_session(&session);
    }
    if (token_read_resume(&session, &keys, token, NOW_S))
        FUZZ_HOLDS(kind == TOKEN_RESUME && text_valid(session_name(&session)));
    if (ticket_read(&ticket, &keys, token, NOW_S * INT64_C(1000)))
        FUZZ_HOLDS(kind == TOKEN_TICKET && ticket.name_len < payload.len);
    if (reader_token_read(&ref, &end_ms, &keys, token)) FUZZ_HOLDS(kind == TOKEN_READER);
    buf_init(&list, FILE_RECORD_MAX);
    bool is_upload = upload_token_read(&list, &keys, token, false);
    FUZZ_HOLDS(is_upload ? kind == TOKEN_UPLOAD && !list.overflowed : list.len == 0);
    buf_close(&list);
}

static void read_payload(struct slice payload)
{
    for (enum token_kind kind = 0; kind < TOKEN_KINDS; kind++) {
        struct buf token;
        buf_init(&token, FILLED_MAX);
        token_add(&token, kind, &keys, payload);
        read_signed(kind, buf_slice(&token), payload);
        buf_close(&token);
    }
}

static void cookie_of(struct cookie *cookie, struct slice line)
{
    struct http_header header = {SLICE("Cookie"), line};
    cookie_read(cookie, &keys, &(struct http_request){.headers = &header, .headers_count = 1}, true,
                NOW_S);
}

/* Only the valid cookie gives its session. The cookie that we set gives the same one next time. */
static void read_cookies(struct slice rest)
{
    struct session valid = {.id = {7}, .issued_s = NOW_S};
    struct cookie cookie, again;
    struct buf token, line;
    buf_init(&token, TOKEN_MAX);
    buf_init(&line, FILLED_MAX);
    token_add_cookie(&token, &keys, &valid);
    fuzz_fill(&line, rest, "%T", buf_slice(&token));
    cookie_of(&cookie, buf_slice(&line));
    check_session(&cookie.session);
    FUZZ_HOLDS(cookie.needs_cookie ||
               (line.len > rest.len && memcmp(cookie.session.id, valid.id, sizeof valid.id) == 0));
    FUZZ_HOLDS(!cookie_is_known(&keys, rest, slice_of("kari")));
    buf_reset(&line);
    cookie_add(&line, &keys, &cookie);
    cookie_of(&again, slice_skip(buf_slice(&line), strlen("Set-Cookie: ")));
    FUZZ_HOLDS(!again.needs_cookie && sender_id_equal(&again.visitor, &cookie.visitor));
    buf_close(&line);
    buf_close(&token);
}

/* ---- files ---- */

static void read_uploads(struct slice rest)
{
    struct file_info file = {.size = 7, .type = FILE_PNG, .name = SLICE("a.png")};
    struct json *files = NULL;
    struct buf token, text, list;
    buf_init(&token, TOKEN_MAX);
    buf_init(&text, FILLED_MAX);
    buf_init(&list, FILE_LIST_MAX);
    upload_token_add(&token, &keys, &file);
    fuzz_fill(&text, rest, "%T", buf_slice(&token));
    if (json_parse(&files, buf_slice(&text), NULL) == 0 &&
        uploads_read_json(&list, &keys, files) == CHAT_ACCEPTED) {
        size_t count = 0;
        for (rest = buf_slice(&list); file_list_next(&rest, &file); count += !file.is_preview)
            FUZZ_HOLDS(file.size == 7);
        FUZZ_HOLDS(!list.overflowed && rest.len == 0 && count == json_count(files));
    }
    json_free(files);
    buf_close(&list);
    buf_close(&text);
    buf_close(&token);
}

static void read_range(struct slice rest)
{
    static const uint64_t sizes[] = {0, 1, 1000, FILE_SIZE_MAX};
    struct http_header headers[] = {{.name = SLICE("Range")},
                                    {.name = SLICE("If-Range")},
                                    {.name = SLICE("If-None-Match")},
                                    {.name = SLICE("If-Match")}};
    struct http_request request = {.headers = headers, .headers_count = 3};
    for (size_t i = 0; i < request.headers_count; i++)
        headers[i].value = slice_cut(&rest, '\n');
    headers[3].value = rest;
    request.headers_count += rest.len > 0;
    if (headers[1].value.len == 0) headers[1].name = slice_of("Other"); /* an empty one is stale */
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct range range = range_of(&request, sizes[i], "\"tag\"");
        if (range.status == 206)
            FUZZ_HOLDS(range.from < range.to && range.to <= sizes[i]);
        else
            FUZZ_HOLDS(range.from == 0 && range.to == (range.status == 200 ? sizes[i] : 0));
    }
}

/* ---- tools that were made for Slack ---- */

static void read_webhook(struct slice body)
{
    struct json *payload = NULL;
    struct errmsg errmsg = {""};
    struct buf text, value;
    buf_init(&text, FILLED_MAX);
    buf_init(&value, FILLED_MAX);
    if (slack_body_parse(&payload, body, &errmsg) == 0) {
        json_add_tree(&text, payload);
        FUZZ_HOLDS(text_valid(buf_slice(&text)));
    } else {
        FUZZ_HOLDS(payload == NULL);
        check_words(&errmsg);
    }
    buf_reset(&text); /* any bytes also survive as the value of a form's field */
    buf_add(&text, slice_of("a=b&text="));
    text_escape_url(&text, body);
    FUZZ_HOLDS(slack_form_field(&value, buf_slice(&text), "text"));
    FUZZ_HOLDS(text.overflowed || slice_equal(buf_slice(&value), body));
    json_free(payload);
    buf_close(&value);
    buf_close(&text);
}

static void read_arguments(struct slice rest)
{
    struct http_request request = {.query = slice_cut(&rest, '\n')};
    struct json *arguments = NULL;
    struct errmsg errmsg = {""};
    request.body = rest;
    if (arguments_read(&arguments, &request, &errmsg) != NULL) {
        FUZZ_HOLDS(arguments == NULL);
        check_words(&errmsg);
        return;
    }
    const struct json *blocks = json_get(arguments, "blocks"), *text = json_get(arguments, "text");
    FUZZ_HOLDS(json_type(arguments) == JSON_T_OBJECT && json_get(arguments, "token") == NULL);
    FUZZ_HOLDS(blocks == NULL || json_type(blocks) == JSON_T_ARRAY);
    FUZZ_HOLDS(text == NULL || (json_is_string(text) && text_valid(json_slice(text))));
    json_free(arguments);
}

static void read_ts(struct slice ts)
{
    int64_t at_us = slack_time_us(ts);
    char text[48];
    snprintf(text, sizeof text, "%" PRId64 ".%06" PRId64, at_us / 1000000, at_us % 1000000);
    FUZZ_HOLDS(at_us >= 0 && slack_time_us(slice_from(text)) == at_us);
}

/* Takes the warning about a refused bot. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
void __wrap_web_thread_to_domain(struct web_thread *thread, struct msg *msg);
void __wrap_web_thread_to_domain(struct web_thread *thread, struct msg *msg)
{
    (void)thread;
    mem_free(msg);
}

/* In a chat with accounts, but without rooms. */
static void find_channel(struct slice channel)
{
    struct accounts *accounts = NULL;
    struct buf key;
    buf_init(&key, ROOM_MAX);
    slack_channel_add_name(&key, channel);
    FUZZ_HOLDS(key.len == 0 ||
               (text_valid(buf_slice(&key)) && !text_has_controls(buf_slice(&key))));
    buf_reset(&key);
    accounts_apply(&accounts, &(struct event){.kind = EVENT_ACCOUNTS_ENABLED, .number = 1});
    static struct web_thread thread;
    thread.accounts = accounts;
    thread.bot_rooms = bot_rooms_new();
    struct request_context ctx = {.thread = &thread, .accounts = accounts, .has_waited = true};
    enum channel_result result = slack_channel_find(&key, &ctx, channel, CHANNEL_TO_WRITE);
    FUZZ_HOLDS(result == CHANNEL_MISSING || result == CHANNEL_FOREIGN || result == CHANNEL_PERSON);
    FUZZ_HOLDS((slack_channel_check(&ctx, channel, slice_of("tea")) == CHANNEL_PERSON) ==
               (result == CHANNEL_PERSON));
    bot_rooms_free(thread.bot_rooms);
    accounts_unref(accounts);
    buf_close(&key);
}

/* The id that we give for a person finds that person. */
static void find_user(struct slice id)
{
    struct accounts *accounts = NULL;
    struct event event = {.kind = EVENT_ACCOUNT_CREATED, .number = 1, .body = slice_of("member")};
    LOCAL_BUF(ours, HEX_ID_LEN);
    memset(&event.account, 0xab, sizeof event.account);
    accounts_apply(&accounts, &event);
    const struct account *found = slack_find_user(accounts, NULL, id);
    if (found != NULL) slack_add_user_id(&ours, SLACK_FOR_APPS, accounts, &found->id);
    FUZZ_HOLDS(found == NULL || slack_find_user(accounts, NULL, buf_slice(&ours)) == found);
    accounts_unref(accounts);
}

static void read_cursor(struct slice cursor)
{
    uint64_t number;
    LOCAL_BUF(again, 2 * sizeof number);
    if (!slice_to_bytes(cursor, &number, sizeof number)) return;
    buf_add_hex(&again, &number, sizeof number);
    FUZZ_HOLDS(again.len == cursor.len && strncasecmp(again.at, cursor.at, cursor.len) == 0);
}

/* ---- bots ---- */

static void read_bot_token(struct slice token)
{
    size_t prefix = token.len - bot_token_plain(token).len;
    FUZZ_HOLDS(prefix == 0 || prefix == strlen("xoxb-"));
    FUZZ_HOLDS(!bot_token_is(token) || slice_contains(token, "lvt_"));
}

/* A heartbeat's warnings are valid text of a limited size. */
static void translate_warning(struct slice line)
{
    LOCAL_BUF(out, FILLED_MAX);
    if (line.len >= WARNINGS_SIZE || !text_valid(line)) return;
    refused_bots_translate(&out, line, (uint8_t)(languages_count - 1));
    FUZZ_HOLDS(!out.overflowed && (out.len > 0) == (line.len > 0));
}

/* ---- a proxy's login ---- */

/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
bool __wrap_conn_ends(const struct conn *conn, struct sockaddr_storage *there,
                      struct sockaddr_storage *here);
bool __wrap_conn_ends(const struct conn *conn, struct sockaddr_storage *there,
                      struct sockaddr_storage *here)
{
    (void)conn;
    *(struct sockaddr_in6 *)there =
        (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};
    *here = *there;
    return true;
}

/* A name is never cleaned, or one login could look like another. */
static void read_login(struct slice value, bool is_encoded)
{
    static struct config config = {.http.user_header = "X-Remote-User"};
    const struct http_header header = {.name = SLICE("x-remote-user"), .value = value};
    const struct http_request request = {.headers = &header, .headers_count = 1};
    struct session session;
    log_open(&(struct log_options){.level = LOG_ERROR});
    config.http.user_header_encoded = is_encoded;
    enum login login = login_read(&session, &config, NULL, &request);
    FUZZ_HOLDS((login == LOGIN_NONE) == (value.len == 0));
    if (login != LOGIN_KNOWN) return;
    struct slice name = session_name(&session);
    FUZZ_HOLDS(name.len > 0 && text_valid(name) && !text_has_controls(name));
    FUZZ_HOLDS(session_is_login(session.csrf));
    if (!is_encoded && text_is_ascii(value)) FUZZ_HOLDS(slice_equal(name, value));
}

static void read_position(struct slice text)
{
    struct position position, again;
    if (!position_read(&position, text)) return;
    LOCAL_BUF(written, text.len);
    position_add(&written, &position);
    FUZZ_HOLDS(!written.overflowed && position_read(&again, buf_slice(&written)));
    FUZZ_HOLDS(again.number == position.number && again.count == position.count);
    FUZZ_HOLDS(position.count <= POSITION_CHECKS_MAX);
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
    case 'B': read_bot_token(rest); break;
    case 'W': translate_warning(rest); break;
    case 'a': believe(rest); break;
    case 'o': compare_origins(rest); break;
    case 'c':
    case 's':
    case 'f': read_tokens(kind, rest); break;
    case 'C':
    case 'S': make_token(kind, rest); break;
    case 'T': read_payload(slice_first(rest, TOKEN_MAX - 1 - SHA256_SIZE)); break;
    case 'k': read_cookies(rest); break;
    case 'l':
    case 'L': read_login(rest, kind == 'L'); break;
    case 'u': read_uploads(rest); break;
    case 'R': read_range(rest); break;
    case 'w': read_webhook(rest); break;
    case 'P': read_position(rest); break;
    case 'A': read_arguments(rest); break;
    case 'n':
        read_ts(rest);
        find_channel(rest);
        find_user(rest);
        read_cursor(rest);
        break;
    default: break;
    }
    return 0;
}
