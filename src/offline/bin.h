/* A restore, an import or a recovery cannot know whether somebody has since taken a room out of the
 * bin. So each of those rooms gets its 30 days again. */
#pragma once
#include "chat/chat.h"

/* Applies an event for each such room, and lends its bytes to `add`. Returns the first error of
 * `add`, or 0. The events get this raft index and data format. */
int bin_begin_again(struct chat *chat, uint64_t index, uint32_t format,
                    int (*add)(void *owner, struct shared *bytes), void *owner);
