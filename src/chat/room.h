/* A room's name, and its state apart from its messages.
 *
 * The state is one encoded value that follows from the room's events (SUBJECT_ROOM in kinds.h). The
 * store, the threads and the pages pass it on, and only this module opens it. NULL or an empty
 * value is the state of a new room. The event store keeps it in one of two forms:
 *
 *   after an event of version 2   the description
 *   after one of version 3        0 u8 | number of the description's event u64 | the description
 *
 * Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

/* Appends the normalised name (text_room). Returns false if the name is invalid, or is reserved
 * because a route begins with it. */
bool room_name_add(struct buf *out, struct slice typed);

enum { ROOM_STATE_MAX = 16 + 4 * DESCRIPTION_CODE_POINTS_MAX }; /* bytes */

struct room_state {
    struct slice description;    /* points into the value; may be empty */
    uint64_t description_number; /* of its event; 0 = it has version 2, or there is none */
};

struct room_state room_state_read(struct slice value);

/* Applies an event about the room. Takes over the reference to `before`, and returns one to the new
 * value or NULL. Sets `replaced` to the number of the event whose body must be erased now, to 0 if
 * there is none, or to ROOM_LAST_DESCRIPTION. */
struct shared *room_state_apply(struct shared *before, const struct event *event,
                                uint64_t *replaced);

/* The room's previous room_described. Its number is unknown, because it has version 2. */
#define ROOM_LAST_DESCRIPTION UINT64_MAX

/* The body of description_removed if the room shows the text of that description. */
#define DESCRIPTION_SHOWN "shown"
