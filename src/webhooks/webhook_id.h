/* The header webhook-id, by which an endpoint recognises an event that it has had. Pure.
 *
 * The event's data format selects the form, so an id stays the same during an upgrade:
 *
 *   before FORMAT_WEBHOOK_IDS   the event's number, '-', and the first 16 hex digits of its digest
 *   from then on                its command's id as a UUID, which also survives a rescue
 *
 * A message takes the own form of that id (chat/ids.h). After a restore or a fork, another sender
 * may use the same text as an id, and the rescue then gives the lost message its own id.
 *
 * `event` is the stored event, and `shown` is the same after streamed_for_program.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

void webhook_id_add(struct buf *out, const struct event *event, const struct event *shown);

/* Is it certain that a rescued event has the id of the event that it repeats? `first_version` is
 * the version of the history's first event. */
bool webhook_id_is_kept(const struct event *shown, uint32_t first_version);
