/* The rooms that a page has left and keeps a copy of (assets/rooms/kept.js).
 *
 * The page gets no events of these rooms. It gets `forget` once, after an invalidation in the room
 * (chat/messages/invalidations.h). Only the open room can be kept, and the loss of access is an
 * invalidation. So a page learns nothing about a room that its user may not read.
 *
 * The quotes of linked messages are copies too. The page gets `quotes_changed` once, after a
 * invalidation in a room that it was given a quote from.
 *
 * One web thread.
 */
#pragma once
#include "chat/messages/invalidations.h"
#include "pages/socket.h"

enum { KEPT_ROOMS_MAX = 8, QUOTED_ROOMS_MAX = 16 };

/* Tells the page to drop its copy with this id. */
typedef void (*forget_fn)(struct channel *channel, uint32_t id);

/* Adds the open room. The page must forget its oldest copy if it has too many. Returns the id of
 * the new copy, or 0 if no room is open or the page is not up to date. */
uint32_t cached_rooms_add(const struct live *live, forget_fn forget);

/* Calls `forget` for each kept room with an invalidation since their count was `before`. */
void cached_rooms_check(struct page_socket *socket, const struct invalidations *invalidations,
                        uint64_t before, forget_fn forget);

/* Adds a room that the page has a quote from, unless there are QUOTED_ROOMS_MAX already. */
void cached_rooms_add_quoted(struct page_socket *socket, struct slice key);

/* Drops the quoted rooms with an invalidation since their count was `before`. Returns true if there
 * was one. */
bool cached_rooms_drop_quoted(struct page_socket *socket, const struct invalidations *invalidations,
                              uint64_t before);
