/* Finds web and mail addresses in messages.
 *
 * A web address begins with "http://", "https://" or "www.", a mail address with "mailto:" or its
 * name. People write them inside sentences, brackets and quotes, so rules decide where an address
 * ends:
 *
 *   (see http://wiki/Tea_(drink)).   brackets that open inside the address belong to it
 *   http://wiki/page。再见            non-ASCII punctuation ends it, and so does Han after a letter
 *
 * Pure.
 */
#pragma once
#include "base/slice.h"

struct url {
    size_t start, end;   /* offsets in the line */
    struct slice scheme; /* the link needs this before the typed text; or empty */
    bool is_link;        /* false = show it as text, because a link would be misleading or broken */
};

/* A quick test: if it returns false, the text has no address. */
bool url_may_be_in(struct slice text);
/* Reads a web address that begins at `at`. `in_italics`: a "_" at its end may end the italics. */
bool url_read(struct url *address, struct slice line, size_t at, bool in_italics);
/* Returns the path of a link to a channel or a message in Slack, such as
 * "/archives/C1/p1709640000000100", and sets `channel`. Such a link is safe in a header. Returns an
 * empty path for any other address. */
struct slice url_slack_path(struct slice address, struct slice *channel);
/* Reads the mail address around the "@" at `at`. It cannot begin before `from`. */
bool url_read_email(struct url *address, struct slice line, size_t from, size_t at);

/* Ends the link to a forwarded message (pages/message/forwards.h). Stored texts have it, so it
 * stays. */
#define URL_FORWARD "#forwarded"
