/* Converts the pieces of a streamed message (chat/streaming.h) to our markup. Pure. */
#pragma once
#include "slack/options.h"

/* U+2063, which is invisible. The pieces are Markdown, but between two of these marks they are our
 * markup already. An app's blocks are stored so, because a second conversion would change them. */
#define SLACK_CONVERTED "\xe2\x81\xa3"

/* `options` may be NULL. */
void slack_add_streamed(struct buf *out, struct slice pieces, const struct slack_options *options);
