/* The page of a reader's mentions: the unread ones first, and otherwise the newest first. */
#include <stdlib.h>

#include "pages/pages.h"
#include "pages/result.h"
#include "pages/visitor.h"

enum { ROWS_MAX = 100 };

static void *mentions_shared_new(const struct shared_options *options)
{
    return side_shared_new("/-/mentions", options->ui_title);
}

struct mentions_page {
    struct visitor_view v;
    struct slice strip, strip_class;
    struct result rows[ROWS_MAX];
    size_t rows_count;
    bool has_more;
};

#define mentions_shared side_shared
#include "mentions.heex.h"

static int by_urgency(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    if (a->is_unread != b->is_unread) return b->is_unread - a->is_unread;
    return a->since < b->since ? 1 : -1;
}

/* Projections know direct messages only by their seq. The newest ones of each room are enough. */
static void find_numbers(struct inbox_item *items, size_t count, const struct live *live)
{
    const struct projections *projections = page_host(live->host)->projections;
    for (size_t i = 0; i < count; i++) {
        bool has_enough_later = i + ROWS_MAX < count && items[i + ROWS_MAX].room == items[i].room &&
                                items[i + ROWS_MAX].number == 0;
        if (items[i].number != 0 || has_enough_later) continue;
        LOCAL_BUF(key, ROOM_MAX);
        room_key_add_private(&key, &projections_room(projections, items[i].room)->id);
        items[i].number = items[i].since = page_number(live, buf_slice(&key), items[i].seq);
    }
}

static void fill_rows(struct mentions_page *view, struct live *live)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_list(&list, &reader, INBOX_MENTIONS | INBOX_DIRECT | INBOX_NAMED | INBOX_READ);
    struct inbox_item *items = (void *)list.at;
    size_t count = list.len / sizeof *items;
    find_numbers(items, count, live);
    if (count > 0) qsort(items, count, sizeof *items, by_urgency);
    view->has_more = count > ROWS_MAX && items[ROWS_MAX].is_unread;
    for (size_t i = 0; i < count && i < ROWS_MAX; i++) {
        struct result *row = &view->rows[view->rows_count];
        if (!result_make(row, live, items[i].number, NULL, &view->v.mine.arena)) continue;
        row->is_unread = items[i].is_unread;
        if (row->is_unread) row->classes = "unread";
        view->rows_count++;
    }
}

static void mentions_view_render(struct render *r, const void *page, const void *shared)
{
    const struct visitor *visitor = page;
    if (visitor == NULL) {
        mentions_render(r, NULL, shared);
        return;
    }
    struct mentions_page view = {.strip_class = slice_of("strip")};
    visitor_fill(&view.v, visitor, side_shared_of(visitor->live), slice_of(""));
    fill_rows(&view, visitor->live);
    mentions_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void mentions_title(struct buf *out, const void *page, const void *shared)
{
    (void)shared;
    visitor_add_count(out, page);
    buf_add(out, slice_of("Mentions"));
}

static const struct view mentions_view = {
    .name = "mentions",
    .template = &mentions_template,
    .page_size = sizeof(struct visitor),
    .mount = visitor_page_mount,
    .unmount = visitor_page_unmount,
    .events = visitor_page_events,
    .render = mentions_view_render,
    .title = mentions_title,
};

const struct page mentions_page = {&mentions_view, mentions_shared_new, side_shared_free,
                                   side_shared_lists, .has_words = false};
