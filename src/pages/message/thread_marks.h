/* A message's marks for threads and pins: "Pinned", "Replied in a thread", and the link that counts
 * its replies and names their authors. Together at most LINE_THREAD_MAX bytes. Pure.
 */
#pragma once
#include "chat/messages/changes.h"
#include "pages/message/body_cache.h"

/* Adds "/lobby/thread/48214". */
void thread_marks_add_address(struct buf *out, struct slice room, uint64_t number);

/* `bodies` may be NULL. */
void thread_marks_add_above(struct buf *out, const struct event *event,
                            const struct changes *changes, const struct body_cache *bodies);
void thread_marks_add_below(struct buf *out, const struct event *event,
                            const struct changes *changes, const struct body_cache *bodies);

/* Has one of the authors whom the message's link names another name or picture now? */
bool thread_marks_are_renamed(const struct event *event, const struct accounts *before,
                              const struct accounts *now);
