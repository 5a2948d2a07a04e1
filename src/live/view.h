/* The functions that every page implements: model, update, view.
 *
 * The model is a struct of `page_size` bytes, one for each reader, zeroed at first. The functions
 * do no I/O and read no clock. They call live_* (live/live.h) instead, and get the result as a
 * live_info.
 *
 * The reply to an event contains the changes in the page's private holes. A page that must wait for
 * a result first returns LIVE_LATER.
 *
 * The topic's shared model (`shared`) has what all readers of a topic see, and is rendered once for
 * all of them. A view without one has shared_slots 0.
 */
#pragma once
#include "base/params.h"
#include "chat/chat.h"
#include "chat/read_model.h"
#include "live/render.h"

struct live;

enum live_reply {
    LIVE_REPLY, /* answers the event now */
    LIVE_LATER  /* answers it after the live_info that has its ref */
};

enum live_info_kind {
    LIVE_RESPONDED,    /* result of live_dispatch or live_command */
    LIVE_HISTORY,      /* result of live_history */
    LIVE_STREAM_RESET, /* the page's stream now has the messages that a join shows */
    LIVE_SAID,         /* the reader's message, sent over the topic "say", is in the history */
    LIVE_LOOKED,       /* the page's script reported which message is in sight */
    LIVE_LISTS,        /* rooms, people, nodes or the reader's read markers have changed */
    LIVE_PATCHED,      /* live->address has changed, but not its room */
    LIVE_WOKEN         /* the time of live_wake is over */
};

enum live_outcome { LIVE_ACCEPTED, LIVE_REJECTED, LIVE_UNKNOWN };

struct live_info {
    enum live_info_kind kind;
    enum event_kind command;        /* RESPONDED, SAID */
    struct command_id id;           /* RESPONDED */
    struct slice room, text;        /* RESPONDED, SAID: of the command; borrowed */
    uint64_t thread;                /* SAID: of the reply, or 0 */
    enum live_outcome outcome;      /* RESPONDED */
    enum chat_rejection rejection;  /* REJECTED */
    struct slice error_message;     /* REJECTED: the reason, for the reader; borrowed */
    uint64_t number;                /* of the message; LOOKED: 0 = the newest is out of sight */
    bool is_away;                   /* LOOKED: the page is hidden */
    const struct message *messages; /* HISTORY: newest first */
    size_t messages_count;
    bool reached_start; /* HISTORY: there are no older messages */
};

struct view {
    const char *name;
    const struct template *template;
    size_t page_size;
    bool searches; /* the words of its address are a search of the history */

    void (*mount)(struct live *live, void *page);
    void (*unmount)(struct live *live, void *page); /* may be NULL */
    /* `params`: the event's form fields, or the members of its JSON value. */
    enum live_reply (*handle_event)(struct live *live, void *page, struct slice event,
                                    const struct params *params);
    /* May be NULL. */
    void (*handle_info)(struct live *live, void *page, const struct live_info *info);
    void (*render)(struct render *r, const void *page, const void *shared);
    /* Appends the reader's title, without the suffix. */
    void (*title)(struct buf *out, const void *page, const void *shared);
};
