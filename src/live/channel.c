#include "live/channel.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/params.h"
#include "live/say.h"

#ifndef LIVETEA_CLIENT_VERSION
#error "the build must define the client's version"
#endif

const char channel_client_version[] = LIVETEA_CLIENT_VERSION;
const struct slice channel_topic = SLICE("lv:lt");

const struct slice say_topic = SLICE("say");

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

void channel_push(struct channel *channel, struct slice topic, const char *event,
                  struct slice payload)
{
    buf_add(begin(channel, slice_of(""), slice_of(""), topic, event), payload);
    channel_end(channel);
}

void say_page_joined(struct channel *channel)
{
    struct saying *join = channel->say_join;
    if (join == NULL) return;
    channel_reply(channel, live_ref_text(&join->join_ref), live_ref_text(&join->ref), say_topic,
                  "ok", slice_of("{\"kinds\":true}"));
    mem_free(join);
    channel->say_join = NULL;
}

/* ---- requests ---- */

/* Turns "http://host/lobby?x#y" into "/lobby?x". Returns false if the URL cannot be a page's. */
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

enum live_find channel_find(struct channel *channel, struct slice url, struct live_route *address)
{
    const struct live_host *host = channel->host;
    struct slice path;
    buf_reset(host->words);
    *address = (struct live_route){.view = NULL};
    if (!path_of(url, &path)) return LIVE_NOWHERE;
    return host->find(host->owner, path, address, host->words);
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

bool channel_identify(struct channel *channel, const struct request *request)
{
    const struct live_host *host = channel->host;
    struct slice token = json_slice(json_get(request->payload, "session"));
    if (is_proven(channel, token)) return true;
    struct session session;
    int64_t now_s = host->wall_ms(host->owner) / 1000;
    if (!token_read_session(&session, &host->keys, token, now_s)) return false;
    uint8_t difference = 0; /* compares in constant time */
    for (size_t i = 0; i < sizeof session.csrf; i++)
        difference |= (uint8_t)(session.csrf[i] ^ channel->csrf[i]);
    if (difference != 0) return false;
    if (host->admit != NULL && !host->admit(host->owner, channel, &session)) return false;
    channel->session = session;
    channel->token = mem_string(token.at, token.len);
    return true;
}

uint32_t channel_take(const struct channel *channel, uint64_t *full_ms, uint32_t max,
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

void channel_init(struct channel *channel, const struct live_host *host, void *connection,
                  const uint8_t csrf[16])
{
    *channel = (struct channel){.host = host, .connection = connection};
    memcpy(channel->csrf, csrf, sizeof channel->csrf);
}

void channel_close(struct channel *channel)
{
    if (channel->host->release != NULL) channel->host->release(channel->host->owner, channel);
    say_close(channel);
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
 * Each offset in a room costs another rendering of its messages, so only real ones are accepted. */
static struct zone read_zone(const struct live_host *host, const struct json *params)
{
    struct zone named, offset = {.rules = NULL};
    int64_t minutes = read_number(params, "tz"), now_ms = host->wall_ms(host->owner);
    if (minutes >= OFFSET_MIN && minutes <= OFFSET_MAX && minutes % OFFSET_STEP == 0)
        offset.offset_minutes = (int16_t)minutes;
    bool is_known = zones_find(host->zones, json_slice(json_get(params, "zone")), &named) &&
                    zone_wall_ms(named, now_ms) == zone_wall_ms(offset, now_ms);
    return is_known ? named : offset;
}

/* May the connection open another view? */
static bool may_open(struct channel *channel)
{
    return channel_take(channel, &channel->joins_full_ms, CHANNEL_JOINS_MAX,
                        CHANNEL_JOIN_EVERY_MS) == 0;
}

static void on_join(struct channel *channel, const struct request *request)
{
    if (channel->live != NULL) live_close(channel->live);
    if (request->ref.len == 0) return; /* without a reply, the client cannot show the page */
    if (!channel_identify(channel, request)) {
        reply_error(channel, request, slice_of("{\"reason\":\"stale\"}"));
        return;
    }
    const struct json *url = json_get(request->payload, "url");
    bool is_redirect = !json_is_string(url);
    if (is_redirect) url = json_get(request->payload, "redirect");
    struct live_route address;
    enum live_find found = channel_find(channel, json_slice(url), &address);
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
    int64_t seen = read_number(params, "seen"), read = read_number(params, "read"),
            line = read_number(params, "line");
    bool is_rejoin = read_number(params, "_mounts") > 0;
    channel->wants_gzip = json_to_bool(json_get(params, "gzip"), false);
    live_join(channel, &(struct live_join){.ref = request->ref,
                                           .join_ref = request->join_ref,
                                           .address = &address,
                                           .zone = read_zone(channel->host, params),
                                           .touch = json_to_bool(json_get(params, "touch"), false),
                                           .has_say = json_to_bool(json_get(params, "say"), false),
                                           .from = json_slice(json_get(params, "from")),
                                           .is_rejoin = is_rejoin,
                                           .is_redirect = is_redirect && !is_rejoin,
                                           .seen = seen > 0 ? (uint64_t)seen : 0,
                                           .read = read > 0 ? (uint64_t)read : 0,
                                           .line = line > 0 ? (uint64_t)line : 0});
}

static void on_event(struct channel *channel, const struct request *request)
{
    const struct json *value = json_get(request->payload, "value");
    struct slice event = json_slice(json_get(request->payload, "event"));
    struct params params;
    struct live_ref ref;
    /* Clients number their events. One without a number could not count as waiting. */
    if (request->ref.len == 0) return;
    live_ref_set(&ref, request->ref);
    params_init(&params);
    if (json_is_string(value))
        params_read_form(&params, json_slice(value));
    else
        params_read_json(&params, value);
    /* Pages without a room read messages for each rendering, so it costs like a join. */
    if (event.len == 0 || params.is_broken ||
        (channel->live->address.room_len == 0 && !may_open(channel)))
        reply_ok(channel, request);
    else
        live_event(channel->live, &ref, event, &params);
    params_close(&params);
}

/* Returns 0, or the code to close the connection with. */
static int on_live_patch(struct channel *channel, const struct request *request)
{
    struct slice url = json_slice(json_get(request->payload, "url"));
    struct live_route address;
    struct live_ref ref;
    enum live_find found = channel_find(channel, url, &address);
    if (found == LIVE_ELSEWHERE) {
        reply_redirect(channel, request, "ok");
        return 0;
    }
    if (found == LIVE_NOWHERE) {
        channel_reply(channel, request->join_ref, request->ref, request->topic, "ok",
                      slice_of("{\"link_redirect\":true}"));
        return 0;
    }
    bool opens = !live_route_equal(&channel->live->address, &address) ||
                 address.panel != PANEL_NONE || address.number != 0;
    if (opens && !may_open(channel)) return CLOSE_POLICY;
    live_ref_set(&ref, request->ref);
    live_patch(channel->live, &ref, &address);
    return 0;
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
    if (slice_equal(request->topic, say_topic)) channel->may_say = false;
    reply_ok(channel, request);
}

/* Returns 0, or the code to close the connection with. */
static int on_request(struct channel *channel, const struct request *request)
{
    if (slice_is(request->event, "phx_leave")) {
        on_leave(channel, request);
    } else if (slice_is(request->topic, "phoenix")) {
        reply_ok(channel, request); /* heartbeat */
    } else if (slice_equal(request->topic, say_topic)) {
        say_receive(channel, request);
    } else if (!slice_equal(request->topic, channel_topic)) {
        reply_error(channel, request, slice_of("{\"reason\":\"unmatched topic\"}"));
    } else if (slice_is(request->event, "phx_join")) {
        if (!may_open(channel)) return CLOSE_POLICY;
        on_join(channel, request);
    } else if (channel->live == NULL) {
        reply_error(channel, request, slice_of("{\"reason\":\"unmatched topic\"}"));
    } else if (!is_current(channel, request)) {
        return 0; /* belongs to an earlier join */
    } else if (slice_is(request->event, "event")) {
        on_event(channel, request);
    } else if (slice_is(request->event, "live_patch")) {
        return on_live_patch(channel, request);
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
