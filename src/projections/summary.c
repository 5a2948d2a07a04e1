#include "projections/summary.h"

#include <stdlib.h>

#include "base/mem.h"

void summary_load(struct summary *summary, const struct inbox_reader *reader)
{
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    inbox_rooms(&rooms, reader);
    const uint64_t *all = (const void *)rooms.at;
    *summary = (struct summary){.count = 0};
    for (size_t i = 0; i < rooms.len / sizeof *all; i++) {
        struct unread unread = inbox_count(reader, all[i]);
        if (unread.messages + unread.mentions + unread.replies == 0) continue;
        summary->rows = mem_grow(summary->rows, (summary->count + 1) * sizeof *summary->rows);
        summary->rows[summary->count++] = (struct summary_row){all[i], unread};
        summary->total.messages += unread.messages;
        summary->total.mentions += unread.mentions;
        summary->total.replies += unread.replies;
    }
}

void summary_close(struct summary *summary)
{
    mem_free(summary->rows);
}

struct unread summary_of(const struct summary *summary, uint64_t room)
{
    const struct summary_row *row =
        summary->count == 0
            ? NULL
            : bsearch(&room, summary->rows, summary->count, sizeof *row, short_id_compare);
    return row == NULL ? (struct unread){.messages = 0} : row->unread;
}
