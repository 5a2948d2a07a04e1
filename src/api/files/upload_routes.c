/* The routes that take files:
 *
 *     POST  /api/uploads?name=NAME           a whole file
 *     POST  /api/uploads/tickets             begins an upload that can go on at any node
 *     PUT   /api/uploads/:ticket?offset=N    its pieces
 *     POST  /api/uploads/slack/:ticket       all of it at once, for Slack's clients
 */
#include "api/access.h"
#include "api/admin_api.h"
#include "api/files/upload.h"
#include "base/clock.h"
#include "base/json.h"

/* Is the query empty, or just this parameter? */
static bool has_only(struct slice query, const char *name)
{
    return query.len == 0 ||
           (slice_find(query, '&') == query.len && slice_is(slice_cut(&query, '='), name));
}

/* The file would be stored compressed, under its plain name. */
static bool is_encoded(struct request_context *ctx, const struct http_request *request)
{
    if (http_header_get(request, "content-encoding").len == 0 ||
        http_header_has(request, "content-encoding", "identity"))
        return false;
    upload_error(ctx, 415, "bad_encoding", "Send the file without a Content-Encoding.");
    return true;
}

void handle_upload(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    (void)match;
    if (access_is_foreign(ctx, request) || is_encoded(ctx, request)) return;
    struct ticket ticket = upload_begin(ctx->thread, &ctx->caller.principal, context_ip(ctx));
    LOCAL_BUF(name, HTTP_LINE_MAX);
    bool has_name = http_query_get(request, "name", &name);
    if (has_name) ticket_set_name(&ticket, buf_slice(&name));
    if (has_only(request->query, "name") && has_name == (request->query.len > 0))
        upload_whole(ctx, request, &ticket);
    else
        upload_error(ctx, 400, "bad_parameter",
                     "The only parameter here is 'name', which must be percent-encoded.");
}

static void on_ticket(void *owner, struct slice ticket, const struct upload_refusal *refusal)
{
    if (refusal != NULL) {
        upload_refuse(owner, refusal);
        return;
    }
    LOCAL_BUF(body, (size_t)2 * TOKEN_MAX);
    buf_printf(&body, "{\"ticket\":\"%.*s\"}\n", (int)ticket.len, ticket.at);
    context_json(owner, 201, buf_slice(&body));
}

void handle_tickets(struct request_context *ctx, const struct http_request *request,
                    const struct route_match *match)
{
    struct json *body;
    int64_t size = 0;
    (void)match;
    if (!admin_body_read(ctx, request, &body)) return;
    const struct json *name = json_get(body, "name");
    if (json_count(body) == 2 && json_is_string(name) &&
        json_to_i64(json_get(body, "size"), &size) && size >= 0) {
        upload_ticket(ctx->thread, &(struct ticket_order){.principal = &ctx->caller.principal,
                                                          .address = context_ip(ctx),
                                                          .name = json_slice(name),
                                                          .size = (uint64_t)size,
                                                          .done = on_ticket,
                                                          .owner = ctx});
    } else {
        upload_error(ctx, 400, "bad_body",
                     "The body must have a 'name' and a 'size' in bytes, and nothing else.");
    }
    json_free(body);
}

static void reject_ticket(struct request_context *ctx)
{
    upload_error(ctx, 410, "upload_gone", "This ticket is invalid or too old. Get a new one.");
}

void handle_exact_upload(struct request_context *ctx, const struct http_request *request,
                         const struct route_match *match)
{
    struct ticket ticket;
    if (access_is_foreign(ctx, request) || is_encoded(ctx, request)) return;
    if (ticket_read(&ticket, &ctx->thread->keys, match->values[0], clock_wall_ms()))
        upload_exact(ctx, request, &ticket);
    else
        reject_ticket(ctx);
}

static bool read_offset(uint64_t *offset, struct slice query, uint64_t size)
{
    *offset = 0;
    if (!has_only(query, "offset")) return false;
    if (query.len == 0) return true;
    (void)slice_cut(&query, '=');
    return slice_to_u64(query, offset) && *offset % FILE_PIECE == 0 &&
           (*offset < size || *offset == 0);
}

void handle_pieces(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    static const struct slice preflight = SLICE("Access-Control-Allow-Origin: *\r\n"
                                                "Access-Control-Allow-Methods: PUT\r\n"
                                                "Access-Control-Allow-Headers: Content-Type\r\n"
                                                "Access-Control-Max-Age: 600\r\n");
    struct ticket ticket;
    uint64_t offset;
    if (access_is_foreign(ctx, request) || is_encoded(ctx, request)) return;
    if (ctx->method != HTTP_METHOD_PUT)
        context_respond(ctx, &(struct http_response){.status = 204, .headers = preflight});
    else if (!ticket_read(&ticket, &ctx->thread->keys, match->values[0], clock_wall_ms()))
        reject_ticket(ctx);
    else if (!read_offset(&offset, request->query, ticket.size))
        upload_error(ctx, 400, "bad_parameter",
                     "The only parameter here is 'offset': a multiple of 524288 within the file.");
    else
        upload_part(ctx, request, &ticket, offset);
}
