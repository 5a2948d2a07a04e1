/* Reads the text of a scheduled message, which is only in its event (chat/schedules/schedules.h).
 */
#pragma once
#include "chat/schedules/scheduled.h"
#include "store/event_store.h"

/* Appends the text, in a short read of its own. It checks no access, so take the schedule from the
 * reader's own account. Returns false if the store lacks the event yet, or has erased it. */
bool schedule_add_text(struct buf *out, struct event_reader *reader,
                       const struct scheduled *schedule);
/* Returns the time of its event, in a short read of its own. 0 = this node cannot read it now. */
int64_t schedule_set_ms(struct event_reader *reader, const struct scheduled *schedule);
