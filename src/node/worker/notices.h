/* What a browser may notify its reader of: mentions, and new messages in the rooms that they
 * follow.
 *
 * Notices are JSON for the topic "say" (live/say.h). A mention goes out with its message. What is
 * new in followed rooms comes from the overview, which each web thread has anyway: the newest
 * message of each room, once a second at most, unless it was removed.
 */
#pragma once
#include "base/buf.h"
#include "node/worker/page_markers.h"
#include "pages/overview.h"

void notices_add_mention(struct buf *out, const struct event *event, struct slice sender);
/* Notifies a page of the newest message in each followed room, unless its reader has seen or sent
 * it. Each message is reported once. */
void notices_tell_followed(const struct page_markers *markers, const struct live *live,
                           const struct overview *overview);
