/* The page of a reader's saved messages and reminders, the due ones first, and of their scheduled
 * messages. assets/later/rare_later.js handles its buttons, since changes go through the outbox. */
#include "pages/later.h"

#include <inttypes.h>

#include "pages/message/excerpt.h"
#include "pages/message/markup.h"
#include "pages/message/result.h"
#include "pages/paging.h"
#include "pages/scheduled.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum { ROWS_MAX = 50, ROWS_IN_SIGHT = 3 };
enum { SAVED, WAITING, DUE, STATES };

static const struct state {
    const char *mark, *classes, *button;
} states[STATES] = {
    /* Translators: the state of a saved message. */
    [SAVED] = {N_("Saved for later"), "", N_("Remind me")},
    /* Translators: the state of a saved message. */
    [WAITING] = {N_("Reminder set"), "", N_("Change time")},
    /* Translators: the state of a saved message. */
    [DUE] = {N_("Reminder due"), "unread", N_("Snooze")},
};

static int state_of(const struct later_row *item)
{
    return item->due_since != 0 ? DUE : item->due_ms != 0 ? WAITING : SAVED;
}

bool later_has_expired(const struct live *live, const struct event *message)
{
    const struct room_card *card = page_card(live, message->room);
    return card != NULL && message->number <= card->state.gone_number;
}

/* ---- marks in a room ---- */

void later_add_style(struct buf *css, const struct live *live)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_later(&list, &reader, reader_room(live));
    const struct later_row *items = (const void *)list.at;
    size_t count = list.len / sizeof *items;
    for (size_t i = 0; i < count; i++) { /* neighbours in the same state share a rule */
        buf_printf(css, "#m-%" PRIu64 ",#t-%" PRIu64, items[i].number, items[i].number);
        if (i + 1 < count && state_of(&items[i + 1]) == state_of(&items[i]))
            buf_add_char(css, ',');
        else
            buf_printf(css, "{--later:\"%s\"}",
                       tr(live->locale.language, states[state_of(&items[i])].mark));
    }
    if (count > 0)
        markup_add(css, ".m::after{content:var(--later);grid-column:2;color:var(--leaf);"
                        "font:600 .78rem/calc(var(--row) - 4px) var(--sans)}");
}

/* ---- the page ---- */

struct saved_row {
    struct result message;
    struct state state;
    struct html due; /* empty without a reminder */
    uint64_t due_ms; /* 0 without a reminder */
};

struct later_page {
    struct visitor_view v;
    struct saved_row rows[ROWS_MAX];
    size_t rows_count;
    struct scheduled_row scheduled[SCHEDULES_MAX];
    size_t scheduled_count;
    bool has_jump; /* a link past the saved messages */
    const char *note;
    struct paging paging;
};

#define later_shared side_shared
#include "later.heex.h"

/* Returns false unless the message has expired. */
static bool describe_expired(struct result *result, struct live *live, uint64_t number,
                             struct arena *arena)
{
    struct message message;
    if (!page_message(live, number, &message)) return false;
    bool has_expired = later_has_expired(live, &message.event);
    if (has_expired) {
        struct wording wording = later_expired_wording(live->locale.language);
        LOCAL_BUF(html, HTTP_LINE_MAX);
        excerpt_add(&html, &wording, page_accounts(live->host), NULL);
        *result = (struct result){.text.text = arena_move(arena, &html), .classes = ""};
        result_describe(result, live, &message.event, arena);
    }
    message_drop(&message);
    return has_expired;
}

static void add_row(struct later_page *view, struct live *live, const struct later_row *item)
{
    struct saved_row *row = &view->rows[view->rows_count];
    if (!result_make(&row->message, live, item->number, NULL, &view->v.mine.arena) &&
        !describe_expired(&row->message, live, item->number, &view->v.mine.arena))
        return;
    LOCAL_BUF(due, HTTP_LINE_MAX);
    if (item->due_ms != 0)
        when_add_html(&due, WHEN_FULL, (int64_t)item->due_ms, live_wall_ms(live), live->locale);
    row->due.text = arena_move(&view->v.mine.arena, &due);
    row->due_ms = item->due_ms;
    row->state = states[state_of(item)];
    row->state.mark = tr(live->locale.language, row->state.mark);
    row->state.button = tr(live->locale.language, row->state.button);
    view->rows_count++;
}

static void fill_rows(struct later_page *view, struct live *live)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_later(&list, &reader, INBOX_ALL_ROOMS);
    const struct later_row *items = (const void *)list.at;
    size_t count = list.len / sizeof *items;
    size_t first = paging_first(live->route, ROWS_MAX), end = first + ROWS_MAX;
    for (size_t i = first; i < count && i < end; i++)
        add_row(view, live, &items[i]);
    view->paging = paging_links(live->route, "/-/later", count > end, &view->v.mine.arena);
    if (first == 0)
        view->scheduled_count = scheduled_fill_rows(view->scheduled, live, &view->v.mine.arena);
    view->has_jump = view->scheduled_count > 0 && view->rows_count > ROWS_IN_SIGHT;
    if (!view->v.is_account) {
        view->note = tr(live->locale.language,
                        "This chat has no accounts, so it cannot save messages for later.");
    } else if (view->rows_count == 0 && first > 0) {
        view->note = tr(live->locale.language, "There are no more saved messages.");
    } else if (view->rows_count + view->scheduled_count == 0) {
        view->note =
            tr(live->locale.language,
               "Nothing is waiting. Choose “Save for later” or “Remind me” in the menu of a "
               "message, and it appears here.");
    }
}

static void later_view_render(struct render *r, const void *page, const void *shared)
{
    const struct visitor *visitor = page;
    struct later_page view = {.rows_count = 0};
    visitor_fill(&view.v, visitor, side_shared_of(visitor->live), slice_of(""));
    fill_rows(&view, visitor->live);
    later_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void later_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    /* Translators: the name of the list of saved messages and reminders. */
    buf_add(out, slice_from(tr(live->locale.language, "Later")));
}

static const struct view later_view = {
    .name = "later",
    .template = &later_template,
    .page_size = sizeof(struct visitor),
    .mount = visitor_page_mount,
    .unmount = visitor_page_unmount,
    .render = later_view_render,
    .title = later_title,
};

const struct page later_page = {&later_view, side_shared_new, side_shared_free, side_shared_lists,
                                .path = "/-/later"};
