/* Moves several read markers at once, in a way that can be undone.
 *
 * A mark says where a marker's unread messages began and ended. Undo moves the marker back to the
 * beginning, as "Mark unread" does (chat/messages/read_marker.h), so it holds on every node and
 * device.
 */
#pragma once
#include "pages/unread/read_position.h"

struct read_marks { /* what an Undo brings back */
    struct read_mark *all;
    size_t count;
};

/* Appends a mark to `plan`. `first` and `last` are counted as the marker counts. */
void read_marks_add(struct buf *plan, struct room_key marker, uint64_t first, uint64_t last);
/* Moves the markers past their marks. Replaces `undo`, unless the plan is empty. */
void read_marks_apply(struct read_marks *undo, const struct live *live, struct buf *plan);
void read_marks_undo(struct read_marks *undo, const struct live *live);
void read_marks_close(struct read_marks *undo);

/* ---- mentions that edits have added ---- */

struct edit_choice {
    uint64_t room;
    bool (*is_chosen)(const void *owner, const struct inbox_item *item);
    const void *owner;
};

/* Appends the marks for the chosen edits of a room. All other edits stay unread. */
void read_marks_add_edits(struct buf *plan, const struct live *live, struct edit_choice choice);
/* The same at once, without an Undo. */
void read_marks_read_edits(const struct live *live, struct edit_choice choice);
/* Chooses all edits outside the threads. */
struct edit_choice edits_in_room(uint64_t room);
