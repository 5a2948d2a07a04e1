#include "api/access.h"

#include "base/ascii.h"
#include "base/clock.h"
#include "node/worker/web_thread.h"

bool access_is_apart(const struct api *api)
{
    return api->thread->config->http.admin_listen[0] != '\0';
}

bool access_allows(const struct api *api, const struct http_request *request, struct slice origin)
{
    struct slice scheme = http_header_get(request, "X-Forwarded-Proto");
    bool is_tls = api->thread->config->http.behind_proxy && slice_is(scheme, "https");
    return origins_allow(
        &api->origins,
        &(struct origin_request){.origin = origin, .host = request->host, .is_tls = is_tls});
}

static bool has_origin_token(const struct api *api, const struct http_request *request)
{
    LOCAL_BUF(token, TOKEN_MAX);
    return http_query_get(request, "origin_token", &token) &&
           token_is_for_origin(&api->thread->keys, buf_slice(&token),
                               http_header_get(request, "Origin"), clock_wall_ms() / 1000);
}

bool access_allows_moved(const struct api *api, const struct http_request *request)
{
    return access_allows(api, request, http_header_get(request, "Origin")) ||
           has_origin_token(api, request);
}

bool access_is_from_member(const struct api *api, const struct http_request *request)
{
    return origins_have_member(&api->origins, http_header_get(request, "Origin")) ||
           has_origin_token(api, request);
}

static bool is_json(const struct http_request *request)
{
    struct slice rest = http_header_get(request, "content-type");
    return ascii_is(slice_trim(slice_cut(&rest, ';')), "application/json");
}

bool access_is_foreign(struct request_context *ctx, const struct http_request *request)
{
    struct slice origin = http_header_get(request, "origin");
    if (origin.len == 0 || access_allows(ctx->api, request, origin)) return false;
    context_error(ctx, 403, "foreign_origin", N_("Pages of other sites may not do that."));
    return true;
}

bool access_may_change(struct request_context *ctx, const struct http_request *request)
{
    bool may_say_nothing = ctx->route != ROUTE_SEND && request->body.len == 0 &&
                           http_header_get(request, "content-type").len == 0;
    if (access_is_foreign(ctx, request)) return false;
    if (!may_say_nothing && !is_json(request)) {
        context_error(ctx, 415, "not_json", "Content-Type must be application/json.");
        return false;
    }
    if (request->query.len > 0) {
        context_error(ctx, 400, "bad_parameter", "There are no parameters here.");
        return false;
    }
    return true;
}

void access_refuse(struct request_context *ctx, enum availability state)
{
    context_error(ctx, 503, availabilities[state].code, "%s", availabilities[state].sentence);
}

/* Responds with 503 and returns true unless this node has all that the request needs. */
static bool lacks_events(struct request_context *ctx, bool may_be_behind)
{
    const struct overview *overview = ctx->thread->overview;
    if (context_is_starting(ctx)) return true;
    enum availability state = overview->availability;
    if (state == AVAILABLE && (may_be_behind || overview->behind == 0)) return false;
    access_refuse(ctx, state == AVAILABLE ? BACKFILLING : state);
    return true;
}

bool access_is_closed(struct request_context *ctx)
{
    return lacks_events(ctx, true);
}

bool access_is_old(struct request_context *ctx)
{
    return lacks_events(ctx, false);
}
