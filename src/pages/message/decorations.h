/* What a message's line shows besides its text: the quoted line above it, "edited", and reactions.
 *
 * All readers get the same HTML. Each reaction has the classes of the people who gave it, so that a
 * reader's private style can highlight their own (visitor.c). A message has room for about 170 such
 * classes. Further people are only counted.
 */
#pragma once
#include "chat/messages/changes.h"
#include "pages/message/body_cache.h"
#include "pages/sidebar/sidebar.h"

enum { QUOTE_MAX = 80 }; /* bytes of the quoted text */

/* Adds the beginning of the message that `event` replies to, as a link to it. The text is looked up
 * each time, so it disappears when that message is removed. Adds nothing if it is not a reply. */
void decorations_add_quote(struct buf *out, const struct event *event,
                           const struct body_cache *bodies);
/* Adds "edited", a poll's options and the reactions. */
void decorations_add_changes(struct buf *out, const struct event *message,
                             const struct changes *changes, uint8_t language);

/* Adds a blank and a class for each of a reaction's people, as far as `left` allows. Lowers it. */
static inline void decorations_add_marks(struct buf *out, const struct reaction *reaction,
                                         uint32_t *left)
{
    for (uint32_t i = 0; i<reaction->people && * left> 0; i++, --*left) {
        struct sender_id id;
        memcpy(id.bytes, reaction->ids + (i * sizeof id.bytes), sizeof id.bytes);
        buf_add_char(out, ' ');
        side_add_mark(out, &id);
    }
}

/* Adds a message's address, "/lobby/48214". */
void decorations_add_address(struct buf *out, struct slice room, uint64_t number);
