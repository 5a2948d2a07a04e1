#include "api/slack/arguments.h"

#include "api/slack_body.h"
#include "base/ascii.h"
#include "base/limits.h"
#include "base/repair.h"

enum argument_type { TEXT, FLAG, LIST };

static const struct argument {
    const char *name;
    enum argument_type type;
    const char *error; /* if it has another type; NULL = invalid_arguments */
} known[] = {
    {"attachments", LIST, "invalid_attachments"},
    {"blocks", LIST, "invalid_blocks_format"},
    {"bot", TEXT, NULL},
    {"channel", TEXT, NULL},
    {"channel_id", TEXT, NULL},
    {"channels", TEXT, NULL},
    {"chunks", LIST, "invalid_chunks"},
    {"cursor", TEXT, NULL},
    {"email", TEXT, NULL},
    {"error", TEXT, NULL},
    {"exclude_archived", FLAG, NULL},
    {"file", TEXT, NULL},
    {"filename", TEXT, NULL},
    {"files", LIST, NULL},
    {"inclusive", FLAG, NULL},
    {"initial_comment", TEXT, NULL},
    {"latest", TEXT, NULL},
    {"length", TEXT, NULL},
    {"limit", TEXT, NULL},
    {"link_names", FLAG, NULL},
    {"markdown_text", TEXT, NULL},
    {"message_ts", TEXT, NULL},
    {"mrkdwn", FLAG, NULL},
    {"name", TEXT, NULL},
    {"oldest", TEXT, NULL},
    {"reply_broadcast", FLAG, NULL},
    {"text", TEXT, NULL},
    {"thread_ts", TEXT, NULL},
    {"timestamp", TEXT, NULL},
    {"ts", TEXT, NULL},
    {"types", TEXT, NULL},
    {"user", TEXT, NULL},
    {"username", TEXT, NULL},
    {"users", TEXT, NULL},
};

static bool add_list(struct buf *out, const struct argument *argument, struct slice text)
{
    struct json *list = NULL;
    bool is_parsed = json_parse_lenient(&list, text, NULL) == 0;
    bool is_list = json_type(list) == JSON_T_ARRAY;
    if (is_list) {
        json_add_key(out, argument->name);
        json_add_tree(out, list);
    }
    is_list |= is_parsed && json_is_null(list); /* Go writes an empty list so */
    json_free(list);
    return is_list;
}

/* Returns false if the text does not fit the argument's type. */
static bool add_value(struct buf *out, const struct argument *argument, struct slice text)
{
    if (text.len == 0) return true;
    if (argument->type == LIST) return add_list(out, argument, text);
    if (argument->type == FLAG) {
        json_add_bool(out, argument->name, slice_is(text, "1") || ascii_is(text, "true"));
        return true;
    }
    LOCAL_BUF(utf8, 3 * text.len);
    repair_encoding(&utf8, text);
    json_add_text(out, argument->name, buf_slice(&utf8));
    return true;
}

/* Appends the argument as a form would have it. */
static void find_value(struct buf *out, const struct http_request *request, const struct json *body,
                       const char *name)
{
    const struct json *value = json_get(body, name);
    if (json_is_string(value))
        buf_add(out, json_slice(value));
    else if (value != NULL && !json_is_null(value))
        json_add_tree(out, value);
    else if (body != NULL || !slack_form_field(out, request->body, name))
        (void)slack_form_field(out, request->query, name);
}

static const char *add_all(struct buf *out, const struct http_request *request,
                           const struct json *body, struct errmsg *errmsg)
{
    const char *error = NULL;
    LOCAL_BUF(value, JSON_TEXT_MAX);
    for (size_t i = 0; i < sizeof known / sizeof *known && error == NULL; i++) {
        buf_reset(&value);
        find_value(&value, request, body, known[i].name);
        if (add_value(out, &known[i], buf_slice(&value))) continue;
        errmsg_set(errmsg, "'%s' must be a JSON array.", known[i].name);
        error = known[i].error != NULL ? known[i].error : "invalid_arguments";
    }
    return error;
}

static const char *parse(struct json **out, struct slice text, struct errmsg *errmsg)
{
    struct errmsg why;
    if (json_parse_lenient(out, text, &why) != 0) {
        errmsg_set(errmsg, "The body is invalid: %s.", why.text);
        return "invalid_json";
    }
    errmsg_set(errmsg, "The body must be a JSON object, or a form.");
    return json_type(*out) == JSON_T_OBJECT ? NULL : "json_not_object";
}

const char *arguments_read(struct json **arguments, const struct http_request *request,
                           struct errmsg *errmsg)
{
    struct json *body = NULL;
    const char *error =
        slack_body_is_json(request->body) ? parse(&body, request->body, errmsg) : NULL;
    LOCAL_BUF(text, JSON_TEXT_MAX);
    buf_add_char(&text, '{');
    if (error == NULL) error = add_all(&text, request, body, errmsg);
    buf_add_char(&text, '}');
    if (error == NULL) error = parse(arguments, buf_slice(&text), errmsg);
    json_free(body);
    return error;
}
