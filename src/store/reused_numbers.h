/* The event numbers that a merge with Slack's messages has given to other events. A link with such
 * a number and no stamp (chat/messages/link_stamp.h) means one message if it was made before the
 * merge, and another if it was made after.
 *
 * They are kept among the read markers, like the cursors of webhooks. So they reach every node and
 * every backup.
 */
#pragma once
#include "store/read_markers.h"

struct reused_numbers {
    uint64_t first, last; /* 0 = there are none */
    uint64_t merged;      /* the last event of the merge that has reused `last` */
};

static inline bool is_reused(struct reused_numbers reused, uint64_t number)
{
    return number != 0 && number >= reused.first && number <= reused.last;
}

struct reused_numbers reused_numbers_in(const struct read_markers *markers);
struct reused_numbers reused_numbers_seen(const struct markers_view *view);
/* A position never falls, so `markers` must have no range yet. */
void reused_numbers_put(struct read_markers *markers, struct reused_numbers reused);
/* Does this record of a marker belong to the range? */
bool reused_numbers_own(const char *record);
