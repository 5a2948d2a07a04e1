/* What a message's line shows besides its text: the quoted line above it, "edited", and reactions.
 *
 * All readers get the same HTML. Each reaction has the classes of the people who gave it, so that a
 * reader's private style can highlight their own (visitor.c). A message has room for about 170 such
 * classes. Further people are only counted.
 */
#pragma once
#include "chat/changes.h"
#include "pages/bodies.h"

enum { QUOTE_MAX = 80 }; /* bytes of the quoted text */

/* Adds the beginning of the message that `event` replies to, as a link to it. The text is looked up
 * each time, so it disappears when that message is removed. Adds nothing if it is not a reply. */
void additions_add_quote(struct buf *out, const struct event *event, const struct bodies *bodies);
/* Adds "edited" and the reactions. */
void additions_add_changes(struct buf *out, const struct event *message,
                           const struct changes *changes, uint8_t language);

/* Adds a message's address, "/lobby/48214". */
void additions_add_address(struct buf *out, struct slice room, uint64_t number);
