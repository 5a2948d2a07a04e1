/* Upgrades from HTTP to a WebSocket. */
#include "auth/cookie.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/worker/viewers.h"
#include "site/site_internal.h"

enum { BACKLOG_MAX_MS = 3000 };

/* Was the page's token signed with a secret that this node does not have? */
static bool has_foreign_token(const struct request_context *ctx, const struct http_request *request)
{
    uint8_t csrf[16];
    LOCAL_BUF(token, HTTP_BODY_MAX);
    return http_query_get(request, "_csrf_token", &token) &&
           !token_read_csrf(csrf, &ctx->thread->keys, buf_slice(&token));
}

void handle_socket(struct request_context *ctx, const struct http_request *request)
{
    LOCAL_BUF(origin, HTTP_BODY_MAX);
    if (!http_query_get(request, "origin", &origin)) {
        buf_add(&ctx->headers, slice_of("Connection: Upgrade\r\nUpgrade: websocket\r\n"));
        context_error(ctx, 426, "upgrade_required", "This address is for WebSockets.");
        return;
    }
    if (access_allows(ctx->api, request, buf_slice(&origin))) {
        if (has_foreign_token(ctx, request))
            rejection_respond(ctx, CHAT_SIGNED_OUT);
        else
            context_respond(ctx, &(struct http_response){.status = 204});
        return;
    }
    context_error(
        ctx, 403, "foreign_origin",
        tr(ctx->error_language,
           /* Translators: %s is the chat's URL. allowed_origins is the name of a setting. */
           "The server does not know the address that you opened, so this page cannot connect. "
           "Open %s instead, or ask the administrator to add the address to allowed_origins."),
        ctx->thread->config->http.public_url);
}

/* Logs why an upgrade failed, because browsers do not tell the page or the user. */
static void log_rejected(const struct http_request *request, struct slice origin)
{
    char page[URL_MAX], host[URL_MAX];
    if (origin.len == 0) return; /* a program, not a browser */
    log_warn("a page of an unknown address was refused",
             "origin=%s host=%s hint=\"if the address is yours, add it to http.allowed_origins\"",
             log_quote(page, sizeof page, origin), log_quote(host, sizeof host, request->host));
}

bool site_find_account(void *api, const struct http_request *request, uint8_t id[16])
{
    struct web_thread *thread = ((struct api *)api)->thread;
    const struct account *account = NULL;
    struct cookie cookie;
    if (!accounts_enabled(thread->accounts) || http_header_get(request, "Cookie").len == 0)
        return false;
    struct directory directory = web_thread_directory(thread);
    cookie_read(&cookie, &thread->keys, request, config_is_secure(thread->config),
                directory.now_ms / 1000);
    struct credential_ref ref = session_ref(&cookie.session);
    if (cookie.session.number == 0 || directory_find(&directory, &ref, &account) == NULL)
        return false;
    memcpy(id, account->id.bytes, sizeof account->id.bytes);
    return true;
}

void site_read_session_id(const struct api *api, const struct http_request *request, uint8_t id[16])
{
    struct cookie cookie;
    cookie_read(&cookie, &api->thread->keys, request, config_is_secure(api->thread->config),
                clock_wall_ms() / 1000);
    memcpy(id, cookie.session.id, sizeof cookie.session.id);
}

int site_upgrade(const struct api *api, const struct conn *conn, const struct http_request *request,
                 uint8_t csrf[16])
{
    struct slice origin = http_header_get(request, "Origin");
    LOCAL_BUF(value, HTTP_BODY_MAX);
    if (!slice_is(request->path, "/live/websocket")) return 404;
    if (!http_query_get(request, "vsn", &value) || !slice_is(buf_slice(&value), "2.0.0"))
        return 400;
    if (!access_allows_moved(api, request)) {
        log_rejected(request, origin);
        return 403;
    }
    buf_reset(&value);
    if (!http_query_get(request, "_csrf_token", &value) ||
        !token_read_csrf(csrf, &api->thread->keys, buf_slice(&value)))
        return 403;
    /* With accounts, the join decides: node/worker/sessions.h. A visitor's page joins in vain, and
     * is then sent to the sign-in page. */
    int status = accounts_enabled(api->thread->accounts)
                     ? 0
                     : login_check_upgrade(csrf, api->thread->config, conn, request);
    if (status != 0) return status;
    const struct overview *overview = api->thread->overview;
    if (api->thread->is_draining || overview == NULL) return 503;
    if (overview->availability != AVAILABLE) return 503;
    if (viewers_backlog_ms(api->thread->viewers) > BACKLOG_MAX_MS) return 503;
    return 0;
}
