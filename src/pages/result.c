#include "pages/result.h"

#include "chat/changes.h"
#include "pages/additions.h"
#include "pages/attachments.h"
#include "pages/bot_marks.h"
#include "pages/excerpt.h"
#include "pages/when.h"

enum { SCRATCH_MAX = 40 * 1024 }; /* an excerpt whose style changes with each byte, and files */

void result_add_room(struct buf *out, const struct live *live, struct slice key)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct room_card *card = catalog_find(page_catalog(live->host), key);
    if (card != NULL && may_read_room(accounts, &live->session->principal, card->key)) {
        card_add_title(out, card, accounts, &live->session->principal.id);
        return;
    }
    buf_add_char(out, '#');
    buf_add(out, key);
}

static void describe(struct result *result, struct live *live, const struct event *message,
                     struct arena *arena)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    buf_add(&text, slice_of("result-"));
    buf_add_u64(&text, message->number);
    result->id = arena_move(arena, &text);
    additions_add_address(&text, message->room, message->number);
    result->path = arena_move(arena, &text);
    result->sender = arena_keep(arena, accounts_author(page_accounts(live->host), message).name);
    result->is_bot = bot_marks_is_bot(page_accounts(live->host), message);
    result->key = arena_keep(arena, message->room);
    result_add_room(&text, live, message->room);
    result->room = arena_move(arena, &text);
    when_add_short(&text, message->at_ms, live_wall_ms(live), live->zone);
    result->when = arena_move(arena, &text);
}

bool result_make(struct result *result, struct live *live, uint64_t number,
                 const struct search *search, struct arena *arena)
{
    struct message message;
    struct changes changes;
    if (!page_message(live, number, &message)) return false;
    bool is_there = changes_read(&changes, message.event.changes) && !changes.is_removed;
    LOCAL_BUF(html, SCRATCH_MAX);
    if (is_there) {
        struct wording wording = changes_wording(&changes, &message.event);
        excerpt_add(&html, &wording, page_accounts(live->host), search);
        attachments_add_brief(&html, &message.event, search);
        if (html.overflowed) buf_reset(&html);
        *result = (struct result){.text.text = arena_move(arena, &html), .classes = ""};
        describe(result, live, &message.event, arena);
    }
    message_drop(&message);
    return is_there;
}
