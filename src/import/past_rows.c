/* The index of the past's events (past.h): adds rows, finds messages, and reads events again. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sorted.h"
#include "import/import.h"

struct past_row *past_add_row(struct past *past, uint64_t offset, size_t len)
{
    uint64_t number = past->chat.number;
    past->rows = mem_room(past->rows, number, &past->rows_size, sizeof *past->rows);
    past->rows[number] =
        (struct past_row){.at_ms = past->chat.at_ms, .offset = offset, .len = (uint32_t)len};
    return &past->rows[number];
}

void past_add(struct past *past, struct slice bytes)
{
    past_add_row(past, past->added.len, bytes.len);
    buf_add(&past->added, bytes);
}

uint64_t past_find(const struct past *past, const struct command_id *id)
{
    if (past->messages_count == 0) return 0;
    const struct past_message *found =
        bsearch(id, past->messages, past->messages_count, sizeof *found, id_compare);
    return found == NULL ? 0 : found->number;
}

uint64_t past_find_ts(const struct past *past, int64_t ts_us)
{
    if (past->messages_count == 0) return 0;
    const struct past_ts *found =
        bsearch(&ts_us, past->used_ts, past->messages_count, sizeof *found, compare_i64);
    return found == NULL ? 0 : found->number;
}

bool past_get(struct import *import, uint64_t number, struct event *event, struct buf *bytes)
{
    const struct past *past = &import->past;
    const struct past_row *row = &past->rows[number];
    bool is_read = import->failure == 0;
    buf_reset(bytes);
    if (number > past->backup.head.number)
        buf_append(bytes, past->added.at + row->offset, row->len);
    else
        is_read &= pread(fileno(past->backup.file), buf_extend(bytes, row->len), row->len,
                         (off_t)row->offset) == (ssize_t)row->len;
    if (is_read && event_decode(event, buf_slice(bytes), NULL) == 0 && event->number == number)
        return true;
    if (import->failure == 0)
        import->failure =
            errmsg_fail(&import->errmsg, ERR_IO, "cannot read event %" PRIu64 " of %s again",
                        number, past->backup.name);
    return false;
}
