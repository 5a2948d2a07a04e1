/* The part of the sidebar that is the same for all readers: an open cluster's rooms, people, the
 * nodes' state, and the strips that warn when something is wrong.
 *
 * It is made from the lists of each new overview (pages/sidebar/lists.h) and keeps them until the
 * next ones come. Its texts point into them or into `arena`. Part of each page's shared model;
 * sidebar.heex renders it.
 */
#pragma once
#include "live/render.h"
#include "pages/sidebar/lists.h"

enum { PERSON_MARK = 11, TYPISTS_MAX = 3 };

struct sidebar_person {
    struct slice name;
    struct slice title;  /* the full name if it is too long to show, else empty */
    struct slice mark;   /* see side_add_mark */
    struct slice typing; /* "typing" or empty */
};

struct typist {
    struct slice name, mark;
    struct sender_id sender_id;
};

struct sidebar {
    struct lists *lists;             /* with a reference; NULL until the first ones come */
    const struct overview *overview; /* of the lists */
    struct arena arena;
    uint8_t language;
    struct slice path;       /* the page's path */
    struct slice room;       /* the open room, or empty */
    struct sidebar_room own; /* the same, as an entry for `rooms` */
    char own_mark[ROOM_MARK + 1];
    struct sidebar_room *rooms; /* by name */
    size_t rooms_count, rooms_size;
    bool has_rooms; /* false with accounts: see my_rooms.h */
    bool has_more_rooms;
    struct sidebar_person *people; /* in the room */
    size_t people_count;
    bool has_people;
    size_t here;        /* number of people in the room, including those that are not listed */
    struct slice names; /* ": Kari, Maja and 3 more", or empty */
    struct typist typists[TYPISTS_MAX];
    size_t typists_count;
    bool has_said;         /* somebody left `typists` since the lists came */
    bool are_many_typing;  /* more than TYPISTS_MAX; then `typists` is empty */
    struct slice node;     /* "tea-2" */
    struct slice dot;      /* class: "dot", "dot warn", "dot down" */
    struct slice origins;  /* see struct overview */
    struct html elsewhere; /* "Or go on at <a>tea-1</a> or <a>tea-3</a>." */
    struct node_words words;
};

/* `path` and `room` must live as long as the sidebar. */
void sidebar_init(struct sidebar *sidebar, struct slice path, struct slice room, uint8_t language);
void sidebar_close(struct sidebar *sidebar);
/* Makes everything anew, with at most `rooms_max` rooms. */
void sidebar_make(struct sidebar *sidebar, struct lists *lists, size_t rooms_max);
/* The same beside a room, which shows SIDEBAR_ROOMS_MAX. Returns false if the page shows nothing
 * new. That costs much less, and there is nothing to broadcast. */
bool sidebar_update(struct sidebar *sidebar, struct lists *lists);

/* The shared model of a page whose readers share nothing but the sidebar. */
struct side_shared {
    struct sidebar sidebar;
    struct slice ui_title;
};

struct shared_options;
void *side_shared_new(const struct shared_options *options);
void side_shared_free(void *shared);
bool side_shared_lists(void *shared, struct lists *lists);

/* A message has come, so its sender is no longer typing. Returns false if they were not. */
bool sidebar_said(struct sidebar *sidebar, const struct sender_id *sender_id);

/* Adds a person's class, by which their private style finds their name. It has 64 bits of the
 * sender's id in PERSON_MARK characters, so nobody can make an id with the same class. */
void side_add_mark(struct buf *out, const struct sender_id *id);
