#include "api/parameters.h"

#include "api/input.h"
#include "base/duration.h"
#include "base/text.h"
#include "chat/rooms/room.h"
#include "node/worker/web_thread.h"

const struct field api_messages_fields[] = {
    {"after", .type = FIELD_TEXT},
    {"before", .type = FIELD_NUMBER},
    {"limit", .type = FIELD_NUMBER, .least = 1, .most = API_MESSAGES_MAX, .may_repeat = true},
    {"wait", .type = FIELD_TEXT, .may_repeat = true},
    {"thread", .type = FIELD_NUMBER, .least = 1, .expected = "the number of a message"},
    {"pinned", .type = FIELD_CHOICE, .choices = "true"},
    {0},
};

const struct field api_events_fields[] = {
    {"after", .type = FIELD_TEXT},
    {"limit", .type = FIELD_NUMBER, .least = 1, .most = API_EVENTS_MAX, .may_repeat = true},
    {"wait", .type = FIELD_TEXT, .may_repeat = true},
    {"kinds", .type = FIELD_TEXT, .may_repeat = true},
    {"room", .type = FIELD_TEXT, .may_repeat = true},
    {"replies", .type = FIELD_CHOICE, .choices = "true"},
    {0},
};

/* "all", or types with commas between them. */
static bool parse_kinds(struct slice text, struct api_query *query)
{
    enum event_kind kind;
    bool is_all = slice_is(text, "all");
    for (kind = 0; kind < EVENT_KINDS; kind++)
        query->kinds[kind] = is_all;
    if (is_all) return true;
    do {
        if (!event_find_kind(slice_cut(&text, ','), &kind)) return false;
        query->kinds[kind] = true;
    } while (text.len > 0);
    return true;
}

static bool parse_room(struct slice typed, struct api_query *query)
{
    LOCAL_BUF(name, ROOM_MAX);
    if (!text_room(&name, typed) && !room_key_add(&name, typed)) return false;
    memcpy(query->room, name.at, name.len);
    query->room_len = name.len;
    return true;
}

const char *api_query_take(struct api_query *query, const struct params *params, uint32_t limit)
{
    uint64_t wait_ms = 0;
    *query = (struct api_query){.has_after = params_has(params, "after"),
                                .has_before = params_has(params, "before"),
                                .is_from_now = slice_is(params_get(params, "after"), "now"),
                                .before = params_number(params, "before", 0),
                                .thread = params_number(params, "thread", 0),
                                .is_pinned = params_flag(params, "pinned"),
                                .has_replies = params_flag(params, "replies"),
                                .limit = (uint32_t)params_number(params, "limit", limit),
                                .kinds[EVENT_MESSAGE_SENT] = true};
    if (query->has_after && !query->is_from_now &&
        !position_read(&query->position, params_get(params, "after")))
        return "The parameter \"after\" must be a number, or the value of a Livetea-Position "
               "header. The event feeds also accept now.";
    query->after = query->position.number;
    if (params_has(params, "kinds") && !parse_kinds(params_get(params, "kinds"), query))
        return "The parameter \"kinds\" must be all, or types with commas between.";
    if (params_has(params, "room") && !parse_room(params_get(params, "room"), query))
        return "The parameter \"room\" must be the name of a room.";
    if (query->is_pinned && query->thread != 0)
        return "The parameters \"thread\" and \"pinned\" do not go together.";
    if (!params_has(params, "wait")) return NULL;
    if (!duration_read(&wait_ms, params_get(params, "wait"),
                       DURATION_MS | DURATION_S | DURATION_BARE) ||
        wait_ms > API_WAIT_MAX_MS)
        return "The parameter \"wait\" must be 0 to 30s.";
    query->wait_ms = (uint32_t)wait_ms;
    if (wait_ms > 0 && query->is_pinned) return "The parameter \"wait\" cannot wait for pins.";
    if (wait_ms > 0 && !query->has_after)
        return "The parameter \"wait\" needs \"after\", the number after which to wait.";
    return NULL;
}

bool api_query_read(struct request_context *ctx, const struct http_request *request,
                    struct api_query *query)
{
    const struct config *config = ctx->thread->config;
    bool is_events = ctx->route == ROUTE_API_EVENTS || ctx->route == ROUTE_MY_EVENTS;
    const struct params *params = input_query(
        ctx, request, is_events ? api_events_fields : api_messages_fields, QUERY_STRICT);
    if (params == NULL) return false;
    const char *problem =
        api_query_take(query, params, is_events ? API_EVENTS_DEFAULT : API_MESSAGES_DEFAULT);
    if (query->has_replies && ctx->route != ROUTE_MY_EVENTS)
        problem = "The parameter \"replies\" is only for /api/me/events.";
    if (query->is_from_now && !is_events)
        problem = "The parameter \"after\" can be now only in the event feeds.";
    if (problem != NULL) {
        context_error(ctx, 400, "bad_parameter", "%s", problem);
        return false;
    }
    /* Like a WebSocket, a long poll must pass the proxy's login again in time. */
    if (config->http.behind_proxy && query->wait_ms > config->http.user_recheck_ms)
        query->wait_ms = config->http.user_recheck_ms;
    return true;
}
