#include "live/live.h"

/* ---- model ---- */

struct counter_page {
    int64_t count;
};

/* ---- update ---- */

static void add(struct live_event *event)
{
    struct counter_page *page = event->page;
    page->count++;
}

static void reset_soon(struct live_event *event)
{
    live_wake(event->live, 1000);
}

static const struct page_event events[] = {
    {"add", .handle = add},
    {"reset_soon", .handle = reset_soon},
    {0},
};

static void handle_info(struct live *live, void *model, int kind, const struct page_info *info)
{
    struct counter_page *page = model;
    (void)live;
    (void)info;
    if (kind == LIVE_WOKEN) page->count = 0;
}

/* ---- view ---- */

#include "counter.heex.h"

static void title(struct buf *out, const struct live *live)
{
    (void)live;
    buf_add(out, slice_of("Counter"));
}

const struct view counter_view = {
    .name = "counter",
    .template = &counter_template,
    .page_size = sizeof(struct counter_page),
    .events = events,
    .handle_info = handle_info,
    .render = counter_render,
    .title = title,
};
