#include "site/form_page.h"

#include <inttypes.h>

#include "auth/password.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/form_ids.h"
#include "node/worker/submit.h"
#include "pages/route.h"
#include "pages/when.h"

enum { TEXT_MAX = 2 * TOKEN_MAX, RECENT_MS = 10 * 60 * 1000, FILLING_MS = 2 * 60 * 1000 };

struct slice form_page_keep(struct form_page *page)
{
    return arena_move(&page->arena, &page->text);
}

struct form_page *form_page_new(struct request_context *ctx, const struct http_request *request,
                                void (*show)(struct form_page *page))
{
    const struct config *config = ctx->thread->config;
    if (site_is_closed(ctx, request)) return NULL;
    /* A link may come from a node that has just enabled accounts. */
    if (!accounts_enabled(ctx->accounts) && ctx->route != ROUTE_JOIN) {
        LOCAL_BUF(why, HTTP_BODY_MAX);
        words_html(&why,
                   /* Translators: %s is a command. */
                   tr(ctx->language, "This chat has no accounts: everybody chooses a name. An "
                                     "administrator can change that with %s."),
                   WORD_MARKUP(slice_of("<code>livetea accounts enable</code>")));
        site_respond_no_access(ctx, 404, buf_slice(&why));
        return NULL;
    }
    struct form_page *page = mem_new(sizeof *page);
    *page = (struct form_page){.ctx = ctx,
                               .request = http_request_copy(request),
                               .text.max = HTTP_BODY_MAX,
                               .status = 200,
                               .language = ctx->language,
                               .show = show};
    params_init(&page->query);
    params_read_form(&page->query, request->query);
    page->back = site_own_path(params_get(&page->query, "back"));
    token_add_csrf(&page->text, &ctx->thread->keys, ctx->caller.cookie.session.csrf);
    page->view.csrf = form_page_keep(page);
    if (config->accounts.oidc_issuer[0] != '\0')
        page->view.provider = slice_from(config->accounts.oidc_name);
    const char *needs_tls = acting_needs_tls(ctx, request);
    if (needs_tls != NULL) page->view.needs_tls = slice_from(tr(page->language, needs_tls));
    return page;
}

static void form_page_free(struct form_page *page)
{
    struct slice body = page->request->body;
    size_t offset = (size_t)(body.at - (const char *)page->request);
    crypto_forget((char *)page->request + offset, body.len); /* it may have a password */
    mem_free(page->request);
    params_close(&page->query);
    buf_close(&page->text);
    arena_drop(&page->arena);
    mem_free(page);
}

/* ---- responses ---- */

void form_page_render(struct form_page *page, const struct template *template, const void *view)
{
    struct site *site = page->ctx->api->site;
    struct render render;
    buf_reset(&site->html);
    render_init(&render, RENDER_HTML, RENDER_ALL, &site->html);
    render.language = page->ctx->language;
    template->render(&render, view, NULL);
}

static void add_wait(const struct form_page *page)
{
    if (page->status == 429 || page->status == 503)
        buf_printf(&page->ctx->headers, "Retry-After: %u\r\n",
                   page->task == NULL ? 1 : 1 + (unsigned)page->task->outcome.wait_ms / 1000);
}

void form_page_respond(struct form_page *page, const char *title)
{
    struct buf *html = &page->ctx->api->site->html;
    struct slice content = arena_move(&page->arena, html);
    buf_add(html, slice_of("<div class=\"app on-home\"><main class=\"main\"><div class=\"page\">"));
    buf_add(html, content);
    buf_add(html, slice_of("</div></main></div>"));
    if (page->ctx->caller.cookie.needs_cookie)
        site_add_cookie(page->ctx, &page->ctx->caller.cookie);
    add_wait(page);
    site_respond_forms(page->ctx, page->status, title);
    form_page_free(page);
}

static void respond_live(struct form_page *page, struct slice path, const struct posted *posted)
{
    add_wait(page);
    site_respond_posted(page->ctx, page->request, path, page->status, posted);
    form_page_free(page);
}

void form_page_respond_settings(struct form_page *page)
{
    respond_live(page, page->request->path,
                 &(struct posted){.html = buf_slice(&page->ctx->api->site->html)});
}

void form_page_respond_at(struct form_page *page, struct slice path)
{
    respond_live(page, path,
                 &(struct posted){.error = page->view.error,
                                  .question = page->view.question,
                                  .name = task_field(page->task, "name"),
                                  .people = task_field(page->task, "people"),
                                  .is_private = params_flag(&page->task->params, "private")});
}

void form_page_redirect(struct form_page *page, struct slice to)
{
    site_redirect(page->ctx, to);
    form_page_free(page);
}

void form_page_fail(struct form_page *page, int status, const char *message)
{
    page->status = status;
    page->view.error = arena_keep(&page->arena, slice_from(tr(page->language, message)));
    page->failure = message;
    if (page->on_failure != NULL) page->on_failure(page);
    page->show(page);
}

/* ---- tasks ---- */

static void finish_entering(struct form_page *page)
{
    if (page->link_proof != 0)
        page->link_provider(page);
    else
        form_page_redirect(page, page->back);
}

static void on_replaced(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct form_page *page = owner;
    (void)command;
    if (outcome_may_pass(outcome))
        log_warn("a session that a sign-in replaced may not have ended", "error=%s", outcome->code);
    context_update(page->ctx);
    finish_entering(page);
}

/* Ends the session of the browser's old cookie, which may be lapsed or another person's. Returns
 * false if it has none. */
static bool end_replaced(struct form_page *page)
{
    struct web_thread *thread = page->ctx->thread;
    struct directory directory = web_thread_directory(thread);
    struct credential_ref ref = session_ref(&page->ctx->caller.cookie.session);
    const struct account *account;
    if (directory_find(&directory, &ref, &account) == NULL &&
        directory_find_in(&directory, &ref, STANDING_LAPSED, &account) == NULL &&
        directory_find_in(&directory, &ref, STANDING_SHORT, &account) == NULL)
        return false;
    struct principal principal = principal_of(account);
    buf_printf(&page->text, "%" PRIu64, ref.number);
    submit(thread, &principal, NULL,
           &(struct submission){.command = {.kind = EVENT_CREDENTIAL_ENDED,
                                            .account = account->id,
                                            .text = form_page_keep(page)},
                                .on_outcome = on_replaced,
                                .owner = page});
    return true;
}

static void enter(struct form_page *page)
{
    struct request_context *ctx = page->ctx;
    const struct account *account = accounts_find(ctx->accounts, &page->task->account);
    struct credential_ref ref = credential_ref_of(account, &page->task->credential);
    struct cookie cookie = ctx->caller.cookie;
    cookie_renew(&cookie, clock_wall_ms() / 1000);
    session_of_account(&cookie.session, &ref);
    site_add_cookie(ctx, &cookie);
    cookie_add_known(&ctx->headers, &ctx->thread->keys, slice_from(account->login),
                     config_is_secure(ctx->thread->config));
    if (page->task->action == &action_sign_in && task_field(page->task, "then_link").len > 0)
        page->link_proof = page->task->proof;
    page->task = NULL; /* it is freed when this function returns */
    if (!end_replaced(page)) finish_entering(page);
}

static void on_done(const struct task *task)
{
    struct form_page *page = task->owner;
    page->task = task;
    context_update(page->ctx);
    if (task->outcome.status != 0) {
        /* A 401 needs a challenge, which a form does not have. */
        form_page_fail(page, task->outcome.status == 401 ? 403 : task->outcome.status,
                       task->outcome.message.text);
    } else if (task->is_unconfirmed) {
        page->view.question = task->summary;
        page->view.action = slice_from(page->form->name);
        page->view.is_binning = task->action == &action_bin_room;
        page->view.keep = task_field(task, "keep");
        if (task->action == &action_purge)
            page->view.sender = form_page_account_id(page, &task->tally.sender_id);
        page->show(page);
    } else if (task->credential.number != 0 && task->credential.kind == CREDENTIAL_SESSION) {
        enter(page);
    } else {
        if (page->form != NULL && page->form->notice != NULL)
            page->view.notice = slice_from(tr(page->language, page->form->notice));
        if (page->on_success == NULL || !page->on_success(page)) page->show(page);
    }
}

void form_page_start(struct form_page *page, struct task *task, const struct action *action)
{
    task->action = action;
    task->owner = page;
    task->is_from_page = true;
    acting_start(page->ctx, page->request, task, on_done);
}

struct task *form_page_read(struct form_page *page)
{
    struct request_context *ctx = page->ctx;
    /* Another site's form comes without our cookie, and must not get a new one in its place. */
    if (access_is_foreign(ctx, page->request)) {
        form_page_free(page);
        return NULL;
    }
    struct task *task = acting_new(ctx, page->request);
    LOCAL_BUF(form, HTTP_BODY_MAX + TEXT_MAX);
    if (page->link.len > 0) buf_printf(&form, "link=%.*s&", (int)page->link.len, page->link.at);
    buf_add(&form, page->request->body);
    params_read_form(&task->params, buf_slice(&form));
    if (form.len > 0) crypto_forget(form.at, form.len);
    if (!task->params.is_broken && !site_has_csrf(ctx, &task->params, &ctx->caller.cookie.session))
        task_fail(
            task, 403, "forbidden", NULL,
            N_("This page was out of date, so nothing was done. Please try again. If that does "
               "not help, allow cookies for this site."));
    return task;
}

/* Does the form give access that outlasts the session? */
static bool gives_access(const struct form_page *page, const struct task *task)
{
    const struct action *action = page->form->action;
    if (action == &action_set_address) /* other people must enter their password */
        return task_field(task, "code").len == 0 &&
               !account_has_password(accounts_find(page->ctx->accounts, &task->account));
    if (action == &action_set_role || action == &action_invite)
        return slice_is(task_field(task, "role"), "admin");
    return action == &action_make_token || action == &action_make_named_token ||
           action == &action_add_bot || action == &action_make_reset_link;
}

/* A proxy has no form for signing in again. */
static bool has_older_session(const struct request_context *ctx, int64_t age_ms)
{
    const struct credential *session = account_credential(
        accounts_find(ctx->accounts, &ctx->caller.principal.id), ctx->caller.credential.number);
    return session != NULL && session->way != WAY_PROXY &&
           clock_wall_ms() - session->made_ms > age_ms;
}

static struct slice path_for_signing_in(struct form_page *page, struct slice back)
{
    buf_add(&page->text, slice_of("/-/sign-in?password&back="));
    text_escape_url(&page->text, back);
    return form_page_keep(page);
}

struct slice form_page_sign_in_first(struct form_page *page, const char *back)
{
    /* A rejected form stays, with what was typed. */
    bool has_failed = page->task != NULL && page->task->outcome.status != 0;
    if (has_failed || !has_older_session(page->ctx, RECENT_MS - FILLING_MS)) return slice_of("");
    return path_for_signing_in(page, slice_from(back));
}

/* These checks are only for pages, because scripts cannot sign in again or choose anew. */
static void check_person(struct form_page *page, struct task *task)
{
    if (password_is_common(task_field(task, "new_password")))
        task_fail(task, 422, "invalid_password", "new_password",
                  N_("This password is too easy to guess. A few words make a good one."));
    if (!gives_access(page, task) || !has_older_session(page->ctx, RECENT_MS)) return;
    task_fail(task, 403, "sign_in_again", NULL,
              N_("Nothing was done, because you signed in more than 10 minutes ago. Sign in again, "
                 "and then repeat it."));
    page->view.again = path_for_signing_in(page, page->request->target);
}

void form_page_post(struct form_page *page, struct task *task, const struct form forms[])
{
    for (const struct form *form = forms; form->name != NULL; form++)
        if (slice_is(task_field(task, "do"), form->name)) page->form = form;
    if (!task->params.is_broken && page->form == NULL)
        task_fail(task, 400, "invalid_form", NULL, N_("This page has no such form."));
    if (task->outcome.status == 0 && page->form != NULL) check_person(page, task);
    form_page_start(page, task, page->form == NULL ? forms->action : page->form->action);
}

void form_page_serve(struct form_page *page, const struct form forms[])
{
    if (context_is_read(page->ctx)) {
        page->show(page);
        return;
    }
    struct task *task = form_page_read(page);
    if (task != NULL) form_page_post(page, task, forms);
}

/* ---- for views ---- */

static bool has_failed(const struct form_page *page, const struct action *action)
{
    return page->task != NULL && page->task->action == action && page->task->outcome.status != 0;
}

struct slice form_page_typed(const struct form_page *page, const struct action *action,
                             const char *field)
{
    return has_failed(page, action) ? task_field(page->task, field) : slice_of("");
}

bool form_page_blames(const struct form_page *page, const struct action *action, const char *field)
{
    return has_failed(page, action) && slice_is(slice_from(page->task->outcome.field), field);
}

struct slice form_page_when(struct form_page *page, int64_t ms)
{
    struct locale locale = site_locale(page->ctx, page->request);
    when_add_html(&page->text, WHEN_FULL, ms, clock_wall_ms(), locale);
    return form_page_keep(page);
}

struct slice form_page_account_id(struct form_page *page, const struct sender_id *id)
{
    form_id_add_account(&page->text, id);
    return form_page_keep(page);
}

struct slice form_page_room_id(struct form_page *page, const struct room_card *card)
{
    form_id_add_room(&page->text, card);
    return form_page_keep(page);
}

struct html form_page_bin(struct form_page *page, const struct room_card *card)
{
    when_add_bin(&page->text, room_state_bin_end_ms(&card->state), clock_wall_ms(),
                 site_locale(page->ctx, page->request));
    return (struct html){form_page_keep(page)};
}

size_t form_page_retentions(struct form_page *page, struct form_choice **choices, uint32_t present)
{
    enum { DAY = 86400, COUNT = 8 };
    const uint32_t times[COUNT] = {RETENTION_DEFAULT, RETENTION_FOREVER, 365 * DAY, 90 * DAY,
                                   30 * DAY,          7 * DAY,           DAY,       present};
    size_t count = 0;
    bool has_present = false;
    *choices = arena_take(&page->arena, COUNT * sizeof **choices);
    for (size_t i = page->ctx->room == NULL ? 1 : 0; i < (has_present ? COUNT - 1 : COUNT); i++) {
        struct form_choice *choice = &(*choices)[count++];
        choice->is_chosen = times[i] == present;
        has_present |= choice->is_chosen;
        retention_add(&page->text, times[i]);
        choice->value = form_page_keep(page);
        retention_add_words(
            &page->text, retention_in(times[i], page->ctx->thread->overview->deletions.retention_s),
            page->language);
        choice->title = form_page_keep(page);
        if (i > 0) continue;
        /* Translators: a room's choice under "Keep messages". %s is "for 30 days" or "forever". */
        words_text(&page->text, tr(page->language, "as the chat: %s"), WORD_TEXT(choice->title));
        choice->title = form_page_keep(page);
    }
    return count;
}
