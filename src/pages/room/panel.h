/* The panel beside a room: a thread, or the pinned messages. Part of the room page's model.
 *
 * Few readers have the same thread open, so its messages are private holes, rendered for each of
 * them when one changes. Their list is keyed (live/render.h), so only changed lines are sent.
 *
 * A thread opens with up to PAGE_MESSAGES replies: from the one that its address names, else from
 * the first unread one, else the newest. They move on as the reader does. Links lead to the others,
 * so all of it works without JavaScript.
 */
#pragma once
#include "pages/room/room_shared.h"

struct panel {
    bool is_open, is_thread, is_pins;
    struct line *lines;
    size_t lines_count;
    const char *title;
    const char *nothing;     /* a sentence instead of lines, or NULL */
    uint64_t thread;         /* number of the first message; 0 = there is no such thread */
    uint64_t wanted;         /* the message that the address names */
    uint64_t from;           /* the first reply that is shown; 0 = none yet */
    uint64_t looked;         /* the lowest message in sight; 0 = unknown */
    uint64_t first_unread;   /* the reply below the "New" line, or 0 */
    uint64_t focus;          /* the message to scroll to; 0 = the end */
    uint64_t earlier, later; /* the nearest replies that are not shown, or 0 */
    struct sender_id author; /* of the first message */
    bool takes_replies;
    char cluster[OVERVIEW_CLUSTER]; /* in which `thread` has this number */
};

/* Shows what live->route names now. Call it after a mount or LIVE_PATCHED, and if it is stale. */
void panel_update(struct panel *panel, struct live *live);
void panel_close(struct panel *panel);

/* The reader has `number` in sight, in a run of replies (unread_divider.h); `from` may be 0. Marks
 * the run as read and returns true, unless an unread reply is above it. */
bool panel_read(const struct panel *panel, struct live *live, uint64_t from, uint64_t number,
                uint64_t to);
/* This is the lowest message of the open thread that the reader has in sight. Returns true if it
 * is the thread's last one. */
bool panel_saw(struct panel *panel, struct live *live, uint64_t number);
/* Moves the "New" line back to this reply. Returns false if the panel does not show it. */
bool panel_mark_unread(struct panel *panel, struct live *live, uint64_t number);
/* The reader has written in the open thread, and wants to see its end. */
void panel_wrote(struct panel *panel, struct live *live);
/* Adds the "New" line and the mark of the wanted reply to the reader's private style. */
void panel_add_style(struct buf *css, const struct panel *panel, uint8_t language);
