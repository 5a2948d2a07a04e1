/* The options of a poll in a message's line: a button for each, with a bar and a count.
 *
 * All readers get the same HTML. An option has the classes of its voters, as a reaction has
 * (decorations.h). assets/polls/rare_poll.js styles the options, and sends the votes.
 */
#pragma once
#include "chat/messages/poll.h"

/* The part of MARKUP_MAX that the options take from the question, without the voters' classes. */
enum { POLL_VIEW_HTML_MAX = 7 * 1024 };

struct poll_view {
    const struct poll *poll;
    const struct event *message;
    const struct changes *changes;
    uint32_t marks_left; /* the number of voters that can still get a class */
    uint8_t language;
};

void poll_view_add(struct buf *out, struct poll_view *view);
