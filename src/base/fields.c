#include "base/fields.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"

enum { QUOTED_MAX = 96 }; /* bytes of an unknown name in an error */

struct source { /* how errors speak of a field */
    const char *noun;
    char quote;
};

static const struct source in_body = {"body's member", '\''}, in_query = {"parameter", '"'},
                           in_form = {"field", '"'}, in_tool = {"argument", '\''};

static const struct {
    enum json_type json;
    const char *words;
} types[] = {
    [FIELD_TEXT] = {JSON_T_STRING, "a string"},
    [FIELD_NUMBER] = {JSON_T_NUMBER, "a number"},
    [FIELD_FLAG] = {JSON_T_BOOL, "true or false"},
    [FIELD_CHOICE] = {JSON_T_STRING, "a string"},
    [FIELD_LIST] = {JSON_T_ARRAY, "an array of strings that are not empty"},
    [FIELD_JSON] = {JSON_T_NULL, "JSON"},
    [FIELD_SWITCH] = {JSON_T_STRING, "given without a value"},
    [FIELD_BYTES] = {JSON_T_STRING, "a string"},
};

static bool is_end(const struct field *field)
{
    return field == NULL || field->name == NULL;
}

/* Is it the end of the fields that JSON and queries may have? */
static bool is_api_end(const struct field *field)
{
    return is_end(field) || field->is_form_only;
}

static const struct field *find_field(const struct field *fields, struct slice name)
{
    for (const struct field *field = fields; !is_api_end(field); field++)
        if (slice_is(name, field->name)) return field;
    return NULL;
}

/* ---- errors; these return false ---- */

static bool fail(struct field_error *error, const struct source *source, const struct field *field,
                 const char *cause, struct slice more)
{
    *error = (struct field_error){.field = field->name};
    errmsg_set(&error->message, "The %s %c%s%c %s%.*s.", source->noun, source->quote, field->name,
               source->quote, cause, (int)more.len, more.len == 0 ? "" : more.at);
    return false;
}

static bool fail_whole(struct field_error *error, const char *sentence)
{
    *error = (struct field_error){0};
    errmsg_set(&error->message, "%s", sentence);
    return false;
}

static bool fail_unknown(struct field_error *error, const struct source *source,
                         const struct field *fields, struct slice name)
{
    char quoted[QUOTED_MAX];
    LOCAL_BUF(sentence, ERRMSG_MAX);
    buf_printf(&sentence, "The %s %s is unknown. %s", source->noun,
               log_quote(quoted, sizeof quoted, name),
               is_api_end(fields) ? "There are none here." : "There may be ");
    for (const struct field *field = fields; !is_api_end(field); field++)
        buf_printf(&sentence, "%c%s%c, %s", source->quote, field->name, source->quote,
                   is_api_end(field + 1) ? "and nothing else." : "");
    *error = (struct field_error){0};
    errmsg_set(&error->message, "%.*s", (int)sentence.len, sentence.at);
    return false;
}

/* Adds what the field's value must be: "1 to 500". */
static void add_expected(struct buf *out, const struct field *field)
{
    if (field->expected != NULL) {
        buf_add(out, slice_from(field->expected));
    } else if (field->type == FIELD_CHOICE) {
        for (struct slice rest = slice_from(field->choices); rest.len > 0;) {
            struct slice choice = slice_cut(&rest, ' ');
            if (out->len > 0) buf_add(out, slice_from(rest.len > 0 ? ", " : " or "));
            buf_printf(out, "\"%.*s\"", (int)choice.len, choice.at);
        }
    } else if (field->most > 0) {
        buf_printf(out, "%" PRIu64 " to %" PRIu64, field->least, field->most);
    } else if (field->least > 0) {
        buf_printf(out, "a number from %" PRIu64 " up", field->least);
    } else {
        buf_add(out, slice_from(types[field->type].words));
    }
}

static bool fail_value(struct field_error *error, const struct source *source,
                       const struct field *field)
{
    LOCAL_BUF(expected, ERRMSG_MAX);
    add_expected(&expected, field);
    fail(error, source, field, "must be ", buf_slice(&expected));
    error->code = field->code;
    return false;
}

/* ---- values ---- */

static bool is_valid(const struct field *field, struct slice value)
{
    uint64_t number;
    switch (field->type) {
    case FIELD_NUMBER:
        return slice_to_u64(value, &number) && number >= field->least &&
               (field->most == 0 || number <= field->most);
    case FIELD_FLAG: return slice_has_word(slice_of("true false"), value);
    case FIELD_CHOICE: return slice_has_word(slice_from(field->choices), value);
    case FIELD_SWITCH: return value.len == 0;
    case FIELD_TEXT:
    case FIELD_LIST:
    case FIELD_JSON:
    case FIELD_BYTES: break;
    }
    return true;
}

static bool check_values(const struct params *params, const struct field *fields,
                         const struct source *source, struct field_error *error)
{
    if (params->is_broken)
        return fail_whole(error, "The fields are too many, too long or not valid UTF-8.");
    for (const struct field *field = fields; !is_end(field); field++) {
        if (field->type == FIELD_JSON) continue;
        if (field->type == FIELD_FLAG && source == &in_form) continue;
        if (!params_has(params, field->name)) {
            if (!field->is_required) continue;
            fail(error, source, field, "is missing", slice_of(""));
            error->code = field->code;
            return false;
        } else if (!is_valid(field, params_get(params, field->name))) {
            return fail_value(error, source, field);
        }
    }
    return true;
}

bool fields_check(const struct params *params, const struct field *fields,
                  struct field_error *error)
{
    return check_values(params, fields, &in_form, error);
}

/* ---- JSON ---- */

static bool has_type(const struct field *field, const struct json *value)
{
    if (field->type == FIELD_LIST) return params_is_list(value);
    return field->type == FIELD_JSON || json_type(value) == types[field->type].json;
}

bool fields_read_json(struct params *params, const struct field *fields, const struct json *body,
                      struct field_error *error)
{
    struct slice name;
    void *walk = NULL;
    params_reset(params, 0);
    if (body != NULL && json_type(body) != JSON_T_OBJECT)
        return fail_whole(error, "The body must be an object.");
    for (const struct json *value; (value = json_member(body, &walk, &name)) != NULL;) {
        const struct field *field = find_field(fields, name);
        if (field == NULL) return fail_unknown(error, &in_body, fields, name);
        if (!has_type(field, value))
            return fail(error, &in_body, field, "must be ", slice_from(types[field->type].words));
    }
    params_read_json(params, body);
    return check_values(params, fields, &in_body, error);
}

bool fields_read_arguments(struct params *params, const struct field *fields,
                           const struct json *arguments, struct field_error *error)
{
    struct slice name;
    void *walk = NULL;
    for (const struct json *value; (value = json_member(arguments, &walk, &name)) != NULL;) {
        const struct field *field = find_field(fields, name);
        enum json_type type = json_type(value);
        if (field == NULL) return fail_unknown(error, &in_tool, fields, name);
        if (type != JSON_T_STRING && type != JSON_T_NUMBER && type != JSON_T_NULL)
            return fail_value(error, &in_tool, field);
    }
    params_read_json(params, arguments);
    size_t kept = 0;
    for (size_t i = 0; i < params->count; i++)
        if (params->fields[i].value.len > 0) params->fields[kept++] = params->fields[i];
    params->count = kept;
    return check_values(params, fields, &in_tool, error);
}

/* ---- queries ---- */

/* Decodes into the text of `params`, which has room for the whole query. */
static bool decode(struct params *params, struct slice *text)
{
    size_t start = params->text.len;
    if (!text_unescape_url(&params->text, *text, true)) return false;
    *text = slice_skip(buf_slice(&params->text), start);
    return true;
}

bool fields_read_query(struct params *params, const struct field *fields, struct slice query,
                       enum query_rule rule, struct field_error *error)
{
    params_reset(params, query.len);
    while (query.len > 0 && !params->is_broken) {
        struct slice value = slice_cut(&query, '&'), name = slice_cut(&value, '=');
        if (name.len == 0 && value.len == 0) continue;
        const struct field *field = decode(params, &name) ? find_field(fields, name) : NULL;
        bool is_repeated = field != NULL && params_has(params, field->name);
        if (rule == QUERY_LENIENT && (field == NULL || is_repeated)) continue;
        if (field == NULL) return fail_unknown(error, &in_query, fields, name);
        if (is_repeated && !field->may_repeat)
            return fail(error, &in_query, field, "is given twice", slice_of(""));
        if (!decode(params, &value)) {
            if (rule == QUERY_LENIENT) continue;
            return fail(error, &in_query, field, "must be percent-encoded", slice_of(""));
        }
        if (field->type != FIELD_BYTES && !text_valid(value))
            return fail(error, &in_query, field, "must be UTF-8", slice_of(""));
        params_set(params, field->name, value);
    }
    return check_values(params, fields, &in_query, error);
}
