/* Shared by rooms.c, room_changes.c and room_lists.c. Only they include this header. */
#pragma once
#include <utlist.h>

#include "base/hash_table.h"
#include "node/worker/rooms.h"
#include "pages/bodies.h"
#include "pages/lists.h"

struct zone_topic { /* one for all time zones that show the same times */
    struct topic topic;
    struct zone zone;
    struct zone_topic *next, *prev;
};

struct room {
    char name[ROOM_MAX];
    uint8_t name_len;
    bool is_ready, is_dirty;
    struct recent_messages recent;
    struct shared *description; /* the line in the room's head, or NULL */
    bool is_described_anew;     /* the description must be sent */
    struct bodies bodies;       /* markup that all topics share */
    struct zone_topic *topics;
    struct room_waiter *waiters;
    struct room_waiter *to_wake; /* the next one to call, during wake_waiters */
    bool is_idle;                /* ready, but without waiters */
    uint64_t idle_since_ms;
    struct room *next_idle, *prev_idle;
    uint64_t applied_ns;   /* when the newest unsent message was applied */
    uint64_t fresh_count;  /* unsent messages; may be more than the tail holds */
    uint64_t calm_at_ms;   /* when the pause after a reset ends */
    struct changed {       /* changed messages, to be sent again */
        uint64_t number;   /* of the message */
        uint64_t since;    /* of the last event that changed it */
        bool has_new_text; /* edited or removed, so quotes of it change, too */
        bool is_removed;
    } * changed;
    size_t changed_count, changed_size;
    struct room *next_dirty;
    UT_hash_handle hh;
};

struct rooms {
    struct web_thread *thread;
    const struct live_host *host;
    struct room *rooms;
    struct room *dirty;
    struct room *idle; /* the one that is idle longest first */
    size_t idle_count;
    struct zone_topic *home, *cluster;
    struct lists *lists;  /* of the newest overview; NULL = none yet */
    struct room *to_list; /* the next one that gets them; NULL = all have them */
    bool lists_again;     /* newer ones came meanwhile, so begin again after the last room */
    struct buf scratch;
};

static inline struct room *rooms_find(const struct rooms *rooms, struct slice name)
{
    struct room *room;
    HASH_FIND(hh, rooms->rooms, name.at, name.len, room);
    return room;
}

/* ---- rooms.c ---- */

/* Sends what has changed in the topic's shared model. Returns true if it sent anything. */
bool rooms_broadcast(struct rooms *rooms, struct topic *topic);
/* Frees the topics without readers. */
void rooms_sweep_topics(struct zone_topic **topics, void (*shared_free)(void *shared));

/* ---- room_changes.c ---- */

/* Notes that a message has changed. Several changes in one turn are sent as one. */
void room_change(struct room *room, const struct event *event);
/* Sends the changed messages, and those that quote them. */
void room_send_changes(struct rooms *rooms, struct room *room);
/* For struct bodies; `owner` is the rooms. */
bool room_find_quoted(void *owner, uint64_t number, struct message *message);
