/* The page of a reader's mentions: the unread ones first, and otherwise the newest first.
 * Direct messages are listed only while they are unread. */
#include <stdlib.h>

#include "pages/message/result.h"
#include "pages/pages.h"
#include "pages/paging.h"
#include "pages/unread/read_all.h"
#include "pages/visitor.h"

enum { ROWS_MAX = 100, PARTS = INBOX_MENTIONS | INBOX_NAMED | INBOX_READ };

struct mentions_model {
    struct read_all_page base;
    uint64_t read_after; /* older mentions that are read belong to later pages */
};

struct mentions_page {
    struct visitor_view v;
    struct result rows[ROWS_MAX];
    size_t rows_count;
    const char *note;
    struct paging paging;
    bool can_undo;
};

#define mentions_shared side_shared
#include "mentions.heex.h"

static int by_urgency(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    if (a->is_unread != b->is_unread) return b->is_unread - a->is_unread;
    return a->since < b->since ? 1 : -1;
}

static int by_age(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    return (a->since < b->since) - (a->since > b->since);
}

/* Goes through all mentions once, so that no rendering has to. */
static void mentions_mount(struct live *live, void *page)
{
    struct mentions_model *model = page;
    visitor_page_mount(live, page);
    if (live->state == LIVE_DEAD) return;
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_list(&list, &reader, PARTS);
    struct inbox_item *items = (void *)list.at;
    size_t count = list.len / sizeof *items;
    size_t kept = paging_first(live->route, ROWS_MAX) + ROWS_MAX + PAGING_SPARE_ROWS;
    if (count <= kept) return;
    qsort(items, count, sizeof *items, by_age);
    model->read_after = items[kept].since;
}

/* Projections know direct messages only by their seq. The newest ones of each room are enough. */
static void find_numbers(struct inbox_item *items, size_t count, size_t end,
                         const struct live *live)
{
    const struct projections *projections = page_host(live->host)->projections;
    for (size_t i = 0; i < count; i++) {
        bool has_enough_later =
            i + end < count && items[i + end].room == items[i].room && items[i + end].number == 0;
        if (items[i].number != 0 || has_enough_later) continue;
        LOCAL_BUF(key, ROOM_MAX);
        room_key_add_private(&key, &projections_room(projections, items[i].room)->id);
        items[i].number = items[i].since = page_number(live, buf_slice(&key), items[i].seq);
    }
}

static void fill_rows(struct mentions_page *view, struct live *live, uint64_t read_after)
{
    struct inbox_reader reader = reader_inbox(live);
    size_t first = paging_first(live->route, ROWS_MAX), end = first + ROWS_MAX;
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    reader.read_after = read_after;
    inbox_list(&list, &reader, PARTS | INBOX_DIRECT);
    if (list.len / sizeof(struct inbox_item) <= end && read_after != 0) {
        reader.read_after = 0; /* many have gone since the page was opened */
        buf_reset(&list);
        inbox_list(&list, &reader, PARTS | INBOX_DIRECT);
    }
    struct inbox_item *items = (void *)list.at;
    size_t count = list.len / sizeof *items;
    find_numbers(items, count, end, live);
    if (count > 0) qsort(items, count, sizeof *items, by_urgency);
    for (size_t i = first; i < count && i < end; i++) {
        struct result *row = &view->rows[view->rows_count];
        if (!result_make(row, live, items[i].number, NULL, &view->v.mine.arena)) continue;
        row->is_unread = items[i].is_unread;
        if (row->is_unread) row->classes = "unread";
        view->rows_count++;
    }
    view->paging = paging_links(live->route, "/-/mentions", count > end, &view->v.mine.arena);
    if (view->rows_count == 0)
        view->note =
            first > 0
                ? tr(live->locale.language, "There are no more mentions.")
                : tr(live->locale.language,
                     "Nothing yet. When somebody mentions you or replies to you, it waits here.");
}

static void mentions_view_render(struct render *r, const void *page, const void *shared)
{
    const struct mentions_model *model = page;
    struct mentions_page view = {.can_undo = model->base.marks.count > 0};
    visitor_fill(&view.v, &model->base.visitor, side_shared_of(model->base.visitor.live),
                 slice_of(""));
    fill_rows(&view, model->base.visitor.live, model->read_after);
    mentions_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void mentions_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_from(tr(live->locale.language, "Mentions")));
}

static const struct view mentions_view = {
    .name = "mentions",
    .template = &mentions_template,
    .page_size = sizeof(struct mentions_model),
    .mount = mentions_mount,
    .unmount = read_all_unmount,
    .events = read_all_events,
    .render = mentions_view_render,
    .title = mentions_title,
};

const struct page mentions_page = {&mentions_view, side_shared_new, side_shared_free,
                                   side_shared_lists, .path = "/-/mentions"};
