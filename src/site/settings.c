/* A person's own settings: /-/settings. */
#include "api/accounts/lists.h"
#include "base/clock.h"
#include "pages/people/picture.h"
#include "site/token_box.h"

struct settings_session {
    uint64_t number;
    struct slice client;
    struct html began;
    const char *button, *form_class;
    bool is_current, may_end;
};

struct settings_day {
    const char *name, *label;
    bool is_quiet;
};

struct settings_address {
    struct slice saved, typed;
    struct slice error, notice, again; /* as in struct form_view */
    struct slice sign_in_first;        /* see form_page_sign_in_first */
    bool is_shown, asks_address, asks_code, misses_warnings, is_refused;
};

struct settings_page {
    struct form_view f;
    struct settings_address address;
    struct token_box tokens;
    struct slice login, name, title, about, password, new_password;
    struct html token_when;
    struct slice quiet_from, quiet_until, time_zone;
    struct settings_day days[WEEK_DAYS];
    size_t days_count;
    struct form_choice languages[LANGUAGES_MAX];
    size_t languages_count;
    struct slice status;
    uint64_t status_s; /* until it expires, or 0 */
    struct html picture;
    struct html guessed_when; /* empty unless somebody has guessed codes lately */
    const char *token_note, *named_token_note;
    struct settings_session *sessions;
    struct html *resets;
    size_t sessions_count, resets_count;
    bool has_password, has_token, has_factor, has_picture, may_link, by_proxy;
    bool has_push, shows_text, hides_text;
    bool offers_mail, wants_mail, stops_mail;
};

struct settings_shared;
#include "settings.heex.h"

/* Newest first. */
static void fill_sessions(struct form_page *page, struct settings_page *view,
                          const struct account *account)
{
    struct directory directory = web_thread_directory(page->ctx->thread);
    view->sessions =
        arena_take(&page->arena, (account->credentials_count + 1) * sizeof *view->sessions);
    for (size_t i = account->credentials_count; i > 0; i--) {
        const struct credential *session = &account->credentials[i - 1];
        bool is_current = session->number == page->ctx->caller.credential.number;
        if (session->kind != CREDENTIAL_SESSION ||
            directory_standing(&directory, account, session) == STANDING_ENDED)
            continue;
        view->by_proxy |= is_current && session->way == WAY_PROXY;
        list_add_client(&page->text, session->client, page->language);
        struct slice client = form_page_keep(page);
        view->sessions[view->sessions_count++] = (struct settings_session){
            .number = session->number,
            .client = client,
            .began.text = form_page_when(page, session->made_ms),
            .button = is_current ? tr(page->language, "Sign out")
                                 : trc(page->language, "button: end a session", "End"),
            .form_class = is_current ? "sign-out" : NULL,
            .is_current = is_current,
            .may_end = !is_current || session->way != WAY_PROXY};
    }
}

static void add_reset(struct form_page *page, struct settings_page *view,
                      const struct sender_id *by, int64_t at_ms)
{
    if (clock_wall_ms() - at_ms >= SESSION_MS) return;
    struct slice when = form_page_when(page, at_ms);
    words_html(&page->text,
               /* Translators: %1$s is a login, and %2$s a time such as "Today, 14:05". */
               tr(page->language, "A link to reset your password was made by %1$s: %2$s. If you "
                                  "did not ask for it, tell your team."),
               WORD_TEXT(list_login(page->ctx->accounts, by, page->language)), WORD_MARKUP(when));
    view->resets[view->resets_count++].text = form_page_keep(page);
}

/* The newest reset comes from the account, because the audit log may be late. */
static void fill_resets(struct form_page *page, struct settings_page *view,
                        const struct account *account)
{
    if (account->reset_ms == 0) return;
    struct audit audit = {.list = AUDIT_RESETS};
    if (!list_read_audit(page->ctx, &audit)) audit.count = 0;
    view->resets = arena_take(&page->arena, (audit.count + 1) * sizeof *view->resets);
    add_reset(page, view, &account->reset_by, account->reset_ms);
    for (size_t i = 0; i < audit.count; i++)
        if (i > 0 || audit.entries[i].at_ms < account->reset_ms)
            add_reset(page, view, &audit.entries[i].by, audit.entries[i].at_ms);
}

static void fill_typed(const struct form_page *page, struct settings_page *view)
{
    const struct action *action = &action_change_password;
    struct slice name = form_page_typed(page, &action_rename, "name");
    if (name.len > 0) view->name = name;
    if (!form_page_blames(page, action, "password"))
        view->password = form_page_typed(page, action, "password");
    view->new_password = form_page_typed(page, action, "new_password");
}

static void fill_status(const struct form_page *page, struct settings_page *view,
                        const struct account *account)
{
    int64_t now_ms = clock_wall_ms();
    struct slice typed = form_page_typed(page, &action_set_status, "text");
    view->status = account_status(account, now_ms);
    if (view->status.len > 0 && account->status_ends_ms != 0)
        view->status_s = (uint64_t)(account->status_ends_ms - now_ms + 999) / 1000;
    if (typed.len > 0) view->status = typed;
}

static void fill_profile(const struct form_page *page, struct settings_page *view,
                         const struct account *account)
{
    const struct action *action = &action_set_profile;
    bool has_failed =
        page->task != NULL && page->task->action == action && page->task->outcome.status != 0;
    view->title = has_failed ? form_page_typed(page, action, "title") : slice_from(account->title);
    view->about = has_failed ? form_page_typed(page, action, "about") : slice_from(account->about);
}

static void fill_picture(struct form_page *page, struct settings_page *view,
                         const struct account *account)
{
    picture_add(&page->text, page->ctx->accounts, &account->id, account_name(account));
    view->picture.text = form_page_keep(page);
    view->has_picture = account->picture_number != 0;
}

/* The browser returns to this section after its forms, so their result is shown there. */
static void fill_address(struct form_page *page, struct settings_page *view,
                         const struct account *account)
{
    struct settings_address *address = &view->address;
    const struct task *task = page->task;
    bool has_mail = web_thread_has_mail(page->ctx->thread);
    address->saved = slice_from(account->address);
    address->is_shown = has_mail || address->saved.len > 0;
    address->misses_warnings = account->role == ROLE_ADMIN && address->saved.len == 0;
    address->is_refused = has_mail && account_is_undeliverable(account);
    address->asks_code = has_mail && params_has(&page->query, "code");
    address->asks_address = has_mail && !address->asks_code;
    if (task == NULL && address->asks_address && !view->has_password) {
        address->sign_in_first = form_page_sign_in_first(page, "/-/settings#email");
        address->asks_address = address->sign_in_first.len == 0;
    }
    if (task == NULL || !has_mail) return;
    if (task->action != &action_set_address && task->action != &action_drop_address) return;
    address->error = view->f.error;
    address->notice = view->f.notice;
    address->again = view->f.again;
    view->f.error = view->f.notice = view->f.again = slice_of("");
    bool has_failed = task->outcome.status != 0;
    address->asks_code = has_failed ? task_field(task, "code").len > 0 : task->awaits_mail;
    address->asks_address = !address->asks_code;
    if (has_failed || address->asks_code) address->typed = task_field(task, "email");
}

static void fill_languages(struct settings_page *view, const struct account *account)
{
    for (const struct language *one = languages; one < languages + languages_count; one++) {
        if (one->is_for_tests) continue;
        view->languages[view->languages_count++] = (struct form_choice){
            slice_from(one->tag), slice_from(one->name), strcmp(one->tag, account->language) == 0};
    }
}

static struct slice time_of_day(struct form_page *page, unsigned minutes)
{
    buf_printf(&page->text, "%02u:%02u", minutes / 60, minutes % 60);
    return form_page_keep(page);
}

static void fill_notifications(struct form_page *page, struct settings_page *view,
                               const struct account *account)
{
    static const char *const labels[] = {N_("Mon"), N_("Tue"), N_("Wed"), N_("Thu"),
                                         N_("Fri"), N_("Sat"), N_("Sun")};
    const struct notify_choices *choices = &account->choices;
    const struct task *task = page->task;
    bool has_failed =
        task != NULL && task->action == &action_set_notifications && task->outcome.status != 0;
    for (unsigned day = 0; day < WEEK_DAYS; day++) {
        bool is_ticked = has_failed ? params_flag(&task->params, day_names[day])
                                    : (account->quiet_days & 1u << day) != 0;
        view->days[view->days_count++] =
            (struct settings_day){day_names[day], tr(page->language, labels[day]), is_ticked};
    }
    view->has_push = config_has_push(page->ctx->thread->config);
    view->time_zone = slice_from(choices->zone);
    view->hides_text = choices->hides_text;
    if (choices->quiet_from != choices->quiet_until) {
        view->quiet_from = time_of_day(page, choices->quiet_from);
        view->quiet_until = time_of_day(page, choices->quiet_until);
    }
    if (has_failed) {
        view->quiet_from = task_field(task, "quiet_from");
        view->quiet_until = task_field(task, "quiet_until");
        view->time_zone = task_field(task, "time_zone");
        view->hides_text = slice_is(task_field(task, "show_text"), "false");
    }
    view->offers_mail = web_thread_has_mail(page->ctx->thread) && account->address[0] != '\0';
    view->wants_mail =
        has_failed ? params_flag(&task->params, "mail") : account->mail_choice == MAIL_WANTED;
    view->stops_mail = !view->wants_mail;
    view->shows_text = !view->hides_text;
}

static bool is_signing_out(const struct form_page *page)
{
    return page->task != NULL && page->task->action == &action_end_session &&
           (slice_is(task_field(page->task, "id"), "current") ||
            params_number(&page->task->params, "id", UINT64_MAX) ==
                page->ctx->caller.credential.number) &&
           (page->task->outcome.status == 0 || page->task->outcome.status >= 500);
}

/* The cookie goes even if the cluster is down: the next person at this computer must not get in. */
static void sign_out(struct form_page *page)
{
    struct request_context *ctx = page->ctx;
    cookie_forget(&ctx->headers, &ctx->thread->keys, &ctx->caller.cookie);
    form_page_redirect(page, page->task->outcome.status == 0 ? slice_of("/-/sign-in?done=out")
                                                             : slice_of("/-/sign-in?done=here"));
}

static void show(struct form_page *page)
{
    const struct request_context *ctx = page->ctx;
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    struct slice done = page->task == NULL ? params_get(&page->query, "done") : slice_of("");
    if (is_signing_out(page)) {
        sign_out(page);
        return;
    }
    struct settings_page view = {.f = page->view,
                                 .login = slice_from(account->login),
                                 .name = account_name(account),
                                 .has_token = account_has_token(account),
                                 .has_factor = account->has_factor,
                                 .has_password = account_has_password(account)};
    view.may_link = view.has_password && view.f.provider.len > 0;
    if (slice_is(done, "password"))
        view.f.notice = slice_from(tr(page->language, "Your password is changed."));
    if (slice_is(done, "link"))
        view.f.notice = slice_from(tr(page->language, "Your account is linked."));
    if (slice_is(done, "factor"))
        view.f.notice =
            slice_from(tr(page->language, account->has_factor ? N_("Your second factor is on.")
                                                              : N_("Your second factor is off.")));
    if (slice_is(done, "language"))
        view.f.notice = slice_from(tr(ctx->language, "Your language is saved."));
    fill_resets(page, &view, account);
    if (clock_wall_ms() - account->guessed_ms < SESSION_MS)
        view.guessed_when.text = form_page_when(page, account->guessed_ms);
    if (token != NULL) view.token_when.text = form_page_when(page, token->made_ms);
    if (!view.has_password) /* Translators: "it" is a token for scripts. */
        view.token_note = tr(page->language, "It works for 7 days after each time you sign in.");
    view.named_token_note = view.token_note;
    if (!view.has_password && account->role == ROLE_ADMIN &&
        accounts_operator(page->ctx->accounts)->rule == RULE_PROVIDER)
        view.token_note =
            tr(page->language, "It works for 7 days after each time you sign in, but has an "
                               "administrator's rights only on the first day.");
    fill_sessions(page, &view, account);
    fill_status(page, &view, account);
    fill_profile(page, &view, account);
    fill_picture(page, &view, account);
    fill_notifications(page, &view, account);
    fill_languages(&view, account);
    fill_address(page, &view, account);
    fill_typed(page, &view);
    view.tokens = token_box_fill(page, &view.f);
    form_page_render(page, &settings_template, &view);
    form_page_respond_settings(page);
}

static bool on_success(struct form_page *page)
{
    if (page->task->action == &action_check_password) {
        page->back = slice_of("/-/settings?done=link");
        oidc_begin(page, &(struct oidc_wish){.proof = page->task->proof});
        return true;
    }
    if (page->task->action == &action_set_language) { /* this request still has the old one */
        form_page_redirect(page, slice_of("/-/settings?done=language"));
        return true;
    }
    page->view.secret = buf_slice(&page->task->token);
    page->view.secret_label = slice_from(tr(page->language, "Your new token"));
    return false;
}

void handle_settings(struct request_context *ctx, const struct http_request *request)
{
    static const struct form forms[] = {
        {"rename", &action_rename, N_("Your name is saved.")},
        {"profile", &action_set_profile, N_("Your profile is saved.")},
        {"status", &action_set_status, N_("Your status is saved.")},
        {"picture", &action_set_picture, N_("Your picture is saved.")},
        {"drop-picture", &action_drop_picture, N_("Your picture is removed.")},
        {"language", &action_set_language, NULL},
        {"email", &action_set_address, NULL},
        {"email-code", &action_set_address, N_("Your address is saved.")},
        {"drop-email", &action_drop_address, N_("Your address is removed.")},
        {"password", &action_change_password, NULL},
        {"link", &action_check_password, NULL},
        {"end-session", &action_end_session, N_("That session has ended.")},
        {"token", &action_make_token, NULL},
        {"end-token", &action_end_token, N_("Your token is revoked.")},
        {"named-token", &action_make_named_token, NULL},
        {"end-named-token", &action_end_named_token, N_("Your token is revoked.")},
        {"notifications", &action_set_notifications, N_("Your notification settings are saved.")},
        {0},
    };
    struct form_page *page = form_page_new(ctx, request, show);
    if (page == NULL) return;
    page->on_success = on_success;
    page->back = slice_of("/-/settings?done=password");
    if (context_is_read(ctx)) {
        show(page);
        return;
    }
    struct task *task = form_page_read(page);
    if (task == NULL) return;
    if (slice_is(task_field(task, "do"), "named-token")) token_box_read(page, task);
    form_page_post(page, task, forms);
}
