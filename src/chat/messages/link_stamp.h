/* The stamp in a link to a message, as in "/lobby/48214?at=1799172420-1a2b3c4d". Pure.
 *
 * A merge or a restore can give a message's number to another one. The stamp has what the message
 * keeps, and what a page knows of it: its time in seconds, and the end of its id. The id tells
 * whether the number still fits, and the time says where else to look (node/worker/linked.h).
 * assets/messages/actions.js writes stamps, too.
 */
#pragma once
#include "base/buf.h"
#include "chat/event.h"

enum { STAMP_ID_BYTES = 4 };

struct stamp {
    uint64_t at_s;
    struct slice id; /* in hex */
};

static inline void stamp_add_id(struct buf *out, const struct event *message)
{
    buf_add_hex(out, message->id.bytes + sizeof message->id.bytes - STAMP_ID_BYTES, STAMP_ID_BYTES);
}

/* Appends what follows the room in a link: the message's number, and its stamp. */
static inline void stamp_add_place(struct buf *out, const struct event *message)
{
    buf_add_char(out, '/');
    buf_add_u64(out, message->number);
    buf_add(out, slice_of("?at="));
    buf_add_u64(out, (uint64_t)message->at_ms / 1000);
    buf_add_char(out, '-');
    stamp_add_id(out, message);
}

/* Returns false if this URL has no stamp. Other programs may have added parameters. */
static inline bool stamp_read(struct stamp *stamp, struct slice url)
{
    struct slice query = slice_first(url, slice_find(url, '#'));
    (void)slice_cut(&query, '?');
    while (query.len > 0) {
        struct slice field = slice_cut(&query, '&');
        if (!slice_take(&field, "at=")) continue;
        bool has_time = slice_to_u64(slice_cut(&field, '-'), &stamp->at_s);
        stamp->id = field;
        return has_time && field.len == 2 * (size_t)STAMP_ID_BYTES;
    }
    return false;
}
