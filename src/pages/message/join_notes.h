/* The quiet lines of a room: "Kari added Ola and Per." They come from the room's state (room.h),
 * and are at the top of the next message, or below the last one. They leave out the guests who are
 * no longer in the room. Pure. */
#pragma once
#include "base/locale.h"
#include "chat/accounts/accounts.h"
#include "chat/rooms/room.h"

struct join_notes {
    const struct room_state *state;
    const struct accounts *accounts;
    struct room_id room;
};

/* Appends the notes between this message and the one that the room shows before it: either those of
 * the message's own day, or those of earlier days. `notes` may be NULL. */
void join_notes_add_before(struct buf *out, const struct join_notes *notes,
                           const struct event *message, struct locale locale, bool of_its_day);
/* Appends the notes after the event `number`. */
void join_notes_add_after(struct buf *out, const struct join_notes *notes, uint64_t number,
                          uint8_t language);
/* Had somebody in the notes above `message` another name in `before`, or has a guest among
 * them left or returned since? NULL checks all notes. */
bool join_notes_are_renamed(const struct join_notes *notes, const struct accounts *before,
                            const struct event *message);
