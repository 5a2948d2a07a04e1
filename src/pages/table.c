/* Which page a URL shows. */
#include "base/text.h"
#include "chat/room.h"
#include "pages/pages.h"

#define PAGE_ROW(name, path) &name##_page,
const struct page *const pages[PAGES] = {PAGE_TABLE(PAGE_ROW)};
#undef PAGE_ROW

static const struct {
    const char *own, *second;
} paths[PAGES] = {
#define PAGE_PATHS(name, path) {"/-/" #name, path},
    PAGE_TABLE(PAGE_PATHS)
#undef PAGE_PATHS
};

/* Finds "e=too_fast" or "e=unknown" in the query. Only the first "e" counts. */
static int hint_of(struct slice query)
{
    static const enum chat_rejection rejections[] = {
#define REJECTION(name, error_code, error_message) name,
        CHAT_REJECTION_TABLE(REJECTION)
#undef REJECTION
    };
    while (query.len > 0) {
        struct slice field = slice_cut(&query, '&');
        if (!slice_starts(field, slice_of("e="))) continue;
        if (slice_is(slice_skip(field, 2), "unknown")) return LIVE_HINT_UNKNOWN;
        for (size_t i = 0; i < sizeof rejections / sizeof rejections[0]; i++) {
            if (slice_is(slice_skip(field, 2), chat_rejection_code(rejections[i])))
                return (int)rejections[i];
        }
        break;
    }
    return CHAT_ACCEPTED;
}

static enum live_find find_room(struct slice segment, struct live_route *address, struct buf *to)
{
    enum live_find found = LIVE_NOWHERE;
    struct buf raw, room;
    buf_init(&raw, 4 * 1024);
    buf_init(&room, ROOM_MAX);
    if (text_unescape_url(&raw, segment, false) && !raw.overflowed && text_valid(buf_slice(&raw)) &&
        room_key_add(&room, buf_slice(&raw)) && !room.overflowed) {
        if (slice_equal(buf_slice(&raw), buf_slice(&room))) {
            address->view = &room_view;
            live_route_set_room(address, buf_slice(&room));
            found = LIVE_FOUND;
        } else {
            buf_add_char(to, '/');
            text_escape_url(to, buf_slice(&room));
            found = LIVE_ELSEWHERE;
        }
    }
    buf_close(&raw);
    buf_close(&room);
    return found;
}

/* Reads the number of a message, without zeros before it. */
static bool read_place(struct slice digits, uint64_t *number)
{
    return digits.len > 0 && digits.at[0] != '0' && slice_to_u64(digits, number);
}

/* Reads what follows the room: "123", "thread/123" or "pins". */
static bool read_rest(struct slice rest, struct live_route *address)
{
    struct slice thread = slice_of("thread/");
    if (slice_is(rest, "pins")) {
        address->panel = PANEL_PINS;
        return true;
    }
    if (!slice_starts(rest, thread)) return read_place(rest, &address->number);
    address->panel = PANEL_THREAD;
    return read_place(slice_skip(rest, thread.len), &address->panel_number);
}

enum live_find pages_find(struct slice path, struct live_route *address, struct buf *to)
{
    struct slice query = slice_first(path, slice_find(path, '#'));
    struct slice segment = slice_cut(&query, '?');

    *address = (struct live_route){.hint = hint_of(query)};
    if (!slice_starts(segment, slice_of("/"))) return LIVE_NOWHERE;
    for (size_t i = 0; i < PAGES; i++) {
        if (!slice_is(segment, paths[i].own) &&
            !(paths[i].second != NULL && slice_is(segment, paths[i].second)))
            continue;
        address->view = pages[i]->view;
        address->page = i;
        return LIVE_FOUND;
    }
    segment = slice_skip(segment, 1);
    bool has_place = slice_find(segment, '/') < segment.len;
    struct slice room = slice_cut(&segment, '/');
    if (has_place && !read_rest(segment, address)) return LIVE_NOWHERE;
    enum live_find found = find_room(room, address, to);
    if (found == LIVE_ELSEWHERE && has_place) {
        buf_add_char(to, '/');
        buf_add(to, segment);
    }
    return found;
}
