/* Sends only the unread counts of a room's page: the rules of its private style, and its title.
 *
 * A message changes a count on the pages of all its room's members, so this is the most frequent
 * rendering. It relies on style.heex being the beginning of room.heex, with the same holes.
 */
#pragma once
#include "live/live.h"

/* The part of a room's page that has its counts. NULL if its list of rooms may have changed. */
live_render_fn badges_part(const struct live *live);
/* In room.c. Returns false, and sends nothing, if the page needs PAGE_LISTS instead: it is still
 * opening, shows no room, or more than its counts may have changed. Else the live may be freed. */
bool badges_send(struct live *live);
