/* A reader's own list of rooms, and what is unread in each.
 *
 * It is made anew for each rendering, from the reader's account, the catalog, the read markers and
 * the projections. So an idle page stores none of it. In an open cluster the rooms are those of the
 * shared sidebar.
 *
 * The order depends on names alone, and the counts are rules in the reader's private style. So a
 * message changes only that style.
 */
#pragma once
#include "pages/page.h"
#include "pages/sidebar.h"
#include "projections/summary.h"

enum { MY_ROOMS_SHOWN_MAX = 300 }; /* of more, those with the newest messages are shown */

struct my_room {
    const struct room_card *card;
    const struct membership *membership; /* NULL if it is only open, or has mentions */
    struct slice name, path, current;
    struct slice classes; /* the first is the one that the private style uses */
    const char *sign;     /* the classes of the icon before its name */
    const char *kind;     /* for screen readers */
    unsigned section;
};

struct my_section {
    const char *title, *add_path, *add_label;
    const char *add_link;        /* "patch" if that page is live, else NULL */
    const struct my_room *rooms; /* by name */
    size_t rooms_count;
};

struct my_rooms {
    struct my_section sections[3]; /* none in an open cluster */
    size_t sections_count;
    struct buf css;
    struct summary summary;
    struct arena arena;
};

/* Also sets the count for the page's title. */
void my_rooms_make(struct my_rooms *mine, struct live *live, const struct sidebar *sidebar);
void my_rooms_close(struct my_rooms *mine);
void my_rooms_mark_read(struct live *live, const struct sidebar *sidebar);

/* Fills in how a room is shown to this reader. Its texts are in `arena` or in the card. */
void my_room_describe(struct my_room *room, const struct live *live, const struct room_card *card,
                      struct arena *arena);
