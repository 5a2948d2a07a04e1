/* The part of a message that a list shows: formatted, with the words of a search marked.
 *
 * It has only inline elements and no links, because the whole row is a link. No I/O.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/search/search.h"

/* Appends HTML. The element around it must preserve white space. `search` may be NULL. */
void excerpt_add(struct buf *out, const struct wording *wording, const struct accounts *accounts,
                 const struct search *search);
/* The same for the names of a list of files, each on a line. */
void excerpt_add_names(struct buf *out, struct slice files, const struct search *search);
