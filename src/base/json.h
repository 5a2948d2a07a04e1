/* Writes and reads JSON. Reading uses jansson.
 *
 * The writer appends to a buffer. The caller writes brackets; the functions here write keys, values
 * and commas. The reader returns a tree, which owns the slices taken from it, until json_free.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Adds a string in quotes. Escapes ", \, controls, U+2028 and U+2029. `text` is valid UTF-8. */
void json_add_string(struct buf *buf, struct slice text);
/* The same without quotes, for a string that is written in several pieces. */
void json_add_escaped(struct buf *buf, struct slice text);
/* Returns the length of the valid escape that the text begins with, or 0. */
size_t json_escape_len(struct slice text);
/* Adds `"key":`, after a comma if there is a value before it. `key` must need no escaping. NULL
 * adds only the comma, for an element of an array. */
void json_add_key(struct buf *buf, const char *key);
/* Adds the key and '{'. The caller adds the members and '}'. */
void json_open(struct buf *buf, const char *key);
/* Adds the key and '['. The caller adds the elements and ']'. */
void json_open_array(struct buf *buf, const char *key);
void json_add_u64(struct buf *buf, const char *key, uint64_t value);
void json_add_i64(struct buf *buf, const char *key, int64_t value);
void json_add_bool(struct buf *buf, const char *key, bool value);
void json_add_text(struct buf *buf, const char *key, struct slice value);
void json_add_hex(struct buf *buf, const char *key, const void *bytes, size_t len);
void json_add_null(struct buf *buf, const char *key);
/* Adds null unless `is_known`. */
void json_add_u64_if(struct buf *buf, const char *key, bool is_known, uint64_t value);
/* Writes `decimals` digits after the point. NaN and infinities become null. */
void json_add_double(struct buf *buf, const char *key, double value, int decimals);
/* A string in RFC 3339. */
void json_add_time(struct buf *buf, const char *key, int64_t wall_ms);

struct json; /* a value; really a json_t of jansson */

enum json_type {
    JSON_T_NULL,
    JSON_T_BOOL,
    JSON_T_NUMBER,
    JSON_T_STRING,
    JSON_T_ARRAY,
    JSON_T_OBJECT
};

/* Returns 0 and a tree, or ERR_FORMAT or ERR_TOO_LARGE with the position in `errmsg`. Rejects
 * nesting deeper than JSON_DEPTH_MAX, invalid UTF-8, NUL in strings, duplicate keys, and text
 * after the value. */
int json_parse(struct json **out, struct slice text, struct errmsg *errmsg);
/* The same for JSON that a script has pieced together. Skips a byte order mark, trailing commas and
 * NUL at the end. Keeps the last of duplicate keys, and turns numbers that are too large into
 * strings. In strings it accepts control characters, drops NUL, repairs the encoding
 * (base/repair.h) and replaces half a surrogate pair by U+FFFD. In a string with an invalid escape,
 * only \" and \\ are escapes. It allows 64 levels of nesting. */
int json_parse_lenient(struct json **out, struct slice text, struct errmsg *errmsg);
void json_free(struct json *json);

/* All of these accept NULL and treat it as a missing value. */
enum json_type json_type(const struct json *json);
size_t json_count(const struct json *json);                            /* of an array or object */
const struct json *json_at(const struct json *json, size_t index);     /* NULL outside */
const struct json *json_get(const struct json *json, const char *key); /* NULL if absent */
bool json_is_null(const struct json *json);
/* Iterates over an object. `*walk` is NULL before the first call; the result is NULL at the end. */
const struct json *json_member(const struct json *object, void **walk, struct slice *key);
/* The text of a string. Empty for other types. */
struct slice json_slice(const struct json *json);
bool json_is_string(const struct json *json);
/* False unless the value is a whole number that fits. */
bool json_to_i64(const struct json *json, int64_t *value);
bool json_to_bool(const struct json *json, bool fallback);
double json_to_double(const struct json *json, double fallback);
/* Appends a parsed value without blanks, its members in the order in which they came. */
void json_add_tree(struct buf *out, const struct json *json);

/* The text of an object's member. Empty unless the member is a string. */
static inline struct slice json_text(const struct json *object, const char *key)
{
    return json_slice(json_get(object, key));
}

/* Is the object's member true? */
static inline bool json_flag(const struct json *object, const char *key)
{
    return json_to_bool(json_get(object, key), false);
}
