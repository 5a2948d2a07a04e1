/* Which page a URL shows. */
#include "base/text.h"
#include "chat/rooms/room.h"
#include "pages/pages.h"
#include "projections/projections.h"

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
    while (query.len > 0) {
        struct slice field = slice_cut(&query, '&');
        if (!slice_take(&field, "e=")) continue;
        if (slice_is(field, "unknown")) return HINT_UNKNOWN;
        if (slice_is(field, "reserved_room")) return CHAT_ROOM_RESERVED; /* it shares its code */
        for (int i = 0; i < CHAT_REJECTIONS; i++) {
            if (slice_is(field, chat_rejection_code((enum chat_rejection)i))) return i;
        }
        break;
    }
    return CHAT_ACCEPTED;
}

/* Reads "in", "q", "sort" and "before". "create" is like "q", and asks for a new room's form. */
static void read_words(struct slice query, struct page_route *address)
{
    LOCAL_PARAMS(params);
    params_read_form(&params, query);
    LOCAL_BUF(words, ROUTE_WORDS_MAX);
    if (params_get(&params, "in").len > 0) {
        buf_add(&words, slice_of("in:"));
        buf_add(&words, params_get(&params, "in"));
        buf_add_char(&words, ' ');
    }
    size_t scope_len = words.len;
    bool creates = address->page == PAGE_rooms && params_has(&params, "create");
    if (creates) address->form = FORM_NEW_ROOM;
    buf_add(&words, slice_trim(params_get(&params, creates ? "create" : "q")));
    address->has_bad_words = words.overflowed || params.is_broken;
    if (!address->has_bad_words && words.len > 0) {
        memcpy(address->words, words.at, words.len);
        address->words_len = (uint16_t)words.len;
        address->scope_len = (uint16_t)scope_len;
    }
    address->is_newest_first = slice_is(params_get(&params, "sort"), "newest");
    address->before = params_number(&params, "before", 0);
}

/* Reads "page". An invalid value means the first page. */
static uint16_t read_pages_before(struct slice query)
{
    LOCAL_PARAMS(params);
    params_read_form(&params, query);
    uint64_t page = params_number(&params, "page", 1);
    return page == 0 || page > UINT16_MAX ? 0 : (uint16_t)(page - 1);
}

/* Reads "ID-NUMBER-NUMBER". Returns the room's short id, or 0 if the text is invalid. */
static uint64_t read_room_with(struct slice text, uint64_t *first, uint64_t *second)
{
    struct room_key room;
    bool is_valid = slice_to_bytes(slice_cut(&text, '-'), room.bytes, sizeof room.bytes) &&
                    slice_to_u64(slice_cut(&text, '-'), first) && slice_to_u64(text, second);
    return is_valid ? short_id(&room) : 0;
}

/* Reads "before", "rooms" and "after", and leaves out what is invalid. */
static void read_unread(struct slice query, struct page_route *address)
{
    LOCAL_PARAMS(params);
    params_read_form(&params, query);
    struct route_unread *unread = &address->unread;
    struct slice rooms = params_get(&params, "rooms");
    for (size_t count = 0; count < ROUTE_ROOMS_MAX && rooms.len > 0;) {
        struct route_room *room = &unread->rooms[count];
        room->id = read_room_with(slice_cut(&rooms, '.'), &room->from, &room->last);
        count += room->id != 0;
    }
    uint64_t urgency = 0, newest = 0;
    unread->after = read_room_with(params_get(&params, "after"), &urgency, &newest);
    unread->urgency = urgency & UINT8_MAX;
    unread->newest = newest & UINT64_MAX >> 8;
    address->before = params_number(&params, "before", 0);
}

static enum live_find find_room(struct slice segment, struct page_route *address, struct buf *to)
{
    enum live_find found = LIVE_NOWHERE;
    LOCAL_BUF(raw, 4 * 1024);
    LOCAL_BUF(room, ROOM_MAX);
    if (text_unescape_url(&raw, segment, false) && !raw.overflowed && text_valid(buf_slice(&raw)) &&
        room_key_add(&room, buf_slice(&raw)) && !room.overflowed) {
        if (slice_equal(buf_slice(&raw), buf_slice(&room))) {
            address->view = &room_view;
            route_set_room(address, buf_slice(&room));
            found = LIVE_FOUND;
        } else {
            buf_add_char(to, '/');
            text_escape_url(to, buf_slice(&room));
            found = LIVE_ELSEWHERE;
        }
    }
    return found;
}

/* Reads the number of a message, without zeros before it. */
static bool read_place(struct slice digits, uint64_t *number)
{
    return digits.len > 0 && digits.at[0] != '0' && slice_to_u64(digits, number);
}

/* Reads what follows the room: "123", "thread/123", "pins" or "members". */
static bool read_rest(struct slice rest, struct page_route *address)
{
    if (slice_is(rest, "pins")) address->panel = PANEL_PINS;
    if (slice_is(rest, "members")) address->panel = PANEL_MEMBERS;
    if (address->panel != PANEL_NONE) return true;
    if (!slice_take(&rest, "thread/")) return read_place(rest, &address->number);
    address->panel = PANEL_THREAD;
    return read_place(rest, &address->panel_number);
}

/* Returns the path of the page that shows the form at `path`, or else `path` itself. */
static struct slice read_form(struct slice path, struct page_route *address)
{
    struct slice rooms = slice_of("/-/rooms/");
    if (slice_is(path, "/-/people")) {
        address->form = FORM_NEW_DIRECT;
        return slice_of("/-/rooms");
    }
    if (slice_is(path, "/-/admin")) address->form = FORM_ADMIN;
    if (slice_is(path, "/-/security")) address->form = FORM_SECURITY;
    if (slice_is(path, "/-/emoji")) address->form = FORM_EMOJI;
    if (address->form != FORM_NONE) return slice_of("/-/settings");
    if (!slice_starts(path, rooms) || path.len == rooms.len) return path;
    for (size_t i = rooms.len; i < path.len; i++) /* the path may go into a Location header */
        if ((unsigned char)path.at[i] <= ' ' || path.at[i] == '/') return path;
    address->form = FORM_ROOM;
    return slice_of("/-/settings");
}

enum live_find pages_find(struct slice path, struct page_route *address, struct buf *to)
{
    struct slice query = slice_first(path, slice_find(path, '#'));
    struct slice segment = slice_cut(&query, '?');

    *address = (struct page_route){.hint = hint_of(query)};
    if (!slice_starts(segment, slice_of("/"))) return LIVE_NOWHERE;
    segment = read_form(segment, address);
    for (size_t i = 0; i < PAGES; i++) {
        if (!slice_is(segment, paths[i].own) &&
            !(paths[i].second != NULL && slice_is(segment, paths[i].second)))
            continue;
        address->view = pages[i]->view;
        address->page = (uint8_t)i;
        address->pages_before = read_pages_before(query);
        if (pages[i]->has_words) read_words(query, address);
        if (i == PAGE_unread) read_unread(query, address);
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
