#include "api/input.h"

#include "api/access.h"
#include "base/json.h"

const struct params *input_query(struct request_context *ctx, const struct http_request *request,
                                 const struct field *fields, enum query_rule rule)
{
    struct params *params = &ctx->api->input;
    struct field_error error;
    if (fields_read_query(params, fields, request->query, rule, &error)) return params;
    context_error(ctx, 400, "bad_parameter", "%s", error.message.text);
    return NULL;
}

bool input_json(struct request_context *ctx, const struct http_request *request, struct json **body)
{
    struct errmsg cause;
    *body = NULL;
    if (!access_may_change(ctx, request)) return false;
    if (request->body.len == 0 || json_parse(body, request->body, &cause) == 0) return true;
    context_error(ctx, 400, "bad_json", "The body is invalid: %s.", cause.text);
    return false;
}

const struct params *input_body(struct request_context *ctx, const struct http_request *request,
                                const struct field *fields)
{
    struct params *params = &ctx->api->input;
    struct field_error error;
    struct json *body;
    if (!input_json(ctx, request, &body)) return NULL;
    bool is_valid = fields_read_json(params, fields, body, &error);
    json_free(body);
    if (is_valid) return params;
    context_error(ctx, 400, "bad_body", "%s", error.message.text);
    return NULL;
}
