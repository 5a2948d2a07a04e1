/* A view that a browser has open, from its join to its end: the core of the LiveView engine.
 *
 *                  .------- live_patch to another page -----------.
 *                  v                                              |
 *   join ----> OPENING ----opened----> MOUNTED ------------------'
 *                  |                      |
 *                  '--rejected, leave------'--leave, close, replaced, crash----> gone
 *
 * The engine knows nothing about the application, opens no sockets and reads no clock. It calls the
 * application through struct live_app, and its thread through struct live_host.
 *
 * A view stays OPENING until the results that its `mount` has asked for are there. Events get {}
 * meanwhile. When a view goes to another page, its waiting events get {}, too. When it ends, they
 * get no reply.
 *
 * Owned by a channel (live/channel.h). One web thread.
 */
#pragma once
#include "base/locale.h"
#include "base/zones.h"
#include "live/pubsub.h"

/* The application defines these, if it needs them. The engine only keeps pointers. */
struct session;    /* who uses a connection */
struct page_route; /* what a page's URL says */
struct reader;     /* what a view remembers from page to page */

enum live_find { LIVE_FOUND, LIVE_NOWHERE, LIVE_ELSEWHERE /* the browser must load `to` */ };

struct live_target { /* the page at a path */
    const struct view *view;
    struct page_route *route; /* route_size bytes, which the caller of `find` provides */
    bool is_same;             /* the channel's open page stays mounted, and gets LIVE_PATCHED */
    bool is_cheap;            /* with is_same: the patch does not count as a join */
    bool has_costly_events;   /* each of the page's events counts as a join */
    bool may_compress;        /* the page's first join may be sent with gzip */
};

struct live_app { /* only `find` is required */
    size_t route_size, reader_size;
    /* Finds the page for a path such as "/page?x". Sets `to` for LIVE_ELSEWHERE. Pure. */
    enum live_find (*find)(const struct channel *channel, struct slice path,
                           struct live_target *target, struct buf *to);
    /* May the sender of this payload join? Then sets channel->session. */
    bool (*identify)(struct channel *channel, const struct json *join);
    /* Reads the application's own `params` of a join into live->reader. */
    void (*read_params)(struct live *live, const struct json *params);
    /* Handles the events whose row has an action. */
    void (*act)(struct live_event *event, const struct action *action);
    const struct second_topic *second;
};

struct live_host {
    const struct live_app *app;
    void *owner;
    const struct zones *zones; /* the known time zones, or NULL */
    struct buf *scratch;       /* the thread's buffer for output; the engine resets it */
    struct buf *words;         /* a second, small buffer for titles and addresses */

    /* Sends a text frame whose payload comes in pieces. Takes its own reference to each piece. Must
     * not call the engine: a connection that cannot keep up is closed later, from the loop. */
    void (*send)(void *owner, void *connection, struct shared *const pieces[], size_t count);
    /* Sends the same payload with gzip in a binary frame, and compresses only the `spans`. Returns
     * false, and sends nothing, if that would take too long now. May be NULL. */
    bool (*send_gzip)(void *owner, void *connection, struct shared *const pieces[], size_t count,
                      const struct spans *spans);
    /* Makes a complete frame that send_frame can send to many connections. The caller owns it. */
    struct shared *(*frame)(void *owner, struct slice payload);
    void (*send_frame)(void *owner, void *connection, struct shared *frame);

    /* Prepares the topic of live->route. Then calls live_opened or live_rejected, perhaps before it
     * returns. */
    void (*open)(void *owner, struct live *live);
    /* The live ends, or leaves live->route for another one: the host must drop all references to
     * it. It is no longer a reader of its topic. May be NULL. */
    void (*close)(void *owner, struct live *live);
    /* Sends LIVE_WOKEN after `ms`. Each live has one such timer; a new call replaces it. */
    void (*wake)(void *owner, struct live *live, uint32_t ms);

    int64_t (*wall_ms)(void *owner);
    uint64_t (*now_ms)(void *owner); /* monotonic */
};

struct live_get { /* a page for a GET. The caller keeps all of it until on_rendered */
    const struct live_host *host;
    struct page_route *route;
    const struct session *session;
    struct topic *topic;
    struct locale locale;     /* of the page */
    struct zone own_zone;     /* the browser's, as far as the request shows it */
    struct slice client;      /* the browser's IP address; only needed during live_dead_render */
    const char *style_nonce;  /* for the Content-Security-Policy, or NULL */
    struct buf *html, *title; /* are reset, and get the root element's content and the title */
    struct spans *spans;      /* gets the parts of the HTML that may be compressed, or is NULL */
    void (*on_rendered)(struct live_get *get); /* may be NULL if the page never waits */
};

enum live_state { LIVE_OPENING, LIVE_MOUNTED, LIVE_DEAD /* the HTML for a GET */ };

enum live_redirect_kind { LIVE_STAY, LIVE_NAVIGATE, LIVE_REDIRECT };

/* Renders the first holes of a view, from a template with which the view's own begins. */
typedef void (*live_render_fn)(struct render *r, const void *page, const void *shared);

struct live {
    struct channel *channel; /* NULL if LIVE_DEAD */
    struct live_get *get;    /* NULL unless LIVE_DEAD */
    const struct live_host *host;
    const struct view *view;
    enum live_state state;
    bool is_patch;    /* opened by a live_patch, not by a join */
    bool is_rejoin;   /* the browser joined this page before (params._mounts > 0) */
    bool is_redirect; /* the first join after navigation: its params are about the previous page */
    bool has_costly_events;        /* see struct live_target */
    struct locale locale;          /* the reader's */
    const struct session *session; /* belongs to the channel, or to the request if LIVE_DEAD */
    struct page_route *route;      /* a patch replaces it */
    struct reader *reader;         /* reader_size bytes, zeroed at first; survives a patch */
    struct topic *topic;           /* NULL until it is opened */
    struct live *next_reader, *prev_reader;
    void *page;       /* view->page_size bytes; NULL until it is opened */
    uint64_t *hashes; /* of the private slots and the title; NULL until the client has this view */
    struct render_rows *rows; /* the hashes of its keyed lists */
    void *host_data;          /* for the host */
    struct live_waits waits;
    struct live_ref ref; /* of the join or patch that is being answered */
    struct live_ref join_ref;
    bool may_compress; /* see struct live_target */
    /* ---- requests of the running handle_event, handle_info or mount ---- */
    enum live_redirect_kind redirect;
    struct live_event *running; /* the event that is being handled, or NULL */
    const void *stream_shared;  /* renders the stream from this model (live_stream), or NULL */
    live_render_fn part; /* renders the diff instead of the view (live_render_only), or NULL */
    char *redirect_to;   /* owned */
};

/* ---- for pages ---- */

/* LIVE_WOKEN comes once; a new call replaces it. Does nothing if the live is LIVE_DEAD. */
void live_wake(struct live *live, uint32_t ms);
int64_t live_wall_ms(const struct live *live);
/* A running mount, handle_event or handle_info calls one of these to send the browser elsewhere
 * instead of sending a diff. */
void live_navigate(struct live *live, struct slice to); /* to a path, over the same connection */
void live_redirect(struct live *live, struct slice to); /* to a path or URL, by a page load */
/* Adds the stream's list of `shared` to the diff that answers the running handler. `shared` must
 * live until that diff has been sent. The client prepends the items. */
void live_stream(struct live *live, const void *shared);
/* A running handle_info calls it if nothing else than this part and the title can have changed. */
void live_render_only(struct live *live, live_render_fn part);

/* ---- for the host ---- */

/* Answers `open`: mounts the page. When the page has its results, subscribes it to the topic and
 * sends it. The live may be freed. */
void live_opened(struct live *live, struct topic *topic);
/* Answers `open` with an error. docs/internals/liveview.md lists the reasons under "Joins"; after
 * "stale" the browser reloads the page. If it was a patch, the client joins the new
 * address instead. Frees the live. */
void live_rejected(struct live *live, const char *reason);
/* Frees the live at once, and sends the browser to a path. */
void live_send_away(struct live *live, struct slice to);
/* Passes news to handle_info, then sends a diff if anything private changed. Does nothing while the
 * live is OPENING. The live may be freed. */
void live_inform(struct live *live, int kind, const struct page_info *info);
/* Sends the changes of this part of a MOUNTED page, and of its title. The live may be freed. */
void live_send_part(struct live *live, live_render_fn part);
/* Renders the page for a GET. on_rendered follows at once, unless `mount` waits for a result. */
void live_dead_render(struct live_get *get);

/* ---- for the engine ---- */

/* Makes the channel's live. It owns target->route, which comes from mem_new. */
struct live *live_new(struct channel *channel, const struct live_target *target);
/* Sends phx_error and closes the view, so that the client joins again. Accepts NULL. */
void live_crash(struct live *live);
/* Frees the live without a reply. The channel has no live after that. */
void live_close(struct live *live);
void live_receive(struct live *live, struct slice name, struct live_event *event);
/* Passes `info` to handle_info, and answers `ref` with the changes. The live may be freed. */
void live_update(struct live *live, const struct live_ref *ref, int kind,
                 const struct page_info *info);
/* Goes to another address. Frees or keeps target->route. */
void live_patch(struct live *live, const struct live_ref *ref, const struct live_target *target);
