/* The forms that start a room or a direct conversation, for browsers without JavaScript. The page
 * at /-/rooms and /-/people is live: pages/rooms.c. */
#include "base/text.h"
#include "site/form_page.h"

static void show(struct form_page *page)
{
    form_page_respond_at(
        page, slice_from(page->ctx->route == ROUTE_BROWSE ? "/-/rooms?create=" : "/-/people"));
}

static bool open_new(struct form_page *page)
{
    buf_add_char(&page->text, '/');
    text_escape_url(&page->text, page->task->room);
    form_page_redirect(page, buf_slice(&page->text));
    return true;
}

void handle_browse(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"create", &action_create_room, NULL},
        {"direct", &action_open_direct, NULL},
        {0},
    };
    if (context_is_read(ctx) && accounts_enabled(ctx->accounts)) {
        handle_page(ctx, request);
        return;
    }
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    page->on_success = open_new;
    form_page_serve(page, forms);
}
