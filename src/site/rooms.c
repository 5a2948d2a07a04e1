/* The pages that start a room or a direct conversation: /-/rooms?create=NAME and /-/people. The
 * list at /-/rooms is live: pages/rooms.c. */
#include <stdio.h>

#include "api/accounts/lists.h"
#include "base/mem.h"
#include "base/text.h"
#include "site/form_page.h"

enum { ROWS_MAX = 200 };

struct start_person {
    struct slice name, box; /* "@kari" */
    bool is_chosen;
};

struct start_page {
    struct form_view f;
    const char *title, *note;
    struct slice words, name, members;
    bool is_room, is_private;
    struct start_person *people;
    size_t people_count;
};

struct start_shared;
#include "start.heex.h"

static void fill_room(struct form_page *page, struct start_page *view)
{
    const struct action *create = &action_create_room;
    view->title = "Create a room";
    view->is_room = true;
    view->name = page->task == NULL ? params_get(&page->query, "create")
                                    : form_page_typed(page, create, "name");
    view->members = form_page_typed(page, create, "members");
    view->is_private = form_page_typed(page, create, "private").len > 0;
}

/* Selected people stay in the list while the reader searches for others. */
static void fill_people(struct form_page *page, struct start_page *view)
{
    struct list list = list_people(page->ctx->accounts);
    size_t found = 0;
    view->title = "New direct message";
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
            (struct start_person){.name = account_name(account),
                                  .box = arena_keep(&page->arena, slice_from(box)),
                                  .is_chosen = is_chosen};
    }
    mem_free(list.items);
    if (view->people_count == 0) view->note = "Nothing was found.";
    if (found == ROWS_MAX) view->note = "There may be more. Type a name to find it.";
}

static void show(struct form_page *page)
{
    struct start_page view = {.f = page->view, .words = slice_trim(params_get(&page->query, "q"))};
    struct render render;
    if (page->ctx->route == ROUTE_BROWSE)
        fill_room(page, &view);
    else
        fill_people(page, &view);
    form_page_render(page, &render);
    start_render(&render, &view, NULL);
    form_page_respond(page, view.title);
}

static bool open_new(struct form_page *page)
{
    buf_add_char(&page->text, '/');
    text_escape_url(&page->text, page->task->room);
    form_page_redirect(page, buf_slice(&page->text));
    return true;
}

static bool wants_list(const struct request_context *ctx, const struct http_request *request)
{
    if (ctx->route != ROUTE_BROWSE || !context_is_read(ctx)) return false;
    LOCAL_PARAMS(query);
    params_read_form(&query, request->query);
    return !params_has(&query, "create") && accounts_enabled(ctx->accounts);
}

void handle_browse(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"create", &action_create_room, NULL},
        {"direct", &action_open_direct, NULL},
        {0},
    };
    if (wants_list(ctx, request)) {
        handle_page(ctx, request);
        return;
    }
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    if (!context_is_read(ctx)) params_read_form(&page->query, request->body);
    page->on_success = open_new;
    if (slice_is(params_get(&page->query, "do"), "find"))
        show(page);
    else
        form_page_serve(page, forms);
}
