/* Turns the text of messages into HTML and previews.
 *
 * docs/markup.md has the rules. All typed text stays visible, in its order, except marks that
 * format something. A link with a label shows only the host of its address. The stored messages do
 * not change, and programs get them as they were typed.
 *
 * No function does I/O. `names`: the names known in the room, or NULL.
 */
#pragma once
#include "base/arena.h"
#include "chat/markup/people.h"
#include "chat/messages/fallback_names.h"

/* Appends the program's own markup, without escaping. */
static inline void markup_add(struct buf *out, const char *markup)
{
    buf_add(out, slice_from(markup));
}

/* Appends the text as HTML with the mentions of wording_read, in at most `max` bytes of JSON. If it
 * would be longer, all formatting is left out, and if need be the text is cut with "…". All of
 * the message's text is escaped. The element around it must preserve white space. */
void markup_html_within(struct buf *out, const struct wording *wording,
                        const struct accounts *accounts, const struct names *names, size_t max);
/* The same without any formatting. */
void markup_plain_within(struct buf *out, struct slice text, size_t max);

/* Appends the beginning of the text as one line, at most PREVIEW_MAX bytes. Styles are left out.
 * Struck words keep their marks, because "do ~~not~~ restart" means the opposite without them. */
enum { PREVIEW_MAX = 1024 };
void markup_preview(struct buf *out, const struct wording *wording,
                    const struct accounts *accounts);
/* The same without "Forwarded a message", for readers whose language is not known yet. Returns true
 * if the caller must add that (forwards.h). */
bool markup_own_words(struct buf *out, const struct wording *wording,
                      const struct accounts *accounts);

/* A line that is shown as typed, such as a status, with a mark if it needs one (direction.h). */
struct slice markup_directed(struct slice text, struct arena *arena);
