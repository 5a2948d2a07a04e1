/* Sends later_due for each reminder whose time has come (projections/later.h), as the operator.
 * In its owner's pause or quiet hours it sends later_held, and later_due when they have ended.
 *
 * All that it needs is in the projections, so another leader or a later run sends whatever is left.
 */
#pragma once
#include "base/slice.h"

struct web_thread;

struct reminders {
    struct web_thread *thread;
    bool is_busy, has_failed;
    size_t open;       /* commands without a response */
    int64_t latest_ms; /* the latest time among the reminders of this round */
};

/* Begins a round if a reminder's time has come. */
void reminders_look(struct reminders *reminders);
