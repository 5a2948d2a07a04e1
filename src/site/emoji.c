/* The page /-/emoji, where members add and remove custom emoji. Guests only see them. */

#include "api/accounts/lists.h"
#include "chat/accounts/items.h"
#include "site/form_page.h"

struct emoji_row {
    struct slice name;
    struct slice by; /* empty for a guest */
    bool may_remove;
};

struct emoji_page {
    struct form_view f;
    struct slice name, upload; /* of a form that was rejected */
    struct emoji_row *rows;
    size_t rows_count;
    bool may_add, needs_file;
};

struct emoji_shared;
#include "emoji.heex.h"

static struct emoji_row row_of(const struct form_page *page, const struct item *emoji)
{
    const struct principal *reader = &page->ctx->caller.principal;
    struct emoji_row row = {.name = slice_from(emoji->name)};
    if (reader->is_guest) return row;
    row.by = list_login(page->ctx->accounts, &emoji->by, page->language);
    row.may_remove = item_may_remove(emoji, &reader->id, principal_is_admin(reader));
    return row;
}

static void show(struct form_page *page)
{
    struct items emoji = items_of(page->ctx->accounts, EVENT_EMOJI_SET);
    struct emoji_page view = {.f = page->view,
                              .name = form_page_typed(page, &action_add_emoji, "name"),
                              .rows_count = emoji.count,
                              .may_add = !page->ctx->caller.principal.is_guest};
    /* A good picture need not be chosen again. */
    enum chat_rejection why = page->task == NULL ? CHAT_ACCEPTED : page->task->outcome.rejection;
    if (why != CHAT_EMOJI_INVALID && why != CHAT_UPLOAD_GONE)
        view.upload = form_page_typed(page, &action_add_emoji, "upload");
    view.needs_file = view.upload.len == 0;
    view.rows = arena_take(&page->arena, (emoji.count + 1) * sizeof *view.rows);
    for (size_t i = 0; i < emoji.count; i++)
        view.rows[i] = row_of(page, &emoji.at[i]);
    form_page_render(page, &emoji_template, &view);
    form_page_respond_settings(page);
}

void handle_emoji_page(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"add-emoji", &action_add_emoji, N_("The emoji is added.")},
        {"remove-emoji", &action_remove_emoji, N_("The emoji is removed.")},
        {0},
    };
    struct form_page *page = form_page_new(ctx, request, show);
    if (page != NULL) form_page_serve(page, forms);
}
