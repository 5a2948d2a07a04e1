#include "api/bots_api.h"

#include "api/access.h"
#include "api/admin_api.h"
#include "api/api.h"
#include "base/json.h"
#include "base/mem.h"
#include "config/admin.h"
#include "node/worker/web_thread.h"

enum { LIST_MAX = 64 * 1024 };

static const char by_token[] = "/api/by-token";

/* ---- for administrators ---- */

static void respond_list(struct request_context *ctx)
{
    const struct report *report = ctx->thread->report;
    struct buf body;
    if (report == NULL) {
        context_starting(ctx);
        return;
    }
    struct slice list = bots_list(&report->bots);
    buf_init(&body, LIST_MAX);
    buf_add(&body, slice_of("{\"programs\":["));
    for (size_t i = 0; i < bots_count(list); i++) {
        struct bot bot = bots_at(list, i);
        json_add_key(&body, NULL);
        buf_add_char(&body, '{');
        json_add_text(&body, "name", bot.name);
        json_add_time(&body, "created_at", bot.created_ms);
        buf_add_char(&body, '}');
    }
    buf_add(&body, slice_of("]}\n"));
    context_json(ctx, 200, buf_slice(&body));
    buf_close(&body);
}

struct new_bot { /* until the cluster has committed it */
    struct request_context *ctx;
    char token[BOT_READ_TOKEN_LEN + 1];
};

static void respond_token(const struct new_bot *added, const char *name)
{
    struct buf body;
    buf_init(&body, 1024);
    buf_add_char(&body, '{');
    json_add_text(&body, "name", slice_from(name));
    json_add_text(&body, "token", slice_from(added->token));
    buf_add(&body, slice_of("}\n"));
    context_json(added->ctx, 201, buf_slice(&body));
    crypto_forget(body.at, body.len);
    buf_close(&body);
}

static void on_added(void *owner, struct change_msg *msg)
{
    struct new_bot *added = owner;
    if (msg->response.result == CHANGE_DONE)
        respond_token(added, msg->request.name);
    else
        admin_change_responded(added->ctx, msg);
    crypto_forget(added, sizeof *added);
    mem_free(added);
}

static void add_bot(struct request_context *ctx, const struct change_request *change, bool may_read)
{
    uint8_t digest[SHA256_SIZE];
    struct buf hex;
    struct new_bot *added = mem_new(sizeof *added);
    struct change_msg *msg = mem_new(sizeof *msg);
    added->ctx = ctx;
    bot_token_make(added->token, may_read);
    bot_token_digest(digest, slice_from(added->token));
    *msg = (struct change_msg){.msg.kind = MSG_CHANGE,
                               .thread = ctx->thread,
                               .request = *change,
                               .on_response = on_added,
                               .owner = added};
    buf_init(&hex, 2 * sizeof digest);
    buf_add_hex(&hex, digest, sizeof digest);
    memcpy(msg->request.address, hex.at, hex.len); /* zeroes follow */
    buf_close(&hex);
    web_thread_to_domain(ctx->thread, &msg->msg);
}

void handle_bots(struct request_context *ctx, const struct http_request *request,
                 const struct route_match *match)
{
    struct change_request change;
    struct json *body;
    (void)match;
    if (ctx->method != HTTP_METHOD_POST) {
        if (access_may_change(ctx, request)) respond_list(ctx);
        return;
    }
    if (!admin_body_read(ctx, request, &body)) return;
    if (admin_change_read(ctx, request, slice_of(""), body, &change))
        add_bot(ctx, &change, json_to_bool(json_get(body, "read"), false));
    json_free(body);
}

/* ---- for programs ---- */

static struct slice token_of(const struct http_request *request)
{
    return admin_bearer(http_header_get(request, "authorization"));
}

bool bots_api_find(struct request_context *ctx, struct slice token, struct slice *name)
{
    const struct report *report = ctx->thread->report;
    struct bot bot;
    if (report != NULL && bots_find_token(bots_list(&report->bots), token, &bot)) {
        *name = bot.name;
        return true;
    }
    /* A node that has just started may not know the newest programs yet. */
    if (report == NULL || !report->cluster.is_ready)
        context_retry_after(ctx, 503, "catching_up",
                            "This node is catching up. Try another one, or again in a moment.",
                            1000);
    else
        context_reject_token(ctx);
    return false;
}

bool bots_api_sender(struct request_context *ctx, const struct http_request *request,
                     struct slice *name)
{
    struct slice token = token_of(request);
    *name = (struct slice){NULL, 0};
    return !bot_token_is(token) || bots_api_find(ctx, token, name);
}

bool bots_api_take_prefix(struct http_request *request)
{
    struct slice prefix = slice_from(by_token);
    if (!slice_starts(request->path, prefix)) return false;
    request->path = slice_skip(request->path, prefix.len);
    request->target = slice_skip(request->target, prefix.len);
    return true;
}

bool bots_api_check(struct request_context *ctx, const struct http_request *request,
                    bool skipped_login)
{
    struct slice token = token_of(request), name;
    /* The administrators' token is random text, so it may begin like a program's. */
    bool is_bots = bot_token_is(token) &&
                   !admin_believes(ctx->api->secret, http_header_get(request, "authorization"));
    if (!is_bots && !skipped_login) return true;
    if (!bots_api_find(ctx, token, &name)) return false;
    if (skipped_login && context_is_read(ctx) && !bot_token_may_read(token)) {
        context_error(ctx, 403, "write_only",
                      "This token may only write through the proxy. To read, create one with "
                      "'livetea programs add NAME --read'.");
        return false;
    }
    ctx->has_token = true;
    bot_token_digest(ctx->token, token);
    return true;
}

int bots_api_check_upgrade(const struct web_thread *thread, const struct http_request *request)
{
    struct slice token = token_of(request);
    struct bot bot;
    if (!bot_token_is(token)) return 0;
    if (thread->report == NULL) return 503;
    return bots_find_token(bots_list(&thread->report->bots), token, &bot) ? 0 : 401;
}
