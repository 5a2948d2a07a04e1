/* The files of a message as HTML: pictures, videos, and cards that link to the others.
 *
 * Pictures and videos have their size in the HTML, so nothing moves when they load. Pure.
 */
#pragma once
#include "chat/search/search.h"

/* Appends nothing if the message has no files. Returns the size in JSON, at most LINE_FILES_MAX
 * in English. `is_in_room` decides the element's id, because a message can be in the room and
 * beside it. */
size_t attachments_add(struct buf *out, const struct event *message, bool is_in_room,
                       uint8_t language);
/* The short form for a row in a list, which is a link itself: the names, with the words of a search
 * marked, and a few small pictures. At most 8 KiB. `search` may be NULL. */
void attachments_add_brief(struct buf *out, const struct event *message,
                           const struct search *search);
