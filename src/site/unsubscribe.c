/* /-/unsubscribe/TOKEN. Scanners open links, so GET changes nothing. A mail program's POST
 * (RFC 8058) has no cookie or CSRF token, so only the token counts, and the body is ignored. */
#include "chat/accounts/account_rules.h"
#include "site/form_page.h"

struct unsubscribe_page {
    struct form_view f;
    struct slice team;
    bool asks;
};

struct unsubscribe_shared;
#include "unsubscribe.heex.h"

static void show(struct form_page *page)
{
    struct unsubscribe_page view = {
        .f = page->view,
        .team = accounts_team(page->ctx->accounts, page->ctx->thread->config->ui.title),
        .asks = page->task == NULL || page->status >= 500};
    if (page->task != NULL && page->status == 200)
        view.f.notice = slice_from(
            tr(page->language, "You are unsubscribed. You can change that in your settings."));
    form_page_render(page, &unsubscribe_template, &view);
    form_page_respond(page, tr(page->language, "Unsubscribe"));
}

void handle_unsubscribe(struct request_context *ctx, const struct http_request *request)
{
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    ctx->caller.cookie.needs_cookie = false; /* another site's POST must not replace a session */
    if (context_is_read(ctx)) {
        show(page);
        return;
    }
    struct task *task = acting_new(ctx, request);
    task_set_field(task, "token", ctx->match.values[0]);
    form_page_start(page, task, &action_stop_mail);
}
