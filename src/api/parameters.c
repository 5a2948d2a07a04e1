#include "api/parameters.h"

#include "base/log.h"
#include "base/text.h"
#include "chat/event.h"
#include "chat/room.h"
#include "node/worker/web_thread.h"

static bool parse_wait(struct slice text, uint32_t *wait_ms)
{
    uint64_t number, factor = 1000;
    if (text.len > 2 && slice_is(slice_skip(text, text.len - 2), "ms")) {
        text.len -= 2;
        factor = 1;
    } else if (text.len > 1 && text.at[text.len - 1] == 's') {
        text.len -= 1;
    }
    if (!slice_to_u64(text, &number) || number > API_WAIT_MAX_MS) return false;
    if (number * factor > API_WAIT_MAX_MS) return false;
    *wait_ms = (uint32_t)(number * factor);
    return true;
}

/* "all", or types with commas between them. */
static bool parse_kinds(struct slice text, uint64_t *kinds)
{
    enum event_kind kind;
    LOCAL_BUF(plain, 256);
    bool is_good = text_unescape_url(&plain, text, false) && plain.len > 0;
    struct slice rest = buf_slice(&plain);
    *kinds = 0;
    if (slice_is(rest, "all")) {
        *kinds = ALL_KINDS;
        rest = slice_make(NULL, 0);
    }
    while (is_good && rest.len > 0) {
        is_good = event_find_kind(slice_cut(&rest, ','), &kind);
        if (is_good) *kinds |= UINT64_C(1) << kind;
    }
    return is_good;
}

static bool parse_room(struct slice text, struct api_query *query)
{
    LOCAL_BUF(typed, 4 * ROOM_MAX);
    LOCAL_BUF(name, ROOM_MAX);
    bool is_good = text_unescape_url(&typed, text, false) &&
                   (text_room(&name, buf_slice(&typed)) || room_key_add(&name, buf_slice(&typed)));
    if (is_good) memcpy(query->room, name.at, name.len);
    query->room_len = is_good ? name.len : 0;
    return is_good;
}

static const char *take_filter(struct api_query *query, struct slice name, struct slice value)
{
    if (query->thread != 0 || query->is_pinned) return "cannot follow \"thread\" or \"pinned\".";
    if (slice_is(name, "pinned")) {
        query->is_pinned = slice_is(value, "true");
        return query->is_pinned ? NULL : "must be true.";
    }
    bool is_number = slice_to_u64(value, &query->thread) && query->thread > 0;
    return is_number ? NULL : "must be the number of a message.";
}

static const char *take_bound(uint64_t *bound, bool *has_bound, struct slice value)
{
    if (*has_bound) return "is given twice.";
    *has_bound = slice_to_u64(value, bound);
    return *has_bound ? NULL : "must be a number.";
}

static const char *take_limit(struct api_query *query, struct slice value, bool is_events)
{
    uint64_t number, most = is_events ? API_EVENTS_MAX : API_MESSAGES_MAX;
    if (!slice_to_u64(value, &number) || number < 1 || number > most)
        return is_events ? "must be 1 to 10000." : "must be 1 to 500.";
    query->limit = (uint32_t)number;
    return NULL;
}

static const char *take_parameter(struct api_query *query, struct slice name, struct slice value,
                                  enum web_route route)
{
    bool is_events = route == ROUTE_API_EVENTS;
    if (slice_is(name, "after")) return take_bound(&query->after, &query->has_after, value);
    if (slice_is(name, "before") && !is_events)
        return take_bound(&query->before, &query->has_before, value);
    if (slice_is(name, "limit")) return take_limit(query, value, is_events);
    if (slice_is(name, "kinds") && is_events) {
        if (!parse_kinds(value, &query->kinds)) return "must be all, or types with commas between.";
    } else if (slice_is(name, "room") && is_events) {
        if (!parse_room(value, query)) return "must be the name of a room.";
    } else if ((slice_is(name, "thread") || slice_is(name, "pinned")) && !is_events) {
        return take_filter(query, name, value);
    } else if (slice_is(name, "wait")) {
        if (!parse_wait(value, &query->wait_ms)) return "must be 0 to 30s.";
    } else {
        return "is unknown.";
    }
    return NULL;
}

static_assert(API_EVENTS_MAX == 10000 && API_MESSAGES_MAX == 500, "matches the sentences above");

int api_query_parse(struct api_query *query, struct slice text, enum web_route route,
                    struct errmsg *errmsg)
{
    *query = (struct api_query){.limit = route == ROUTE_API_EVENTS ? API_EVENTS_DEFAULT
                                                                   : API_MESSAGES_DEFAULT,
                                .kinds = 1u << EVENT_MESSAGE_SENT};
    while (text.len > 0) {
        struct slice value = slice_cut(&text, '&');
        struct slice name = slice_cut(&value, '=');
        if (name.len == 0 && value.len == 0) continue;
        const char *problem = take_parameter(query, name, value, route);
        if (problem == NULL) continue;
        char quoted[96];
        errmsg_set(errmsg, "The parameter %s %s", log_quote(quoted, sizeof quoted, name), problem);
        return ERR_FORMAT;
    }
    if (query->wait_ms > 0 && query->is_pinned) {
        errmsg_set(errmsg, "The parameter \"wait\" cannot wait for pins.");
        return ERR_FORMAT;
    }
    if (query->wait_ms == 0 || query->has_after) return 0;
    errmsg_set(errmsg, "The parameter \"wait\" needs \"after\", the number after which to wait.");
    return ERR_FORMAT;
}

/* Parses the query. If it is invalid, responds and returns false. */
bool api_query_read(struct request_context *ctx, const struct http_request *request,
                    struct api_query *query)
{
    const struct config *config = ctx->thread->config;
    struct errmsg errmsg;
    if (api_query_parse(query, request->query, ctx->route, &errmsg) != 0) {
        context_error(ctx, 400, "bad_parameter", errmsg.text);
        return false;
    }
    /* Like a WebSocket, a long poll must pass the proxy's login again in time. */
    if (config->http.behind_proxy && query->wait_ms > config->http.user_recheck_ms)
        query->wait_ms = config->http.user_recheck_ms;
    return true;
}
