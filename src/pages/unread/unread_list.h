/* The rooms on the page Unread (unread_page.c), and how far the reader has got in each.
 *
 * The page shows each room as if its read marker were at `from`, and up to the message that was the
 * last when the page opened. Only the page's own buttons move `from`. So neither a new message nor
 * a visit to the room changes the page. The URL has these numbers, so the page is also the same
 * after Back, and on another node.
 */
#pragma once
#include "pages/unread/read_marks.h"
#include "pages/visitor.h"

enum { UNREAD_SHOWN_MAX = 20 }; /* messages of one room */

struct unread_place {
    uint64_t from;  /* seq of the first message that the reader has not marked on this page */
    uint64_t edits; /* the mentions that edits have added before this event are marked */
};

struct listed_room {
    uint64_t id;   /* its short id */
    uint64_t last; /* seq of its last message when the page opened */
    struct unread_place place;
    struct unread_undo {           /* of the last marking */
        struct unread_place place; /* before it; zeros = there is nothing to undo */
        uint64_t seq;              /* where the room's marker goes back to; 0 = it has not moved */
        struct read_marks edits;
    } undo;
};

struct unread_cursor { /* a place in the order of rooms */
    uint64_t room;     /* the next page begins after this one; 0 = no cursor */
    uint64_t urgency;  /* of that room when it was listed */
    uint64_t newest;   /* the last event at the first page; later ones make no room more urgent */
};

struct unread_list {
    struct listed_room rooms[ROUTE_ROOMS_MAX];
    size_t count;
    uint64_t before; /* number of the first event after the page opened */
    struct unread_cursor next;
};

/* Takes the rooms from the URL. If it has none, chooses the most urgent ones after its cursor:
 * direct conversations, then rooms with mentions, then the others, each in the sidebar's order. */
void unread_list_open(struct unread_list *list, const struct visitor *visitor);
void unread_list_close(struct unread_list *list);
/* Append the URLs of this page and of the next one. */
void unread_list_add_address(struct buf *out, const struct unread_list *list);
void unread_list_add_next(struct buf *out, const struct unread_list *list);
/* Appends a room's id as the URL has it. */
void unread_list_add_id(struct buf *out, uint64_t room);
/* Returns NULL unless the page has a room with this id. */
struct listed_room *unread_list_find(struct unread_list *list, struct slice id);
/* Returns NULL if the room is deleted, or if the reader may not read it. */
const struct room_card *unread_list_card(const struct live *live, const struct listed_room *room);

struct unread_items {
    struct inbox_item first[UNREAD_SHOWN_MAX];
    size_t first_count;
    uint64_t count; /* of all that are left */
};

/* Lists what is left in a room: older messages with a mention from an edit, then the others. */
void unread_list_items(struct unread_items *items, const struct live *live,
                       const struct unread_list *list, const struct listed_room *room);

/* Marks the room as read up to the item with this seq, if that is among its first ones. */
void unread_list_mark(const struct live *live, const struct unread_list *list,
                      struct listed_room *room, uint64_t seq);
/* The same for all that is left in the room. */
void unread_list_mark_all(const struct live *live, const struct unread_list *list,
                          struct listed_room *room);
/* Shows the room as marked, but leaves its markers to the caller. */
void unread_list_fold(const struct unread_list *list, struct listed_room *room);
/* Takes back the last of these three. */
void unread_list_undo(const struct live *live, struct listed_room *room);
