/* The page of the threads that concern a reader: those with unread replies first, and otherwise by
 * their newest reply. */
#include <stdlib.h>

#include "pages/pages.h"
#include "pages/result.h"
#include "pages/thread_marks.h"
#include "pages/visitor.h"

enum { ROWS_MAX = 50 };

static void *threads_shared_new(const struct shared_options *options)
{
    return side_shared_new("/-/threads", options->ui_title);
}

struct thread_row {
    struct result first, last; /* the first message, and the newest reply for this reader */
    struct slice path;
    uint64_t unread;
    const char *classes;
    bool has_first; /* it was not removed */
};

struct threads_page {
    struct visitor_view v;
    struct slice strip, strip_class;
    struct thread_row rows[ROWS_MAX];
    size_t rows_count;
};

#define threads_shared side_shared
#include "threads.heex.h"

struct thread_summary {
    uint64_t thread, newest, unread;
};

static int by_thread(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    if (a->thread != b->thread) return a->thread < b->thread ? -1 : 1;
    return a->number < b->number ? -1 : 1;
}

static int by_urgency(const void *left, const void *right)
{
    const struct thread_summary *a = left, *b = right;
    if ((a->unread > 0) != (b->unread > 0)) return a->unread > 0 ? -1 : 1;
    return a->newest < b->newest ? 1 : -1;
}

static void add_row(struct threads_page *view, struct live *live,
                    const struct thread_summary *summary)
{
    struct thread_row *row = &view->rows[view->rows_count];
    struct arena *arena = &view->v.mine.arena;
    *row = (struct thread_row){.unread = summary->unread,
                               .classes = summary->unread > 0 ? "unread" : ""};
    if (!result_make(&row->last, live, summary->newest, NULL, arena)) return;
    row->has_first = result_make(&row->first, live, summary->thread, NULL, arena);
    LOCAL_BUF(path, HTTP_LINE_MAX);
    thread_marks_add_address(&path, row->last.key, summary->thread);
    row->path = arena_keep(arena, buf_slice(&path));
    view->rows_count++;
}

static void fill_rows(struct threads_page *view, struct live *live)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_list(&list, &reader, INBOX_REPLIES | INBOX_READ);
    struct inbox_item *items = (void *)list.at;
    size_t items_count = list.len / sizeof *items, count = 0;
    struct thread_summary *all = arena_take(&view->v.mine.arena, (items_count + 1) * sizeof *all);
    if (items_count > 0) qsort(items, items_count, sizeof *items, by_thread);
    for (size_t i = 0; i < items_count; i++) {
        const struct inbox_item *item = &items[i];
        if (count == 0 || all[count - 1].thread != item->thread)
            all[count++] = (struct thread_summary){.thread = item->thread};
        all[count - 1].newest = item->number;
        all[count - 1].unread += item->is_unread;
    }
    qsort(all, count, sizeof *all, by_urgency);
    for (size_t i = 0; i < count && i < ROWS_MAX; i++)
        add_row(view, live, &all[i]);
}

static void threads_view_render(struct render *r, const void *page, const void *shared)
{
    const struct visitor *visitor = page;
    if (visitor == NULL) {
        threads_render(r, NULL, shared);
        return;
    }
    struct threads_page view = {.strip_class = slice_of("strip")};
    visitor_fill(&view.v, visitor, side_shared_of(visitor->live), slice_of(""));
    fill_rows(&view, visitor->live);
    threads_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void threads_title(struct buf *out, const void *page, const void *shared)
{
    (void)shared;
    visitor_add_count(out, page);
    buf_add(out, slice_of("Threads"));
}

static const struct view threads_view = {
    .name = "threads",
    .template = &threads_template,
    .page_size = sizeof(struct visitor),
    .mount = visitor_page_mount,
    .unmount = visitor_page_unmount,
    .events = visitor_page_events,
    .render = threads_view_render,
    .title = threads_title,
};

const struct page threads_page = {&threads_view, threads_shared_new, side_shared_free,
                                  side_shared_lists, .has_words = false};
