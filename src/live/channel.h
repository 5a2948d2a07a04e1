/* Phoenix channels over one WebSocket: join, event, heartbeat, leave (vsn 2.0.0).
 *
 * Frames are [join_ref, ref, topic, event, payload]. docs/internals/liveview.md lists requests and
 * replies. Every join, event, live_patch and leave gets a phx_reply; for events its status is
 * always ok. An invalid frame closes the connection. An event of an older join is ignored.
 *
 * A connection can join two topics: lv:lt, the view of the page, and the application's own
 * (live/events.h).
 *
 * Each view limits its waiting events. A join or a patch makes a new view, so the connection limits
 * those: CHANNEL_JOINS_MAX at once, enough to step through a browser's whole history, and then one
 * every CHANNEL_JOIN_EVERY_MS.
 *
 * One web thread.
 */
#pragma once
#include "live/live.h"

/* The version of the built-in phoenix_live_view client, for example "1.2.12". */
extern const char channel_client_version[];

struct channel {
    const struct live_host *host;
    void *connection;              /* belongs to the host, and is passed to host->send */
    struct live *live;             /* the view that is joined or being joined, or NULL */
    const struct session *session; /* from the last join; belongs to the application */
    /* The session token that the first topic's join has proved, until the second one joins with it;
     * or NULL. */
    char *token;
    bool is_joined_once;    /* a join has succeeded */
    bool has_lapsed;        /* the host has refused a session that can be renewed */
    bool wants_gzip;        /* the latest join has asked for a compressed reply */
    uint8_t language;       /* of that join; also for the second topic */
    bool has_second;        /* the second topic is joined */
    uint64_t joins_full_ms; /* the rate limit of joins and patches */
    /* ---- the second topic ---- */
    struct live_waits waits;       /* its events that wait for their reply */
    struct live_wait *second_join; /* the join that waits for its reply, or NULL */
    uint64_t pushes_full_ms;       /* the rate limit of its frames */
};

void channel_init(struct channel *channel, const struct live_host *host, void *connection);
/* Unmounts the view without sending anything. Call it when the connection closes. */
void channel_close(struct channel *channel);

/* Handles a text message. Returns 0, or the code to close the connection with: 1002 for an invalid
 * frame, 1008 for too many joins, 1009 for a message that is too large or nested too deep. */
int channel_receive(struct channel *channel, struct slice text);

/* ---- for the second topic's handlers ---- */

/* Finds the page that a URL or path shows. Set target->route first. */
enum live_find channel_find(const struct channel *channel, struct slice url,
                            struct live_target *target);
/* Counts something that costs as much as a join. Returns false if the limit is reached. */
bool channel_may_open(struct channel *channel);
/* Sends [null,null,topic,event,payload] on the second topic, if that is joined. */
void channel_push(struct channel *channel, const char *event, struct slice payload);

static inline struct live *channel_mounted(const struct channel *channel)
{
    return channel->live != NULL && channel->live->state == LIVE_MOUNTED ? channel->live : NULL;
}

/* ---- for the engine ---- */

/* Answers the join to the second topic, if one is waiting. Called when the page's own join has been
 * answered: the two replies then leave together. That helps when a node has died and thousands of
 * pages join at once. */
void channel_page_joined(struct channel *channel);
/* Begins the frame [join_ref,ref,"lv:lt","event",...] in the host's scratch buffer. */
struct buf *channel_begin(struct channel *channel, struct slice join_ref, struct slice ref,
                          const char *event);
/* Ends the frame and sends it. Returns false, and sends nothing, if it did not fit. */
bool channel_end(struct channel *channel);
/* Sends a phx_reply. Does nothing if `ref` is empty, because then the client expects no reply. */
void channel_reply(struct channel *channel, struct slice join_ref, struct slice ref,
                   struct slice topic, const char *status, struct slice response);
extern const struct slice channel_topic; /* lv:lt */
