/* The rooms of the newest invalidations. An invalidation is an event after which a copy of a room
 * may show something that its reader must not see any more: an edit, a removal, a cut, a new name
 * or description, the removal of a member. Pages keep such copies (pages/room/cached_rooms.h).
 *
 * In memory only. Pure.
 */
#pragma once
#include "chat/event.h"

enum { INVALIDATIONS_MAX = 64 };

struct invalidations {                       /* begins as zeros */
    uint64_t count;                          /* since the start of the process */
    uint64_t number;                         /* of the newest one */
    struct room_id rooms[INVALIDATIONS_MAX]; /* a ring */
};

/* Adds the event if it is an invalidation. */
void invalidations_apply(struct invalidations *invalidations, const struct event *event);

/* May the room have had an invalidation since `count` was `before`? If the ring has overflowed
 * since, that is true for every room. */
bool invalidations_concern(const struct invalidations *invalidations, uint64_t before,
                           const struct room_id *room);
