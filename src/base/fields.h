/* Checks input against a table of declared fields. One checker serves JSON bodies, queries, forms
 * and socket events.
 *
 *     static const struct field invite_fields[] = {
 *         {"login", .type = FIELD_TEXT, .is_required = true},
 *         {"uses", .type = FIELD_NUMBER, .least = 1, .most = 1000},
 *         {"role", .type = FIELD_CHOICE, .choices = "member admin"},
 *         {0},
 *     };
 *
 *     if (!fields_read_json(&params, invite_fields, body, &error)) return refuse(&error);
 *     uint64_t uses = params_number(&params, "uses", 1);
 *
 * Whatever the source, the values end up in a `struct params`, and reading them cannot fail. A NULL
 * table has no fields. Rules that involve two fields, or the state of the chat, are the caller's.
 */
#pragma once
#include "base/err.h"
#include "base/params.h"

enum field_type {
    FIELD_TEXT,   /* UTF-8 */
    FIELD_NUMBER, /* whole, from `least` to `most` */
    FIELD_FLAG,   /* true or false; in a form anything but "true" is false */
    FIELD_CHOICE, /* one of `choices` */
    FIELD_LIST,   /* a JSON array of strings that are not empty; its value has each on a line */
    FIELD_JSON,   /* any JSON value; never required; the caller checks it in the tree */
    FIELD_SWITCH, /* a query's parameter without a value, as in "?verbose" */
    FIELD_BYTES,  /* a query's parameter in any encoding */
};

struct field {
    const char *name; /* NULL ends the table */
    enum field_type type;
    bool is_required;
    bool may_repeat;      /* a strict query may have it twice, and then the last value counts */
    bool is_form_only;    /* unknown in JSON and in queries; such fields come last in their table */
    uint64_t least, most; /* of a number; most 0 = no limit */
    const char *choices;  /* separated by blanks */
    const char *expected; /* completes "must be ..." in errors; NULL = the type or range does */
    const char *help;     /* explains it in a generated schema, or NULL */
    const char *code;     /* the error code for a missing or out-of-range value, or NULL */
};

struct field_error {
    const char *field;     /* its name in the table; NULL if no declared field is at fault */
    const char *code;      /* the field's, if its value is missing or out of range */
    struct errmsg message; /* a whole sentence for the client: the field and the cause */
};

enum query_rule {
    QUERY_STRICT,  /* an unknown or repeated parameter is an error, because it may be a slip */
    QUERY_LENIENT, /* both are ignored, and so is a value with a malformed escape */
};

/* These return false and fill `error` if the input is invalid. */

/* Reads a request's body. NULL counts as an empty object. Each member must be declared, and have
 * its field's JSON type. */
bool fields_read_json(struct params *params, const struct field *fields, const struct json *body,
                      struct field_error *error);
/* Reads the arguments of a tool, which has only texts and numbers. It forgives the habits of
 * language models: a number in quotes counts, and null or "" means that the argument is missing. */
bool fields_read_arguments(struct params *params, const struct field *fields,
                           const struct json *arguments, struct field_error *error);
/* Reads a query string. `params` gets only the declared parameters. */
bool fields_read_query(struct params *params, const struct field *fields, struct slice query,
                       enum query_rule rule, struct field_error *error);
/* Checks a form or a socket event that params_read_form or params_read_json has read. Ignores
 * fields that are not declared, such as the CSRF token. */
bool fields_check(const struct params *params, const struct field *fields,
                  struct field_error *error);
