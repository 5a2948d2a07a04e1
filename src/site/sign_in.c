/* The pages for people who are not signed in: /-/sign-in, /-/join/TOKEN and /-/reset/TOKEN. */
#include "actions/address.h"
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/mailed_links.h"
#include "node/worker/web_thread.h"
#include "site/form_page.h"

struct sign_in_page {
    struct form_view f;
    const char *heading, *outside_class, *password_label;
    struct html invitation;
    struct slice team, intro, warning, signed_in_as;
    struct slice action;         /* of the forms; empty: the page's own URL */
    struct slice outside_button; /* "Continue as kari"; empty: only passwords */
    struct slice visitor;        /* the name that this browser had in the open cluster */
    struct slice login, name, password, code, link;
    struct slice another_action; /* of the form for a second account; empty: there is none */
    bool links;                  /* signing in leads on to the provider */
    bool has_lapsed, outside_asks_code, has_mail, offers_new_link;
    bool signs_in, joins, resets, is_waiting, is_dead_end, has_both, keeps, outside_keeps;
    bool joins_as_admin, joins_as_guest, joins_by_password, asks_code;
    bool at_login, at_name, at_password, at_code, at_outside; /* the field that has the focus */
};

struct sign_in_shared;
#include "sign_in.heex.h"

/* ---- the proxy's header ---- */

static bool read_proxy(const struct form_page *page, struct outsider *outsider)
{
    struct session named;
    if (page->ctx->conn == NULL || login_read(&named, page->ctx->thread->config, page->ctx->conn,
                                              page->request) != LOGIN_KNOWN)
        return false;
    *outsider =
        (struct outsider){.way = WAY_PROXY, .id = named.principal.id, .person.is_allowed = true};
    memcpy(outsider->person.login, named.principal.name, named.principal.name_len);
    memcpy(outsider->person.name, named.principal.name, named.principal.name_len);
    return true;
}

/* ---- the view ---- */

static void offer_outside(struct form_page *page, struct sign_in_page *view)
{
    struct outsider named;
    bool by_proxy = view->joins && read_proxy(page, &named);
    if (by_proxy) /* Translators: a button for signing in. %s is a person's name. */
        buf_printf(&page->text, tr(page->language, "Continue as %s"), named.person.name);
    else if (view->f.provider.len > 0) /* Translators: %s is a provider, such as Google. */
        words_text(&page->text, tr(page->language, "Continue with %s"),
                   WORD_TEXT(view->f.provider));
    view->outside_button = form_page_keep(page);
    view->outside_keeps = !by_proxy && view->visitor.len > 0;
    view->has_both =
        view->outside_button.len > 0 && (view->signs_in || view->joins_by_password || view->resets);
    if (accounts_rule(page->ctx->accounts) != RULE_PROVIDER) view->outside_class = "quiet";
}

/* A password that was not the problem is sent back, so that nothing typed is lost. */
static struct slice typed_password(const struct form_page *page, const struct action *action,
                                   const char *field)
{
    return form_page_blames(page, action, field) ? slice_of("")
                                                 : form_page_typed(page, action, field);
}

/* The provider has named a newcomer whose login is taken. The offer stays until they sign in. */
static void offer_link(struct form_page *page, struct sign_in_page *view)
{
    view->heading = tr(page->language, "Is this your account?");
    view->link = task_field(page->task, "link");
    words_text(&page->text,
               /* Translators: %s is a provider of single sign-on, such as Google. */
               tr(page->language, "This login exists here already. If it is yours, enter its "
                                  "password once. From then on you sign in with %s."),
               WORD_TEXT(view->f.provider));
    view->intro = form_page_keep(page);
    buf_printf(&page->text, "/-/join/%.*s", (int)view->link.len, view->link.at);
    view->another_action = form_page_keep(page);
    if (view->link.len == 0) view->another_action = view->action;
    view->keeps = task_field(page->task, "keep").len > 0;
}

static void fill_sign_in(struct form_page *page, struct sign_in_page *view)
{
    struct slice done = params_get(&page->query, "done");
    bool is_taken =
        page->task != NULL && slice_is(slice_from(page->task->outcome.code), "login_exists");
    view->heading = tr(page->language, "Sign in");
    view->signs_in = true;
    view->links = is_taken || form_page_typed(page, &action_sign_in, "then_link").len > 0;
    view->login = form_page_typed(page, &action_sign_in, "login");
    if (page->task == NULL && page->ctx->caller.principal.kind == PRINCIPAL_ACCOUNT)
        view->login = slice_from(page->ctx->caller.principal.login);
    if (is_taken) {
        view->login = slice_from(page->task->login);
        view->f.error = slice_of("");
    }
    view->password = typed_password(page, &action_sign_in, "password");
    view->code = typed_password(page, &action_sign_in, "code");
    view->at_code = form_page_blames(page, &action_sign_in, "code");
    view->asks_code = view->at_code || view->code.len > 0;
    view->at_login = view->login.len == 0;
    view->at_password = !view->at_login && !view->at_code;
    if (view->at_code && task_field(page->task, "code").len == 0) { /* the form had no such field */
        view->f.error = slice_of("");
        page->status = 200;
    }
    if (page->ctx->route == ROUTE_OIDC || view->links) {
        site_add_sign_in_path(&page->text, page->back);
        view->action = form_page_keep(page);
    }
    if (page->task == NULL && slice_is(done, "out"))
        view->f.notice = slice_from(tr(page->language, "You are signed out."));
    if (page->task == NULL && slice_is(done, "here"))
        view->f.notice = slice_from(
            tr(page->language, "This browser is signed out. The cluster could not be reached, so "
                               "end the session in your settings when you are back."));
    const struct account *account;
    view->has_lapsed = !view->links && site_lapsed_session(page->ctx, &account) != NULL;
    if (view->links)
        offer_link(page, view);
    else
        offer_outside(page, view);
}

/* The proxy's login opens no account with a password, so the next sign-in would create a second
 * account, as a member. Everybody but a guest can still request the form with ?password. */
static bool joins_by_proxy(const struct form_page *page, enum role role)
{
    struct outsider named;
    if (!read_proxy(page, &named)) return false;
    if (role == ROLE_GUEST) return true;
    return !params_has(&page->query, "password") &&
           let_in_account(page->ctx->accounts, &named) == NULL;
}

static void fill_join(struct form_page *page, struct sign_in_page *view, enum role role,
                      const struct account *inviter)
{
    const struct request_context *ctx = page->ctx;
    view->heading = tr(page->language, "You are invited");
    words_html(&page->text, "%s%s%s", WORD_MARKUP(slice_of("<b>")), WORD_NAME(view->team),
               WORD_MARKUP(slice_of("</b>")));
    struct word team = WORD_MARKUP(form_page_keep(page));
    if (account_is_person(inviter)) {
        words_html(&page->text,
                   /* Translators: %1$s is a person, and %2$s a team. */
                   tr(page->language, "%1$s has invited you to %2$s. Create your account."),
                   WORD_NAME(account_name(inviter)), team);
    } else {
        words_html(&page->text,
                   /* Translators: %s is a team. */
                   tr(page->language, "This link lets you join %s. Create your account."), team);
    }
    view->invitation.text = form_page_keep(page);
    view->joins_as_admin = role == ROLE_ADMIN;
    view->joins_as_guest = role == ROLE_GUEST;
    view->joins = true;
    view->joins_by_password =
        !joins_by_proxy(page, role) && accounts_may_set_password(ctx->accounts, NULL);
    if (visitor_may_be_adopted(ctx->accounts, &ctx->caller.cookie.session.principal))
        view->visitor = session_name(&ctx->caller.cookie.session);
    view->keeps = page->task == NULL || task_field(page->task, "keep").len > 0;
    view->name = page->task == NULL ? view->visitor : form_page_typed(page, &action_join, "name");
    view->login = form_page_typed(page, &action_join, "login");
    view->password = form_page_typed(page, &action_join, "new_password");
    view->at_login = form_page_blames(page, &action_join, "login");
    view->at_password = form_page_blames(page, &action_join, "new_password");
    view->at_name = !view->at_login && !view->at_password;
    offer_outside(page, view);
}

/* Has the visitor signed in without an invitation before? They need no second account. */
static bool is_waiting(const struct form_page *page)
{
    const struct request_context *ctx = page->ctx;
    const struct account *account = principal_reader(ctx->accounts, &ctx->caller.principal);
    struct outsider named;
    if (account == NULL && read_proxy(page, &named))
        account = let_in_account(ctx->accounts, &named);
    return account_is_waiting(account);
}

static void fill_waiting(struct form_page *page, struct sign_in_page *view, enum role role)
{
    const char *advice = let_in_still_waiting;
    if (role == ROLE_GUEST)
        advice = N_("You signed in before you opened this invitation, so you no longer need it. "
                    "Ask the person who sent it to add you to a room.");
    view->heading = tr(page->language, "You have an account already");
    view->intro = slice_from(tr(page->language, advice));
    view->is_waiting = true;
    view->is_dead_end = view->signed_in_as.len == 0;
}

static void fill_welcome(struct form_page *page, struct sign_in_page *view,
                         const struct account *account)
{
    view->heading = tr(page->language, "Welcome");
    view->password_label = tr(page->language, "Choose a password");
    words_text(&page->text,
               /* Translators: %s is the reader's name. */
               tr(page->language, "This link is for %s. Your rooms and messages are here already."),
               WORD_TEXT(account_name(account)));
    view->intro = form_page_keep(page);
}

static void fill_reset(struct form_page *page, struct sign_in_page *view,
                       const struct account *account)
{
    view->resets = accounts_may_set_password(page->ctx->accounts, account);
    view->heading = view->resets ? tr(page->language, "Choose a new password")
                                 : tr(page->language, "Sign in again");
    view->password_label = tr(page->language, "New password");
    view->login = slice_from(account->login);
    view->password = form_page_typed(page, &action_reset, "new_password");
    view->asks_code = account->has_factor;
    view->at_code = form_page_blames(page, &action_reset, "code");
    view->at_outside = form_page_blames(page, &action_check_reset_link, "code");
    view->at_password = !view->at_code && !view->at_outside;
    if (account_is_unclaimed(account)) fill_welcome(page, view, account);
    view->outside_asks_code = account->has_factor;
}

static void fill_link(struct form_page *page, struct sign_in_page *view)
{
    struct directory directory = web_thread_directory(page->ctx->thread);
    bool is_reset = page->ctx->route == ROUTE_RESET;
    const struct account *account;
    struct credential_ref ref;
    const struct credential *link = link_find(
        &directory, page->link, is_reset ? CREDENTIAL_RESET_LINK : CREDENTIAL_INVITATION, &account);
    if (link != NULL && is_link_of_old_secret(link, page->link, &page->ctx->thread->keys))
        link = NULL;
    const struct account *forgetful =
        forgotten_find(&directory, &page->ctx->thread->keys, page->link);
    if (forgetful != NULL) {
        fill_reset(page, view, forgetful);
    } else if (link != NULL && is_reset) {
        fill_reset(page, view, account);
        offer_outside(page, view);
    } else if (link != NULL && link->role != ROLE_ADMIN && is_waiting(page)) {
        fill_waiting(page, view, link->role);
    } else if (link != NULL &&
               (link->uses_left > 0 ||
                link_begun(directory.accounts, &page->ctx->caller.cookie.visitor, link) != NULL)) {
        fill_join(page, view, link->role, account);
    } else if (credential_token_read(&ref, page->link) &&
               directory_find_in(&directory, &ref, STANDING_LAPSED, &account) != NULL) {
        view->heading = tr(page->language, "This link is paused");
        view->f.error = slice_from(
            tr(page->language, "The administrator who made this link must sign in again before it "
                               "works. Ask them to open the chat, or ask for a new link."));
        view->is_dead_end = view->signed_in_as.len == 0;
        page->status = 410;
    } else {
        view->heading = tr(page->language, "This link no longer works");
        view->offers_new_link = is_reset && view->has_mail;
        view->f.error =
            slice_from(tr(page->language, chat_rejection_message(link == NULL ? CHAT_LINK_INVALID
                                                                              : CHAT_LINK_USED)));
        view->is_dead_end = view->signed_in_as.len == 0;
        page->status = 410;
    }
}

static void sign_in_show(struct form_page *page)
{
    const struct principal *principal = &page->ctx->caller.principal;
    struct sign_in_page view = {.f = page->view,
                                .has_mail = web_thread_has_mail(page->ctx->thread)};
    view.team = accounts_team(page->ctx->accounts, page->ctx->thread->config->ui.title);
    if (principal->kind == PRINCIPAL_ACCOUNT) view.signed_in_as = principal_name(principal);
    if (page->ctx->route == ROUTE_JOIN || page->ctx->route == ROUTE_RESET)
        fill_link(page, &view);
    else
        fill_sign_in(page, &view);
    bool offers_forms = page->status != 410 && !view.is_waiting;
    if (offers_forms && !slice_equal(view.f.error, view.f.needs_tls))
        view.warning = view.f.needs_tls;
    if (offers_forms && !view.signs_in && !view.joins_by_password && !view.resets) {
        view.warning =
            view.outside_button.len > 0
                ? slice_of("")
                : slice_from(tr(page->language, chat_rejection_message(CHAT_NEEDS_PROVIDER)));
    }
    form_page_render(page, &sign_in_template, &view);
    form_page_respond(page, view.heading);
}

/* ---- requests ---- */

static bool on_link_checked(struct form_page *page)
{
    oidc_begin(page, &(struct oidc_wish){.link = page->link, .factor = page->task->factor});
    return true;
}

static void link_provider(struct form_page *page)
{
    oidc_begin(page, &(struct oidc_wish){.proof = page->link_proof});
}

static bool on_signed_out(struct form_page *page)
{
    form_page_redirect(page, slice_of("/-/sign-in?done=out"));
    return true;
}

/* A lapsed session opens no settings, and would go on getting pushes. */
static void sign_out(struct form_page *page, struct task *task, const struct account *account)
{
    struct request_context *ctx = page->ctx;
    task->actor = principal_of(account);
    task->account = account->id;
    task->session = task->actor.credential = ctx->caller.cookie.session.number;
    task_set_field(task, "id", slice_of("current"));
    page->on_success = on_signed_out;
    form_page_start(page, task, &action_end_session);
}

static void post(struct form_page *page)
{
    static const struct form forms[] = {
        {"sign-in", &action_sign_in, NULL},
        {"join", &action_join, NULL},
        {"reset", &action_reset, NULL},
        {"let-in", &action_let_in, NULL},
        {0},
    };
    struct task *task = form_page_read(page);
    if (task == NULL) return;
    const struct account *account;
    struct slice name = task->outcome.status == 0 ? task_field(task, "do") : slice_of("");
    if (slice_is(name, "sign-out") && site_lapsed_session(page->ctx, &account) != NULL) {
        sign_out(page, task, account);
    } else if (!slice_is(name, "let-in")) {
        page->link_provider = link_provider;
        form_page_post(page, task, forms);
    } else if (page->ctx->route == ROUTE_JOIN && read_proxy(page, &task->outsider)) {
        oidc_let_in(page, task);
    } else if (page->ctx->route == ROUTE_RESET) {
        page->on_success = on_link_checked;
        form_page_start(page, task, &action_check_reset_link);
    } else {
        oidc_begin(page, &(struct oidc_wish){.link = page->link,
                                             .keeps = task_field(task, "keep").len > 0,
                                             .is_new = task_field(task, "new").len > 0});
        task_free(task);
    }
}

/* Somebody whom the proxy names needs no form, unless they ask for it with ?password. */
static void get_sign_in(struct form_page *page)
{
    struct outsider named;
    bool wants_form = params_has(&page->query, "password");
    if (page->ctx->caller.principal.kind == PRINCIPAL_ACCOUNT && !wants_form) {
        form_page_redirect(page, page->back);
    } else if (site_short_account(page->ctx) != NULL && !wants_form) {
        buf_add(&page->text, slice_of("/-/security?back="));
        text_escape_url(&page->text, page->back);
        form_page_redirect(page, form_page_keep(page));
    } else if (wants_form || params_has(&page->query, "done")) {
        sign_in_show(page);
    } else if (read_proxy(page, &named)) {
        struct task *task = acting_new(page->ctx, page->request);
        task->outsider = named;
        oidc_let_in(page, task);
    } else if (!oidc_renew(page)) {
        sign_in_show(page);
    }
}

/* Newcomers begin in that of their rooms that was last written in. */
static struct slice first_room(struct form_page *page, const struct account *newcomer)
{
    const struct room_card *card, *first = NULL;
    for (size_t place = 0;
         (card = catalog_next_for(page->ctx->catalog, newcomer, &place)) != NULL;) {
        if (card->state.is_default && (first == NULL || card->last_number > first->last_number))
            first = card;
    }
    return first == NULL ? slice_of("/") : arena_keep(&page->arena, first->path);
}

void handle_sign_in(struct request_context *ctx, const struct http_request *request)
{
    struct credential_ref ref;
    const struct account *account;
    struct directory directory = web_thread_directory(ctx->thread);
    struct slice link = ctx->match.values[0];
    /* Punctuation may have been copied with it. */
    if (link.len > CREDENTIAL_TOKEN_LEN) link.len = CREDENTIAL_TOKEN_LEN;
    bool has_link = credential_token_read(&ref, link);
    bool may_lag = has_link && directory_may_lag(&directory, &ref, ctx->thread->applied);
    if (ctx->route == ROUTE_RESET && ctx->match.values[0].len >= FORGOTTEN_TOKEN_LEN) {
        struct slice mailed = slice_first(ctx->match.values[0], FORGOTTEN_TOKEN_LEN);
        bool is_mailed = forgotten_find(&directory, &ctx->thread->keys, mailed) != NULL;
        if (is_mailed) link = mailed;
        has_link |= is_mailed;
        may_lag = !is_mailed;
    }
    if (may_lag && !ctx->has_waited) {
        ctx->api->wait_for_events(ctx, request);
        return;
    }
    struct form_page *page = form_page_new(ctx, request, sign_in_show);
    if (page == NULL) return;
    if (has_link) page->link = arena_keep(&page->arena, link);
    const struct credential *invitation =
        link_find(&directory, page->link, CREDENTIAL_INVITATION, &account);
    const struct room_card *room =
        invitation == NULL ? NULL : invitation_room(ctx->catalog, account, invitation);
    if (room != NULL)
        page->back = arena_keep(&page->arena, room->path);
    else if (invitation != NULL)
        page->back = first_room(page, &(struct account){.role = invitation->role});
    else if (link_find_claim(&directory, page->link, &account) != NULL)
        page->back = first_room(page, account);
    if (ctx->method == HTTP_METHOD_POST)
        post(page);
    else if (ctx->route == ROUTE_SIGN_IN_PAGE)
        get_sign_in(page);
    else
        sign_in_show(page);
}

void handle_oidc(struct request_context *ctx, const struct http_request *request)
{
    struct form_page *page = form_page_new(ctx, request, sign_in_show);
    if (page != NULL) oidc_finish(page);
}
