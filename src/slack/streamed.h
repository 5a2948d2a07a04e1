/* Converts the pieces of a streamed message (chat/messages/streaming.h) to our markup. Pure. */
#pragma once
#include "slack/options.h"

/* U+2063, which is invisible. The pieces are Markdown, but between two of these marks they are our
 * markup already. An app's blocks are stored so, because a second conversion would change them. */
#define SLACK_CONVERTED "\xe2\x81\xa3"

/* Before any words, the pieces may have updates of an agent's tasks. Each is SLACK_TASK, and then
 * an id, a title, a status and an output, each followed by SLACK_CONVERTED. */
#define SLACK_TASK SLACK_CONVERTED SLACK_CONVERTED SLACK_CONVERTED
/* A task that stands for the updates that did not fit. */
#define SLACK_MORE_TASKS \
    SLACK_TASK "…" SLACK_CONVERTED "…" SLACK_CONVERTED SLACK_CONVERTED SLACK_CONVERTED

/* Do the pieces have more than tasks and white space? */
bool slack_streamed_has_words(struct slice pieces);

/* Shows the tasks only if there is no other text. `options` may be NULL. */
void slack_add_streamed(struct buf *out, struct slice pieces, const struct slack_options *options);
