/* The pages, their addresses, and the HTML frame around them.
 *
 *   /:room                  a room            /:room/:number   a room at one of its messages
 *   /:room/thread/:number   with a thread     /:room/pins      with its pinned messages
 *   /:room/members          with its members  /-/:page         PAGE_TABLE
 *
 * Each page is a view (live/view.h). What all its readers see is in a shared model, one for each
 * topic. The web thread makes and updates these: one for each locale, and for each room too if
 * it is a chat. Pure.
 */
#pragma once
#include "pages/overview.h"
#include "pages/page.h"

/* The pages that show no room: name, and a second path or NULL. Each is at /-/NAME, because no room
 * begins with '-'. To add a page, add a row, and define NAME_page in src/pages/NAME.c. */
#define PAGE_TABLE(X)      \
    X(home, "/")           \
    X(cluster, "/cluster") \
    X(later, NULL)         \
    X(unread, NULL)        \
    X(mentions, NULL) X(threads, NULL) X(search, "/rooms") X(rooms, NULL) X(settings, NULL)

/* Finds the view for a path ("/lobby?e=too_fast", still encoded). Returns LIVE_ELSEWHERE and sets
 * `to` if the room's name is not in its canonical form ("/Lobby"). Returns LIVE_NOWHERE for
 * reserved words and invalid names. */
enum live_find pages_find(struct slice path, struct page_route *address, struct buf *to);

struct frame {
    uint8_t language;
    struct slice title;         /* without suffix */
    struct slice ui_title;      /* the setting [ui] title, "Live Tea" */
    struct slice csrf, session; /* tokens; a page without a session is not live */
    struct slice cluster;       /* of a live page: overview.cluster */
    struct slice nodes;         /* the nodes' public URLs, separated by blanks */
    bool is_behind_proxy;       /* then `nodes` has only machine names, which serve no pages */
    bool is_about_accounts;     /* the page needs account.css and account.js */
    const char *nonce;          /* of the page's styles; NULL = it has none */
    struct slice content;       /* the HTML inside the root element */
    /* The parts of `content` that may be compressed. NULL = neither the page nor its join is. */
    const struct spans *content_spans;
    /* Appends "/assets/app.js?v=HASH" for "app.js" (web/assets.h). NULL = no hash. */
    void (*add_asset)(struct buf *out, const char *name);
};

/* Adds the whole page. `spans` gets its parts that may be compressed, or is NULL. */
void pages_frame(struct buf *out, const struct frame *frame, struct spans *spans);

/* Makes the nonce of the reader's private style, for the Content-Security-Policy and
 * struct live_get. It is derived from the session id and issued_s, so pass the same session as to
 * token_add_session. Joins then derive the same nonce, which the client needs when it navigates to
 * another page. */
enum { PAGES_NONCE = 23 }; /* including the final NUL */
void pages_style_nonce(char out[PAGES_NONCE], const struct session *session);

/* Adds the value of Content-Security-Policy. `nodes`: as in struct frame. `nonce` may be NULL.
 * `forms_leave`: a form may be redirected to any site, as to an OpenID provider. */
void pages_csp(struct buf *out, struct slice nodes, const char *nonce, bool forms_leave);

/* These add the content of pages that are not live: the 404, and the 503 while this node starts,
 * catches up or stops. The 503 links to the same path on other nodes, unless `overview` is NULL. */
void pages_not_found(struct buf *out, struct slice path, uint8_t language);
void pages_no_access(struct buf *out, struct slice html, uint8_t language);
/* For a path of Slack that leads to nothing that the reader may see. */
void pages_not_imported(struct buf *out, uint8_t language);
/* For a cluster with accounts. It looks the same for all private rooms, whether they exist or
 * not. */
void pages_no_room(struct buf *out, struct slice room, uint8_t language);
void pages_no_message(struct buf *out, struct slice room, uint64_t number, uint8_t language);
/* For a link whose number a merge has reused. `link` opens the message that has it now. */
void pages_reused_number(struct buf *out, struct slice link, uint8_t language);
void pages_unavailable(struct buf *out, struct slice error_message, const struct overview *overview,
                       struct slice path, uint8_t language);

/* ---- shared models ----
 *
 * They get the lists of each new overview (pages/sidebar/lists.h), and keep a reference to them
 * until the next ones come. These functions return false if pages show nothing new: then there is
 * nothing to broadcast. */

struct body_cache;
struct lists;

struct shared_options {
    struct slice room;         /* for chat only */
    struct body_cache *bodies; /* shared by the room's models, or NULL */
    struct locale locale;
    bool is_status_apart; /* browsers cannot reach /status, as behind a proxy */
    struct slice ui_title;
    const char *path; /* of struct page */
};

struct page {
    const struct view *view;
    void *(*shared_new)(const struct shared_options *options);
    void (*shared_free)(void *shared);
    bool (*shared_lists)(void *shared, struct lists *lists);
    const char *path; /* for side_shared_new */
    bool has_words;   /* its route has the parameters "q", "in" and "before" */
};

#define PAGE_DECLARE(name, path) extern const struct page name##_page;
PAGE_TABLE(PAGE_DECLARE)
#undef PAGE_DECLARE
#define PAGE_PLACE(name, path) PAGE_##name,
enum { PAGE_TABLE(PAGE_PLACE) PAGES };
#undef PAGE_PLACE

extern const struct page *const pages[PAGES];
extern const struct page room_page;
extern const struct view room_view;

void *room_shared_new(const struct shared_options *options);
void room_shared_free(void *shared);
bool room_shared_lists(void *shared, struct lists *lists);

/* Sets the room's state (chat/rooms/room.h). Keeps a reference. Then call topic_broadcast. */
void room_shared_set_state(void *shared, struct shared *state);

/* How to add a room's new messages and send them:
 *
 *     room_shared_add(shared, message) ...      for each new message of this turn
 *     room_shared_fresh(shared); topic_broadcast(...); room_shared_settle(shared);
 *     topic_stream_changed(topic);
 *
 * Normally the stream's list has what a join shows, the newest PAGE_MESSAGES. room_shared_fresh
 * replaces it with the messages that are new since the last room_shared_settle, which restores it.
 * Broadcast a new overview between these two as well, or the whole list is sent again. Add at most
 * PAGE_MESSAGES at a time, so that a diff is never larger than a page.
 *
 * `now_ms` is the wall clock, for the names of days ("Today").
 *
 * room_shared_recent adds the first messages of a new model. */
void room_shared_recent(void *shared, const struct recent_messages *recent, int64_t now_ms);
/* Returns true if the sender was shown as typing, or notes were below the last message. Then use
 * topic_broadcast, not only the stream. */
bool room_shared_add(void *shared, const struct message *message, int64_t now_ms);
void room_shared_fresh(void *shared);
/* Renders a message again that has changed, and sets the stream's list to it. Then call
 * topic_broadcast_updates, room_shared_settle and topic_stream_changed. */
void room_shared_change(void *shared, const struct message *message, int64_t now_ms);
void room_shared_settle(void *shared);
/* Adds a page of messages from the past to a new model, newest first. `has_later`: the room has
 * messages after them. */
void room_shared_place(void *shared, const struct message *messages, size_t count, bool has_later,
                       int64_t now_ms);
/* Replaces all messages by the newest ones of the cache, when too many came at once to show them
 * all. Send the result with topic_broadcast_reset. */
void room_shared_restart(void *shared, const struct recent_messages *recent, int64_t now_ms);
/* Updates the names of days after midnight, for later joins. Open pages do that themselves
 * (assets/reading/days.js). If it returns true, call topic_stream_changed. */
bool room_shared_next_day(void *shared, int64_t now_ms);
