/* The names of the people who reacted to a message, for the topic "say".
 *
 * A reaction keeps only sender ids. With accounts, each id has a name. An open cluster has no table
 * of names, so some are missing there. One web thread.
 */
#pragma once
#include "chat/messages/changes.h"
#include "pages/page.h"

enum { REACTORS_NAMED_MAX = 50 }; /* for one emoji */

/* Adds {"emoji":"👍","names":["Kari"],"count":3} for each reaction to message `number`, with commas
 * between them. */
void reactors_add(struct buf *out, const struct channel *channel, const struct changes *changes,
                  uint64_t number);
