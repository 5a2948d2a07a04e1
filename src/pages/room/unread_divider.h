/* The "New" line above the first message that the reader has missed in the open room.
 *
 *   opens the room or returns to the page   the line appears after the read marker
 *   reads the messages                      it stays, although they count as read now
 *   sends a message or leaves               it disappears
 *
 * Removed messages have not been missed. If the one below the line is removed before the reader
 * comes to it, the line moves to the next one, or disappears.
 *
 * The script reports a run: consecutive lines that have all been on the screen. The marker moves to
 * its end only if no unread line is above it. Otherwise the reader has left a gap, and the line
 * moves there. A report without the run's beginning says that the reader is done up to its end.
 *
 * If the reader missed more messages than the page shows, `from` is set but `at` is 0. The line
 * appears when that message is loaded. Part of the chat page's model.
 */
#pragma once
#include "pages/page.h"
#include "pages/room/room_shared.h"

struct divider {
    uint64_t from;   /* seq of the first missed message; 0 = no line */
    uint64_t at;     /* number of that message; 0 = the page has not loaded it yet */
    uint64_t count;  /* messages below the line when it appeared, without removed ones */
    uint64_t looked; /* number of the newest message while it is in sight, else 0 */
    uint64_t above;  /* with a gap: seq of the last message above the run */
    uint64_t held;   /* with a gap: seq of the run's last message; else 0 */
    bool is_away;    /* the page is hidden or lacks the focus, or something covers the messages */
};

static inline bool divider_has_gap(const struct divider *divider)
{
    return divider->held != 0;
}

/* Finds a message of the open room. The caller drops it. */
bool divider_find(const struct live *live, uint64_t number, struct message *message);

/* Call this when the room is opened. */
void divider_begin(struct divider *divider, struct live *live, const struct room_shared *shared);
/* Marks the room as unread from this message on, and moves the line there. */
void divider_mark_unread(struct divider *divider, struct live *live,
                         const struct room_shared *shared, const struct event *message);
/* Call this when the page's script reports whether the newest message is in sight. */
void divider_looked(struct divider *divider, struct live *live, const struct room_shared *shared,
                    const struct page_info *info);
/* Call this when the script reports a run above the room's end. `from` may be 0. */
void divider_read(struct divider *divider, struct live *live, const struct room_shared *shared,
                  uint64_t from, uint64_t number);
/* Marks the whole room as read, and removes the line. */
void divider_read_all(struct divider *divider, struct live *live, const struct room_shared *shared);
/* Call this when new messages may have come. */
void divider_look(struct divider *divider, struct live *live, const struct room_shared *shared);
/* Call this when older messages were loaded. */
void divider_older(struct divider *divider, const struct room_shared *history, bool is_at_start);
/* Removes the line, unless it marks a gap. */
void divider_end(struct divider *divider);
