#include "pages/message/markup.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/not_zeroed.h"
#include "base/text.h"
#include "chat/markup/groups.h"
#include "chat/markup/parts.h"
#include "chat/markup/url.h"
#include "chat/rooms/all_rooms.h"
#include "chat/rooms/room.h"
#include "pages/message/direction.h"
#include "pages/message/forwards.h"
#include "pages/pages.h"
#include "pages/sidebar/sidebar.h"

enum {
    PREVIEW_READ = PREVIEW_MAX / 2, /* a preview may be a little longer than the text */
    PREVIEW_MADE = PREVIEW_READ * NAME_MAX_BYTES /* and far longer with the names of mentions */
};

/* ---- HTML ---- */

static const struct {
    const char *begin, *end;
} tags[] = {[PART_STRONG] = {"<strong>", "</strong>"},
            [PART_ITALICS] = {"<em>", "</em>"},
            [PART_STRUCK] = {"<del>", "</del>"},
            [PART_CODE] = {"<code>", "</code>"},
            [PART_CODE_LINES] = {"<pre><code>", "</code></pre>"},
            [PART_QUOTE] = {"<blockquote dir=\"auto\">", "</blockquote>"},
            [PART_HEADING] = {"<p class=\"heading\"><strong>", "</strong></p>"},
            [PART_TABLE] = {"<table dir=\"auto\" tabindex=\"0\">", "</table>"},
            [PART_ROW] = {"<tr>", "</tr>"},
            [PART_DASHES] = {"<ul class=\"dashes\" dir=\"auto\">", "</ul>"},
            [PART_BULLETS] = {"<ul dir=\"auto\">", "</ul>"},
            [PART_NUMBERS] = {"<ol dir=\"auto\">", "</ol>"},
            [PART_ITEM] = {"<li>", "</li>"}};

struct writing {
    struct buf *out;
    const struct catalog *catalog; /* may be NULL */
    struct direction line;
    int in_code_or_link; /* how many of these parts are open */
};

static void count_letters(void *owner, const struct part *part)
{
    struct writing *writing = owner;
    if (part->kind == PART_CODE || part->kind == PART_CODE_LINES || part->kind == PART_LINK)
        writing->in_code_or_link += part->is_end ? -1 : 1;
    bool is_prose = part->kind == PART_TEXT && !part->is_unreached && writing->in_code_or_link == 0;
    if (part->kind < PART_STRONG) direction_count(&writing->line, part->text, is_prose);
}

/* The caller ends the tag. A link into an imported Slack channel leads to handle_slack_link. */
static void begin_link(const struct writing *writing, const struct part *part)
{
    struct buf *out = writing->out;
    struct slice channel, path = url_slack_path(part->text, &channel);
    markup_add(out, "<a href=\"");
    if (path.len > 0 && catalog_find_slack(writing->catalog, channel) != NULL) {
        buf_add(out, path);
        markup_add(out, "?else=");
        text_escape_url(out, part->text);
    } else {
        buf_add(out, part->scheme);
        buf_add_html(out, part->text);
    }
    markup_add(out, "\" rel=\"noopener nofollow ugc\" target=\"_blank\"");
}

/* The host has its own direction, so that a label cannot reverse it. The blank is inside a span,
 * which has no underline. */
static void end_label(struct buf *out, struct slice host)
{
    markup_add(out, "<span class=\"gap\"> </span><bdi class=\"host\" dir=\"ltr\">(");
    buf_add_html(out, host);
    markup_add(out, ")</bdi></a>");
}

struct ticket { /* an issue or a pull request */
    struct slice host, project, number;
};

/* Reads a URL such as "https://github.com/acme/shop/pull/4812/files". Its host and its project must
 * be ASCII, because other letters can imitate those. */
static bool read_ticket(struct ticket *ticket, struct slice url)
{
    enum { PROJECT_MAX = 100 }; /* bytes; a longer name could push the host out of sight */
    if (!slice_take(&url, "https://") && !slice_take(&url, "http://")) return false;
    url = slice_first(url, slice_find(url, '?'));
    url = slice_first(url, slice_find(url, '#'));
    ticket->host = slice_cut(&url, '/');
    struct slice rest = url;
    slice_cut(&rest, '/'); /* the owner */
    while (rest.len > 0 && url.len - rest.len < PROJECT_MAX) {
        slice_cut(&rest, '/');
        struct slice end = rest;
        uint64_t number;
        slice_take(&end, "-/");
        if (!slice_take(&end, "pull/") && !slice_take(&end, "pulls/") &&
            !slice_take(&end, "issues/") && !slice_take(&end, "merge_requests/"))
            continue;
        ticket->project = slice_first(url, url.len - rest.len - 1);
        ticket->number = slice_cut(&end, '/');
        return slice_to_u64(ticket->number, &number) && ticket->project.len <= PROJECT_MAX &&
               ascii_is_word(ticket->project, "-_./") && ascii_is_word(ticket->host, "-.:");
    }
    return false;
}

/* A ticket's URL is shown as "acme/shop#4812 (github.com)". Copies take it from the title. */
static void add_address(const struct writing *writing, const struct part *part)
{
    struct buf *out = writing->out;
    struct ticket ticket;
    begin_link(writing, part);
    if (!read_ticket(&ticket, part->text)) {
        markup_add(out, ">");
        buf_add_html(out, part->text);
        markup_add(out, "</a>");
        return;
    }
    markup_add(out, " title=\"");
    buf_add_html(out, part->text);
    markup_add(out, "\">");
    buf_add_html(out, ticket.project);
    markup_add(out, "#");
    buf_add_html(out, ticket.number);
    end_label(out, ticket.host);
}

static void begin_label(const struct writing *writing, const struct part *part)
{
    begin_link(writing, part);
    markup_add(writing->out, ">");
}

static void add_person(struct buf *out, const struct part *part)
{
    markup_add(out, "<span class=\"mention ");
    if (part->person != NULL) {
        name_add_class(out, name_hash(slice_from(part->person->login)));
        markup_add(out, "\" data-mark=\"");
        side_add_mark(out, &part->person->id);
    } else if (part->is_group) {
        markup_add(out, "to-group ");
        name_add_class(out, group_hash(part_name(part)));
    } else if (name_is_everybody(part_name(part))) {
        markup_add(out, part->is_here ? "to-here" : "to-all");
    } else {
        name_add_class(out, name_hash(part_name(part)));
    }
    markup_add(out, "\">");
    buf_add_html(out, part->text);
    markup_add(out, "</span>");
}

static void add_room(struct buf *out, const struct part *part)
{
    LOCAL_BUF(room, ROOM_MAX);
    bool is_room = room_name_add(&room, slice_skip(part->text, 1));
    if (is_room) {
        markup_add(out, "<a href=\"");
        side_add_path(out, buf_slice(&room));
        markup_add(out, "\" data-phx-link=\"patch\" data-phx-link-state=\"push\">");
    }
    buf_add_html(out, part->text);
    if (is_room) markup_add(out, "</a>");
}

static void begin_named_code(struct buf *out, struct slice language)
{
    markup_add(out, "<pre><em>");
    buf_add_html(out, language);
    markup_add(out, "</em><code>");
}

/* Unlike a class, the attribute also aligns cells that are copied into another program. */
static void add_cell(struct buf *out, const struct part *part)
{
    static const char *const ends[] = {[ALIGN_START] = ">",
                                       [ALIGN_CENTER] = " align=\"center\">",
                                       [ALIGN_RIGHT] = " align=\"right\">"};
    markup_add(out, part->is_end ? "</" : "<");
    markup_add(out, part->is_head ? "th" : "td");
    markup_add(out, part->is_end ? ">" : ends[part->align]);
}

static void add_html(void *owner, const struct part *part)
{
    struct writing *writing = owner;
    struct buf *out = writing->out;
    if (out->overflowed) return;
    if (part->kind == PART_TEXT)
        buf_add_html(out, part->text);
    else if (part->kind == PART_ADDRESS)
        add_address(writing, part);
    else if (part->kind == PART_LINK && part->is_end)
        end_label(out, part->text);
    else if (part->kind == PART_LINK)
        begin_label(writing, part);
    else if (part->kind == PART_PERSON)
        add_person(out, part);
    else if (part->kind == PART_ROOM)
        add_room(out, part);
    else if (part->kind == PART_CODE_LINES && part->text.len > 0)
        begin_named_code(out, part->text);
    else if (part->kind == PART_CELL)
        add_cell(out, part);
    else if (part->depth > 0)
        buf_printf(out, "<li class=\"in%u\">", part->depth);
    else
        markup_add(out, part->is_end ? tags[part->kind].end : tags[part->kind].begin);
    count_letters(writing, part);
    if (part->kind >= PART_CODE_LINES || slice_is(part->text, "\n"))
        direction_end_line(&writing->line, out);
}

/* Without blanks, a room's name may end after any letter, and each such end costs a lookup. */
static bool needs_few_lookups(struct slice text)
{
    enum { LOOKUPS_MAX = 256 };
    size_t lookups = 0;
    for (slice_cut(&text, '#'); text.len > 0 && lookups <= LOOKUPS_MAX;) {
        struct slice rest = slice_cut(&text, '#');
        size_t most = lookups + ROOM_CODE_POINTS_MAX;
        while (lookups < most && text_next(&rest) > ' ')
            lookups++;
    }
    return lookups <= LOOKUPS_MAX;
}

static bool has_room(const struct catalog *catalog, struct slice typed)
{
    LOCAL_BUF(name, ROOM_MAX);
    return room_name_add(&name, typed) && catalog_find(catalog, buf_slice(&name)) != NULL;
}

/* Is it at most made->max bytes of JSON? */
static bool fits(const struct buf *made)
{
    enum { ESCAPE_MAX = 6 }; /* a byte takes at most 6 in JSON */
    if (made->overflowed) return false;
    if (made->len <= made->max / ESCAPE_MAX) return true;
    LOCAL_BUF(json, made->max);
    json_add_escaped(&json, buf_slice(made));
    return !json.overflowed;
}

void markup_plain_within(struct buf *out, struct slice text, size_t max)
{
    LOCAL_BUF(made, max);
    struct slice shown = text;
    do {
        buf_reset(&made);
        buf_add_html(&made, shown);
        if (shown.len < text.len) markup_add(&made, "…");
        shown = text_beginning(shown, shown.len * 3 / 4);
    } while (!fits(&made));
    buf_add(out, buf_slice(&made));
}

void markup_html_within(struct buf *out, const struct wording *wording,
                        const struct accounts *accounts, const struct names *names, size_t max)
{
    struct slice text = wording->text;
    LOCAL_BUF(made, max);
    struct writing writing = {.out = &made, .catalog = names == NULL ? NULL : names->catalog};
    NOT_ZEROED struct names with_rooms;
    if (writing.catalog != NULL && names->has_logins && needs_few_lookups(text)) {
        with_rooms = *names;
        with_rooms.has_room = has_room;
        names = &with_rooms;
    }
    wording_read(wording, accounts, names, add_html, &writing);
    direction_end_line(&writing.line, &made);
    if (fits(&made))
        buf_add(out, buf_slice(&made));
    else
        markup_plain_within(out, text, max);
}

/* ---- previews ---- */

/* Adds the text with line breaks and repeated blanks as one blank. */
static void add_plain(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        bool is_blank = (unsigned char)text.at[i] <= ' ' || text.at[i] == 0x7f;
        if (!is_blank)
            buf_add_char(out, text.at[i]);
        else if (out->len > 0 && out->at[out->len - 1] != ' ')
            buf_add_char(out, ' ');
    }
}

struct previewing {
    struct writing writing;
    struct slice text;
    bool has_forward;
};

static void add_preview(void *owner, const struct part *part)
{
    struct previewing *previewing = owner;
    struct buf *out = previewing->writing.out;
    if (part_is_forward(part, previewing->text)) {
        previewing->has_forward = true;
        return;
    }
    count_letters(&previewing->writing, part);
    if (part_breaks_line(part)) add_plain(out, slice_of(" "));
    if (part_begins_later_cell(part)) add_plain(out, slice_of(" | "));
    if (part->kind == PART_ROW && !part->is_end && !part->is_head) add_plain(out, slice_of("· "));
    if (part->kind == PART_STRUCK) markup_add(out, "~~");
    if (part->kind == PART_QUOTE && !part->is_end) add_plain(out, slice_of("> "));
    if (part->kind == PART_LINK && part->is_end)
        buf_printf(out, " (%.*s)", (int)part->text.len, part->text.at);
    if (part->kind < PART_STRONG || part->kind == PART_ITEM) add_plain(out, part->text);
}

bool markup_own_words(struct buf *out, const struct wording *wording,
                      const struct accounts *accounts)
{
    struct wording start = *wording;
    LOCAL_BUF(made, PREVIEW_MADE);
    start.text = text_beginning(start.text, PREVIEW_READ);
    struct previewing previewing = {.writing.out = &made, .text = wording->text};
    wording_read(&start, accounts, NULL, add_preview, &previewing);
    direction_end_line(&previewing.writing.line, &made);
    buf_add(out, slice_trim(text_beginning(buf_slice(&made), PREVIEW_MAX)));
    return previewing.has_forward;
}

void markup_preview(struct buf *out, const struct wording *wording, const struct accounts *accounts)
{
    LOCAL_BUF(words, PREVIEW_MAX);
    if (markup_own_words(&words, wording, accounts))
        forwards_add_preview(out, text_beginning(buf_slice(&words), PREVIEW_READ),
                             wording->language);
    else
        buf_add(out, buf_slice(&words));
}

struct slice markup_directed(struct slice text, struct arena *arena)
{
    if (text_is_ascii(text)) return text;
    LOCAL_BUF(made, MARKUP_MAX);
    struct writing writing = {.out = &made};
    buf_add(&made, text);
    parts_read(text, NULL, count_letters, &writing);
    direction_end_line(&writing.line, &made);
    return arena_move(arena, &made);
}
