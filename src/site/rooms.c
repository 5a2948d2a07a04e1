/* The pages that list all rooms and all people, and start new rooms and direct conversations:
 * /-/rooms and /-/people. */
#include <stdio.h>

#include "api/accounts/lists.h"
#include "base/mem.h"
#include "base/text.h"
#include "site/form_page.h"

enum { ROWS_MAX = 200 };

struct rooms_room {
    struct slice name, path, settings, detail;
    const char *sign, *badge;
    bool may_join;
};

struct rooms_person {
    struct slice name, box; /* "@kari" */
    bool is_chosen;
};

struct rooms_page {
    struct form_view f;
    const char *title, *on_rooms, *on_people, *note;
    struct slice login, words, name, members;
    bool is_creating, is_private;
    struct rooms_room *rooms;
    struct rooms_person *people;
    size_t rooms_count, people_count;
};

struct rooms_shared;
#include "rooms.heex.h"

static struct rooms_room row_of(struct form_page *page, const struct room_card *card)
{
    const struct request_context *ctx = page->ctx;
    struct buf *text = &ctx->api->site->text;
    bool is_member = account_membership(accounts_find(ctx->accounts, &ctx->caller.principal.id),
                                        &card->id) != NULL;
    struct rooms_room row = {.name = card->name,
                             .path = card->path,
                             .sign = room_is_private(card->key) ? "sign lock" : "sign hash",
                             .may_join = !is_member && !card->state.is_archived};
    if (is_member) row.badge = room_is_private(card->key) ? "private" : "joined";
    if (card->state.is_archived) row.badge = "archived";
    buf_reset(text);
    buf_add(text, slice_of("/-/rooms"));
    buf_add(text, card->path);
    row.settings = form_page_keep(page, text);
    row.detail = card->state.description;
    if (row.detail.len > 0 || card->messages == card->state.gone_seq) return row;
    struct slice when = form_page_when(page, card->last_at_ms);
    buf_printf(text, "Last message: %.*s", (int)when.len, when.at);
    row.detail = form_page_keep(page, text);
    return row;
}

static void fill_rooms(struct form_page *page, struct rooms_page *view)
{
    const struct action *create = &action_create_room;
    struct cards cards = list_rooms(page->ctx, view->words);
    view->title = "All rooms";
    view->on_rooms = "page";
    view->rooms = arena_take(&page->arena, ROWS_MAX * sizeof *view->rooms);
    for (size_t i = 0; i < cards.count && view->rooms_count < ROWS_MAX; i++)
        if (!card_is_direct(cards.items[i]))
            view->rooms[view->rooms_count++] = row_of(page, cards.items[i]);
    mem_free(cards.items);
    view->is_creating = page->task != NULL || view->rooms_count == 0;
    view->name = page->task == NULL ? view->words : form_page_typed(page, create, "name");
    view->members = form_page_typed(page, create, "members");
    view->is_private = form_page_typed(page, create, "private").len > 0;
}

/* Selected people stay in the list while the reader searches for others. */
static void fill_people(struct form_page *page, struct rooms_page *view)
{
    struct list list = list_people(page->ctx->accounts);
    size_t found = 0;
    view->title = "New direct message";
    view->on_people = "page";
    view->people = arena_take(&page->arena, (ROWS_MAX + PARAMS_MAX) * sizeof *view->people);
    for (size_t i = 0; i < list.count; i++) {
        const struct account *account = list.items[i].account;
        char box[LOGIN_MAX + 2];
        snprintf(box, sizeof box, "@%s", account->login);
        bool is_chosen = params_has(&page->query, box);
        bool is_found = found < ROWS_MAX && !is_chosen &&
                        (list_matches(slice_from(box), view->words) ||
                         list_matches(account_name(account), view->words));
        if (!account->is_active || !(is_chosen || is_found)) continue;
        found += is_found;
        view->people[view->people_count++] =
            (struct rooms_person){.name = account_name(account),
                                  .box = arena_keep(&page->arena, slice_from(box)),
                                  .is_chosen = is_chosen};
    }
    mem_free(list.items);
}

static void show(struct form_page *page)
{
    struct rooms_page view = {.f = page->view,
                              .login = slice_from(page->ctx->caller.principal.login),
                              .words = slice_trim(params_get(&page->query, "q"))};
    struct render render;
    if (page->ctx->route == ROUTE_BROWSE)
        fill_rooms(page, &view);
    else
        fill_people(page, &view);
    size_t count = view.rooms_count + view.people_count;
    if (count == 0) view.note = "Nothing was found.";
    if (count >= ROWS_MAX) view.note = "There may be more. Type a name to find it.";
    form_page_render(page, &render);
    rooms_render(&render, &view, NULL);
    form_page_respond(page, view.title);
}

static bool open_new(struct form_page *page)
{
    struct buf *path = &page->ctx->api->site->text;
    buf_reset(path);
    buf_add_char(path, '/');
    text_escape_url(path, page->task->room);
    form_page_redirect(page, buf_slice(path));
    return true;
}

void handle_browse(struct request_context *ctx, const struct http_request *request,
                   const struct route_match *match)
{
    static const struct action *const actions[] = {&action_create_room, &action_open_direct, NULL};
    struct form_page *page = form_page_new(ctx, request, show);
    (void)match;
    if (page == NULL) return;
    if (!context_is_read(ctx)) params_read_form(&page->query, request->body);
    if (context_is_read(ctx) || slice_is(params_get(&page->query, "do"), "find")) {
        show(page);
        return;
    }
    page->on_success = open_new;
    struct task *task = form_page_read(page);
    if (task != NULL) form_page_start(task, actions);
}
