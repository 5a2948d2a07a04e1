#include "api/acting.h"

#include <stdio.h>

#include "api/access.h"
#include "api/input.h"
#include "base/ip.h"
#include "base/json.h"
#include "base/log.h"

/* ---- the client ---- */

static const char *first_in(struct slice text, const char *const words[][2], size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (slice_contains(text, words[i][0])) return words[i][1];
    return NULL;
}

/* Names the browser well enough for people to recognise their sessions. */
static void name_client(char out[CLIENT_MAX + 1], struct slice agent)
{
    static const char *const browsers[][2] = {{"Edg", "Edge"},       {"Firefox/", "Firefox"},
                                              {"FxiOS/", "Firefox"}, {"CriOS/", "Chrome"},
                                              {"Chrome/", "Chrome"}, {"Safari/", "Safari"}};
    static const char *const systems[][2] = {
        {"iPhone", "iPhone"}, {"iPad", "iPad"},     {"Android", "Android"}, {"Windows", "Windows"},
        {"Mac OS", "macOS"},  {"CrOS", "ChromeOS"}, {"Linux", "Linux"}};
    const char *browser = first_in(agent, browsers, sizeof browsers / sizeof *browsers);
    const char *system = first_in(agent, systems, sizeof systems / sizeof *systems);
    if (browser != NULL && system != NULL)
        snprintf(out, CLIENT_MAX + 1, "%s" CLIENT_ON "%s", browser, system);
    else
        snprintf(out, CLIENT_MAX + 1, "%s", browser == NULL ? CLIENT_UNKNOWN : browser);
}

static bool takes_passwords(const struct request_context *ctx, const struct http_request *request)
{
    const struct config *config = ctx->thread->config;
    struct sockaddr_storage there, here;
    struct slice scheme = http_header_get(request, "X-Forwarded-Proto");
    if (config->accounts.plain_http) return true;
    if (config->http.behind_proxy && scheme.len > 0) return slice_starts(scheme, slice_of("https"));
    if (config->http.behind_proxy && http_header_is_there(request, "X-Forwarded-For"))
        return config_is_secure(ctx->thread->config);
    /* A container's host opens "localhost", but comes from the address of a bridge. */
    char url[URL_MAX + 1];
    if (origin_by_local_name(url, config->http.public_url, origin_local_name(request->host)) &&
        !trusted_networks_is_forwarded(request))
        return true;
    return ctx->conn != NULL && conn_ends(ctx->conn, &there, &here) &&
           (ip_is_loopback((struct sockaddr *)&there) ||
            ip_equal((struct sockaddr *)&there, (struct sockaddr *)&here));
}

const char *acting_needs_tls(const struct request_context *ctx, const struct http_request *request)
{
    const struct config *config = ctx->thread->config;
    if (takes_passwords(ctx, request)) return NULL;
    if (config->http.behind_proxy || !trusted_networks_is_forwarded(request)) {
        return N_("This connection is not encrypted, so others could read your password. An "
                  "administrator must set up HTTPS, or allow this with the setting "
                  "accounts.plain_http.");
    }
    log_warn("passwords are refused through a proxy", "hint=\"%s\"",
             "if the proxy is yours and has HTTPS, set http.behind_proxy");
    return N_("This server cannot tell whether your connection to its proxy is encrypted. If the "
              "proxy has HTTPS, an administrator must turn on the setting http.behind_proxy.");
}

struct task *acting_new(const struct request_context *ctx, const struct http_request *request)
{
    struct task *task = task_new(&ctx->caller.principal);
    if (ctx->room != NULL) task->room = arena_keep(&task->texts, room_access_name(ctx->room));
    task->language = ctx->language != LANGUAGE_ENGLISH ? ctx->language : ctx->error_language;
    task->session = ctx->caller.credential.number;
    task->visitor = ctx->caller.cookie.visitor;
    task->browser = ctx->caller.cookie.session.principal;
    name_client(task->client, http_header_get(request, "User-Agent"));
    return task;
}

void acting_start(struct request_context *ctx, const struct http_request *request,
                  struct task *task, task_done *on_done)
{
    struct task_client client = {.caller = &ctx->caller,
                                 .conn = &ctx->conn,
                                 .address = ctx->address,
                                 .services = ctx->api->services,
                                 .known = http_cookie_get(request, COOKIE_KNOWN)};
    if (task->action != NULL && task->action->has_password)
        client.needs_tls = acting_needs_tls(ctx, request);
    tasks_start(ctx->thread, task, &client, on_done);
}

/* ---- the API ---- */

bool acting_lacks_room(struct request_context *ctx)
{
    bool has_room = strstr(web_route_pattern(ctx->route), ":room") != NULL;
    if (!accounts_enabled(ctx->accounts))
        rejection_respond(ctx, CHAT_ACCOUNTS_OFF);
    else if (has_room && room_access_card(ctx->room, ctx->catalog) == NULL)
        rejection_respond(ctx, CHAT_NO_ROOM);
    else
        return false;
    return true;
}

static void on_done(const struct task *task)
{
    struct request_context *ctx = task->owner;
    context_update(ctx);
    if (task->outcome.status != 0)
        outcome_respond(ctx, &task->outcome);
    else
        ctx->reply(ctx, task);
}

void acting_handle(struct request_context *ctx, const struct http_request *request,
                   const struct action *action, route_reply *reply)
{
    struct field_error error;
    struct json *body;
    if (action->manages_rooms && acting_lacks_room(ctx)) return;
    if (access_is_closed(ctx) || !input_json(ctx, request, &body)) return;
    struct task *task = acting_new(ctx, request);
    task->action = action;
    task->owner = ctx;
    ctx->reply = reply;
    /* The task reports a value that is out of range, as it does for a form. */
    if (!fields_read_json(&task->params, action->fields, body, &error) && error.code == NULL)
        task_fail(task, 400, "bad_body", error.field, error.message.text);
    json_free(body);
    if (action->target != NULL && ctx->match.values_count > 0)
        task_set_field(task, action->target, ctx->match.values[ctx->match.values_count - 1]);
    acting_start(ctx, request, task, on_done);
}
