#include "client/response.h"

#include <strings.h>

#include <llhttp.h>

#include "base/mem.h"

enum { HEAD_MAX = 16 * 1024, RETRY_AFTER_MAX_S = 3600 };

struct response_reader {
    llhttp_t parser;
    struct client_response *response;
    struct buf name, value; /* of the header that is being parsed */
    size_t head_len;
    bool has_head, is_complete, may_go_on;
};

static int on_header_field(llhttp_t *parser, const char *at, size_t len)
{
    struct response_reader *reader = parser->data;
    buf_append(&reader->name, at, len);
    return 0;
}

static int on_header_value(llhttp_t *parser, const char *at, size_t len)
{
    struct response_reader *reader = parser->data;
    buf_append(&reader->value, at, len);
    return 0;
}

static bool is_word(const struct buf *name, const char *word)
{
    return name->len == strlen(word) && strncasecmp(name->at, word, name->len) == 0;
}

/* Ignores a text that is too long. */
static void keep_text(char *out, size_t size, struct slice text)
{
    if (text.len == 0 || text.len >= size) return;
    memcpy(out, text.at, text.len);
    out[text.len] = '\0';
}

static int on_header_value_complete(llhttp_t *parser)
{
    struct response_reader *reader = parser->data;
    struct client_response *response = reader->response;
    struct slice value = slice_trim(buf_slice(&reader->value));
    uint64_t seconds;
    if (is_word(&reader->name, "retry-after") && slice_to_u64(value, &seconds)) {
        response->retry_after_s =
            seconds < RETRY_AFTER_MAX_S ? (unsigned)seconds : RETRY_AFTER_MAX_S;
    } else if (is_word(&reader->name, "location")) {
        keep_text(response->location, sizeof response->location, value);
    } else if (is_word(&reader->name, "x-livetea-nonce")) {
        keep_text(response->nonce, sizeof response->nonce, value);
    } else if (is_word(&reader->name, "x-livetea-node")) {
        response->from_node = true;
    }
    buf_reset(&reader->name);
    buf_reset(&reader->value);
    return 0;
}

static int on_headers_complete(llhttp_t *parser)
{
    struct response_reader *reader = parser->data;
    reader->has_head = true;
    reader->response->status = parser->status_code;
    return parser->content_length > CLIENT_BODY_MAX ? -1 : 0;
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
    struct response_reader *reader = parser->data;
    buf_append(&reader->response->body, at, len);
    return reader->response->body.overflowed ? -1 : 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct response_reader *reader = parser->data;
    if (reader->response->status < 200) return 0; /* 1xx: the final response follows */
    reader->is_complete = true;
    reader->may_go_on = llhttp_should_keep_alive(parser) != 0;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {.on_header_field = on_header_field,
                                           .on_header_value = on_header_value,
                                           .on_header_value_complete = on_header_value_complete,
                                           .on_headers_complete = on_headers_complete,
                                           .on_body = on_body,
                                           .on_message_complete = on_message_complete};

struct response_reader *response_reader_new(struct client_response *response)
{
    struct response_reader *reader = mem_new(sizeof *reader);
    reader->response = response;
    buf_init(&reader->name, HEAD_MAX);
    buf_init(&reader->value, HEAD_MAX);
    llhttp_init(&reader->parser, HTTP_RESPONSE, &settings);
    reader->parser.data = reader;
    return reader;
}

void response_reader_free(struct response_reader *reader)
{
    buf_close(&reader->name);
    buf_close(&reader->value);
    mem_free(reader);
}

bool response_reader_may_go_on(const struct response_reader *reader)
{
    return reader->may_go_on;
}

enum response_progress response_read(struct response_reader *reader, struct slice bytes)
{
    llhttp_errno_t rv = bytes.len == 0 ? llhttp_finish(&reader->parser)
                                       : llhttp_execute(&reader->parser, bytes.at, bytes.len);
    if (reader->is_complete) return RESPONSE_DONE;
    if (!reader->has_head) reader->head_len += bytes.len;
    bool is_bad = rv != HPE_OK || bytes.len == 0 || reader->head_len > HEAD_MAX;
    return is_bad ? RESPONSE_BAD : RESPONSE_MORE;
}
