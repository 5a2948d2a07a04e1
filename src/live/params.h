/* Named values from a form or query string ("nonce=K&message=hi"), or from a JSON object.
 *
 * A JSON object's strings, numbers and booleans become fields. Names that start with "_unused_" are
 * ignored. If a field comes twice, the first value counts. The slices point into the buffer of
 * `params`.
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
/* Both remove earlier fields. */
void params_read_form(struct params *params, struct slice form);
void params_read_json(struct params *params, const struct json *object);
/* Returns an empty slice if the field is missing. */
struct slice params_get(const struct params *params, const char *name);
bool params_has(const struct params *params, const char *name);
