/* The page of a reader's mentions: the unread ones first, and otherwise the newest first. */
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "chat/changes.h"
#include "pages/additions.h"
#include "pages/markup/markup.h"
#include "pages/pages.h"
#include "pages/visitor.h"
#include "pages/when.h"

enum { ROWS_MAX = 100, TEXT_SHOWN_MAX = 300, SCRATCH_MAX = 4096 };

struct mentions_shared {
    struct sidebar sidebar;
    struct slice ui_title;
};

static void *mentions_shared_new(const struct shared_options *options)
{
    struct mentions_shared *shared = mem_new(sizeof *shared);
    shared->ui_title = options->ui_title;
    sidebar_init(&shared->sidebar, slice_of("/-/mentions"), slice_of(""));
    return shared;
}

static void mentions_shared_free(void *at)
{
    struct mentions_shared *shared = at;
    sidebar_close(&shared->sidebar);
    mem_free(shared);
}

static bool mentions_shared_lists(void *at, struct lists *lists)
{
    struct mentions_shared *shared = at;
    return sidebar_update(&shared->sidebar, lists);
}

/* ---- update; the model is a struct visitor ---- */

static const struct sidebar *sidebar_of(const struct live *live)
{
    const struct mentions_shared *shared = live->topic->shared;
    return &shared->sidebar;
}

static void mentions_mount(struct live *live, void *page)
{
    visitor_mount(page, live, sidebar_of(live));
}

static void mentions_unmount(struct live *live, void *page)
{
    (void)live;
    visitor_unmount(page);
}

static enum live_reply mentions_handle_event(struct live *live, void *page, struct slice event,
                                             const struct params *params)
{
    (void)page;
    (void)params;
    if (slice_is(event, "read_all") && live->session->principal.name_len > 0)
        my_rooms_mark_read(live, sidebar_of(live));
    return LIVE_REPLY;
}

/* ---- view ---- */

struct mentions_row {
    struct slice id, path, sender, room, when, text;
    const char *classes;
    bool is_unread;
};

struct mentions_page {
    struct visitor_view v;
    struct slice strip, strip_class;
    struct mentions_row rows[ROWS_MAX];
    size_t rows_count;
    bool has_more;
};

#include "mentions.heex.h"

static int by_urgency(const void *left, const void *right)
{
    const struct inbox_item *a = left, *b = right;
    if (a->is_unread != b->is_unread) return b->is_unread - a->is_unread;
    return a->mention.since < b->mention.since ? 1 : -1;
}

static struct slice keep(struct mentions_page *view, struct buf *text)
{
    struct slice kept = arena_keep(&view->v.mine.arena, buf_slice(text));
    buf_reset(text);
    return kept;
}

static void add_row(struct mentions_page *view, struct live *live, const struct event *message,
                    bool is_unread)
{
    const struct accounts *accounts = live_accounts(live->host);
    const struct room_card *card = catalog_find(live_catalog(live->host), message->room);
    struct changes changes;
    struct buf text;
    if (!changes_read(&changes, message->changes) || changes.is_removed) return;
    struct mentions_row *row = &view->rows[view->rows_count++];
    *row = (struct mentions_row){.is_unread = is_unread, .classes = is_unread ? "unread" : ""};
    buf_init(&text, SCRATCH_MAX);
    buf_add(&text, slice_of("mention-"));
    buf_add_u64(&text, message->number);
    row->id = keep(view, &text);
    additions_add_address(&text, message->room, message->number);
    row->path = keep(view, &text);
    row->sender = arena_keep(&view->v.mine.arena, accounts_author(accounts, message).name);
    if (card == NULL)
        buf_printf(&text, "#%.*s", (int)message->room.len, message->room.at);
    else if (card_is_direct(card))
        buf_add(&text, slice_of("Direct message"));
    else
        card_add_title(&text, card, accounts, &live->session->principal.id);
    row->room = keep(view, &text);
    when_add_short(&text, message->at_ms, live_wall_ms(live), live->zone);
    row->when = keep(view, &text);
    markup_preview(&text, changes_text(&changes, message));
    buf_truncate(&text, text_beginning(buf_slice(&text), TEXT_SHOWN_MAX).len);
    row->text = keep(view, &text);
    buf_close(&text);
}

static void fill_rows(struct mentions_page *view, struct live *live)
{
    const struct live_host *host = live->host;
    struct inbox inbox;
    struct message message;
    inbox_read(&inbox, live, true);
    if (inbox.count > 0) qsort(inbox.items, inbox.count, sizeof *inbox.items, by_urgency);
    view->has_more = inbox.count > ROWS_MAX && inbox.items[ROWS_MAX].is_unread;
    for (size_t i = 0; i < inbox.count && i < ROWS_MAX; i++) {
        const struct inbox_item *item = &inbox.items[i];
        if (!host->message(host->owner, &live->session->principal, item->mention.number, &message))
            continue;
        add_row(view, live, &message.event, item->is_unread);
        message_drop(&message);
    }
    inbox_close(&inbox);
}

static void mentions_view_render(struct render *r, const void *page, const void *shared)
{
    const struct visitor *visitor = page;
    if (visitor == NULL) {
        mentions_render(r, NULL, shared);
        return;
    }
    struct mentions_page view = {.strip_class = slice_of("strip")};
    visitor_fill(&view.v, visitor, sidebar_of(visitor->live), slice_of(""));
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
    .mount = mentions_mount,
    .unmount = mentions_unmount,
    .handle_event = mentions_handle_event,
    .render = mentions_view_render,
    .title = mentions_title,
};

const struct page mentions_page = {&mentions_view, mentions_shared_new, mentions_shared_free,
                                   mentions_shared_lists};
