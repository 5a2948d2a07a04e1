/* The part of a room's page that depends on who is in the room: its title for this reader, its
 * menu, choosing its notifications, adding people who were mentioned, and opening a direct
 * conversation from a name.
 */
#pragma once
#include "pages/sidebar/my_rooms.h"

struct room_controls {           /* part of the room page's model */
    struct sender_id *outsiders; /* whom the reader's last message mentions in vain, or NULL */
    size_t outsiders_count;
    char *unreached; /* HTML about its mentions that notify nobody, or NULL */
    uint64_t thread; /* the thread in which the reader wrote that message, or 0 */
    char *question;  /* to confirm before adding the outsiders (actions/ask_first.h), or NULL */
    bool is_adding;  /* the action that adds the outsiders is running */
};

struct notify_options {                   /* which messages of a room notify */
    const char *all, *mentions, *nothing; /* for aria-pressed; NULL if it is not offered */
    const char *mentions_title;
};

struct mark_switch {        /* Star or Mute */
    const char *is, *other; /* "true" or "false" */
};

struct room_controls_view { /* the template's fields; the texts are in the arena */
    struct my_room shown;
    struct slice details;  /* the path of the room's settings; empty in an open cluster */
    struct slice members;  /* the path of the panel with its members */
    struct slice me;       /* the reader's id for forms */
    struct slice search;   /* the path of the search in this room */
    struct slice files;    /* the path of the search for its files */
    struct slice call_url; /* the setting ui.call_url; empty: no calls */
    uint64_t message_max;  /* the setting chat.message_max */
    struct html description, unreached;
    struct slice start, placeholder, outsiders, question;
    struct slice scheduled, scheduled_replies; /* count the reader's, here and in the open thread */
    struct slice partner_zone;                 /* see scheduled_partner_zone */
    struct html absent; /* says that somebody in a direct conversation cannot read it */
    struct html bin;    /* says when the room is deleted; empty unless it is in the bin */
    const char *readers;
    const char *bell; /* the class of its icon; NULL in an open cluster and in an archived room */
    struct notify_options notify; /* empty unless the reader is a member */
    struct mark_switch star, mute;
    const char *leaving; /* the warning before the reader leaves, or NULL */
    bool is_archived, may_join, is_member, may_leave, may_hide;
    bool is_parted;     /* see chat/rooms/guest_isolation.h */
    bool is_audience;   /* it is an announcement room, in which the reader may not post */
    bool is_announcer;  /* it is such a room, and the reader may post */
    bool is_restricted; /* the reader may not mention everybody */
    bool is_for_thread; /* `outsiders` and `unreached` belong above the thread's box */
};

void room_controls_close(struct room_controls *controls);
/* The handlers of the events "notify", "direct" and "add_outsiders". PAGE_DONE may follow. */
void room_controls_notify(struct live_event *event);
void room_controls_open_direct(struct live_event *event);
void room_controls_add_outsiders(struct room_controls *controls, struct live_event *event);
/* Takes the result of an action. Returns true if the offer to add people now shows its question. */
bool room_controls_done(struct room_controls *controls, const struct page_info *info);
/* Opens the room with this key, unless the page shows it already. */
void room_controls_go_to(struct live *live, struct slice room);
/* Call this when a message of the reader was accepted. */
void room_controls_sent(struct room_controls *controls, const struct live *live,
                        const struct command *command);

void room_controls_fill(struct room_controls_view *view, const struct room_controls *controls,
                        const struct live *live, struct arena *arena);
/* Adds "#lobby", a private room's title, or the other people of a direct conversation. */
void room_controls_add_title(struct buf *out, const struct live *live);
