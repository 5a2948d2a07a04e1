#include "web/http.h"

#include <assert.h>
#include <inttypes.h>
#include <strings.h>

#include <llhttp.h>

#include "base/ascii.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"

/* BLANK_LINES_MAX: old clients send a blank line after a form. */
enum {
    BLANK_LINES_MAX = 2,
    METHOD_MAX = 20,
    CHUNK_LINES_MAX = 1024,
    LENGTH_DIGITS_MAX = 18,
    CHUNK_DIGITS_MAX = 16,
    STREAMED_MAX = 4 * HTTP_BODY_MAX /* bytes of a streamed body that wait for the owner */
};

enum stage { STAGE_HEAD, STAGE_BODY, STAGE_COMPLETE, STAGE_BAD };

struct http_reader {
    llhttp_t parser;
    enum stage stage;
    int status; /* for an invalid request */
    struct buf head;
    size_t line_at; /* start of the current line in `head` */
    unsigned lines, blank_lines;
    struct buf body;
    uint64_t length;           /* from Content-Length; 0 for a chunked body */
    http_body_max_fn body_max; /* may be NULL */
    http_streams_fn streams;   /* may be NULL */
    void *owner;               /* of those two */
    size_t body_dropped;       /* bytes of `body` that the owner has taken */
    bool has_owners_limit;     /* body.max comes from body_max */
    /* The lines around the chunks of a body: */
    const char *framing;     /* where they continue in the bytes being read */
    size_t framing_len;      /* bytes of them since the last byte of body */
    unsigned framing_digits; /* digits since the last line end, or more than CHUNK_DIGITS_MAX */
    char framing_last;
    bool is_complete; /* according to llhttp */
    bool expects;
    bool value_is_next;
    struct http_request request;
    struct http_header headers[HTTP_HEADERS_MAX];
};

/* ---- characters ---- */

static bool is_token(struct slice a)
{
    return ascii_is_word(a, "!#$%&'*+-.^_`|~");
}

/* Characters allowed in a request target. Browsers never send '#'. */
static bool is_target(struct slice a)
{
    for (size_t i = 0; i < a.len; i++) {
        if (a.at[i] <= ' ' || a.at[i] > '~' || a.at[i] == '#') return false;
    }
    return a.len > 0;
}

static bool is_field_value(struct slice a)
{
    for (size_t i = 0; i < a.len; i++) {
        unsigned char c = (unsigned char)a.at[i];
        if ((c < ' ' && c != '\t') || c == 0x7f) return false;
    }
    return true;
}

static bool is_host(struct slice a)
{
    return ascii_is_word(a, "-._~:[]%");
}

/* ---- headers ---- */

struct slice http_header_get(const struct http_request *request, const char *name)
{
    for (size_t i = 0; i < request->headers_count; i++) {
        if (ascii_is(request->headers[i].name, name)) return request->headers[i].value;
    }
    return (struct slice){NULL, 0};
}

static size_t header_count(const struct http_request *request, const char *name)
{
    size_t count = 0;

    for (size_t i = 0; i < request->headers_count; i++) {
        if (ascii_is(request->headers[i].name, name)) count++;
    }
    return count;
}

bool http_header_is_there(const struct http_request *request, const char *name)
{
    return header_count(request, name) > 0;
}

bool http_header_has(const struct http_request *request, const char *name, const char *word)
{
    for (size_t i = 0; i < request->headers_count; i++) {
        struct slice rest = request->headers[i].value;
        if (!ascii_is(request->headers[i].name, name)) continue;
        while (rest.len > 0) {
            if (ascii_is(slice_trim(slice_cut(&rest, ',')), word)) return true;
        }
    }
    return false;
}

struct slice http_cookie_get(const struct http_request *request, const char *name)
{
    for (size_t i = 0; i < request->headers_count; i++) {
        struct slice rest = request->headers[i].value;
        if (!ascii_is(request->headers[i].name, "cookie")) continue;
        while (rest.len > 0) {
            struct slice value = slice_cut(&rest, ';');
            if (slice_is(slice_trim(slice_cut(&value, '=')), name)) return slice_trim(value);
        }
    }
    return (struct slice){NULL, 0};
}

bool http_query_get(const struct http_request *request, const char *name, struct buf *out)
{
    struct slice rest = request->query;

    while (rest.len > 0) {
        struct slice value = slice_cut(&rest, '&');
        if (!slice_is(slice_cut(&value, '='), name)) continue;
        return text_unescape_url(out, value, true);
    }
    return false;
}

/* ---- the head, line by line ---- */

static enum http_progress reject(struct http_reader *reader, int status)
{
    reader->stage = STAGE_BAD;
    reader->status = status;
    return HTTP_READ_BAD;
}

const char *const http_method_names[] = {
    [HTTP_METHOD_GET] = "GET",    [HTTP_METHOD_HEAD] = "HEAD",   [HTTP_METHOD_POST] = "POST",
    [HTTP_METHOD_PUT] = "PUT",    [HTTP_METHOD_PATCH] = "PATCH", [HTTP_METHOD_DELETE] = "DELETE",
    [HTTP_METHOD_OTHER] = "other"};

static enum http_method method_of(struct slice name)
{
    for (enum http_method method = 0; method < HTTP_METHOD_OTHER; method++)
        if (slice_is(name, http_method_names[method])) return method;
    return HTTP_METHOD_OTHER;
}

/* The length of "http://" or "https://" before an absolute target's host; 0 for other targets. */
static size_t scheme_length(struct slice target)
{
    static const struct slice schemes[] = {SLICE("http://"), SLICE("https://")};

    for (size_t i = 0; i < sizeof schemes / sizeof *schemes; i++) {
        size_t len = schemes[i].len;
        if (target.len > len && strncasecmp(target.at, schemes[i].at, len) == 0) return len;
    }
    return 0;
}

/* Checks "GET /path?query HTTP/1.1". Returns 0 or the status to answer. */
static int check_request_line(struct http_reader *reader, struct slice line)
{
    struct http_request *request = &reader->request;
    struct slice rest = line;
    struct slice method = slice_cut(&rest, ' ');
    struct slice target = slice_cut(&rest, ' ');

    if (!is_token(method) || method.len > METHOD_MAX || !is_target(target)) return 400;
    if (!slice_is(rest, "HTTP/1.1") && !slice_is(rest, "HTTP/1.0")) {
        return slice_starts(rest, slice_of("HTTP/")) && rest.len == 8 && rest.at[5] > '1' ? 505
                                                                                          : 400;
    }
    request->is_old = rest.at[7] == '0';
    request->method = method_of(method);
    if (slice_is(method, "CONNECT")) return 405; /* its target has another form */
    if (target.at[0] != '/' && scheme_length(target) == 0)
        return slice_is(method, "OPTIONS") ? 405 : 400;
    if (request->method == HTTP_METHOD_OTHER && !slice_is(method, "OPTIONS") &&
        !slice_is(method, "TRACE")) {
        return 405; /* llhttp knows many more methods, some with special rules */
    }
    return 0;
}

/* Checks "Name: value". */
static int check_header_line(const struct http_reader *reader, struct slice line)
{
    struct slice value = line;
    struct slice name = slice_cut(&value, ':');

    if (name.len == line.len || !is_token(name) || !is_field_value(value)) return 400;
    if (reader->lines > HTTP_HEADERS_MAX + 1)
        return 431; /* `lines` includes this one and the request line */
    return 0;
}

/* Checks the line that was just completed in `head`. Returns 0 or a status. Sets *is_last at
 * the empty line. */
static int take_line(struct http_reader *reader, bool *is_last)
{
    struct slice line = slice_skip(buf_slice(&reader->head), reader->line_at);

    if (line.len < 2 || line.at[line.len - 2] != '\r') return 400;
    line.len -= 2;
    if (line.len == 0 && reader->lines == 0) {
        if (++reader->blank_lines > BLANK_LINES_MAX) return 400;
        buf_reset(&reader->head);
        return 0;
    }
    reader->line_at = reader->head.len;
    *is_last = line.len == 0;
    if (*is_last) return 0;
    return reader->lines++ == 0 ? check_request_line(reader, line)
                                : check_header_line(reader, line);
}

/* ---- llhttp ---- */

static int on_url(llhttp_t *parser, const char *at, size_t len)
{
    struct http_reader *reader = parser->data;
    struct slice *target = &reader->request.target;

    if (target->at == NULL) target->at = at;
    target->len += len;
    return 0;
}

static int on_header_field(llhttp_t *parser, const char *at, size_t len)
{
    struct http_reader *reader = parser->data;
    struct http_request *request = &reader->request;

    if (reader->stage == STAGE_BODY) return -1; /* a trailer */
    if (request->headers_count == 0 || reader->value_is_next) {
        if (request->headers_count == HTTP_HEADERS_MAX) return -1;
        reader->headers[request->headers_count++] = (struct http_header){.name = {at, 0}};
        reader->value_is_next = false;
    }
    reader->headers[request->headers_count - 1].name.len += len;
    return 0;
}

static int on_header_field_complete(llhttp_t *parser)
{
    struct http_reader *reader = parser->data;

    reader->value_is_next = true;
    return 0;
}

static int on_header_value(llhttp_t *parser, const char *at, size_t len)
{
    struct http_reader *reader = parser->data;

    if (reader->request.headers_count == 0) return -1;
    struct slice *value = &reader->headers[reader->request.headers_count - 1].value;
    if (value->at == NULL) value->at = at;
    value->len = (size_t)(at + len - value->at);
    return 0;
}

/* Checks the lines between chunks: complete line ends, no invisible bytes, and not too many. */
static bool framing_is_clean(struct http_reader *reader, const char *end)
{
    for (const char *at = reader->framing; at < end; at++) {
        unsigned char c = (unsigned char)*at;
        if ((c == '\n') != (reader->framing_last == '\r')) return false;
        if (c == '\n') {
            reader->framing_digits = 0;
        } else if (ascii_hex_digit(*at) >= 0 && reader->framing_digits <= CHUNK_DIGITS_MAX) {
            if (++reader->framing_digits > CHUNK_DIGITS_MAX) return false;
        } else {
            reader->framing_digits =
                CHUNK_DIGITS_MAX + 1; /* the rest of this line is not a chunk size */
        }
        if ((c < ' ' && c != '\r' && c != '\n' && c != '\t') || c >= 0x7f) return false;
        reader->framing_last = *at;
        if (++reader->framing_len > CHUNK_LINES_MAX) return false;
    }
    reader->framing = end;
    return true;
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
    struct http_reader *reader = parser->data;

    if (!framing_is_clean(reader, at)) return -1;
    reader->framing = at + len;
    reader->framing_len = 0;
    buf_append(&reader->body, at, len);
    return reader->body.overflowed ? -1 : 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct http_reader *reader = parser->data;

    reader->is_complete = true;
    return HPE_PAUSED; /* bytes after it belong to another request */
}

static const llhttp_settings_t settings = {
    .on_url = on_url,
    .on_header_field = on_header_field,
    .on_header_field_complete = on_header_field_complete,
    .on_header_value = on_header_value,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

/* ---- checking the parsed head ---- */

/* Finds out whether a body follows. Returns 0 or a status. */
static int check_body(struct http_reader *reader, bool *has_body)
{
    struct http_request *request = &reader->request;
    size_t codings = header_count(request, "transfer-encoding");
    size_t lengths = header_count(request, "content-length");

    if (lengths + codings > 1) return 400;
    if (codings == 1) {
        if (request->is_old) return 400;
        if (!ascii_is(http_header_get(request, "transfer-encoding"), "chunked")) return 400;
    }
    if (lengths == 1) {
        struct slice text = http_header_get(request, "content-length");
        if (text.len > LENGTH_DIGITS_MAX || !slice_to_u64(text, &reader->length)) return 400;
    }
    request->length = reader->length;
    *has_body = codings == 1 || reader->length > 0;
    bool has_none = request->method == HTTP_METHOD_GET || request->method == HTTP_METHOD_HEAD;
    return *has_body && has_none ? 400 : 0;
}

static int check_head(struct http_reader *reader, bool *has_body)
{
    struct http_request *request = &reader->request;

    request->headers = reader->headers;
    for (size_t i = 0; i < request->headers_count; i++) {
        reader->headers[i].value = slice_trim(reader->headers[i].value);
    }
    size_t hosts = header_count(request, "host");
    if (hosts > 1 || (hosts == 0 && !request->is_old)) return 400;
    request->host = http_header_get(request, "host");
    if (hosts == 1 && !is_host(request->host)) return 400;

    int status = check_body(reader, has_body);
    if (status != 0) return status;
    struct slice expect = http_header_get(request, "expect");
    if (expect.len > 0 && !ascii_is(expect, "100-continue")) return 417;
    reader->expects = expect.len > 0 && *has_body && !request->is_old;
    request->is_upgrade = !request->is_old && http_header_has(request, "connection", "upgrade") &&
                          http_header_has(request, "upgrade", "websocket");
    request->keep = request->is_old ? http_header_has(request, "connection", "keep-alive")
                                    : !http_header_has(request, "connection", "close");
    return 0;
}

/* Turns the target "http://host/path" into "/path". Its host replaces the Host header's (RFC 9112,
 * 3.2.2). False if the host is invalid. */
static bool split_absolute(struct http_reader *reader)
{
    struct http_request *request = &reader->request;
    size_t scheme_len = scheme_length(request->target);
    if (scheme_len == 0) return true;

    struct slice rest = slice_skip(request->target, scheme_len);
    size_t host_len = slice_find(slice_first(rest, slice_find(rest, '/')), '?');
    request->host = slice_first(rest, host_len);
    request->target = slice_skip(rest, host_len);
    if (!is_host(request->host)) return false;
    if (slice_starts(request->target, slice_of("/"))) return true;

    /* Without a path, move the host down by one byte, over the scheme, to make room for a slash. */
    char *host = reader->head.at + (request->host.at - reader->head.at);
    memmove(host - 1, host, host_len);
    host[host_len - 1] = '/';
    request->host.at--;
    request->target = slice_make(host + host_len - 1, rest.len - host_len + 1);
    return true;
}

static enum http_progress reject_body(struct http_reader *reader)
{
    if (!reader->has_owners_limit) return reject(reader, 413);
    reader->stage = STAGE_COMPLETE;
    reader->request.is_too_large = true;
    reader->request.keep = false; /* the rest of the body must not pass for a request */
    return HTTP_READ_ALL;
}

static enum http_progress begin_body(struct http_reader *reader)
{
    bool may_exceed = reader->length == 0 || reader->length > HTTP_BODY_MAX;
    size_t max = 0;

    reader->stage = STAGE_BODY;
    if (reader->streams != NULL && reader->streams(reader->owner, &reader->request)) {
        reader->request.is_streamed = true;
        buf_init(&reader->body, STREAMED_MAX);
        return HTTP_READ_HEAD;
    }
    if (may_exceed && reader->body_max != NULL)
        max = reader->body_max(reader->owner, &reader->request);
    reader->has_owners_limit = max > 0;
    if (max > 0) buf_init(&reader->body, max);
    return reader->length > reader->body.max ? reject_body(reader) : HTTP_READ_HEAD;
}

/* Parses the complete head with llhttp. */
static enum http_progress take_head(struct http_reader *reader)
{
    struct http_request *request = &reader->request;
    struct slice head = buf_slice(&reader->head);
    bool has_body = false;

    llhttp_init(&reader->parser, HTTP_REQUEST, &settings);
    reader->parser.data = reader;
    llhttp_errno_t rv = llhttp_execute(&reader->parser, head.at, head.len);
    if (rv != HPE_OK && !reader->is_complete) return reject(reader, 400);
    int status = check_head(reader, &has_body);
    if (status != 0) return reject(reader, status);
    if (reader->is_complete == has_body)
        return reject(reader, 400); /* llhttp and we disagree about the body */
    if (!split_absolute(reader)) return reject(reader, 400);

    struct slice rest = head;
    request->method_name = slice_cut(&rest, ' ');
    request->query = request->target;
    request->path = slice_cut(&request->query, '?');
    if (has_body) return begin_body(reader);
    reader->stage = STAGE_COMPLETE;
    return HTTP_READ_ALL;
}

static enum http_progress read_head(struct http_reader *reader, struct slice bytes, size_t *used)
{
    bool is_last = false;

    /* Recognise other protocols, such as TLS, by the first byte. */
    if (reader->head.len == 0 && bytes.len > 0 && !is_token(slice_first(bytes, 1)) &&
        bytes.at[0] != '\r' && bytes.at[0] != '\n') {
        return reject(reader, 400);
    }
    while (bytes.len > 0) {
        size_t len = slice_find(bytes, '\n') + 1;
        if (len > bytes.len) len = bytes.len;
        bool is_line = bytes.at[len - 1] == '\n';
        size_t line_len = reader->head.len - reader->line_at + len;
        if (line_len > HTTP_LINE_MAX || reader->head.len + len > HTTP_HEAD_MAX)
            return reject(reader, reader->lines == 0 ? 414 : 431);
        buf_add(&reader->head, slice_first(bytes, len));
        bytes = slice_skip(bytes, len);
        *used += len;
        if (!is_line) break;
        int status = take_line(reader, &is_last);
        if (status != 0) return reject(reader, status);
        if (is_last) return take_head(reader);
    }
    return HTTP_READ_MORE;
}

static enum http_progress read_body(struct http_reader *reader, struct slice bytes, size_t *used)
{
    const char *end = bytes.at + bytes.len;

    reader->framing = bytes.at;
    llhttp_errno_t rv = llhttp_execute(&reader->parser, bytes.at, bytes.len);
    if (reader->body.overflowed) return reject_body(reader);
    if (reader->is_complete) end = llhttp_get_error_pos(&reader->parser);
    if (rv != HPE_OK && !reader->is_complete) return reject(reader, 400);
    /* on_body takes all of a body with Content-Length, so nothing is left here to check. */
    if (!framing_is_clean(reader, end)) return reject(reader, 400);
    *used += (size_t)(end - bytes.at);
    if (!reader->is_complete) return HTTP_READ_MORE;
    reader->stage = STAGE_COMPLETE;
    reader->request.body = buf_slice(&reader->body);
    return HTTP_READ_ALL;
}

struct http_reader *http_reader_new(void)
{
    struct http_reader *reader = mem_new(sizeof *reader);

    buf_init(&reader->head, HTTP_HEAD_MAX);
    buf_init(&reader->body, HTTP_BODY_MAX);
    return reader;
}

void http_reader_ask(struct http_reader *reader, http_body_max_fn body_max, http_streams_fn streams,
                     void *owner)
{
    reader->body_max = body_max;
    reader->streams = streams;
    reader->owner = owner;
}

struct slice http_reader_body(const struct http_reader *reader)
{
    return slice_skip(buf_slice(&reader->body), reader->body_dropped);
}

void http_reader_drop(struct http_reader *reader, size_t len)
{
    reader->body_dropped += len;
    assert(reader->body_dropped <= reader->body.len);
    if (reader->body_dropped < reader->body.len) return;
    buf_reset(&reader->body);
    reader->body_dropped = 0;
}

bool http_reader_is_complete(const struct http_reader *reader)
{
    return reader->stage == STAGE_COMPLETE;
}

void http_reader_free(struct http_reader *reader)
{
    if (reader == NULL) return;
    buf_close(&reader->head);
    buf_close(&reader->body);
    mem_free(reader);
}

enum http_progress http_read(struct http_reader *reader, struct slice bytes, size_t *used)
{
    *used = 0;
    if (bytes.len == 0) return HTTP_READ_MORE;
    if (reader->stage == STAGE_HEAD) return read_head(reader, bytes, used);
    if (reader->stage == STAGE_BODY) return read_body(reader, bytes, used);
    return reader->stage == STAGE_COMPLETE ? HTTP_READ_ALL : HTTP_READ_BAD;
}

const struct http_request *http_reader_request(const struct http_reader *reader)
{
    return &reader->request;
}

int http_reader_status(const struct http_reader *reader)
{
    return reader->status;
}

bool http_reader_expects(const struct http_reader *reader)
{
    return reader->expects;
}

/* ---- writing ---- */

const char *http_status_words(int status)
{
    static const struct {
        int status;
        const char *words;
    } table[] = {
        {101, "Switching Protocols"},
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {206, "Partial Content"},
        {301, "Moved Permanently"},
        {302, "Found"},
        {303, "See Other"},
        {304, "Not Modified"},
        {307, "Temporary Redirect"},
        {308, "Permanent Redirect"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {406, "Not Acceptable"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {411, "Length Required"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {414, "URI Too Long"},
        {415, "Unsupported Media Type"},
        {416, "Range Not Satisfiable"},
        {417, "Expectation Failed"},
        {421, "Misdirected Request"},
        {422, "Unprocessable Content"},
        {424, "Failed Dependency"},
        {426, "Upgrade Required"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {502, "Bad Gateway"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {505, "HTTP Version Not Supported"},
        {507, "Insufficient Storage"},
    };

    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        if (table[i].status == status) return table[i].words;
    }
    return "Unknown";
}

static void add_line(struct buf *out, const char *name, struct slice value)
{
    buf_add(out, slice_from(name));
    buf_add(out, value);
    buf_add(out, slice_of("\r\n"));
}

void http_add_head(struct buf *out, const struct http_response *response,
                   const struct http_frame *frame, uint64_t body_len)
{
    buf_add(out, slice_of("HTTP/1.1 "));
    buf_add_i64(out, response->status);
    add_line(out, " ", slice_from(http_status_words(response->status)));
    if (frame->date.len > 0) add_line(out, "Date: ", frame->date);
    if (response->type.len > 0) add_line(out, "Content-Type: ", response->type);
    if (response->status >= 200 && response->status != 204 && response->status != 304) {
        buf_printf(out, "Content-Length: %" PRIu64 "\r\n", body_len);
    }
    if (response->status >= 200 && !frame->keep) {
        buf_add(out, slice_of("Connection: close\r\n"));
    } else if (response->status >= 200 && frame->is_old) {
        buf_add(out, slice_of("Connection: keep-alive\r\n"));
    }
    buf_add(out, frame->every);
    buf_add(out, response->headers);
    buf_add(out, slice_of("\r\n"));
}

/* ---- copying a request ---- */

struct http_request *http_request_copy(const struct http_request *request)
{
    size_t count = request->headers_count;
    size_t len = request->method_name.len + request->target.len + request->path.len +
                 request->query.len + request->body.len + request->host.len;
    for (size_t i = 0; i < count; i++)
        len += request->headers[i].name.len + request->headers[i].value.len;
    struct http_request *copy = mem_new(sizeof *copy + count * sizeof(struct http_header) + len);
    struct http_header *headers = (void *)(copy + 1);
    char *to = (char *)(headers + count);
    *copy = *request;
    copy->headers = headers;
    struct slice *texts[] = {&copy->method_name, &copy->target, &copy->path,
                             &copy->query,       &copy->body,   &copy->host};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        *texts[i] = slice_keep(&to, *texts[i]);
    for (size_t i = 0; i < count; i++) {
        headers[i].name = slice_keep(&to, request->headers[i].name);
        headers[i].value = slice_keep(&to, request->headers[i].value);
    }
    return copy;
}
