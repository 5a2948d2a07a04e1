#include "api/api.h"

#include <resolv.h>
#include <stdio.h>
#include <unistd.h>

#include "api/access.h"
#include "api/admin_check.h"
#include "api/bots_api.h"
#include "api/proxy_login.h"
#include "api/site.h"
#include "api/slack_webhook.h"
#include "base/log.h"
#include "base/mem.h"
#include "live/channel.h"
#include "node/worker/viewers.h"
#include "node/worker/web_thread.h"
#include "web/assets.h"

struct browser { /* one WebSocket */
    enum user_kind kind;
    struct channel channel;
};

static const struct {
    enum route_access access;
    route_handler *handler;
} handlers[] = {
#define WEB_ROUTE_HANDLER(id, pattern, methods, access, handler) [id] = {(access), (handler)},
    WEB_ROUTE_TABLE(WEB_ROUTE_HANDLER)
#undef WEB_ROUTE_HANDLER
};

/* ---- requests ---- */

static void respond_asset(struct request_context *ctx, const struct http_request *request,
                          struct slice name)
{
    struct conn *conn = context_finish(ctx, assets_find(name) != NULL ? 200 : 404);
    assets_respond(conn, request, name);
}

void handle_asset(struct request_context *ctx, const struct http_request *request,
                  const struct route_match *match)
{
    respond_asset(ctx, request, match->values[0]);
}

void handle_favicon(struct request_context *ctx, const struct http_request *request,
                    const struct route_match *match)
{
    (void)match;
    respond_asset(ctx, request, slice_of("favicon.svg"));
}

void handle_robots(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    (void)match;
    respond_asset(ctx, request, slice_of("robots.txt"));
}

static bool is_api(const struct http_request *request)
{
    return slice_starts(request->path, slice_of("/api/"));
}

static void respond_method(struct api *api, struct request_context *ctx,
                           const struct http_request *request, unsigned allowed)
{
    char allow[64];
    buf_reset(&api->decoded);
    router_allow(allowed, &api->decoded);
    size_t len = api->decoded.len < sizeof allow ? api->decoded.len : sizeof allow - 1;
    memcpy(allow, api->decoded.at, len);
    allow[len] = '\0';
    if (!is_api(request)) {
        http_respond_method(context_finish(ctx, 405), allow);
        return;
    }
    char header[sizeof allow + 16];
    snprintf(header, sizeof header, "Allow: %s\r\n", allow);
    context_reject(ctx, 405, "method_not_allowed", "This address does not have that method.",
                   slice_from(header));
}

static void reject_host(struct api *api, struct request_context *ctx,
                        const struct http_request *request)
{
    struct errmsg error_message;
    char host[URL_MAX];
    struct slice asked = slice_first(request->host, URL_MAX);
    log_warn("a browser was refused that used an unknown host name",
             "host=%s hint=\"if the name is yours, add its URL to http.allowed_origins\"",
             log_quote(host, sizeof host, asked));
    errmsg_set(
        &error_message,
        "This server does not know the name %.*s. Open %s instead. If the name is yours, add "
        "http://%.*s to http.allowed_origins, or set http.public_url to it.",
        (int)asked.len, asked.at, api->thread->config->http.public_url, (int)asked.len, asked.at);
    if (!http_header_has(request, "accept", "text/html")) {
        context_error(ctx, 421, "unknown_host", error_message.text);
        return;
    }
    context_respond(ctx, &(struct http_response){.status = 421,
                                                 .type = slice_of("text/plain; charset=utf-8"),
                                                 .body = slice_from(error_message.text)});
}

/* Members may come and go, so their URLs are taken from each new report. */
static void update_origins(struct api *api)
{
    const struct report *report = api->thread->report;
    if (report == NULL || report == api->origins_from) return;
    api->origins_from = report;
    for (size_t i = 0; i < report->cluster.members_count; i++)
        origins_keep(&api->origins, report->cluster.members[i].http,
                     report->cluster.members[i].address);
}

/* Checks the route's access. If the client has none, responds and returns false. */
static bool may_enter(struct request_context *ctx, const struct http_request *request)
{
    struct admin_rejection rejection;
    switch (handlers[ctx->route].access) {
    case FOR_PROBES:
    case FOR_MONITORS: ctx->is_trusted = access_is_trusted(ctx, request, &rejection); return true;
    case FOR_TRUSTED:
        if (access_is_trusted(ctx, request, &rejection)) return true;
        access_reject_reader(ctx, &rejection);
        return false;
    case FOR_ADMINS:
        if (admin_check(ctx, request, &rejection)) return true;
        admin_reject(ctx, &rejection);
        return false;
    case FOR_ALL:
    default: return true;
    }
}

static void on_request(void *owner, struct conn *conn, const struct http_request *received)
{
    struct api *api = owner;
    struct route_match match = {0};
    struct http_request unprefixed = *received;
    bool skipped_login = bots_api_take_prefix(&unprefixed);
    const struct http_request *request = &unprefixed;
    struct request_context *ctx = context_new(api, conn, request);

    update_origins(api);
    const struct route *route = router_find(web_routes, ROUTE_NONE, request, &api->decoded, &match);
    bool is_probe = route != NULL && handlers[route->id].access == FOR_PROBES;
    if (!is_probe && !origins_accept(&api->origins, request)) {
        reject_host(api, ctx, request);
        return;
    }
    bool is_hidden = match.is_admin && access_is_apart(api) && !conn_is_admin(conn);
    /* A token opens only the API for programs: no pages, and nothing for administrators. */
    if (skipped_login && (match.is_admin || !is_api(request))) is_hidden = true;
    if (route != NULL && !is_hidden) ctx->route = (enum web_route)route->id;
    if (!bots_api_check(ctx, request, skipped_login)) return;
    if (route == NULL && match.allowed != 0 && !is_hidden) {
        respond_method(api, ctx, request, match.allowed);
        return;
    }
    if (route == NULL || is_hidden) {
        if (is_api(request) || is_hidden)
            context_error(ctx, 404, "not_found", "There is nothing at this address.");
        else
            site_not_found(api->site, ctx, request);
        return;
    }
    if (may_enter(ctx, request)) handlers[route->id].handler(ctx, request, &match);
}

/* ---- WebSockets ---- */

static int on_upgrade(void *owner, struct conn *conn, const struct http_request *request)
{
    struct api *api = owner;
    uint8_t csrf[16];
    update_origins(api); /* this may be the first request since the members changed */
    int status = bots_api_check_upgrade(api->thread, request);
    if (status == 0) status = site_upgrade(api->site, conn, request, csrf);
    if (status != 0) return status;

    struct browser *browser = mem_new(sizeof *browser);
    browser->kind = USER_BROWSER;
    conn_set_lifetime(conn, login_open_ms(api->thread->config));
    channel_init(&browser->channel, viewers_host(api->thread->viewers), conn, csrf);
    conn_set_user(conn, browser);
    return 0;
}

static void on_message(void *owner, struct conn *conn, struct slice text)
{
    struct browser *browser = conn_user(conn);
    (void)owner;
    int code = channel_receive(&browser->channel, text);
    if (code != 0) conn_close(conn, code, CONN_END_PROTOCOL);
}

static void on_closed(void *owner, struct conn *conn, enum conn_end end)
{
    enum user_kind *kind =
        conn_user(conn); /* the first member of struct browser and of struct request_context */
    (void)owner;
    (void)end;
    if (kind == NULL) return;
    if (*kind == USER_REQUEST) {
        ((struct request_context *)(void *)kind)->conn = NULL;
        return;
    }
    struct browser *browser = (struct browser *)(void *)kind;
    channel_close(&browser->channel);
    mem_free(browser);
}

/* ---- opening and closing ---- */

struct conn_handler api_handler(struct api *api)
{
    return (struct conn_handler){.owner = api,
                                 .body_max = slack_hook_body_max,
                                 .on_request = on_request,
                                 .on_upgrade = on_upgrade,
                                 .on_message = on_message,
                                 .on_closed = on_closed};
}

/* Finds this machine's host name, and the search domains for short names. */
static void find_machine(struct origins *origins)
{
    struct __res_state resolver = {.options = 0};
    size_t len = 0;
    gethostname(origins->machine, MACHINE_NAME_MAX);
    if (res_ninit(&resolver) != 0) return;
    for (size_t i = 0; i < MAXDNSRCH && resolver.dnsrch[i] != NULL; i++) {
        size_t left = sizeof origins->domains - len;
        int added = snprintf(origins->domains + len, left, "%s ", resolver.dnsrch[i]);
        if (added < 0 || (size_t)added >= left) break;
        len += (size_t)added;
    }
    origins->domains[len] = '\0';
    res_nclose(&resolver);
}

struct api *api_new(struct web_thread *thread, const struct trusted_networks *trusted,
                    const struct secret *secret, struct nonces *nonces)
{
    struct api *api = mem_new(sizeof *api);
    api->thread = thread;
    api->trusted = *trusted;
    api->secret = secret;
    api->nonces = nonces;
    api->origins.public_url = thread->config->http.public_url;
    api->origins.allowed = thread->config->http.allowed_origins;
    api->origins.address = thread->config->cluster.advertise;
    find_machine(&api->origins);
    api->site = site_new(api);
    buf_init(&api->decoded, HTTP_LINE_MAX);
    return api;
}

void api_free(struct api *api)
{
    site_free(api->site);
    buf_close(&api->decoded);
    mem_free(api);
}
