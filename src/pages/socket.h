/* The chat as an application of the LiveView engine: who may join a WebSocket, which page a URL
 * shows, and what the chat remembers for each connection. One web thread.
 */
#pragma once
#include "pages/overview.h"
#include "pages/page.h"

extern const struct live_app chat_app;

enum { NODE_URLS_MAX = 2 * MEMBERS_MAX * (URL_MAX + 1) }; /* bytes; a member has up to two */

struct node_naming {        /* how a browser has named this node */
    const char *local_name; /* see origin_local_name; NULL = by another name */
    bool by_address;        /* by its IP address */
};

struct page_socket {
    struct channel channel;    /* first, so that page_socket_of works */
    uint8_t csrf[16];          /* the csrf id that the WebSocket was opened with */
    struct session session;    /* from the last join */
    uint8_t proven[16];        /* the session id of its cookie, or of the last join */
    struct followed *followed; /* pages/say.h; NULL = no rooms */
    struct kept_rooms *kept;   /* pages/room/cached_rooms.h; NULL = none */
    bool has_emoji;            /* the page has the present list of custom emoji */
    bool knows_stranded;       /* the last value that say_stranded has sent */
    /* ---- from the host ---- */
    char cluster[OVERVIEW_CLUSTER]; /* as in struct overview */
    bool is_of_other_cluster;       /* the page must be loaded again, so it cannot join */
    struct origin_id origin;        /* of the page */
    bool is_from_member;            /* so the page gets a token for its origin */
    /* ---- for the host ---- */
    struct node_naming naming;
    struct page_socket *next, *prev;
    struct sender_id proxy_user; /* whom a proxy named when the WebSocket was opened */
    bool has_proxy_user;
};

void page_socket_init(struct page_socket *socket, const struct live_host *host, void *connection,
                      const uint8_t csrf[16]);
/* Unmounts the view without sending anything. Call it when the connection closes. */
void page_socket_close(struct page_socket *socket);

static inline struct page_socket *page_socket_of(struct channel *channel)
{
    return (struct page_socket *)(void *)channel;
}

/* May this page be compressed? Only a room that is not private (docs/security.md). */
bool route_may_compress(const struct page_route *route);
/* Says how the engine must treat the page of target->route. */
void route_describe(struct live_target *target, const struct channel *channel);
