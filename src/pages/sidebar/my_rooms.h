/* A reader's own list of rooms, and what is unread in each.
 *
 * The list comes from the reader's account and the catalog, and the counts from their summary
 * (read_position.h). In an open cluster the rooms are those of the shared sidebar.
 *
 * The order depends on names alone, and the counts are rules in the reader's private style. So a
 * message changes only a few rules, and a page makes the list only when it may have changed. Rules
 * and rooms are keyed lists (live/render.h), so the browser gets only those that have changed.
 */
#pragma once
#include "chat/rooms/sections.h"
#include "pages/page.h"
#include "pages/sidebar/sidebar.h"
#include "pages/unread/read_position.h"

enum {
    MY_CONVERSATIONS_MAX = 30, /* the newest ones, beside those that are starred, unread or open */
    MY_OLDER_MAX = 300         /* of the others on each page of the home page, newest first */
};

struct my_room {
    const struct room_card *card;
    const struct membership *membership; /* NULL if it is only open, or has mentions */
    struct slice name, path, current;
    struct slice first_path;       /* of a renamed room, else empty; drafts are kept under it */
    struct slice classes;          /* the first is the one that the private style uses */
    const char *sign;              /* the classes of the icon before its name */
    const char *listed_sign;       /* the same in the sidebar, where "#" needs no class */
    struct html face;              /* in that icon, if the room is a conversation with one person */
    const struct account *partner; /* that person, or NULL */
    const char *kind;              /* for screen readers */
    const char *label;             /* marks a conversation with a guest, or is NULL */
    unsigned section;
    bool is_older; /* a conversation that only the home page lists */
};

struct my_section {
    struct slice name;           /* only of the reader's own sections */
    struct slice fold;           /* the word by which a browser remembers that it has folded one */
    const struct my_room *rooms; /* by name */
    size_t rooms_count;
    const struct my_room *listed; /* those of them that the sidebar has */
    size_t listed_count;          /* may be RENDER_UNCHANGED, except on the home page */
};

struct my_dot { /* of a listed conversation with one person */
    struct sender_id person;
    uint32_t tag;
    bool is_on; /* as last rendered */
};

struct my_listing {      /* what a page remembers of the list that it has sent; begins as zeros */
    uint64_t version;    /* see struct my_summary */
    uint32_t *tags;      /* of its rooms, in rising order: see tag_of; owned */
    struct my_dot *dots; /* owned */
    size_t count, dots_count;
    bool has_starred, has_older;
};

struct my_rooms {
    struct my_section starred, rooms, direct;
    struct my_section *own;     /* the reader's sections that have rooms; they follow `starred` */
    size_t own_count;           /* may be RENDER_UNCHANGED, like listed_count */
    struct sidebar_room *quiet; /* an open cluster's unread rooms that its shared sidebar lacks */
    size_t quiet_count;
    bool has_sections; /* false in an open cluster */
    bool has_starred;
    bool has_older;     /* the sidebar leaves out some conversations */
    bool has_next_page; /* of the home page, with still older conversations */
    struct html *rules; /* for the private style; they point into `css` */
    size_t rules_count;
    struct buf css;
    struct arena arena;
};

/* Also sets the count for the page's title. `watched`: the last message of the open thread, if the
 * reader has it in sight; else 0. They are about to see later replies, so those do not count. */
void my_rooms_make(struct my_rooms *mine, struct my_listing *listing, struct live *live,
                   const struct sidebar *sidebar, uint64_t watched);
void my_rooms_close(struct my_rooms *mine);

/* Fills in how a room is shown to this reader. Its texts are in `arena` or in the card. */
void my_room_describe(struct my_room *room, const struct live *live, const struct room_card *card,
                      struct arena *arena);
