#include "pages/search.h"

#include "base/text.h"
#include "chat/room.h"
#include "pages/sidebar.h"
#include "pages/when.h"

enum { SHOWN_BEFORE = 80, SHOWN_BYTES = 300 /* of a message, around the first word */ };

static void add(struct buf *out, const char *markup)
{
    buf_add(out, slice_from(markup));
}

void results_begin(struct buf *out, struct slice query, const char *error)
{
    add(out,
        "<div class=\"app on-home\"><main class=\"main\"><div class=\"page\"><div class=\"narrow\">"
        "<header class=\"top\"><h1>Search</h1>"
        "<a class=\"chip\" href=\"/\">All rooms</a></header><form class=\"field\" "
        "action=\"/rooms\" role=\"search\">"
        "<label class=\"sr\" for=\"q\">Search all messages</label><div class=\"row\">"
        "<input type=\"search\" id=\"q\" name=\"q\" maxlength=\"500\" required autofocus "
        "placeholder=\"Search all messages\" value=\"");
    buf_add_html(out, query);
    add(out,
        "\"><button>Search</button></div><small>Also: \"exact words\", from:Kari, in:lobby, "
        "since:2026-12-01, until:2026-12-24</small></form><p class=\"refusal\" role=\"status\">");
    if (error != NULL) buf_add_html(out, slice_from(error));
    add(out, "</p><ul class=\"list results\">");
}

/* Moves a place in valid UTF-8 back to the start of a code point. */
static size_t at_point(struct slice text, size_t place)
{
    while (place > 0 && place < text.len && ((unsigned char)text.at[place] & 0xC0) == 0x80)
        place--;
    return place;
}

static void add_excerpt(struct buf *out, const struct search *search, struct slice text)
{
    struct slice found = search_first(search, text);
    size_t place = found.len == 0 ? 0 : (size_t)(found.at - text.at);
    size_t from = place > SHOWN_BEFORE ? at_point(text, place - SHOWN_BEFORE) : 0;
    size_t to = from + SHOWN_BYTES < text.len ? at_point(text, from + SHOWN_BYTES) : text.len;
    if (place + found.len > to) found.len = 0;
    if (from > 0) add(out, "… ");
    if (found.len > 0) {
        buf_add_html(out, slice_make(text.at + from, place - from));
        add(out, "<mark>");
        buf_add_html(out, found);
        add(out, "</mark>");
        from = place + found.len;
    }
    buf_add_html(out, slice_make(text.at + from, to - from));
    if (to < text.len) add(out, " …");
}

void results_add(struct buf *out, const struct search *search, const struct event *event,
                 struct slice text, struct slice room, int64_t now_ms)
{
    add(out, "<li><a href=\"");
    side_add_path(out, event->room);
    buf_add_char(out, '/');
    buf_add_u64(out, event->number);
    add(out, "\"><b class=\"name\"><bdi>");
    buf_add_html(out, accounts_author(search->accounts, event).name);
    add(out, "</bdi></b><span class=\"when\">");
    if (!room_is_private(event->room)) add(out, "# ");
    add(out, "<bdi>");
    buf_add_html(out, room);
    add(out, "</bdi>, ");
    when_add_short(out, event->at_ms, now_ms, search->zone);
    add(out, "</span><span class=\"last\" dir=\"auto\">");
    add_excerpt(out, search, text);
    add(out, "</span></a></li>");
}

void results_end(struct buf *out, struct slice query, size_t count, uint64_t next)
{
    add(out, "</ul><p class=\"none\">");
    if (next != 0) {
        if (count == 0) add(out, "Nothing yet in the newest messages. ");
        add(out, "<a href=\"/rooms?before=");
        buf_add_u64(out, next);
        add(out, "&amp;q=");
        text_escape_url(out, query);
        add(out, "\">Search further back</a>");
    } else if (query.len > 0) {
        add(out, count == 0 ? "Nothing was found." : "These are all.");
    }
    add(out, "</p></div></div></main></div>");
}
