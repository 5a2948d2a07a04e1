/* The page Unread: the unread messages of all rooms, the most urgent room first. Nothing becomes
 * read until the reader presses a button. assets/rooms/rare_unread.js keeps the URL up to date. */
#include <inttypes.h>

#include "pages/message/body_cache.h"
#include "pages/message/result.h"
#include "pages/people/picture.h"
#include "pages/phrase.h"
#include "pages/unread/read_all.h"
#include "pages/unread/unread_list.h"

enum { ROOM_HTML_MAX = 256 * 1024 / ROUTE_ROOMS_MAX }; /* unless its first message is longer */

/* ---- model ---- */

struct unread_model {
    struct read_all_page base;
    struct unread_list list;
};

static void unread_mount(struct live *live, void *page)
{
    struct unread_model *model = page;
    visitor_page_mount(live, page);
    if (page_account(live) == NULL) return;
    unread_list_open(&model->list, &model->base.visitor);
    if (model->list.count == 0) return;
    /* The newest messages are counted before they are stored. */
    const struct page_host *host = page_host(live->host);
    uint64_t newest[PAGE_AWAITED_MAX] = {model->list.before - 1};
    host->await(host->owner, live_wait(live), newest);
}

static void unread_unmount(struct live *live, void *page)
{
    unread_list_close(&((struct unread_model *)page)->list);
    read_all_unmount(live, page);
}

/* ---- update ---- */

static struct unread_list *list_of(const struct live_event *event)
{
    return &((struct unread_model *)event->page)->list;
}

static struct listed_room *room_of(const struct live_event *event)
{
    return unread_list_find(list_of(event), params_get(event->params, "room"));
}

static void on_read_shown(struct live_event *event)
{
    struct listed_room *room = room_of(event);
    uint64_t seq = params_number(event->params, "seq", 0);
    if (room != NULL) unread_list_mark(event->live, list_of(event), room, seq);
}

static void on_read_room(struct live_event *event)
{
    struct listed_room *room = room_of(event);
    if (room != NULL) unread_list_mark_all(event->live, list_of(event), room);
}

static void on_undo_room(struct live_event *event)
{
    struct listed_room *room = room_of(event);
    if (room != NULL) unread_list_undo(event->live, room);
}

static void on_read_all(struct live_event *event)
{
    struct unread_model *model = event->page;
    if (model->base.marks.count > 0) return; /* a second click keeps the Undo of the first */
    read_all_mark(event, model->list.before);
    for (size_t i = 0; i < model->list.count; i++)
        unread_list_fold(&model->list, &model->list.rooms[i]);
}

static void on_undo_all(struct live_event *event)
{
    struct unread_model *model = event->page;
    if (model->base.marks.count == 0) return;
    read_all_undo(event);
    for (size_t i = 0; i < model->list.count; i++)
        unread_list_undo(event->live, &model->list.rooms[i]);
}

static const struct page_event events[] = {
    {"read_shown", .handle = on_read_shown}, {"read_room", .handle = on_read_room},
    {"undo_room", .handle = on_undo_room},   {"read_all", .handle = on_read_all},
    {"undo_read", .handle = on_undo_all},    {0},
};

/* ---- view ---- */

struct unread_line {
    struct result message;
    struct html face;
};

struct unread_room {
    struct my_room room;
    struct slice id, heading_id;
    struct unread_line *lines;
    size_t lines_count;
    uint64_t seq; /* of the last line */
    /* Each button's id names what it marks. A click that has waited for a connection then gets lost
     * with its button, instead of marking other messages. */
    struct slice shown_id, all_id;
    struct slice count, mark_all; /* texts; empty if nothing is left, or if all is shown */
    bool can_undo;
};

struct unread_page {
    struct visitor_view v;
    struct unread_room rooms[ROUTE_ROOMS_MAX];
    size_t rooms_count;
    struct slice id, address, next;
    const char *note;
    bool can_undo, may_read_all;
};

#define unread_shared side_shared
#include "unread.heex.h"

static bool find_message(void *live, uint64_t number, struct message *message)
{
    return page_message(live, number, message);
}

static void make_line(struct unread_line *line, struct live *live, const struct message *stored,
                      struct arena *arena)
{
    const struct event *message = &stored->event;
    const struct page_host *host = page_host(live->host);
    struct body_cache bodies = {.language = live->locale.language,
                                .find = find_message,
                                .owner = live,
                                .accounts = host->accounts,
                                .catalog = host->catalog};
    bodies = body_cache_for(&bodies, stored, 1);
    LOCAL_BUF(html, LINE_HTML_MAX);
    struct shared *body = body_cache_get(&bodies, message, true, &html);
    line->message.text.text = arena_keep(arena, shared_slice(body));
    shared_unref(body);
    result_describe(&line->message, live, message, arena);
    struct author author = accounts_shown_author(page_accounts(live->host), message);
    picture_add(&html, page_accounts(live->host), &author.id, line->message.sender);
    line->face.text = arena_move(arena, &html);
}

/* Stops at a message that cannot be read yet, so that the button passes no message unseen. */
static void fill_lines(struct unread_room *row, struct live *live, const struct unread_items *items,
                       struct arena *arena)
{
    size_t bytes = 0;
    row->lines = arena_take(arena, (items->first_count + 1) * sizeof *row->lines);
    for (size_t i = 0; i < items->first_count; i++) {
        const struct inbox_item *item = &items->first[i];
        uint64_t number =
            item->number != 0 ? item->number : page_number(live, row->room.card->key, item->seq);
        struct message message;
        if (!page_message(live, number, &message)) return;
        bool is_stored = message.event.seq == item->seq;
        if (is_stored) make_line(&row->lines[i], live, &message, arena);
        message_drop(&message);
        bytes += row->lines[i].message.text.text.len;
        if (!is_stored || (i > 0 && bytes > ROOM_HTML_MAX)) return;
        row->lines_count++;
        row->seq = item->seq;
    }
}

static struct slice id_of(const char *part, uint64_t room, uint64_t number, struct arena *arena)
{
    LOCAL_BUF(id, HTTP_LINE_MAX);
    buf_printf(&id, "%s-%" PRIu64 "-", part, number);
    unread_list_add_id(&id, room);
    return arena_move(arena, &id);
}

static void add_room(struct unread_page *view, struct live *live, const struct unread_list *list,
                     const struct listed_room *room)
{
    const struct room_card *card = unread_list_card(live, room);
    if (card == NULL) return;
    struct arena *arena = &view->v.mine.arena;
    struct unread_room *row = &view->rooms[view->rooms_count++];
    struct unread_items items;
    my_room_describe(&row->room, live, card, arena);
    unread_list_items(&items, live, list, room);
    fill_lines(row, live, &items, arena);
    LOCAL_BUF(id, HTTP_LINE_MAX);
    unread_list_add_id(&id, room->id);
    row->id = arena_move(arena, &id);
    row->heading_id = id_of("heading", room->id, 0, arena);
    row->shown_id = id_of("shown", room->id, row->seq, arena);
    row->all_id = id_of("all", room->id, room->last, arena);
    row->can_undo = room->undo.place.from != 0 && !view->can_undo;
    uint8_t language = live->locale.language;
    const char *count = trn(language, "%s message", "%s messages", items.count);
    const char *all = trn(language, "Mark all %s as read", "Mark all %s as read", items.count);
    if (items.count > 0) row->count = phrase_counted(arena, count, items.count);
    if (items.count > row->lines_count) row->mark_all = phrase_counted(arena, all, items.count);
}

static void fill_page(struct unread_page *view, struct live *live, const struct unread_list *list)
{
    struct arena *arena = &view->v.mine.arena;
    for (size_t i = 0; i < list->count; i++)
        add_room(view, live, list, &list->rooms[i]);
    /* Other rooms get another element, which begins at its top. */
    view->id = id_of("page", list->rooms[0].id, list->before, arena);
    LOCAL_BUF(address, HTTP_LINE_MAX);
    if (list->count > 0) unread_list_add_address(&address, list);
    view->address = arena_move(arena, &address);
    if (list->next.room != 0 && !view->can_undo) unread_list_add_next(&address, list);
    view->next = arena_move(arena, &address);
    view->may_read_all = view->rooms_count > 0 && !view->can_undo;
    if (!view->v.is_account)
        view->note = tr(live->locale.language, "This page needs a chat with accounts.");
    else if (view->rooms_count == 0 && view->next.len == 0)
        view->note = tr(live->locale.language, "No more rooms have unread messages.");
}

static void unread_view_render(struct render *r, const void *page, const void *shared)
{
    const struct unread_model *model = page;
    const struct visitor *visitor = &model->base.visitor;
    struct unread_page view = {.can_undo = model->base.marks.count > 0};
    visitor_fill(&view.v, visitor, side_shared_of(visitor->live), slice_of(""));
    fill_page(&view, visitor->live, &model->list);
    unread_render(r, &view, shared);
    visitor_view_close(&view.v);
}

static void unread_title(struct buf *out, const struct live *live)
{
    visitor_add_count(out, live);
    buf_add(out, slice_from(tr(live->locale.language, "Unread")));
}

static const struct view unread_view = {
    .name = "unread",
    .template = &unread_template,
    .page_size = sizeof(struct unread_model),
    .mount = unread_mount,
    .unmount = unread_unmount,
    .events = events,
    .render = unread_view_render,
    .title = unread_title,
};

const struct page unread_page = {&unread_view, side_shared_new, side_shared_free, side_shared_lists,
                                 .path = "/-/unread"};
