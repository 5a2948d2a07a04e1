#include "demo_pages.h"

#include <stdio.h>

#include "base/text.h"
#include "demo_home.heex.h"
#include "demo_room.heex.h"

static void fresh_nonce(struct live *live, struct demo_room_page *page)
{
    live_new_id(live, &page->id);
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
    page->style_nonce = slice_from(live->style_nonce);
    page->rules.text = slice_of(".u-1>b{color:red}");
    if (live->behind) page->notice = slice_of("This node is catching up.");
    fresh_nonce(live, page);
}

static enum live_reply older(struct live *live, const struct params *params)
{
    struct slice id = params_get(params, "id");
    uint64_t number;
    if (!slice_starts(id, slice_of("m-")) || !slice_to_u64(slice_skip(id, 2), &number))
        return LIVE_REPLY;
    live_history(live, (struct live_history){.number = number});
    return LIVE_LATER;
}

static enum live_reply room_handle_event(struct live *live, void *self, struct slice event,
                                         const struct params *params)
{
    struct demo_room_page *page = self;
    struct slice text = params_get(params, "message");
    if (slice_is(event, "older")) return older(live, params);
    if (slice_is(event, "go")) live_navigate(live, params_get(params, "to"));
    if (slice_is(event, "away")) live_redirect(live, params_get(params, "to"));
    if (slice_is(event, "wake")) live_wake(live, 10);
    if (!slice_is(event, "send_message") && !slice_is(event, "recover")) return LIVE_REPLY;
    page->notice = slice_of("");
    if (text_blank(text)) {
        fresh_nonce(live, page);
        return LIVE_REPLY;
    }
    if (!command_id_from(&page->id, params_get(params, "nonce"))) return LIVE_REPLY;
    command_id_text(page->nonce_text, &page->id);
    keep_draft(page, text);
    if (slice_is(event, "recover")) return LIVE_REPLY;
    live_dispatch(live, text, &page->id);
    return LIVE_LATER;
}

/* Keeps the text, under a new id. */
static void used(struct live *live, struct demo_room_page *page)
{
    struct slice draft = page->draft;
    fresh_nonce(live, page);
    page->draft = draft;
    page->notice = slice_of("Your earlier message was sent, this one not yet.");
}

static void room_history(struct live *live, struct demo_room_page *page,
                         const struct live_info *info)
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
    live_stream(live, &page->history, 0);
}

static void room_handle_info(struct live *live, void *self, const struct live_info *info)
{
    struct demo_room_page *page = self;
    switch (info->kind) {
    case LIVE_RESPONDED:
        if (info->outcome == LIVE_ACCEPTED) fresh_nonce(live, page);
        if (info->rejection == CHAT_ID_USED) used(live, page);
        if (info->outcome == LIVE_UNKNOWN) page->notice = slice_of("Not sent: no leader.");
        return;
    case LIVE_SAID: page->unread = 0; return;
    case LIVE_HISTORY: room_history(live, page, info); return;
    case LIVE_LOOKED:
    case LIVE_PATCHED:
    case LIVE_STREAM_RESET: return;
    case LIVE_LISTS: page->unread++; return;
    case LIVE_WOKEN: page->notice = slice_of(""); return;
    }
}

static void room_title(struct buf *out, const void *self, const void *shared)
{
    const struct demo_room_page *page = self;
    const struct demo_room_shared *tea = shared;
    if (page->unread > 0) buf_printf(out, "(%u) ", page->unread);
    buf_add(out, tea->room);
}

const struct view demo_room_view = {.name = "room",
                                    .template = &demo_room_template,
                                    .page_size = sizeof(struct demo_room_page),
                                    .mount = room_mount,
                                    .handle_event = room_handle_event,
                                    .handle_info = room_handle_info,
                                    .render = demo_room_render,
                                    .title = room_title};

static void home_mount(struct live *live, void *self)
{
    (void)live;
    (void)self;
}

static enum live_reply home_handle_event(struct live *live, void *self, struct slice event,
                                         const struct params *params)
{
    struct buf room;
    (void)self;
    if (!slice_is(event, "enter")) return LIVE_REPLY;
    buf_init(&room, 4 * ROOM_MAX);
    buf_add_char(&room, '/');
    if (text_room(&room, params_get(params, "room"))) live_navigate(live, buf_slice(&room));
    buf_close(&room);
    return LIVE_REPLY;
}

static void home_handle_info(struct live *live, void *self, const struct live_info *info)
{
    (void)live;
    (void)self;
    (void)info;
}

static void home_title(struct buf *out, const void *self, const void *shared)
{
    (void)self;
    (void)shared;
    buf_add(out, slice_of("Tea"));
}

const struct view demo_home_view = {.name = "home",
                                    .template = &demo_home_template,
                                    .page_size = sizeof(struct demo_home_page),
                                    .mount = home_mount,
                                    .handle_event = home_handle_event,
                                    .handle_info = home_handle_info,
                                    .render = demo_home_render,
                                    .title = home_title};
