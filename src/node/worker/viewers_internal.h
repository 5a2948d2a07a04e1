/* Shared by the files of the viewers. Only they include this header.
 *
 *   viewers.c          opens and closes live views, and calls them
 *   viewer_commands.c  what people send from a page, and its response
 *   mentions.c         who is notified of a message
 */
#pragma once
#include "base/hash_table.h"
#include "live/say.h"
#include "node/worker/page_markers.h"
#include "node/worker/rooms.h"
#include "node/worker/viewers.h"
#include "pages/markup/markup.h"

struct viewer {
    uint64_t id;
    struct live *live;
    struct viewers *viewers;
    struct room_waiter waiter;
    uint64_t seen;            /* the view opens after this event is applied; 0 = at once */
    bool is_queued;           /* waits in viewers->queued */
    bool is_held;             /* waits for the event `seen` */
    bool is_present;          /* the domain thread counts this person as present */
    bool behind;              /* opened before `seen` was applied */
    struct later *wake;       /* the timer of host_wake, or NULL */
    uint64_t typed_ms;        /* when the last PRESENCE_TYPING was sent; 0 = never */
    struct sender_id present; /* the id that was sent with PRESENCE_ENTER */
    struct reading reading;
    uint64_t ways[NAME_WAYS];   /* the ways to write this person's name in a mention */
    struct viewer *next, *prev; /* in viewers->all */
    struct viewer *next_queued, *prev_queued;
    UT_hash_handle hh; /* by id */
};

struct viewers {
    struct web_thread *thread;
    struct live_host host;
    struct viewer *by_id, *all, *queued;
    struct page_markers markers;
    struct viewer *to_tell; /* the next view that needs the newest lists; NULL = none */
    bool tells_again;       /* the lists have changed again: start over afterwards */
    size_t queued_count;
    uint64_t last_id;
    unsigned joins_in_turn;
    uint64_t join_ns;          /* time to open a view, smoothed */
    uv_idle_t idle;            /* active while views are in `queued` or `to_tell` */
    struct buf scratch, words; /* see struct live_host */
    uint64_t turn_ms;          /* loop time of the turn that joins_in_turn counts */
};

/* NULL if the view has gone. */
static inline struct viewer *viewers_find(struct viewers *viewers, uint64_t id)
{
    struct viewer *viewer;
    HASH_FIND(hh, viewers->by_id, &id, sizeof id, viewer);
    return viewer;
}

/* ---- for struct live_host, in viewer_commands.c ---- */
void viewers_dispatch(void *owner, struct live *live, const struct live_ref *ref,
                      const struct command *command);
void viewers_say(void *owner, void *connection, struct saying *saying,
                 const struct command *command);
bool viewers_source(void *owner, struct slice room, uint64_t number, struct buf *out);
