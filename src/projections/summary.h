/* One person's unread counts in all rooms (inbox.h). Pure. */
#pragma once
#include "projections/inbox.h"

struct summary_row {
    uint64_t room;
    struct unread unread;
};

struct summary {
    struct summary_row *rows; /* by room; only those with something unread */
    size_t count;
    struct unread total;
};

void summary_load(struct summary *summary, const struct inbox_reader *reader);
void summary_close(struct summary *summary);
struct unread summary_of(const struct summary *summary, uint64_t room);
