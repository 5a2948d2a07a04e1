#include "api/admin_check.h"

#include "api/api.h"
#include "api/audience.h"
#include "api/nonces.h"
#include "base/clock.h"
#include "config/admin.h"
#include "node/worker/web_thread.h"

void admin_add_nonce(const struct request_context *ctx, struct buf *headers)
{
    buf_add(headers, slice_of("X-Livetea-Nonce: "));
    nonces_add(ctx->api->nonces, headers, clock_ns());
    buf_add(headers, slice_of("\r\n"));
}

void admin_reject(struct request_context *ctx, const struct admin_rejection *rejection)
{
    bool takes_token = ctx->thread->config->http.admin_token;
    struct buf headers;
    buf_init(&headers, 1024);
    if (rejection->status == 401) {
        buf_printf(&headers, "WWW-Authenticate: %s\r\n", takes_token ? "Bearer" : "Livetea");
        admin_add_nonce(ctx, &headers);
    }
    context_reject(ctx, rejection->status, rejection->error_code, rejection->error_message.text,
                   buf_slice(&headers));
    buf_close(&headers);
}

static bool is_meant_here(const struct request_context *ctx, const struct signed_request *request)
{
    struct sockaddr_storage there, here;
    char arrived[SIGNATURE_AUDIENCE_MAX + 1];
    if (!conn_ends(ctx->conn, &there, &here)) return false;
    signature_audience(arrived, (const struct sockaddr *)&here);
    return audience_is_here(request, arrived, ctx->thread->config, ctx->thread->overview);
}

static bool reject(struct admin_rejection *rejection, const char *error_code,
                   const char *error_message)
{
    rejection->status = 401;
    rejection->error_code = error_code;
    errmsg_set(&rejection->error_message, "%s", error_message);
    return false;
}

static bool reject_misdirected(struct admin_rejection *rejection, struct slice node,
                               const char *self)
{
    rejection->status = 421;
    rejection->error_code = "misdirected";
    errmsg_set(&rejection->error_message,
               "This request was signed for %.*s, which %s does not know as its own address. Use "
               "the node's http.public_url, or add that address to its http.allowed_origins.",
               (int)slice_first(node, URL_MAX).len, node.at, self);
    return false;
}

static bool has_token(const struct request_context *ctx, struct slice authorization,
                      struct admin_rejection *rejection)
{
    if (!ctx->thread->config->http.admin_token)
        return reject(rejection, "token_off",
                      "This needs an administrator's signature. This node accepts no token, "
                      "because its http.admin_token is false.");
    return admin_believes(ctx->api->secret, authorization) ||
           reject(rejection, "unauthorized", "This needs an administrator's token.");
}

bool admin_check(const struct request_context *ctx, const struct http_request *request,
                 struct admin_rejection *rejection)
{
    struct slice authorization = http_header_get(request, "authorization"), signature;
    struct signed_request signed_one = {
        .method = request->method_name, .target = request->target, .body = request->body};
    rejection->is_signed = signature_read(&signed_one, &signature, authorization);
    if (!rejection->is_signed) return has_token(ctx, authorization, rejection);
    if (!admin_signed(ctx->api->secret, &signed_one, signature))
        return reject(rejection, "unauthorized",
                      "This request was changed on the way, or signed with another secret.");
    if (!is_meant_here(ctx, &signed_one))
        return reject_misdirected(rejection, signed_one.node, ctx->thread->config->node.name);
    return nonces_use(ctx->api->nonces, signed_one.nonce, clock_ns()) ||
           reject(rejection, "nonce_used",
                  "This request was already sent, or its nonce is too old or from another node. If "
                  "this "
                  "address leads to several nodes, use the address of one node.");
}
