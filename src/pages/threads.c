/* The page of the threads that concern a reader: those with unread replies first, and otherwise by
 * their newest reply. */
#include <stdlib.h>

#include "pages/message/result.h"
#include "pages/message/thread_marks.h"
#include "pages/pages.h"
#include "pages/paging.h"
#include "pages/phrase.h"
#include "pages/unread/read_all.h"
#include "pages/visitor.h"

enum { ROWS_MAX = 50 };

struct threads_model {
    struct read_all_page base;
    uint64_t read_after; /* threads without a later or an unread reply belong to later pages */
};

struct thread_row {
    struct result first, last; /* the first message, and the newest reply for this reader */
    struct slice path, unread;
    const char *classes;
    bool has_first; /* it was not removed */
};

struct threads_page {
    struct visitor_view v;
    struct thread_row rows[ROWS_MAX];
    size_t rows_count;
    const char *note;
    struct paging paging;
    bool can_undo;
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

static int by_age(const void *left, const void *right)
{
    const struct thread_summary *a = left, *b = right;
    return a->newest < b->newest ? 1 : -1;
}

static int by_urgency(const void *left, const void *right)
{
    const struct thread_summary *a = left, *b = right;
    if ((a->unread > 0) != (b->unread > 0)) return a->unread > 0 ? -1 : 1;
    return by_age(a, b);
}

static void add_row(struct threads_page *view, struct live *live,
                    const struct thread_summary *summary)
{
    struct thread_row *row = &view->rows[view->rows_count];
    struct arena *arena = &view->v.mine.arena;
    *row = (struct thread_row){.classes = summary->unread > 0 ? "unread" : ""};
    if (!result_make(&row->last, live, summary->newest, NULL, arena)) return;
    row->has_first = result_make(&row->first, live, summary->thread, NULL, arena);
    LOCAL_BUF(path, HTTP_LINE_MAX);
    thread_marks_add_address(&path, page_link_name(live, row->last.key), summary->thread);
    row->path = arena_keep(arena, buf_slice(&path));
    /* Translators: the number of unread replies in a thread. */
    const char *unread = trn(live->locale.language, "%s new", "%s new", summary->unread);
    if (summary->unread > 0) row->unread = phrase_counted(arena, unread, summary->unread);
    view->rows_count++;
}

/* Fills an empty buffer with a struct thread_summary for each thread, and returns their number. */
static size_t list_threads(struct buf *threads, const struct live *live, uint64_t read_after)
{
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    reader.read_after = read_after;
    inbox_list(&list, &reader, INBOX_REPLIES | INBOX_READ | INBOX_OWN);
    struct inbox_item *items = (void *)list.at;
    size_t count = list.len / sizeof *items;
    uint64_t unread = 0;
    if (count > 0) qsort(items, count, sizeof *items, by_thread);
    for (size_t i = 0; i < count; i++) {
        unread += items[i].is_unread;
        if (i + 1 < count && items[i + 1].thread == items[i].thread) continue;
        struct thread_summary summary = {items[i].thread, items[i].number, unread};
        buf_append(threads, &summary, sizeof summary);
        unread = 0;
    }
    return threads->len / sizeof(struct thread_summary);
}

/* Goes through all replies once, so that no rendering has to. */
static void threads_mount(struct live *live, void *page)
{
    struct threads_model *model = page;
    visitor_page_mount(live, page);
    if (live->state == LIVE_DEAD) return;
    LOCAL_BUF(threads, INBOX_ARRAY_MAX);
    size_t count = list_threads(&threads, live, 0);
    size_t kept = paging_first(live->route, ROWS_MAX) + ROWS_MAX + PAGING_SPARE_ROWS;
    struct thread_summary *all = (void *)threads.at;
    if (count <= kept) return;
    qsort(all, count, sizeof *all, by_age);
    model->read_after = all[kept].newest;
}

static void fill_rows(struct threads_page *view, struct live *live, uint64_t read_after)
{
    size_t first = paging_first(live->route, ROWS_MAX), end = first + ROWS_MAX;
    LOCAL_BUF(threads, INBOX_ARRAY_MAX);
    size_t count = list_threads(&threads, live, read_after);
    if (count <= end && read_after != 0) { /* many have gone since the page was opened */
        buf_reset(&threads);
        count = list_threads(&threads, live, 0);
    }
    struct thread_summary *all = (void *)threads.at;
    if (count > 0) qsort(all, count, sizeof *all, by_urgency);
    for (size_t i = first; i < count && i < end; i++)
        add_row(view, live, &all[i]);
    view->paging = paging_links(live->route, "/-/threads", count > end, &view->v.mine.arena);
    if (view->rows_count == 0) {
        view->note = first > 0
                         ? tr(live->locale.language, "There are no more threads.")
                         : tr(live->locale.language,
                              "Nothing yet. When somebody replies to your message, or in a thread "
                              "where you have written, it waits here.");
    }
}

static void threads_view_render(struct render *r, const void *page, const void *shared)
{
    const struct threads_model *model = page;
    struct threads_page view = {.can_undo = model->base.marks.count > 0};
    visitor_fill(&view.v, &model->base.visitor, side_shared_of(model->base.visitor.live),
                 slice_of(""));
    fill_rows(&view, model->base.visitor.live, model->read_after);
    threads_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void threads_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_from(tr(live->locale.language, "Threads")));
}

static const struct view threads_view = {
    .name = "threads",
    .template = &threads_template,
    .page_size = sizeof(struct threads_model),
    .mount = threads_mount,
    .unmount = read_all_unmount,
    .events = read_threads_events,
    .render = threads_view_render,
    .title = threads_title,
};

const struct page threads_page = {&threads_view, side_shared_new, side_shared_free,
                                  side_shared_lists, .path = "/-/threads"};
