/* Finds the messages that a room's page needs beside the newest ones, to open at its place.
 *
 * The page's script chooses that place (assets/reading/places.js), and requests what it lacks. This
 * module foresees that request, so that the messages can follow the page without another round
 * trip. If it is wrong, the script still gets what it needs by asking.
 */
#pragma once
#include "pages/room/unread_divider.h"

enum { AROUND_AHEAD = PAGE_MESSAGES - 15 }; /* the page around a message has 15 earlier ones */

enum opening {
    OPENING_COMPLETE,    /* the page needs nothing more */
    OPENING_INCOMPLETE,  /* it needs the messages at `place` */
    OPENING_WRONG_NUMBER /* its address names a message that the room does not have */
};

/* Call it when the page is mounted or patched, after its panel is updated. */
enum opening prefetch_find(const struct live *live, const struct divider *divider, bool is_at_start,
                           struct page_place *place);
/* Does the open room have this message? */
bool opening_has_message(const struct live *live, uint64_t number);
