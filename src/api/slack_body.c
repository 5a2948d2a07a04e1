#include "api/slack_body.h"

#include "base/ascii.h"
#include "base/encoding.h"
#include "base/text.h"

enum { DELIMITER_MAX = 72 }; /* bytes: two hyphens and a boundary (RFC 2046) */

static int no_payload(struct errmsg *errmsg)
{
    return errmsg_fail(errmsg, ERR_FORMAT,
                       "it is neither JSON nor a form with the field 'payload'");
}

/* ---- multipart forms ---- */

static bool is_part_of(struct slice headers, const char *field)
{
    while (headers.len > 0) {
        struct slice parameters = slice_cut(&headers, '\r');
        while (parameters.len > 0) {
            struct slice value = slice_trim(slice_cut(&parameters, ';'));
            struct slice name = slice_cut(&value, '=');
            if (value.len >= 2 && value.at[0] == '"')
                value = slice_make(value.at + 1, value.len - 2);
            if (ascii_is(name, "name") && slice_is(value, field)) return true;
        }
    }
    return false;
}

/* Returns the body from its first delimiter: a line that begins with "--" and has a header after
 * it. Empty if there is none. */
static struct slice skip_preamble(struct slice body)
{
    while (body.len > 0) {
        struct slice rest = body;
        if (slice_starts(slice_cut(&rest, '\n'), slice_of("--"))) {
            struct slice next = slice_first(rest, slice_find(rest, '\n'));
            if (slice_find(next, ':') < next.len) break;
        }
        body = rest;
    }
    return body;
}

/* The body's first line is the delimiter, which also ends each part. */
static bool find_part(struct slice *value, struct slice body, const char *field)
{
    char bytes[2 + DELIMITER_MAX] = {'\r', '\n'};
    struct slice first = slice_trim(slice_first(body, slice_find(body, '\r')));
    if (first.len == 0 || first.len > DELIMITER_MAX) return false;
    memcpy(bytes + 2, first.at, first.len);
    struct slice delimiter = slice_make(bytes, 2 + first.len);
    for (struct slice rest = slice_skip(body, first.len); rest.len > 0;) {
        struct slice part = slice_first(rest, slice_search(rest, delimiter));
        struct slice headers = slice_first(part, slice_search(part, slice_of("\r\n\r\n")));
        *value = slice_skip(part, headers.len + 4);
        if (is_part_of(headers, field)) return true;
        rest = slice_skip(rest, part.len + delimiter.len);
    }
    return false;
}

static int parse_multipart(struct json **payload, struct slice body, struct errmsg *errmsg)
{
    struct slice value;
    if (!find_part(&value, body, "payload")) return no_payload(errmsg);
    return json_parse_lenient(payload, value, errmsg);
}

/* ---- URL-encoded forms ---- */

/* A "%" that begins no escape stays. */
static void add_decoded(struct buf *out, struct slice value)
{
    while (value.len > 0 && !out->overflowed) {
        size_t len = value.at[0] == '%' ? 3 : slice_find(value, '%');
        if (!text_unescape_url(out, slice_first(value, len), true)) {
            buf_add_char(out, '%');
            len = 1;
        }
        value = slice_skip(value, len);
    }
}

static int parse_value(struct json **payload, struct slice value, struct errmsg *errmsg)
{
    LOCAL_BUF(decoded, value.len);
    add_decoded(&decoded, value);
    return json_parse_lenient(payload, buf_slice(&decoded), errmsg);
}

static int parse_form(struct json **payload, struct slice rest, struct errmsg *errmsg)
{
    static const struct slice name = SLICE("payload=");
    while (rest.len > 0 && !slice_starts(rest, name))
        slice_cut(&rest, '&');
    if (rest.len == 0) return no_payload(errmsg);
    rest = slice_skip(rest, name.len);
    struct slice value = slice_first(rest, slice_find(rest, '&'));
    int err = parse_value(payload, value, errmsg);
    if (err == 0 || value.len == rest.len) return err;
    /* `curl -d` encodes nothing, so the "&" may belong to the JSON text. */
    const char *end = memrchr(rest.at + value.len, '}', rest.len - value.len);
    if (end == NULL) return err;
    return parse_value(payload, slice_first(rest, (size_t)(end - rest.at) + 1), errmsg);
}

/* ---- any body ---- */

static struct slice skip_blanks(struct slice body)
{
    body = encoding_skip_mark(body);
    while (body.len > 0 && memchr(" \t\r\n", body.at[0], 4) != NULL)
        body = slice_skip(body, 1);
    return body;
}

bool slack_body_is_json(struct slice body)
{
    body = skip_blanks(body);
    return body.len > 0 && memchr("{[\"", body.at[0], 3) != NULL;
}

bool slack_form_field(struct buf *out, struct slice form, const char *name)
{
    struct slice value, rest = skip_blanks(form);
    if (slice_starts(rest, slice_of("--"))) {
        if (!find_part(&value, rest, name)) return false;
        buf_add(out, value);
        return true;
    }
    while (rest.len > 0) {
        value = slice_cut(&rest, '&');
        if (!slice_is(slice_cut(&value, '='), name)) continue;
        add_decoded(out, value);
        return true;
    }
    return false;
}

int slack_body_parse(struct json **payload, struct slice body, struct errmsg *errmsg)
{
    struct slice start = skip_blanks(body);
    *payload = NULL;
    if (slice_starts(start, slice_of("--")))
        return parse_multipart(payload, skip_preamble(start), errmsg);
    bool is_form = slice_find(start, '=') < start.len && !slack_body_is_json(start);
    int err =
        is_form ? parse_form(payload, start, errmsg) : json_parse_lenient(payload, body, errmsg);
    if (err != ERR_FORMAT) return err;
    struct slice parts = skip_preamble(start);
    return parts.len > 0 ? parse_multipart(payload, parts, errmsg) : err;
}
