/* Recognises forwarded messages, so that previews can show words in place of a URL. Also makes the
 * copy of a text that people can forward instead.
 *
 * A forward is a message's URL with URL_FORWARD, on a line of its own. Its host is not checked: a
 * chat has many addresses, and a sender could just as well type the preview's words. Nothing here
 * reads the linked message, so a preview reveals nothing about it. Pure.
 */
#pragma once
#include "chat/markup/people.h"

/* `part` must be a part of `text`. */
bool part_is_forward(const struct part *part, struct slice text);
/* Like wording_read, but each forward becomes the text "Forwarded a message". */
void forwards_read(const struct wording *wording, const struct accounts *accounts, part_taker *take,
                   void *owner);
/* Appends those words, and the sender's comment unless it is empty. */
void forwards_add_preview(struct buf *out, struct slice comment, uint8_t language);
/* Appends `head` and `text` as a quote that mentions nobody. Code stays the same, byte for byte. */
void forwards_add_copy(struct buf *out, struct slice head, struct slice text);
