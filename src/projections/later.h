/* The projection of Later: the messages that people have saved, with or without a reminder.
 *
 * A reminder becomes due by an event, later_due, so that all nodes and devices agree. That event
 * counts only while its item waits for the same time, and only if it is not dated earlier. So a
 * second leader, a snooze under way or one wrong clock changes nothing. time_set_back makes the
 * reminders wait again that a wrong date has made due.
 *
 * The body of later_set is "no", "0" or a time in ms. A 0 before a past time brings back a reminder
 * that was due already, as Undo does. It is due at once, and does not notify again.
 *
 * While its owner wants no notifications, later_held makes it due instead. It then counts, but
 * notifies only with the later_due that follows.
 *
 * An item goes with its message, with its owner's place in a private room, and with the erasure of
 * its owner's account. A full list ignores a later_set for another message.
 *
 * From FORMAT_KEPT_REMINDERS on, a reminder stays when its message expires. Its number is then at
 * most its room's gone_number, and readers show later_expired_wording.
 *
 * People read their items through inbox_later in inbox.h, which checks access. Pure.
 */
#pragma once
#include "chat/messages/mentions.h"
#include "projections/projections.h"

enum { LATER_MAX = 1000 }; /* items of one person */

/* Returns the item that is due because of this event, or NULL. Takes any event. */
const struct later_row *later_made_due(const struct projections *projections,
                                       const struct event *event);
/* Returns the text that a reminder shows after its message has expired. */
struct wording later_expired_wording(uint8_t language);
bool later_is_full(const struct projections *projections, const struct sender_id *person);
/* Did a full list ignore this later_set, which has made the event `number`? If the projections lack
 * that event, the answer is what they would do now. */
bool later_was_refused(const struct projections *projections, const struct command *command,
                       uint64_t number);
