/* A page's interface to its node: it acts, reads, reports presence and keeps read markers.
 *
 * A page is a view of the LiveView engine (live/view.h). A request that takes time delays the reply
 * to the running event, or in `mount` the first render. Its result comes to the page's handle_info,
 * as one of the kinds below. One web thread.
 */
#pragma once
#include "actions/task.h"
#include "chat/accounts/token.h"
#include "chat/messages/link_stamp.h"
#include "chat/messages/sighting.h"
#include "chat/outcome.h"
#include "chat/read_model.h"
#include "chat/rooms/room_access.h"
#include "live/channel.h"
#include "pages/route.h"

struct markers_view;
struct my_summary;
struct overview;
struct projections;

enum { READER_RECENT = 6 }; /* rooms and threads that a reader may open within a second */

struct recent_positions { /* read markers that the thread's view may lack: read_position.h */
    unsigned next;        /* index of the entry to replace next */
    struct {
        struct room_key room;
        uint64_t position;
    } all[READER_RECENT];
};

enum person_state { PERSON_OFFLINE, PERSON_AWAY, PERSON_ONLINE };
enum person_place { PERSON_IN_HEAD, PERSON_ON_CARD, PERSON_PLACES };

struct shown_person { /* as last rendered; zeros = nobody */
    struct sender_id id;
    enum person_state state;
};

struct reader { /* live->reader: survives a change of rooms */
    /* ---- from the join ---- */
    uint64_t seen; /* number of the newest message that the page has shown; 0 = none */
    uint64_t read; /* number of the newest message in sight; 0 = none */
    uint64_t line; /* number of the message below the "New" line; 0 = no line */
    uint64_t goal; /* number of the message that the next room opens at, or 0; see prefetch.h */
    char from[NODE_NAME_MAX + 1]; /* node that served the page before, as the page says; or empty */
    bool touch;                   /* the browser has no mouse */
    bool has_say;                 /* the page's script sends messages over the topic "say" */
    bool can_merge;               /* it also takes older messages that it has not requested */
    bool is_outdated;             /* the page's script and style are from another release */
    bool has_told_zone;           /* see person.h */
    /* ---- shared with the host ---- */
    bool behind;         /* the page was opened before this node had applied event `seen` */
    bool is_panel_stale; /* `thread` or the pins have changed; PAGE_LISTS follows */
    uint64_t thread;     /* the page shows this thread, or 0; the page sets it */
    /* ---- for person.c ---- */
    struct shown_person shown[PERSON_PLACES];
    /* ---- for read_position.c ---- */
    bool looks;
    bool is_idle;      /* the page's script says that nobody is at it */
    bool keeps_unread; /* has marked the open room as unread */
    uint64_t run_from; /* first message of the last run (unread_divider.h); also from a join */
    struct recent_positions recent;
    uint32_t title_count;   /* unread messages at the last rendering; my_rooms.c sets it */
    uint32_t title_for_you; /* the part of title_count that has a badge, such as mentions */
};

enum {                              /* the kinds of handle_info, beside those in live/view.h */
       PAGE_SENT = LIVE_INFO_KINDS, /* result of send_message */
       PAGE_DONE,                   /* result of an action */
       PAGE_HISTORY,                /* result of page_history or page_search */
       PAGE_TICKET,                 /* result of page_host.ticket */
       PAGE_STORED,                 /* result of page_host.await */
       PAGE_CONFIRMED,              /* result of page_host.confirm */
       PAGE_SAID,   /* the reader's message, sent over the topic "say", is in the history */
       PAGE_LOOKED, /* the page's script reported which message is in sight */
       PAGE_LISTS   /* rooms, people, nodes or the reader's read markers have changed; no `info` */
};

struct page_info {                  /* valid until handle_info returns */
    const struct outcome *outcome;  /* all but LOOKED and STORED */
    const struct command *command;  /* SENT, SAID */
    const struct action *action;    /* DONE */
    struct slice room;              /* DONE: the key of the action's room */
    struct slice question;          /* DONE: if set, nothing was done; see actions/ask_first.h */
    struct slice ticket;            /* TICKET */
    const uint64_t *numbers;        /* STORED: those that were awaited */
    const struct message *messages; /* HISTORY: newest first */
    size_t messages_count;
    bool reached_start; /* HISTORY of a room: there are no older messages */
    uint64_t next;      /* HISTORY of a search: the `before` that continues it; 0 = complete */
    const struct search_report *report; /* HISTORY of a search; may be NULL after a failure */
    uint64_t number;                    /* LOOKED: of the message; 0 = the newest is out of sight */
    uint64_t run_from;                  /* LOOKED: see struct reader */
    bool is_away;                       /* LOOKED: the page is hidden */
    bool is_renumbered;                 /* CONFIRMED: the history no longer has that message */
};

struct page_place {  /* the PAGE_MESSAGES before one message of a room; zeroed = the newest ones */
    uint64_t number; /* of that message, or 0 */
    uint64_t seq;    /* of it, if its number is unknown */
    unsigned ahead;  /* the page ends this many messages later */
};

enum { PAGE_FOUND_MAX = 20, PAGE_BEST_MAX = 50 }; /* messages that one search returns */
enum { PAGE_AWAITED_MAX = 20 };

struct page_host {
    struct live_host live; /* first, so that live->host leads here */
    void *owner;
    struct token_keys keys;
    const char *node; /* this node's name */
    /* Where the thread keeps its newest tables, which may be NULL, and its projections. */
    struct accounts *const *accounts;
    struct catalog *const *catalog;
    const struct overview *const *overview;
    const struct projections *projections;
    void (*random)(void *owner, void *out, size_t len);
    const char *call_url; /* the setting ui.call_url; may be NULL */
    uint32_t message_max; /* the setting chat.message_max */
    struct restrictions restrictions;
    bool (*has_mail)(void *owner); /* may be NULL */

    /* May this session join? Completes its principal from its account. `release` follows when the
     * channel closes. Both may be NULL. */
    bool (*admit)(void *owner, struct channel *channel, struct session *session);
    void (*release)(void *owner, struct channel *channel);

    /* ---- acting, for the user of wait->channel. Each ends with live_resume ---- */
    void (*submit)(void *owner, struct live_wait *wait, const struct command *command,
                   const struct json *uploads);
    void (*act)(void *owner, struct live_wait *wait, const struct action_request *request);
    /* Asks for a ticket to upload a file. */
    void (*ticket)(void *owner, struct live_wait *wait, struct slice name, uint64_t size);

    /* ---- reading, for wait->live. Each ends with live_resume ---- */
    void (*history)(void *owner, struct live_wait *wait, struct room_access *room,
                    struct page_place place);
    void (*search)(void *owner, struct live_wait *wait, struct slice words, uint64_t before,
                   bool wants_best);
    /* Waits until `event` can find these PAGE_AWAITED_MAX events, with their known edits and
     * removals. The number 0 means none. */
    void (*await)(void *owner, struct live_wait *wait, const uint64_t *numbers);
    /* May this message be from a history that has gone back? Only `confirm` gives a sure answer. */
    bool (*may_be_renumbered)(void *owner, const struct sighting *sighting);
    /* Finds out whether the history still has this message. */
    void (*confirm)(void *owner, struct live_wait *wait, const struct sighting *sighting);

    /* ---- reading at once. The caller drops the message ---- */
    /* Finds a stored event of any kind that the principal may read. */
    bool (*event)(void *owner, const struct principal *principal, uint64_t number,
                  struct message *event);
    /* Finds a message of this room, with its changes. */
    bool (*message)(void *owner, const struct room_access *room, uint64_t number,
                    struct message *message);
    /* The present number of the message that a link was made for, or 0. */
    uint64_t (*linked)(void *owner, const struct principal *principal, struct slice room,
                       uint64_t number, const struct stamp *stamp);
    /* The last event of the merge that has reused this number, or 0. May be NULL. */
    uint64_t (*merged)(void *owner, uint64_t number);
    /* The number of the stored message with this seq, or 0. */
    uint64_t (*number)(void *owner, const struct room_access *room, uint64_t seq);
    /* The name of one of the most active public rooms, or an empty one after the last. */
    struct slice (*room_at)(void *owner, size_t place);
    /* Have the room's readers been sent all of its events that the host knows? May be NULL. */
    bool (*is_sent)(void *owner, struct slice room);
    /* Returns schedule_failure for one of the reader's own schedules. Unless `text` is NULL, it
     * also appends the text, if the store has it. */
    enum chat_rejection (*scheduled)(void *owner, const struct scheduled *schedule,
                                     struct buf *text);
    /* Appends the JSON members that describe the session's push subscription. May be NULL. */
    void (*add_device)(void *owner, const struct session *session, struct buf *out);
    /* Appends the members' URLs for this page, separated by blanks. May be NULL. */
    void (*add_nodes)(void *owner, struct channel *channel, struct buf *out);

    /* ---- presence ---- */
    void (*typing)(void *owner, struct live *live);
    /* Somebody begins or ends to use the page, so pushes can wait. May be NULL. */
    void (*active)(void *owner, struct live *live, bool is_active);
    enum person_state (*state_of)(void *owner, const struct sender_id *id); /* may be NULL */
    /* The page gets PAGE_LISTS at this wall time or earlier. May be NULL. */
    void (*refresh_at)(void *owner, const struct live *live, int64_t at_ms);

    /* ---- read markers: see page_read, page_mark and page_read_up_to ---- */
    const struct markers_view *markers; /* may be NULL */
    void (*read)(void *owner, struct live *live, uint64_t position);
    void (*mark)(void *owner, const struct live *live, const struct room_key *room,
                 uint64_t position);
    uint64_t (*read_up_to)(void *owner, const struct live *live, const struct room_key *room);
    /* The reader's live summary, for one rendering. The function and its result may be NULL. */
    const struct my_summary *(*summary)(void *owner, const struct live *live);
};

static inline const struct page_host *page_host(const struct live_host *host)
{
    return (const struct page_host *)(const void *)host;
}

/* ---- acting ---- */

/* SendMessage: submits a message, or a change of one, from the event's user. Every message from a
 * socket passes here. Set the command's id, room and text. `uploads`: the member "files", or NULL.
 * PAGE_SENT follows. */
void send_message(struct live_event *event, const struct command *command,
                  const struct json *uploads);
/* Carries out an action for the event's user. PAGE_DONE follows. */
void page_act(struct live_event *event, const struct action_request *request);
/* The same in the page's room, with the event's fields. Does nothing in an open cluster. */
void page_act_here(struct live_event *event, const struct action *action);
/* The same for an action that is about one person, in a room or in none. */
void page_act_on(struct live_event *event, const struct action *action, struct slice room,
                 const struct account *person);
/* Returns the sentence for the reader about an action that has failed. */
const char *page_explain(const struct outcome *outcome);
void page_new_id(const struct live *live, struct command_id *id);

/* ---- reading ---- */

/* Reads messages of a room. PAGE_HISTORY follows. Returns false, and does nothing, if the reader
 * may not read the room. */
bool page_history(struct live *live, struct slice room, struct page_place place);
/* Searches for `words` (chat/search/search.h) in the reader's rooms. PAGE_HISTORY follows. */
void page_search(struct live *live, struct slice words, uint64_t before, bool wants_best);
/* Finds a message of any room that the reader may read, with its changes. The caller drops it. */
bool page_message(const struct live *live, uint64_t number, struct message *message);
/* The number of a message by its room and seq. 0 if the reader may not read it. */
uint64_t page_number(const struct live *live, struct slice room, uint64_t seq);

const struct accounts *page_accounts(const struct live_host *host);
const struct catalog *page_catalog(const struct live_host *host);
/* The reader's account, or NULL in an open cluster. */
const struct account *page_account(const struct live *live);
/* Finds a room that the reader may read, or returns NULL. */
const struct room_card *page_card(const struct live *live, struct slice name);
/* catalog_link_name, for a room that the reader may read. */
struct slice page_link_name(const struct live *live, struct slice key);
/* Returns live->route->hint the first time the page is shown; later CHAT_ACCEPTED, although the
 * address stays the same. */
int page_hint(const struct live *live);

/* ---- read markers ---- */

/* All pages of a person share their read markers, on every node. The positions survive reloads and
 * restarts. page_read reports that the person has seen this live's room up to `position`
 * (store/read_markers.h). It can be called for every message: other pages are informed about once a
 * second. It does nothing if the live is LIVE_DEAD. */
void page_read(struct live *live, uint64_t position);
/* Raises any of the person's markers, also if the live is LIVE_DEAD. */
void page_mark(const struct live *live, const struct room_key *room, uint64_t position);
/* Returns the person's position in a room. 0 = unknown: they have never been there, or the position
 * was dropped or lost. When another of their pages raises it, this one gets PAGE_LISTS. */
uint64_t page_read_up_to(const struct live *live, const struct room_key *room);
