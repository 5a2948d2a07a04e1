/* Reads a request's query or JSON body by a table of fields (base/fields.h):
 *
 *     const struct params *query = input_query(ctx, request, fields, QUERY_STRICT);
 *     if (query == NULL) return;
 *
 * If the input is invalid, these functions respond and return NULL or false. The params belong to
 * the web thread, and are valid until the handler returns or reads other input.
 */
#pragma once
#include "api/context.h"
#include "base/fields.h"

const struct params *input_query(struct request_context *ctx, const struct http_request *request,
                                 const struct field *fields, enum query_rule rule);
/* For a request that changes something. Also checks its origin and type, and that it has no query
 * (access_may_change). An empty body counts as {}. */
const struct params *input_body(struct request_context *ctx, const struct http_request *request,
                                const struct field *fields);
/* The first half of input_body, for a caller that needs the tree. The caller frees it; it is NULL
 * for an empty body. */
bool input_json(struct request_context *ctx, const struct http_request *request,
                struct json **body);
