/* What both topics of a connection and the engine need: frames to the browser, the identity, rate
 * limits. */
#include "base/json.h"
#include "base/mem.h"
#include "live/channel.h"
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
