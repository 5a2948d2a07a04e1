/* Named values from a form or query string ("nonce=K&message=hi"), or from a JSON object.
 *
 * A JSON object's strings, numbers and booleans become fields, and so do its lists, with each
 * string on a line. Names that start with "_unused_" are ignored. If a field comes twice, the first
 * value counts. The slices point into the buffer of `params`. base/fields.h checks the values.
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"

struct json;

struct param {
    struct slice name, value;
};

struct params {
    struct buf text;
    struct param fields[PARAMS_MAX]; /* sorted by the length of the name, then by its bytes */
    size_t count;
    bool is_broken; /* invalid escape, invalid UTF-8 or too many fields; then there are no fields */
};

void params_init(struct params *params);
void params_close(struct params *params);
/* Declares empty params that are closed when their scope ends. */
#define LOCAL_PARAMS(name)                                     \
    __attribute__((cleanup(params_close))) struct params name; \
    params_init(&(name))

/* Removes all fields, and reserves `room` bytes of text, so that slices of it stay valid. */
void params_reset(struct params *params, size_t room);
/* Both remove earlier fields. */
void params_read_form(struct params *params, struct slice form);
void params_read_json(struct params *params, const struct json *object);
/* Is it an array of strings that are not empty? */
bool params_is_list(const struct json *value);
/* Adds or replaces a field. Borrows the name and the value. */
void params_set(struct params *params, const char *name, struct slice value);

/* Returns an empty slice if the field is missing. */
struct slice params_get(const struct params *params, const char *name);
bool params_has(const struct params *params, const char *name);
/* Returns `fallback` if the field is missing or not a number. */
uint64_t params_number(const struct params *params, const char *name, uint64_t fallback);
/* Is the field "true"? */
bool params_flag(const struct params *params, const char *name);
