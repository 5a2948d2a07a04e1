/* Finds the message that a link was made for, by its stamp (chat/messages/link_stamp.h). Call it in
 * the web thread's loop. */
#pragma once
#include "chat/messages/link_stamp.h"
#include "node/worker/page_markers.h"
#include "node/worker/viewers.h"
#include "node/worker/web_thread.h"
#include "store/reused_numbers.h"

/* Finds the message of a link to `number`. Returns its present number, or 0 if the room has no such
 * message. A number that is not stored yet counts as right. */
uint64_t linked_find(const struct web_thread *thread, const struct room_access *room,
                     uint64_t number, const struct stamp *stamp);

/* A link without a stamp cannot be trusted if it has one of these numbers. */
static inline struct reused_numbers linked_reused(const struct web_thread *thread)
{
    return reused_numbers_seen(&viewers_markers(thread->viewers)->view);
}
