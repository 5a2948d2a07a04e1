#include "live/channel.h"

#include "base/json.h"
#include "base/mem.h"

#ifndef LIVETEA_CLIENT_VERSION
#error "the build must define the client's version"
#endif

const char channel_client_version[] = LIVETEA_CLIENT_VERSION;
const struct slice channel_topic = SLICE("lv:lt");

struct request { /* a frame from the browser; the slices point into its JSON */
    struct slice join_ref, ref, topic, event;
    const struct json *payload;
};

static void add_ref(struct buf *out, struct slice ref)
{
    if (ref.len == 0)
        buf_add(out, slice_of("null"));
    else
        json_add_string(out, ref);
    buf_add_char(out, ',');
}

static struct buf *begin(struct channel *channel, struct slice join_ref, struct slice ref,
                         struct slice topic, const char *event)
{
    struct buf *out = channel->host->scratch;
    buf_reset(out);
    buf_add_char(out, '[');
    add_ref(out, join_ref);
    add_ref(out, ref);
    json_add_string(out, topic);
    buf_add(out, slice_of(",\""));
    buf_add(out, slice_from(event));
    buf_add(out, slice_of("\","));
    return out;
}

struct buf *channel_begin(struct channel *channel, struct slice join_ref, struct slice ref,
                          const char *event)
{
    return begin(channel, join_ref, ref, channel_topic, event);
}

bool channel_end(struct channel *channel)
{
    const struct live_host *host = channel->host;
    buf_add_char(host->scratch, ']');
    if (host->scratch->overflowed) return false;
    struct shared *payload = shared_copy(buf_slice(host->scratch));
    host->send(host->owner, channel->connection, &payload, 1);
    shared_unref(payload);
    return true;
}

void channel_reply(struct channel *channel, struct slice join_ref, struct slice ref,
                   struct slice topic, const char *status, struct slice response)
{
    if (ref.len == 0) return;
    struct buf *out = begin(channel, join_ref, ref, topic, "phx_reply");
    buf_add(out, slice_of("{\"status\":\""));
    buf_add(out, slice_from(status));
    buf_add(out, slice_of("\",\"response\":"));
    buf_add(out, response);
    buf_add_char(out, '}');
    channel_end(channel);
}

void channel_push(struct channel *channel, const char *event, struct slice payload)
{
    if (!channel->has_second) return;
    struct slice topic = channel->host->app->second->name;
    buf_add(begin(channel, slice_of(""), slice_of(""), topic, event), payload);
    channel_end(channel);
}

void channel_page_joined(struct channel *channel)
{
    const struct second_topic *second = channel->host->app->second;
    struct live_wait *join = channel->second_join;
    if (join == NULL) return;
    channel_reply(channel, live_ref_text(&join->join_ref), live_ref_text(&join->ref), second->name,
                  "ok", slice_of("{}"));
    mem_free(join);
    channel->second_join = NULL;
}

/* ---- requests ---- */

/* Turns "http://host/page?x#y" into "/page?x". Returns false if the URL cannot be a page's. */
static bool path_of(struct slice url, struct slice *path)
{
    size_t colon = slice_find(url, ':');
    struct slice scheme = slice_first(url, colon);
    if (slice_is(scheme, "http") || slice_is(scheme, "https")) {
        if (!slice_starts(slice_skip(url, colon), slice_of("://"))) return false;
        url = slice_skip(url, colon + 3);
        url = slice_skip(url, slice_find(url, '/'));
        if (url.len == 0) url = slice_of("/");
    }
    *path = slice_first(url, slice_find(url, '#'));
    return path->len > 0 && path->at[0] == '/';
}

enum live_find channel_find(const struct channel *channel, struct slice url,
                            struct live_target *target)
{
    const struct live_host *host = channel->host;
    struct slice path;
    buf_reset(host->words);
    if (!path_of(url, &path)) return LIVE_NOWHERE;
    return host->app->find(channel, path, target, host->words);
}

/* The same with a new route, which the caller owns if the page was found. */
static enum live_find find_new(const struct channel *channel, const struct json *url,
                               struct live_target *target)
{
    size_t size = channel->host->app->route_size;
    *target = (struct live_target){.route = size == 0 ? NULL : mem_new(size)};
    enum live_find found = channel_find(channel, json_slice(url), target);
    if (found != LIVE_FOUND) mem_free(target->route);
    return found;
}

/* A page joins both topics with the same token. Returns true the second time, so that the token is
 * verified only once. */
static bool is_proven(struct channel *channel, struct slice token)
{
    if (channel->token == NULL) return false;
    bool is_same = slice_equal(token, slice_from(channel->token));
    mem_free(channel->token);
    channel->token = NULL;
    return is_same;
}

static bool identify(struct channel *channel, const struct request *request)
{
    const struct live_app *app = channel->host->app;
    struct slice token = json_text(request->payload, "session");
    if (app->identify == NULL || is_proven(channel, token)) return true;
    if (!app->identify(channel, request->payload)) return false;
    channel->token = mem_string(token.at, token.len);
    return true;
}

/* A rate limit: allows `max` at once, and then one every `every_ms`. Returns 0, or how many ms to
 * wait. `full_ms` is its only state: the time when `max` are allowed again, on host->now_ms. */
static uint32_t take(const struct channel *channel, uint64_t *full_ms, uint32_t max,
                     uint32_t every_ms)
{
    const struct live_host *host = channel->host;
    uint64_t now_ms = host->now_ms(host->owner), most_ms = (uint64_t)max * every_ms;
    if (*full_ms < now_ms) *full_ms = now_ms;
    uint64_t ahead_ms = *full_ms - now_ms + every_ms;
    if (ahead_ms > most_ms) return (uint32_t)(ahead_ms - most_ms);
    *full_ms += every_ms;
    return 0;
}

enum {
    CLOSE_PROTOCOL = 1002,
    CLOSE_POLICY = 1008,
    CLOSE_TOO_LARGE = 1009,
    OFFSET_MIN = -720,
    OFFSET_MAX = 840,
    OFFSET_STEP = 15 /* minutes; every zone in use is a multiple of it */
};

void channel_init(struct channel *channel, const struct live_host *host, void *connection)
{
    *channel = (struct channel){.host = host, .connection = connection};
}

void channel_close(struct channel *channel)
{
    live_waits_abandon(&channel->waits);
    mem_free(channel->second_join);
    channel->second_join = NULL;
    if (channel->live != NULL) live_close(channel->live);
    mem_free(channel->token);
    channel->token = NULL;
}

/* ---- sending ---- */

static void reply_ok(struct channel *channel, const struct request *request)
{
    channel_reply(channel, request->join_ref, request->ref, request->topic, "ok", slice_of("{}"));
}

static void reply_error(struct channel *channel, const struct request *request,
                        struct slice response)
{
    channel_reply(channel, request->join_ref, request->ref, request->topic, "error", response);
}

/* ---- receiving ---- */

/* Accepts a short string or null. */
static bool read_ref(struct slice *ref, const struct json *value)
{
    *ref = json_slice(value);
    return (json_is_string(value) || json_is_null(value)) && ref->len <= REF_MAX;
}

static bool read_request(struct request *request, const struct json *frame)
{
    if (json_type(frame) != JSON_T_ARRAY || json_count(frame) != 5) return false;
    request->topic = json_slice(json_at(frame, 2));
    request->event = json_slice(json_at(frame, 3));
    request->payload = json_at(frame, 4);
    return read_ref(&request->join_ref, json_at(frame, 0)) &&
           read_ref(&request->ref, json_at(frame, 1)) && json_is_string(json_at(frame, 2)) &&
           json_is_string(json_at(frame, 3)) && request->topic.len <= TOPIC_MAX;
}

/* Adds {"redirect":{"to":"..."}}. */
static void add_redirect(struct buf *out, const struct buf *to)
{
    buf_add(out, slice_of("{\"redirect\":{\"to\":"));
    json_add_string(out, buf_slice(to));
    buf_add(out, slice_of("}}"));
}

static void reply_redirect(struct channel *channel, const struct request *request,
                           const char *status)
{
    LOCAL_BUF(response, HTTP_LINE_MAX * 6);
    add_redirect(&response, channel->host->words);
    channel_reply(channel, request->join_ref, request->ref, request->topic, status,
                  response.overflowed ? slice_of("{}") : buf_slice(&response));
}

static int64_t read_number(const struct json *params, const char *name)
{
    int64_t value;
    return json_to_i64(json_get(params, name), &value) ? value : 0;
}

/* The page sends the name of its time zone and the zone's current offset. If the zone is unknown or
 * has another offset here, only the offset is used: the browser may know newer rules.
 *
 * Each offset may cost another topic, so only real ones are accepted. */
static struct zone read_zone(const struct live_host *host, const struct json *params)
{
    struct zone named, offset = {.rules = NULL};
    int64_t minutes = read_number(params, "tz"), now_ms = host->wall_ms(host->owner);
    if (minutes >= OFFSET_MIN && minutes <= OFFSET_MAX && minutes % OFFSET_STEP == 0)
        offset.offset_minutes = (int16_t)minutes;
    bool is_known = zones_find(host->zones, json_text(params, "zone"), &named) &&
                    zone_wall_ms(named, now_ms) == zone_wall_ms(offset, now_ms);
    return is_known ? named : offset;
}

bool channel_may_open(struct channel *channel)
{
    return take(channel, &channel->joins_full_ms, CHANNEL_JOINS_MAX, CHANNEL_JOIN_EVERY_MS) == 0;
}

static void on_join(struct channel *channel, const struct request *request)
{
    if (channel->live != NULL) live_close(channel->live);
    if (request->ref.len == 0) return; /* without a reply, the client cannot show the page */
    if (!identify(channel, request)) {
        reply_error(channel, request,
                    slice_from(channel->has_lapsed ? "{\"reason\":\"stale\",\"lapsed\":true}"
                                                   : "{\"reason\":\"stale\"}"));
        return;
    }
    const struct json *url = json_get(request->payload, "url");
    bool is_redirect = !json_is_string(url);
    if (is_redirect) url = json_get(request->payload, "redirect");
    struct live_target target;
    enum live_find found = find_new(channel, url, &target);
    if (found == LIVE_NOWHERE) {
        reply_error(channel, request,
                    slice_of("{\"reason\":\"reload\",\"status\":404,\"token\":\"\"}"));
        return;
    }
    if (found == LIVE_ELSEWHERE) {
        reply_redirect(channel, request, "error");
        return;
    }
    const struct json *params = json_get(request->payload, "params");
    const struct live_host *host = channel->host;
    channel->wants_gzip = json_flag(params, "gzip");
    struct live *live = live_new(channel, &target);
    live->is_rejoin = read_number(params, "_mounts") > 0;
    live->is_redirect = is_redirect && !live->is_rejoin;
    if (!language_find(json_text(params, "language"), &channel->language))
        channel->language = LANGUAGE_ENGLISH;
    live->locale = (struct locale){read_zone(host, params), channel->language};
    live_ref_set(&live->ref, request->ref);
    live_ref_set(&live->join_ref, request->join_ref);
    if (host->app->read_params != NULL) host->app->read_params(live, params);
    host->open(host->owner, live);
}

static struct live_event event_of(struct channel *channel, const struct request *request)
{
    struct live_event event = {.channel = channel};
    live_ref_set(&event.join_ref, request->join_ref);
    live_ref_set(&event.ref, request->ref);
    return event;
}

static void on_event(struct channel *channel, const struct request *request)
{
    const struct json *value = json_get(request->payload, "value");
    struct slice name = json_text(request->payload, "event");
    struct live_event event = event_of(channel, request);
    struct params params;
    /* Clients number their events. One without a number could not count as waiting. */
    if (request->ref.len == 0) return;
    params_init(&params);
    if (json_is_string(value))
        params_read_form(&params, json_slice(value));
    else
        params_read_json(&params, value);
    event.params = &params;
    if (name.len == 0 || params.is_broken ||
        (channel->live->has_costly_events && !channel_may_open(channel)))
        reply_ok(channel, request);
    else
        live_receive(channel->live, name, &event);
    params_close(&params);
}

/* Returns 0, or the code to close the connection with. */
static int on_live_patch(struct channel *channel, const struct request *request)
{
    struct live_target target;
    struct live_ref ref;
    enum live_find found = find_new(channel, json_get(request->payload, "url"), &target);
    if (found == LIVE_ELSEWHERE) {
        reply_redirect(channel, request, "ok");
        return 0;
    }
    if (found == LIVE_NOWHERE) {
        channel_reply(channel, request->join_ref, request->ref, request->topic, "ok",
                      slice_of("{\"link_redirect\":true}"));
        return 0;
    }
    if (!(target.is_same && target.is_cheap) && !channel_may_open(channel)) {
        mem_free(target.route);
        return CLOSE_POLICY;
    }
    live_ref_set(&ref, request->ref);
    live_patch(channel->live, &ref, &target);
    return 0;
}

static bool is_second(const struct channel *channel, const struct request *request)
{
    const struct second_topic *second = channel->host->app->second;
    return second != NULL && slice_equal(request->topic, second->name);
}

static void join_second(struct channel *channel, const struct request *request, uint32_t wait_ms)
{
    channel->has_second = wait_ms == 0 && identify(channel, request);
    if (!channel->has_second) {
        reply_error(channel, request, slice_of("{\"reason\":\"stale\"}"));
        return;
    }
    channel_page_joined(channel); /* answers an earlier join */
    channel->second_join = mem_new(sizeof *channel->second_join);
    live_ref_set(&channel->second_join->join_ref, request->join_ref);
    live_ref_set(&channel->second_join->ref, request->ref);
    if (channel->live == NULL || channel->live->state != LIVE_OPENING) channel_page_joined(channel);
}

static void on_second(struct channel *channel, const struct request *request)
{
    struct live_event event = event_of(channel, request);
    event.live = channel_mounted(channel);
    event.payload = request->payload;
    event.wait_ms =
        take(channel, &channel->pushes_full_ms, CHANNEL_PUSHES_MAX, CHANNEL_PUSH_EVERY_MS);
    if (slice_is(request->event, "phx_join")) {
        join_second(channel, request, event.wait_ms);
    } else if (!channel->has_second) {
        reply_error(channel, request, slice_of("{\"reason\":\"unmatched topic\"}"));
    } else {
        handle_event(channel->host->app->second->events, request->event, &event);
        if (!event.is_taken) reply_ok(channel, request);
    }
}

static bool is_current(const struct channel *channel, const struct request *request)
{
    return channel->live != NULL &&
           slice_equal(live_ref_text(&channel->live->join_ref), request->join_ref);
}

/* Always replies ok: the client also leaves topics twice, or without having joined them. To leave
 * an earlier join does not close the current view. */
static void on_leave(struct channel *channel, const struct request *request)
{
    if (slice_equal(request->topic, channel_topic) && is_current(channel, request))
        live_close(channel->live);
    if (is_second(channel, request)) channel->has_second = false;
    reply_ok(channel, request);
}

/* Returns 0, or the code to close the connection with. */
static int on_request(struct channel *channel, const struct request *request)
{
    if (slice_is(request->event, "phx_leave")) {
        on_leave(channel, request);
    } else if (slice_is(request->topic, "phoenix")) {
        reply_ok(channel, request); /* heartbeat */
    } else if (is_second(channel, request)) {
        on_second(channel, request);
    } else if (!slice_equal(request->topic, channel_topic)) {
        reply_error(channel, request, slice_of("{\"reason\":\"unmatched topic\"}"));
    } else if (slice_is(request->event, "phx_join")) {
        if (!channel_may_open(channel)) return CLOSE_POLICY;
        on_join(channel, request);
    } else if (channel->live == NULL) {
        reply_error(channel, request, slice_of("{\"reason\":\"unmatched topic\"}"));
    } else if (!is_current(channel, request)) {
        return 0; /* belongs to an earlier join */
    } else if (slice_is(request->event, "event")) {
        on_event(channel, request);
    } else if (slice_is(request->event, "live_patch")) {
        return on_live_patch(channel, request);
    } else if (slice_is(request->event, "cids_destroyed")) { /* a new tree has dropped them */
        channel_reply(channel, request->join_ref, request->ref, request->topic, "ok",
                      slice_of("{\"cids\":[]}"));
    } else {
        reply_ok(channel, request);
    }
    return 0;
}

int channel_receive(struct channel *channel, struct slice text)
{
    struct json *frame;
    struct request request;
    if (text.len > WS_MESSAGE_MAX) return CLOSE_TOO_LARGE;
    int rv = json_parse(&frame, text, NULL);
    if (rv != 0) return rv == ERR_TOO_LARGE ? CLOSE_TOO_LARGE : CLOSE_PROTOCOL;
    int code = read_request(&request, frame) ? on_request(channel, &request) : CLOSE_PROTOCOL;
    json_free(frame);
    return code;
}
