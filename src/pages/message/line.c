#include "pages/message/line.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/messages/changes.h"
#include "pages/message/markup.h"
#include "pages/people/person.h"
#include "pages/people/picture.h"
#include "pages/sidebar/sidebar.h"
#include "pages/when.h"

enum { LONG_NAME = 24 };

/* Without quotes, which take two bytes each in JSON: every reader gets this with every message.
 * Where there are no day lines, `now_ms` is set, and other days than today are named. */
static void add_time(struct buf *out, int64_t at_ms, struct locale locale, int64_t now_ms)
{
    markup_add(out, "<time datetime=");
    clock_add_rfc3339(out, at_ms, 0);
    buf_add_char(out, '>');
    if (now_ms != 0)
        when_add_recent(out, at_ms, now_ms, locale);
    else
        when_add_time(out, at_ms, locale);
    markup_add(out, "</time>");
}

static void add_head(struct buf *out, const struct event *event, const struct accounts *accounts,
                     struct locale locale, int64_t now_ms)
{
    struct author author = accounts_shown_author(accounts, event);
    author.name = shown_name(author.name, locale.language);
    picture_add(out, accounts, &author.id, author.name);
    markup_add(out, "<div class=\"meta\"><span class=\"who\"");
    if (text_code_points(author.name) > LONG_NAME) {
        markup_add(out, " title=\"");
        buf_add_html(out, author.name);
        buf_add_char(out, '"');
    }
    buf_add_char(out, '>');
    buf_add_html(out, author.name);
    markup_add(out, "</span>");
    const char *label = person_label(accounts, &author.id);
    if (label != NULL) buf_printf(out, "<span class=bot>%s</span>", tr(locale.language, label));
    if (author.login.len > 0 && accounts_has_twin(accounts, &event->sender_id)) {
        markup_add(out, "<small>@");
        buf_add_html(out, author.login);
        markup_add(out, "</small>");
    }
    add_time(out, event->at_ms, locale, now_ms);
    markup_add(out, "</div>");
}

static struct slice part(const char *bytes, size_t from, size_t to)
{
    return slice_make(bytes + from, to - from);
}

static bool starts_day(const struct event *event, struct locale locale)
{
    return event->previous_at_ms == 0 ||
           when_day(event->previous_at_ms, locale.zone) != when_day(event->at_ms, locale.zone);
}

/* Puts the day line before the head. Returns false if the day has the same name as before. */
static bool make_day(struct line *line, int64_t now_ms, struct locale locale, struct buf *scratch)
{
    buf_reset(scratch);
    buf_add(scratch, line->earlier);
    markup_add(scratch, "<div class=\"day\"><span>");
    when_add_day(scratch, line->at_ms, now_ms, locale);
    markup_add(scratch, "</span></div>");
    buf_add(scratch, line->head);
    bool is_news = !slice_equal(line->top.text, buf_slice(scratch));
    if (is_news) {
        mem_free(line->day_bytes);
        line->day_bytes = mem_copy(scratch->at, scratch->len);
        line->top.text = slice_make(line->day_bytes, scratch->len);
    }
    buf_reset(scratch);
    return is_news;
}

void line_make(struct line *line, const struct event *event, struct line_room room, int64_t now_ms,
               struct locale locale, struct buf *scratch)
{
    struct body_cache *bodies = room.bodies;
    if (bodies != NULL) bodies->language = locale.language;
    bool is_in_room = bodies == NULL || bodies->shown_in == IN_ROOM;
    bool has_day = is_in_room && starts_day(event, locale);
    LOCAL_BUF(between, LINE_HTML_MAX);
    join_notes_add_before(&between, room.notes, event, locale, true);
    bool is_first = has_day || between.len > 0 || body_cache_begins_run(bodies, event);

    *line = (struct line){.number = event->number, .seq = event->seq, .at_ms = event->at_ms};

    buf_reset(scratch);
    markup_add(scratch, is_in_room ? "m-" : "t-"); /* a message can be in the room and beside it */
    buf_add_u64(scratch, event->number);
    size_t id_end = scratch->len;
    markup_add(scratch, is_first ? "m first " : "m");
    if (is_first) { /* this class colours the name in the head */
        struct author author = accounts_shown_author(body_cache_accounts(bodies), event);
        side_add_mark(scratch, &author.id);
    }
    markup_add(scratch, " c-"); /* lets the sender's page find its message (assets/box/box.js) */
    buf_add_hex(scratch, event->id.bytes + sizeof event->id.bytes - 4, 4);
    struct changes changes;
    if (is_in_room && changes_read(&changes, event->changes) && changes.is_removed &&
        changes.replies_count == 0)
        markup_add(scratch, " void"); /* the stylesheet shows a run of these as one line */
    size_t classes_end = scratch->len;
    if (has_day) join_notes_add_before(scratch, room.notes, event, locale, false);
    size_t earlier_end = scratch->len;
    buf_add(scratch, buf_slice(&between));
    if (is_first)
        add_head(scratch, event, body_cache_accounts(bodies), locale, is_in_room ? 0 : now_ms);
    else
        add_time(scratch, event->at_ms, locale, 0);
    line->bytes = mem_copy(scratch->at, scratch->len);
    line->id = part(line->bytes, 0, id_end);
    line->classes = part(line->bytes, id_end, classes_end);
    line->earlier = part(line->bytes, classes_end, earlier_end);
    line->head = part(line->bytes, earlier_end, scratch->len);
    line->top.text = line->head;
    if (has_day) make_day(line, now_ms, locale, scratch);
    buf_reset(scratch);
    line->markup = body_cache_get(bodies, event, is_first, scratch);
    line->body.text = shared_slice(line->markup);
}

bool line_make_day(struct line *line, int64_t now_ms, struct locale locale, struct buf *scratch)
{
    return line->day_bytes != NULL && make_day(line, now_ms, locale, scratch);
}

void line_close(struct line *line)
{
    shared_unref(line->markup);
    mem_free(line->bytes);
    mem_free(line->day_bytes);
}
