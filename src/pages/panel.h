/* The panel beside a room: a thread, or the pinned messages. Part of the room page's model.
 *
 * Few readers have the same thread open, so its messages are private holes, rendered for each of
 * them whenever one changes. A thread shows up to PAGE_MESSAGES replies. Its
 * address says which: around the reply that it names, else from the first unread one, else the
 * newest. Links lead to the others, so all of it works without JavaScript.
 */
#pragma once
#include "pages/room_shared.h"

struct panel {
    bool is_open, is_thread, is_pins;
    struct line *lines;
    size_t lines_count;
    const char *title;
    const char *nothing;     /* a sentence instead of lines, or NULL */
    uint64_t thread;         /* number of the first message; 0 = there is no such thread */
    uint64_t wanted;         /* the message that the address names */
    uint64_t from;           /* the lines begin at this reply or earlier; 0 = they are the newest */
    uint64_t first_unread;   /* the reply below the "New" line, or 0 */
    uint64_t focus;          /* the message to scroll to; 0 = the end */
    uint64_t earlier, later; /* the nearest replies that are not shown, or 0 */
    bool takes_replies;
};

/* Shows what live->address names now. Call it after a mount, LIVE_PATCHED and LIVE_CHANGED. */
void panel_update(struct panel *panel, struct live *live);
void panel_close(struct panel *panel);

/* The reader has seen the open thread up to this message. */
void panel_saw(const struct panel *panel, struct live *live, uint64_t number);
/* The reader has written in the open thread, and wants to see its end. */
void panel_wrote(struct panel *panel, struct live *live);
/* Adds the "New" line and the mark of the wanted reply to the reader's private style. */
void panel_add_style(struct buf *css, const struct panel *panel);
