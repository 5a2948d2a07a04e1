#include "pages/message/result.h"

#include "base/json.h"
#include "chat/messages/changes.h"
#include "chat/messages/link_stamp.h"
#include "pages/message/attachments.h"
#include "pages/message/decorations.h"
#include "pages/message/excerpt.h"
#include "pages/message/markup.h"
#include "pages/people/person.h"
#include "pages/room/cached_rooms.h"
#include "pages/sidebar/sidebar.h"
#include "pages/when.h"

enum { SCRATCH_MAX = 40 * 1024 }; /* an excerpt whose style changes with each byte, and files */

void result_add_room(struct buf *out, const struct live *live, struct slice key)
{
    const struct accounts *accounts = page_accounts(live->host);
    const struct room_card *card = page_card(live, key);
    if (card != NULL) {
        card_add_title(out, card, accounts, &live->session->principal.id, live->locale.language);
        return;
    }
    buf_add_char(out, '#');
    buf_add(out, key);
}

void result_describe(struct result *result, struct live *live, const struct event *message,
                     struct arena *arena)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    buf_add(&text, slice_of("result-"));
    buf_add_u64(&text, message->number);
    result->id = arena_move(arena, &text);
    decorations_add_address(&text, page_link_name(live, message->room), message->number);
    result->path = arena_move(arena, &text);
    struct author author = accounts_shown_author(page_accounts(live->host), message);
    result->sender = arena_keep(arena, shown_name(author.name, live->locale.language));
    result->label = person_label(page_accounts(live->host), &author.id);
    if (result->label != NULL) result->label = tr(live->locale.language, result->label);
    result->key = arena_keep(arena, message->room);
    result_add_room(&text, live, message->room);
    result->room = arena_move(arena, &text);
    when_add_html(&text, WHEN_SHORT, message->at_ms, live_wall_ms(live), live->locale);
    result->when.text = arena_move(arena, &text);
}

/* Writes the first lines and the thumbnails into an empty buffer. */
static void write_brief(struct buf *html, const struct live *live, const struct event *message,
                        const struct wording *wording, const struct search *search)
{
    excerpt_add(html, wording, page_accounts(live->host), search);
    struct event linked = *message;
    linked.room = page_link_name(live, linked.room);
    attachments_add_brief(html, &linked, search);
    if (html->overflowed) buf_reset(html);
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
        wording.language = live->locale.language;
        write_brief(&html, live, &message.event, &wording, search);
        *result = (struct result){.text.text = arena_move(arena, &html), .classes = ""};
        result_describe(result, live, &message.event, arena);
    }
    message_drop(&message);
    return is_there;
}

/* ---- quotes of linked messages ---- */

/* A link may have any name that a public room has had. A guest is not told those between the first,
 * which is its key, and the present one. */
static void add_paths(struct buf *out, const struct live *live, struct slice key)
{
    const struct room_card *card = page_card(live, key);
    side_add_path(out, key);
    if (card == NULL || room_is_private(key)) return;
    struct slice names = account_is_guest(page_account(live)) ? card->name : card->state.names;
    while (names.len > 0) {
        buf_add_char(out, ' ');
        side_add_path(out, slice_cut(&names, ' '));
    }
}

static void add_quote(struct buf *out, const struct live *live, const struct event *message)
{
    const struct accounts *accounts = page_accounts(live->host);
    struct changes changes;
    if (message->is_erased || !changes_read(&changes, message->changes) || changes.is_removed)
        return;
    cached_rooms_add_quoted(page_socket_of(live->channel), message->room);
    struct wording wording = changes_wording(&changes, message);
    wording.language = live->locale.language;
    LOCAL_BUF(text, HTTP_LINE_MAX);
    json_open(out, NULL);
    json_add_u64(out, "number", message->number);
    json_add_text(out, "sender",
                  shown_name(accounts_shown_author(accounts, message).name, live->locale.language));
    stamp_add_id(&text, message);
    json_add_text(out, "id", buf_slice(&text));
    buf_reset(&text);
    add_paths(&text, live, message->room);
    json_add_text(out, "paths", buf_slice(&text));
    buf_reset(&text);
    result_add_room(&text, live, message->room);
    json_add_text(out, "title", buf_slice(&text));
    LOCAL_BUF(html, SCRATCH_MAX);
    write_brief(&html, live, message, &wording, NULL);
    json_add_text(out, "html", buf_slice(&html));
    buf_add_char(out, '}');
}

/* Lists the numbers that a merge has reused, each with the last event of that merge. */
static void add_merged(struct buf *out, const struct page_host *host, const uint64_t *numbers)
{
    bool has_any = false;
    for (size_t i = 0; host->merged != NULL && i < PAGE_AWAITED_MAX; i++) {
        uint64_t merged = host->merged(host->owner, numbers[i]);
        if (merged == 0) continue;
        if (!has_any) markup_add(out, ",\"reused\":[");
        has_any = true;
        json_open(out, NULL);
        json_add_u64(out, "number", numbers[i]);
        json_add_u64(out, "merged", merged);
        buf_add_char(out, '}');
    }
    if (has_any) buf_add_char(out, ']');
}

void result_answer_quotes(struct live_event *event, const uint64_t *numbers)
{
    if (event->live == NULL) { /* no list, so that the script keeps the quotes that it has */
        live_answer(event, slice_of("{}"));
        return;
    }
    LOCAL_BUF(response, RESPONSE_MAX);
    markup_add(&response, "{\"quotes\":[");
    for (size_t i = 0; i < PAGE_AWAITED_MAX; i++) {
        struct message message;
        if (numbers[i] == 0 || !page_message(event->live, numbers[i], &message)) continue;
        add_quote(&response, event->live, &message.event);
        message_drop(&message);
    }
    buf_add_char(&response, ']');
    add_merged(&response, page_host(event->live->host), numbers);
    buf_add_char(&response, '}');
    live_answer(event, buf_slice(&response));
}
