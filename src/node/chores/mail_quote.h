/* A message's text and the names of its files, as a quote in a mail. Pure. */
#pragma once
#include "chat/accounts/accounts.h"

enum { MAIL_QUOTE_MAX = 10000 }; /* bytes; a longer quote is cut with "…" */

/* Each line begins with "> ", so it cannot pose as one of the mail's own. */
void mail_quote_add(struct buf *out, const struct wording *wording, struct slice files,
                    const struct accounts *accounts);
