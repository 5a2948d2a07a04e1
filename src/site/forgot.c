/* The form for somebody who has forgotten their password: /-/forgot. */
#include "actions/address.h"
#include "chat/accounts/account_rules.h"
#include "node/worker/web_thread.h"
#include "site/form_page.h"

struct forgot_page {
    struct form_view f;
    struct slice team, email;
};

struct forgot_shared;
#include "forgot.heex.h"

static void show(struct form_page *page)
{
    struct forgot_page view = {
        .f = page->view,
        .team = accounts_team(page->ctx->accounts, page->ctx->thread->config->ui.title),
        .email = form_page_typed(page, &action_forgot_password, "email")};
    if (view.f.notice.len > 0) page->status = 202;
    form_page_render(page, &forgot_template, &view);
    form_page_respond(page, tr(page->language, "Forgot your password?"));
}

void handle_forgot(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"forgot", &action_forgot_password,
         N_("If an account with a password has this address, the chat tries to send it a link, but "
            "only about three in an hour. If none arrives in ten minutes, ask again. Each link "
            "works for an hour, also after you ask again.")},
        {0},
    };
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    if (web_thread_has_mail(ctx->thread))
        form_page_serve(page, forms);
    else
        form_page_redirect(page, slice_of("/-/sign-in"));
}
