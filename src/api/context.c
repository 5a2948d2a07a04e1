#include "api/context.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "node/worker/web_thread.h"

static_assert((int)WEB_ROUTES <= HTTP_ROUTES_MAX, "web_counters has a histogram for each route");

struct request_context *context_new(struct api *api, struct conn *conn,
                                    const struct http_request *request)
{
    struct request_context *ctx = mem_new(sizeof *ctx);
    *ctx = (struct request_context){.kind = USER_REQUEST,
                                    .api = api,
                                    .thread = api->thread,
                                    .conn = conn,
                                    .route = ROUTE_NONE,
                                    .method = request->method,
                                    .accounts = accounts_ref(api->thread->accounts),
                                    .catalog = catalog_ref(api->thread->catalog),
                                    .started_ns = clock_ns()};
    conn_set_user(conn, ctx);
    return ctx;
}

static void count(struct web_counters *counters, const struct request_context *ctx, int status)
{
    size_t place = 0;
    histogram_add(&counters->http_duration[ctx->route], (clock_ns() - ctx->started_ns) / 1000);
    while (place < counters->http_counts_used &&
           (counters->http_counts[place].route != ctx->route ||
            counters->http_counts[place].method != ctx->method ||
            counters->http_counts[place].code != status))
        place++;
    if (place == HTTP_COUNTS_MAX) return;
    if (place == counters->http_counts_used) {
        counters->http_counts[place] = (struct http_count){
            .route = (uint8_t)ctx->route, .method = (uint8_t)ctx->method, .code = (uint16_t)status};
        counters->http_counts_used++;
    }
    counters->http_counts[place].count++;
}

struct conn *context_finish(struct request_context *ctx, int status)
{
    struct conn *conn = ctx->conn;
    count(&ctx->thread->counters, ctx, status);
    if (conn != NULL) conn_set_user(conn, NULL);
    accounts_unref(ctx->accounts);
    catalog_unref(ctx->catalog);
    room_access_unref(ctx->room);
    mem_free(ctx);
    return conn;
}

struct slice context_ip(const struct request_context *ctx)
{
    return ctx->conn == NULL ? slice_of("") : conn_ip(ctx->conn);
}

struct slice context_client(const struct request_context *ctx)
{
    return ctx->conn == NULL ? slice_of("") : conn_client(ctx->conn);
}

bool context_is_read(const struct request_context *ctx)
{
    return ctx->method == HTTP_METHOD_GET || ctx->method == HTTP_METHOD_HEAD;
}

void context_update(struct request_context *ctx)
{
    accounts_unref(ctx->accounts);
    catalog_unref(ctx->catalog);
    ctx->accounts = accounts_ref(ctx->thread->accounts);
    ctx->catalog = catalog_ref(ctx->thread->catalog);
}

bool context_is_revoked(const struct request_context *ctx)
{
    struct directory directory = web_thread_directory(ctx->thread);
    return auth_is_revoked(&ctx->caller, &directory);
}

bool context_has_lost_room(const struct request_context *ctx)
{
    return ctx->room != NULL && !may_read_room(ctx->thread->accounts, &ctx->caller.principal,
                                               room_access_name(ctx->room));
}

static void send_response(struct request_context *ctx, const struct http_response *response)
{
    struct conn *conn = context_finish(ctx, response->status);
    if (conn != NULL)
        http_respond(conn, response);
    else
        shared_unref(response->body_shared);
}

void context_respond(struct request_context *ctx, const struct http_response *response)
{
    bool has_content = response->status == 200 && context_is_read(ctx);
    if (has_content && context_is_revoked(ctx)) {
        shared_unref(response->body_shared);
        context_reject_token(ctx);
    } else if (has_content && context_has_lost_room(ctx)) {
        shared_unref(response->body_shared);
        context_error(ctx, 404, chat_rejection_code(CHAT_NO_ROOM),
                      chat_rejection_message(CHAT_NO_ROOM));
    } else {
        send_response(ctx, response);
    }
}

void context_error(struct request_context *ctx, int status, const char *error_code,
                   const char *error_message)
{
    struct conn *conn = context_finish(ctx, status);
    if (conn != NULL) http_respond_error(conn, status, error_code, error_message);
}

void context_respond_with(struct request_context *ctx, int status, const char *type,
                          struct slice body)
{
    context_respond(ctx, &(struct http_response){.status = status,
                                                 .type = slice_from(type),
                                                 .headers = slice_of("Cache-Control: no-store\r\n"),
                                                 .body = body});
}

void context_reject(struct request_context *ctx, int status, const char *error_code,
                    const char *error_message, struct slice headers)
{
    LOCAL_BUF(body, 4096);
    LOCAL_BUF(all, HTTP_LINE_MAX);
    buf_add(&all, headers);
    buf_add(&all, slice_of("Cache-Control: no-store\r\n"));
    buf_add_char(&body, '{');
    json_add_text(&body, "error", slice_from(error_code));
    json_add_text(&body, "message", slice_from(error_message));
    buf_add(&body, slice_of("}\n"));
    send_response(ctx, &(struct http_response){.status = status,
                                               .type = slice_from("application/json"),
                                               .headers = buf_slice(&all),
                                               .body = buf_slice(&body)});
}

void context_retry_after(struct request_context *ctx, int status, const char *error_code,
                         const char *error_message, uint32_t wait_ms)
{
    char header[64];
    uint32_t seconds = wait_ms == 0 ? 1 : (wait_ms + 999) / 1000;
    snprintf(header, sizeof header, "Retry-After: %u\r\n", (unsigned)seconds);
    context_reject(ctx, status, error_code, error_message, slice_from(header));
}

void context_json(struct request_context *ctx, int status, struct slice body)
{
    context_respond_with(ctx, status, "application/json", body);
}

int context_reject_token(struct request_context *ctx)
{
    const struct report *report = ctx->thread->report;
    if (report != NULL && accounts_enabled(ctx->thread->accounts) && report->cluster.behind == 0) {
        context_reject(ctx, 401, "unauthorized",
                       "This needs a valid token. If you sent one, it has expired or was revoked.",
                       slice_of("WWW-Authenticate: Bearer\r\n"));
        return 401;
    }
    if (report == NULL || !report->cluster.is_ready) {
        context_retry_after(ctx, 503, "catching_up",
                            "This node is catching up. Try another one, or again in a moment.",
                            1000);
        return 503;
    }
    context_reject(ctx, 401, "unauthorized", "No bot has this token. It may have been revoked.",
                   slice_of("WWW-Authenticate: Bearer\r\n"));
    return 401;
}

void context_starting(struct request_context *ctx)
{
    context_retry_after(ctx, 503, "starting", "This node has just been started.", 1000);
}
