/* The forms of the pages. They work without JavaScript. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/text.h"
#include "node/worker/page_markers.h"
#include "node/worker/submit.h"
#include "node/worker/viewers.h"
#include "pages/pages.h"
#include "pages/sidebar/lists.h"
#include "site/site_internal.h"

static enum chat_rejection take_name(struct request_context *ctx, struct slice name,
                                     struct cookie *cookie)
{
    LOCAL_BUF(clean, HTTP_BODY_MAX);
    if (!text_name(&clean, name)) return CHAT_NAME_INVALID;
    if (site_is_bot_name(ctx, buf_slice(&clean))) return CHAT_NAME_TAKEN;
    page_markers_keep_name(viewers_markers(ctx->thread->viewers), &cookie->session);
    cookie->session.principal.name_len = (uint8_t)clean.len;
    memcpy(cookie->session.principal.name, clean.at, clean.len);
    site_add_cookie(ctx, cookie);
    return CHAT_ACCEPTED;
}

/* Ends a form for /session. If it has brought drafts from another node, a page stores them in the
 * browser and then opens `path` (assets/connection/carry.js). `name` is one that the visitor must
 * give again, or empty. */
static void go_back(struct request_context *ctx, const struct http_request *request,
                    const struct params *params, struct slice path, struct slice name)
{
    struct buf *html = &ctx->api->site->html;
    if (!params_has(params, "drafts")) {
        site_redirect(ctx, path);
        return;
    }
    buf_reset(html);
    buf_add(html, slice_of("<main class=\"page\"><a id=\"arrival\" href=\""));
    buf_add_html(html, path);
    if (name.len > 0) buf_add(html, slice_of("\" data-name=\""));
    buf_add_html(html, name);
    buf_add(html, slice_of("\" data-drafts=\""));
    buf_add_html(html, params_get(params, "drafts"));
    buf_add(html, slice_of("\">"));
    buf_add_html(html, slice_from(tr(ctx->language, "Opening the chat…")));
    buf_add(html, slice_of("</a></main>"));
    site_respond_arrival(ctx, http_header_get(request, "Origin"));
}

/* Gives the browser a name or, with "forget", removes its cookie. */
static void post_session(struct request_context *ctx, const struct http_request *request,
                         const struct params *params, struct cookie *cookie)
{
    struct page_route address;
    struct slice back = params_get(params, "back");
    enum chat_rejection rejection = CHAT_ACCEPTED;
    if (params_get(params, "forget").len > 0)
        cookie_forget(&ctx->headers, &ctx->thread->keys, cookie);
    else
        rejection = take_name(ctx, params_get(params, "name"), cookie);
    /* Redirect only to one of our own paths. pages_find ignores a query or fragment, which could
     * inject header lines, so cut them off. */
    LOCAL_BUF(path, HTTP_BODY_MAX);
    back = slice_first(back, slice_find(back, '?'));
    back = slice_first(back, slice_find(back, '#'));
    if (pages_find(back, &address, &path) != LIVE_FOUND) back = slice_of("/");
    buf_reset(&path);
    buf_add(&path, back);
    if (rejection != CHAT_ACCEPTED) buf_printf(&path, "?e=%s", chat_rejection_code(rejection));
    go_back(ctx, request, params, buf_slice(&path), slice_of(""));
}

static void post_rooms(struct request_context *ctx, const struct params *params)
{
    struct slice typed = params_get(params, "room");
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    bool is_ambiguous;
    const struct room_card *card = catalog_find_typed(ctx->catalog, account, typed, &is_ambiguous);
    struct room_access *room =
        web_thread_room(ctx->thread, &ctx->caller.principal, card == NULL ? typed : card->key);
    LOCAL_BUF(path, HTTP_BODY_MAX);
    if (is_ambiguous || (card == NULL && account_is_guest(account))) {
        buf_add(&path, slice_of("/-/rooms?q="));
        text_escape_url(&path, typed);
    } else if (room != NULL) {
        side_add_path(&path, catalog_link_name(ctx->catalog, room_access_name(room)));
    } else if (room_name_is_reserved(typed)) {
        buf_add(&path, slice_of("/?e=reserved_room"));
    } else {
        buf_add(&path, slice_of("/?e=invalid_room"));
    }
    room_access_unref(room);
    site_redirect(ctx, buf_slice(&path));
}

static void on_posted(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct request_context *ctx = owner;
    LOCAL_BUF(path, HTTP_BODY_MAX);
    const struct room_card *card = context_card(ctx, command->room);
    if (card != NULL)
        buf_add(&path, card->path);
    else
        side_add_path(&path, command->room);
    if (command->thread != 0) buf_printf(&path, "/thread/%" PRIu64, command->thread);
    if (outcome->status != 0) buf_printf(&path, "?e=%s", outcome->code);
    site_redirect(ctx, buf_slice(&path));
}

/* Converts line ends from CR LF, which browsers use in forms, to LF. */
static struct slice lines_of(struct buf *out, struct slice text)
{
    buf_reset(out);
    while (text.len > 0) {
        size_t place = slice_search(text, slice_of("\r\n"));
        buf_add(out, slice_first(text, place));
        text = slice_skip(text, place + 1);
    }
    return buf_slice(out);
}

static void post_message(struct request_context *ctx, const struct http_request *request,
                         const struct params *params)
{
    struct page_route address = {0};
    struct slice nonce = params_get(params, "nonce");
    struct submission submission = {
        .has_id = nonce.len > 0, .source = SOURCE_FORM, .on_outcome = on_posted, .owner = ctx};
    LOCAL_BUF(text, HTTP_BODY_MAX);
    if (pages_find(request->path, &address, &text) != LIVE_FOUND || address.room_len == 0) {
        site_not_found(ctx, request->path);
        return;
    }
    if (submission.has_id && !command_id_from(&submission.command.id, nonce)) {
        context_error(ctx, 400, "invalid_nonce", "The form's nonce is too long.");
        return;
    }
    if (is_other_cluster(ctx->thread->overview->cluster, params_get(params, "cluster"))) {
        site_reject_login(
            ctx, 409,
            N_("Your reply was not sent: the chat was restored or merged since you "
               "opened the thread. Go back, copy your text, and open the thread again."));
        return;
    }
    submission.command.thread = params_number(params, "thread", 0);
    submission.command.is_broadcast = params_get(params, "in_room").len > 0;
    submission.command.room = route_room(&address);
    submission.command.text = lines_of(&text, params_get(params, "message"));
    submit(ctx->thread, &ctx->caller.principal, ctx->conn, &submission);
}

static bool is_own_origin(const struct request_context *ctx, const struct http_request *request)
{
    return http_header_get(request, "Origin").len == 0 || access_allows_moved(ctx->api, request);
}

bool site_has_csrf(const struct request_context *ctx, const struct params *params,
                   const struct session *session)
{
    uint8_t csrf[16];
    return token_read_csrf(csrf, &ctx->thread->keys, params_get(params, "_csrf_token")) &&
           crypto_equal(csrf, session->csrf, sizeof csrf);
}

/* Uses the tokens of a visitor's page that moved here from a node with another host name, so that
 * its cookie is missing. This requires an Origin header, which is checked later: no other site can
 * give the reader a session. An account gets its cookie only by signing in. */
static void read_session(const struct request_context *ctx, const struct http_request *request,
                         const struct params *params, struct cookie *cookie)
{
    struct session session;
    const struct token_keys *keys = &ctx->thread->keys;
    int64_t now_s = clock_wall_ms() / 1000;
    if (http_header_get(request, "Origin").len == 0 || accounts_enabled(ctx->accounts)) return;
    bool is_valid = token_read_resume(&session, keys, params_get(params, "resume"), now_s) ||
                    (token_read_session(&session, keys, params_get(params, "session"), now_s) &&
                     now_s - session.issued_s <= PAGE_TOKEN_S);
    if (is_valid && session.principal.kind == PRINCIPAL_VISITOR &&
        cookie->session.principal.kind == PRINCIPAL_VISITOR)
        cookie->session = session;
}

/* A browser gets a page with a link, because the installed app has no buttons to leave it. */
static void reject_stale_form(struct request_context *ctx, const struct http_request *request)
{
    if (http_header_has(request, "accept", "text/html")) {
        site_reject_login(
            ctx, 403,
            N_("This form does not belong to a current page of this site. Open the chat, "
               "and try again."));
        return;
    }
    context_error(ctx, 403, "forbidden",
                  "This form does not belong to a current page of this site. Reload the page.");
}

void handle_form(struct request_context *ctx, const struct http_request *request)
{
    struct cookie cookie = ctx->caller.cookie;
    struct slice type = http_header_get(request, "Content-Type");
    struct slice media = slice_trim(slice_cut(&type, ';'));
    if (!slice_is(media, "application/x-www-form-urlencoded")) {
        context_error(ctx, 415, "unsupported_type",
                      "Forms must be sent as application/x-www-form-urlencoded.");
        return;
    }
    LOCAL_PARAMS(params);
    params_read_form(&params, request->body);
    bool is_open = site_is_open(ctx);
    if (is_open && ctx->route == ROUTE_SESSION) read_session(ctx, request, &params, &cookie);

    /* Drafts include messages that the next page sends, so they must come from a page of ours. That
     * page deletes its own copy, so they are taken even if the rest of the form is not. */
    bool has_drafts = ctx->route == ROUTE_SESSION && params_has(&params, "drafts");
    bool is_ours =
        is_own_origin(ctx, request) && (!has_drafts || http_header_get(request, "Origin").len > 0);
    bool is_valid = is_ours && is_open && site_has_csrf(ctx, &params, &cookie.session);
    /* With accounts, this form only leads to a page, which checks the cookie. */
    bool only_leads = ctx->route == ROUTE_SESSION && accounts_enabled(ctx->accounts);

    if (params.is_broken) {
        context_error(ctx, 400, "invalid_form", "The form is not encoded correctly.");
    } else if (is_ours && (only_leads || (has_drafts && !is_valid))) {
        go_back(ctx, request, &params, site_own_path(params_get(&params, "back")),
                params_get(&params, "name"));
    } else if (!is_valid) {
        if (!site_is_closed(ctx, request)) reject_stale_form(ctx, request);
    } else if (ctx->route == ROUTE_SESSION && cookie.session.principal.kind == PRINCIPAL_PERSON) {
        site_reject_login(
            ctx, 403,
            N_("Your name comes from your login, so it cannot be changed here. To sign out, "
               "sign out of your login."));
    } else if (ctx->route == ROUTE_SESSION) {
        post_session(ctx, request, &params, &cookie);
    } else if (ctx->route == ROUTE_OPEN_ROOM) {
        post_rooms(ctx, &params);
    } else {
        post_message(ctx, request, &params);
    }
}
