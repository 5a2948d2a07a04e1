/* The writer copies runs of bytes that need no escape. The reader checks the depth before it calls
 * jansson, which is recursive and accepts 2,048 levels.
 */
#include "base/json.h"

#include <math.h>
#include <pthread.h>

/* jansson's names clash with our enum json_type and with two of our functions. */
#define json_type jansson_type
#include <jansson.h>
#undef json_type
#undef json_is_string
#undef json_is_null

#include "base/ascii.h"
#include "base/clock.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/repair.h"

/* ---- writing ---- */

/* 0: no escape. 1: \u00XX. 2: perhaps the start of U+2028 or U+2029. Else the letter after \ */
static const char escapes[256] = {1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  'b',         't',
                                  'n',         1,
                                  'f',         'r',
                                  1,           1, /* 00 to 0f */
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1,
                                  1,           1, /* 10 to 1f */
                                  ['"'] = '"', ['\\'] = '\\',
                                  [0xe2] = 2};

/* U+2028 and U+2029 are white space in JSON, but end a line in older JavaScript. */
static bool is_line_separator(const char *at, size_t left)
{
    return left >= 3 && (unsigned char)at[1] == 0x80 && ((unsigned char)at[2] & 0xfe) == 0xa8;
}

void json_add_escaped(struct buf *buf, struct slice text)
{
    static const char digits[] = "0123456789abcdef";
    size_t start = 0; /* of the run that needs no escape */
    for (size_t i = 0; i < text.len; i++) {
        unsigned char byte = (unsigned char)text.at[i];
        char escape = escapes[byte];
        if (escape == 0) continue;
        if (escape == 2 && !is_line_separator(text.at + i, text.len - i)) continue;

        buf_append(buf, text.at + start, i - start);
        if (escape == 1) {
            char letters[6] = {'\\', 'u', '0', '0', digits[byte >> 4], digits[byte & 0xf]};
            buf_append(buf, letters, sizeof letters);
        } else if (escape == 2) {
            buf_append(buf, (unsigned char)text.at[i + 2] == 0xa8 ? "\\u2028" : "\\u2029", 6);
            i += 2;
        } else {
            char letters[2] = {'\\', escape};
            buf_append(buf, letters, sizeof letters);
        }
        start = i + 1;
    }
    if (text.len > start) buf_append(buf, text.at + start, text.len - start);
}

void json_add_string(struct buf *buf, struct slice text)
{
    buf_add_char(buf, '"');
    json_add_escaped(buf, text);
    buf_add_char(buf, '"');
}

void json_add_key(struct buf *buf, const char *key)
{
    if (buf->len > 0) {
        char last = buf->at[buf->len - 1];
        if (last != '{' && last != '[' && last != ':') buf_add_char(buf, ',');
    }
    if (key == NULL) return;
    buf_add_char(buf, '"');
    buf_add(buf, slice_from(key));
    buf_append(buf, "\":", 2);
}

void json_open(struct buf *buf, const char *key)
{
    json_add_key(buf, key);
    buf_add_char(buf, '{');
}

void json_open_array(struct buf *buf, const char *key)
{
    json_add_key(buf, key);
    buf_add_char(buf, '[');
}

void json_add_u64(struct buf *buf, const char *key, uint64_t value)
{
    json_add_key(buf, key);
    buf_add_u64(buf, value);
}

void json_add_i64(struct buf *buf, const char *key, int64_t value)
{
    json_add_key(buf, key);
    buf_add_i64(buf, value);
}

void json_add_bool(struct buf *buf, const char *key, bool value)
{
    json_add_key(buf, key);
    buf_add(buf, value ? slice_of("true") : slice_of("false"));
}

void json_add_text(struct buf *buf, const char *key, struct slice value)
{
    json_add_key(buf, key);
    json_add_string(buf, value);
}

void json_add_hex(struct buf *buf, const char *key, const void *bytes, size_t len)
{
    json_add_key(buf, key);
    buf_add_char(buf, '"');
    buf_add_hex(buf, bytes, len);
    buf_add_char(buf, '"');
}

void json_add_null(struct buf *buf, const char *key)
{
    json_add_key(buf, key);
    buf_add(buf, slice_of("null"));
}

void json_add_u64_if(struct buf *buf, const char *key, bool is_known, uint64_t value)
{
    if (is_known)
        json_add_u64(buf, key, value);
    else
        json_add_null(buf, key);
}

void json_add_double(struct buf *buf, const char *key, double value, int decimals)
{
    if (!isfinite(value)) {
        json_add_null(buf, key);
        return;
    }
    json_add_key(buf, key);
    buf_printf(buf, "%.*f", decimals, value);
}

void json_add_time(struct buf *buf, const char *key, int64_t wall_ms)
{
    json_add_key(buf, key);
    buf_add_char(buf, '"');
    clock_add_rfc3339(buf, wall_ms, true);
    buf_add_char(buf, '"');
}

/* ---- reading ---- */

enum { LENIENT_DEPTH_MAX = 64 }; /* tools add deep data of their own to an alert */

/* Counts brackets outside strings. jansson checks whether they match. */
static bool is_too_deep(struct slice text, size_t depth_max)
{
    size_t depth = 0;
    bool inside_string = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.at[i];
        if (inside_string) {
            if (c == '\\')
                i++;
            else if (c == '"')
                inside_string = false;
            continue;
        }
        if (c == '"') inside_string = true;
        if ((c == '[' || c == '{') && ++depth > depth_max) return true;
        if ((c == ']' || c == '}') && depth > 0) depth--;
    }
    return false;
}

static void *take(size_t size)
{
    return mem_grow(NULL, size);
}

/* Without memory, jansson would report valid text as invalid. Our allocator aborts instead. */
static void set_memory(void)
{
    json_set_alloc_funcs(take, mem_free);
}

static int parse(struct json **out, struct slice text, size_t flags, size_t depth_max,
                 struct errmsg *errmsg)
{
    *out = NULL;
    if (text.len > JSON_TEXT_MAX)
        return errmsg_fail(errmsg, ERR_TOO_LARGE,
                           "the JSON text has %zu bytes; at most %d are allowed", text.len,
                           (int)JSON_TEXT_MAX);
    if (is_too_deep(text, depth_max))
        return errmsg_fail(errmsg, ERR_TOO_LARGE,
                           "the JSON text is nested more than %zu levels deep", depth_max);

    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, set_memory);
    json_error_t error;
    json_t *tree =
        json_loadb(text.len == 0 ? "" : text.at, text.len, flags | JSON_DECODE_ANY, &error);
    if (tree == NULL) {
        /* jansson's message quotes the text, which may be private. The position is enough. */
        return errmsg_fail(errmsg, ERR_FORMAT, "not valid JSON at line %d, column %d", error.line,
                           error.column);
    }
    *out = (struct json *)tree;
    return 0;
}

int json_parse(struct json **out, struct slice text, struct errmsg *errmsg)
{
    return parse(out, text, JSON_REJECT_DUPLICATES, JSON_DEPTH_MAX, errmsg);
}

/* Returns the UTF-16 code unit if the text begins with \uXXXX, or else -1. */
static int escaped_unit(struct slice text)
{
    int unit = 0;
    if (text.len < 6 || text.at[0] != '\\' || text.at[1] != 'u') return -1;
    for (size_t i = 2; i < 6; i++) {
        int digit = ascii_hex_digit(text.at[i]);
        if (digit < 0) return -1;
        unit = unit << 4 | digit;
    }
    return unit;
}

size_t json_escape_len(struct slice text)
{
    if (text.len < 2 || text.at[0] != '\\') return 0;
    if (memchr("\"\\/bfnrt", text.at[1], 8) != NULL) return 2;
    return escaped_unit(text) < 0 ? 0 : 6;
}

/* Does the string whose content begins here have an invalid escape? Then its author did not escape
 * backslashes, and the \b of C:\users\bob is not an escape either. */
static bool has_invalid_escape(struct slice text)
{
    while (text.len > 0 && text.at[0] != '"') {
        size_t len = text.at[0] == '\\' ? json_escape_len(text) : 1;
        if (len == 0) return true;
        text = slice_skip(text, len);
    }
    return false;
}

/* The repair_ functions append a valid form of what `text` begins with, and return the number of
 * bytes that they have used. */
static size_t repair_escape(struct buf *out, struct slice text, bool keeps_backslashes)
{
    if (keeps_backslashes && (text.len < 2 || (text.at[1] != '"' && text.at[1] != '\\'))) {
        buf_add(out, slice_of("\\\\"));
        return 1;
    }
    int unit = escaped_unit(text);
    size_t len = unit < 0 ? 2 : 6;
    if ((unit & 0xfc00) == 0xd800 && (escaped_unit(slice_skip(text, 6)) & 0xfc00) == 0xdc00)
        len = 12;
    if (len == 6 && (unit & 0xf800) == 0xd800)
        buf_add(out, slice_of("\\ufffd"));
    else if (unit != 0)
        buf_add(out, slice_first(text, len));
    return len;
}

static size_t repair_string(struct buf *out, struct slice text)
{
    bool keeps_backslashes = has_invalid_escape(slice_skip(text, 1));
    size_t len = 1;
    buf_add_char(out, '"');
    while (len < text.len) {
        if (text.at[len] == '\\') {
            len += repair_escape(out, slice_skip(text, len), keeps_backslashes);
            continue;
        }
        unsigned char byte = (unsigned char)text.at[len++];
        if (byte >= 0x20) {
            buf_add_char(out, (char)byte);
        } else if (byte != 0) {
            buf_add(out, slice_of("\\u00"));
            buf_add_hex(out, &byte, 1);
        }
        if (byte == '"') break;
    }
    return len;
}

/* A number that is too large for jansson becomes a string, which keeps its digits. */
static size_t repair_number(struct buf *out, struct slice text)
{
    size_t len = 1;
    while (len < text.len && memchr("0123456789+-.eE", text.at[len], 15) != NULL)
        len++;
    json_error_t error;
    json_t *number = json_loadb(text.at, len, JSON_DECODE_ANY, &error);
    if (number == NULL && json_error_code(&error) == json_error_numeric_overflow &&
        (size_t)error.position == len)
        json_add_string(out, slice_first(text, len));
    else
        buf_add(out, slice_first(text, len));
    json_decref(number);
    return len;
}

/* Drops a comma before a closing bracket. */
static size_t repair_comma(struct buf *out, struct slice text)
{
    size_t next = 1;
    while (next < text.len && memchr(" \t\r\n", text.at[next], 4) != NULL)
        next++;
    if (next == text.len || (text.at[next] != '}' && text.at[next] != ']')) buf_add_char(out, ',');
    return 1;
}

static size_t repair_token(struct buf *out, struct slice text)
{
    char c = text.at[0];
    if (c == '"') return repair_string(out, text);
    if (c == ',') return repair_comma(out, text);
    if (c == '-' || (c >= '0' && c <= '9')) return repair_number(out, text);
    buf_add_char(out, c);
    return 1;
}

int json_parse_lenient(struct json **out, struct slice text, struct errmsg *errmsg)
{
    if (slice_starts(text, slice_of("\xef\xbb\xbf"))) text = slice_skip(text, 3);
    while (text.len > 0 && memchr("\0\r\n", text.at[text.len - 1], 3) != NULL)
        text.len--;
    int err = parse(out, text, 0, LENIENT_DEPTH_MAX, errmsg);
    if (err != ERR_FORMAT) return err;

    LOCAL_BUF(utf8, 3 * text.len);
    LOCAL_BUF(repaired, 6 * text.len);
    repair_encoding(&utf8, text);
    for (struct slice rest = buf_slice(&utf8); rest.len > 0;)
        rest = slice_skip(rest, repair_token(&repaired, rest));
    return parse(out, buf_slice(&repaired), 0, LENIENT_DEPTH_MAX, errmsg);
}

void json_free(struct json *json)
{
    json_decref((json_t *)json);
}

static const json_t *tree_of(const struct json *json)
{
    return (const json_t *)json;
}

enum json_type json_type(const struct json *json)
{
    const json_t *tree = tree_of(json);
    if (json_is_true(tree) || json_is_false(tree)) return JSON_T_BOOL;
    if (json_is_number(tree)) return JSON_T_NUMBER;
    if (json_is_string(json)) return JSON_T_STRING;
    if (json_is_array(tree)) return JSON_T_ARRAY;
    if (json_is_object(tree)) return JSON_T_OBJECT;
    return JSON_T_NULL;
}

bool json_is_null(const struct json *json)
{
    return json == NULL || json_typeof(tree_of(json)) == JSON_NULL;
}

bool json_is_string(const struct json *json)
{
    return json != NULL && json_typeof(tree_of(json)) == JSON_STRING;
}

struct slice json_slice(const struct json *json)
{
    if (!json_is_string(json)) return (struct slice){NULL, 0};
    return slice_make(json_string_value(tree_of(json)), json_string_length(tree_of(json)));
}

size_t json_count(const struct json *json)
{
    const json_t *tree = tree_of(json);
    if (json_is_array(tree)) return json_array_size(tree);
    if (json_is_object(tree)) return json_object_size(tree);
    return 0;
}

const struct json *json_at(const struct json *json, size_t index)
{
    return (const struct json *)json_array_get(tree_of(json), index);
}

const struct json *json_get(const struct json *json, const char *key)
{
    return (const struct json *)json_object_get(tree_of(json), key);
}

const struct json *json_member(const struct json *object, void **walk, struct slice *key)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): iterating changes nothing */
    json_t *tree = (json_t *)(uintptr_t)object;
    if (!json_is_object(tree)) return NULL;
    *walk = *walk == NULL ? json_object_iter(tree) : json_object_iter_next(tree, *walk);
    if (*walk == NULL) return NULL;
    *key = slice_from(json_object_iter_key(*walk));
    return (const struct json *)json_object_iter_value(*walk);
}

bool json_to_i64(const struct json *json, int64_t *value)
{
    const json_t *tree = tree_of(json);
    if (!json_is_integer(tree)) return false;
    *value = json_integer_value(tree);
    return true;
}

bool json_to_bool(const struct json *json, bool fallback)
{
    return json_type(json) == JSON_T_BOOL ? json_is_true(tree_of(json)) : fallback;
}

double json_to_double(const struct json *json, double fallback)
{
    return json_type(json) == JSON_T_NUMBER ? json_number_value(tree_of(json)) : fallback;
}

static int add_dumped(const char *bytes, size_t len, void *owner)
{
    buf_append(owner, bytes, len);
    return 0;
}

void json_add_tree(struct buf *out, const struct json *json)
{
    json_dump_callback(tree_of(json), add_dumped, out, JSON_COMPACT | JSON_ENCODE_ANY);
}
