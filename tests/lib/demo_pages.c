#include "demo_pages.h"

#include <stdio.h>

#include "base/text.h"
#include "demo_home.heex.h"
#include "demo_room.heex.h"

static void fresh_nonce(struct live *live, struct demo_room_page *page)
{
    page_new_id(live, &page->id);
    command_id_text(page->nonce_text, &page->id);
    page->nonce = slice_make(page->nonce_text, COMMAND_ID_TEXT);
    page->draft = slice_of("");
}

static void keep_draft(struct demo_room_page *page, struct slice text)
{
    size_t len = text.len < sizeof page->draft_text ? text.len : sizeof page->draft_text;
    if (len > 0) memcpy(page->draft_text, text.at, len);
    page->draft = slice_make(page->draft_text, len);
}

static void room_mount(struct live *live, void *self)
{
    struct demo_room_page *page = self;
    page->style_nonce = slice_from(live->get == NULL ? NULL : live->get->style_nonce);
    page->rules.text = slice_of(".u-1>b{color:red}");
    if (live->reader->behind) page->notice = slice_of("This node is catching up.");
    fresh_nonce(live, page);
}

static void older(struct live_event *event)
{
    struct slice id = params_get(event->params, "id");
    uint64_t number;
    if (slice_starts(id, slice_of("m-")) && slice_to_u64(slice_skip(id, 2), &number))
        page_history(event->live, route_room(event->live->route),
                     (struct page_place){.number = number});
}

static void go(struct live_event *event)
{
    live_navigate(event->live, params_get(event->params, "to"));
}

static void away(struct live_event *event)
{
    live_redirect(event->live, params_get(event->params, "to"));
}

static void wake(struct live_event *event)
{
    live_wake(event->live, 10);
}

/* Returns true if the form has a message to send. */
static bool take_form(const struct live_event *event)
{
    struct demo_room_page *page = event->page;
    struct slice text = params_get(event->params, "message");
    page->notice = slice_of("");
    if (text_blank(text)) {
        fresh_nonce(event->live, page);
        return false;
    }
    if (!command_id_from(&page->id, params_get(event->params, "nonce"))) return false;
    command_id_text(page->nonce_text, &page->id);
    keep_draft(page, text);
    return true;
}

static void recover(struct live_event *event)
{
    (void)take_form(event);
}

static void send_form(struct live_event *event)
{
    const struct demo_room_page *page = event->page;
    if (!take_form(event)) return;
    struct command command = {.id = page->id,
                              .room = route_room(event->live->route),
                              .text = params_get(event->params, "message")};
    send_message(event, &command, NULL);
}

static const struct page_event room_events[] = {
    {"older", .handle = older},
    {"go", .handle = go},
    {"away", .handle = away},
    {"wake", .handle = wake},
    {"recover", .handle = recover},
    {"send_message", .handle = send_form},
    {0},
};

/* Keeps the text, under a new id. */
static void used(struct live *live, struct demo_room_page *page)
{
    struct slice draft = page->draft;
    fresh_nonce(live, page);
    page->draft = draft;
    page->notice = slice_of("Your earlier message was sent, this one not yet.");
}

static void room_history(struct live *live, struct demo_room_page *page,
                         const struct page_info *info)
{
    static struct demo_message lines[DEMO_PAGE_MESSAGES];
    static char ids[DEMO_PAGE_MESSAGES][24];
    size_t count = info->messages_count;
    for (size_t i = 0; i < count; i++) {
        const struct event *event = &info->messages[i].event;
        int len = snprintf(ids[i], sizeof ids[i], "m-%llu", (unsigned long long)event->number);
        lines[i] = (struct demo_message){.dom_id = slice_make(ids[i], (size_t)len),
                                         .sender = event->sender,
                                         .text = message_text(event)};
    }
    if (count == 0) return;
    page->history = (struct demo_room_shared){.messages = lines, .messages_count = count};
    live_stream(live, &page->history);
}

static void room_handle_info(struct live *live, void *self, int kind, const struct page_info *info)
{
    struct demo_room_page *page = self;
    switch (kind) {
    case PAGE_SENT:
        if (info->outcome->status == 0) fresh_nonce(live, page);
        if (info->outcome->rejection == CHAT_ID_USED) used(live, page);
        if (info->outcome->status == OUTCOME_UNKNOWN)
            page->notice = slice_of("Not sent: no leader.");
        return;
    case PAGE_SAID: page->unread = 0; return;
    case PAGE_HISTORY: room_history(live, page, info); return;
    case PAGE_LISTS: page->unread++; return;
    case LIVE_WOKEN: page->notice = slice_of(""); return;
    default: return;
    }
}

static void room_title(struct buf *out, const struct live *live)
{
    const struct demo_room_page *page = live->page;
    const struct demo_room_shared *tea = live->topic->shared;
    if (page->unread > 0) buf_printf(out, "(%u) ", page->unread);
    buf_add(out, tea->room);
}

const struct view demo_room_view = {.name = "room",
                                    .template = &demo_room_template,
                                    .page_size = sizeof(struct demo_room_page),
                                    .mount = room_mount,
                                    .events = room_events,
                                    .handle_info = room_handle_info,
                                    .render = demo_room_render,
                                    .title = room_title};

static void enter(struct live_event *event)
{
    LOCAL_BUF(room, 4 * ROOM_MAX);
    buf_add_char(&room, '/');
    if (text_room(&room, params_get(event->params, "room")))
        live_navigate(event->live, buf_slice(&room));
}

static const struct page_event home_events[] = {
    {"enter", .handle = enter},
    {0},
};

static void home_title(struct buf *out, const struct live *live)
{
    (void)live;
    buf_add(out, slice_of("Tea"));
}

const struct view demo_home_view = {.name = "home",
                                    .template = &demo_home_template,
                                    .page_size = sizeof(struct demo_home_page),
                                    .events = home_events,
                                    .render = demo_home_render,
                                    .title = home_title};
