/* What a browser may notify its reader of: mentions, and new messages in the rooms that they
 * follow.
 *
 * Notices are JSON for the topic "say" (pages/say.h). A mention goes out once it is projected.
 * For followed rooms, the overview or the catalog has what is new: the newest message of each room,
 * once a second at most, unless it was removed.
 */
#pragma once
#include "pages/overview.h"
#include "pages/page.h"

/* Takes a message, an edit or a later_due. */
void notices_tell_mention(const struct live *live, const struct event *event);
/* Tells a page that has reconnected of the reminders that became due meanwhile. */
void notices_tell_missed(const struct live *live);
/* Tells the page of the last message in each room that it follows, if that is new and unread. */
void notices_tell_followed(const struct live *live, const struct overview *overview);
