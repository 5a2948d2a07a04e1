/* "Mark all as read", and its Undo. */
#pragma once
#include "pages/unread/read_marks.h"
#include "pages/visitor.h"

struct read_all_page { /* the first member of the page's model */
    struct visitor visitor;
    struct read_marks marks;
};

/* For struct view. Both tables have the events "read_all" and "undo_read". */
extern const struct page_event read_all_events[];     /* for all rooms and threads */
extern const struct page_event read_threads_events[]; /* only for the threads */
void read_all_unmount(struct live *live, void *page);

/* For a page that has more events. Messages from the event `before` on stay unread. */
void read_all_mark(struct live_event *event, uint64_t before);
void read_all_undo(struct live_event *event);
