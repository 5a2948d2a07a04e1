/* The API of accounts: /api/sessions, /api/me, /api/accounts, /api/invitations, /api/bots and
 * /api/audit. docs/openapi.yaml describes it.
 */
#include <inttypes.h>

#include "api/access.h"
#include "api/accounts/actions.h"
#include "api/accounts/lists.h"
#include "api/admin_api.h"
#include "api/rejection.h"
#include "base/json.h"
#include "base/mem.h"

enum { PEOPLE_PAGE = 1000, INVITATIONS_PAGE = 10000, HEADERS_MAX = 1024 };

/* ---- JSON ---- */

static void add_person(struct buf *out, const struct account *account)
{
    json_add_key(out, "id");
    buf_add_char(out, '"');
    buf_add_hex(out, &account->id, sizeof account->id);
    buf_add_char(out, '"');
    json_add_text(out, "login", slice_from(account->login));
    json_add_text(out, "name", account_name(account));
    json_add_text(out, "role", slice_from(role_names[account->role]));
    json_add_bool(out, "active", account->is_active);
    json_add_text(out, "signs_in_by", slice_from(way_names[list_way(account)]));
    json_add_time(out, "created_at", account->created_ms);
    if (account->picture_number != 0) {
        json_add_key(out, "picture");
        buf_printf(out, "\"/api/pictures/%" PRIu64 "/0\"", account->picture_number);
    }
    if (account->signed_in_ms != 0) json_add_time(out, "signed_in_at", account->signed_in_ms);
    if (account_is_unclaimed(account)) json_add_bool(out, "unclaimed", true);
    if (account->reset_ms != 0) json_add_time(out, "reset_at", account->reset_ms);
}

static void add_credential(struct buf *out, const struct credential *credential)
{
    json_add_u64(out, "id", credential->number);
    json_add_time(out, "created_at", credential->made_ms);
    if (credential->kind != CREDENTIAL_TOKEN) json_add_time(out, "expires_at", credential->ends_ms);
    if (credential->kind != CREDENTIAL_INVITATION) return;
    json_add_text(out, "role", slice_from(role_names[credential->role]));
    json_add_u64(out, "uses_left", credential->uses_left);
}

static struct buf begin_body(const char *start)
{
    struct buf body;
    buf_init(&body, RESPONSE_MAX);
    buf_add(&body, slice_from(start));
    return body;
}

static void respond_body(struct request_context *ctx, struct buf *body)
{
    buf_add(body, slice_of("}\n"));
    context_json(ctx, 200, buf_slice(body));
    buf_close(body);
}

/* ---- actions ---- */

void task_respond_failure(const struct task *task)
{
    const struct task_failure *failure = &task->failure;
    if (failure->status == 429 || failure->status == 503)
        context_retry_after(task->ctx, failure->status, failure->code, failure->message.text,
                            failure->wait_ms);
    else
        context_reject(task->ctx, failure->status, failure->code, failure->message.text,
                       slice_from(failure->status == 401 ? "WWW-Authenticate: Bearer\r\n" : ""));
}

static void add_secret(struct buf *body, const struct task *task)
{
    add_credential(body, &task->credential);
    if (task->credential.kind < CREDENTIAL_INVITATION) {
        json_add_text(body, "token", buf_slice(&task->token));
        return;
    }
    LOCAL_BUF(link, URL_MAX + TOKEN_MAX);
    task_add_link(&link, task);
    json_add_text(body, "url", buf_slice(&link));
}

static void respond_done(struct task *task)
{
    struct request_context *ctx = task->ctx;
    const struct account *account = accounts_find(ctx->accounts, &task->account);
    bool has_secret = task->credential.number != 0;
    if (task->failure.status != 0) {
        task_respond_failure(task);
        return;
    }
    struct buf body = begin_body("{");
    if (has_secret)
        add_secret(&body, task);
    else if (ctx->method != HTTP_METHOD_DELETE && account_is_person(account))
        add_person(&body, account);
    else
        json_add_bool(&body, "done", true);
    buf_add(&body, slice_of("}\n"));
    LOCAL_BUF(headers, HEADERS_MAX);
    buf_add(&headers, slice_of("Cache-Control: no-store\r\n"));
    if (task->action == &action_sign_in)
        cookie_add_known(&headers, &ctx->thread->keys, slice_from(task->login),
                         config_is_secure(ctx->thread->config));
    context_respond(ctx, &(struct http_response){
                             .status = has_secret || task->action == &action_add ? 201 : 200,
                             .type = slice_of("application/json"),
                             .headers = buf_slice(&headers),
                             .body = buf_slice(&body)});
    buf_close(&body);
}

static bool has_word(struct slice words, struct slice word)
{
    while (words.len > 0)
        if (slice_equal(slice_cut(&words, ' '), word)) return true;
    return false;
}

static enum json_type type_of_field(struct slice name)
{
    if (has_word(slice_of("read private archived default starred muted hidden confirm show_text "
                          "unclaimed replace"),
                 name))
        return JSON_T_BOOL;
    if (has_word(slice_of("members with"), name)) return JSON_T_ARRAY;
    return has_word(slice_of("uses expires_in"), name) ? JSON_T_NUMBER : JSON_T_STRING;
}

static bool take_list(struct task *task, const struct json *array)
{
    for (size_t i = 0; i < json_count(array); i++) {
        if (json_slice(json_at(array, i)).len == 0) return false;
        buf_add(&task->list, json_slice(json_at(array, i)));
        buf_add_char(&task->list, '\n');
    }
    return true;
}

static void check_body(struct task *task, const struct json *body)
{
    static const char *const types[] = {[JSON_T_BOOL] = "true or false",
                                        [JSON_T_NUMBER] = "a number",
                                        [JSON_T_STRING] = "a string",
                                        [JSON_T_ARRAY] = "an array of logins"};
    const char *fields = task->action->fields;
    struct errmsg message = {{0}};
    struct slice key;
    void *walk = NULL;
    bool is_known = body == NULL || json_type(body) == JSON_T_OBJECT;
    for (const struct json *value; is_known && (value = json_member(body, &walk, &key)) != NULL;) {
        is_known = has_word(slice_from(fields), key);
        bool is_right = json_type(value) == type_of_field(key) &&
                        (json_type(value) != JSON_T_ARRAY || take_list(task, value));
        if (is_known && !is_right)
            errmsg_set(&message, "The body's member '%.*s' must be %s.", (int)key.len, key.at,
                       types[type_of_field(key)]);
    }
    if (!is_known && fields[0] == '\0') errmsg_set(&message, "The body must be empty.");
    if (!is_known && fields[0] != '\0')
        errmsg_set(&message, "The body must be an object with only these members: %s.", fields);
    if (message.text[0] != '\0') task_fail(task, 400, "bad_body", NULL, message.text);
}

void task_start_json(struct request_context *ctx, const struct http_request *request,
                     const struct action *action, struct slice target,
                     void (*on_done)(struct task *task))
{
    struct json *body;
    if (access_is_closed(ctx) || !admin_body_read(ctx, request, &body)) return;
    struct task *task = task_new(ctx, request);
    task->action = action;
    task->on_done = on_done;
    buf_add(&task->target, target);
    check_body(task, body);
    params_read_json(&task->params, body);
    json_free(body);
    task_start(task);
}

/* ---- lists ---- */

bool account_may_list(struct request_context *ctx, enum action_access access)
{
    const struct principal *principal = &ctx->caller.principal;
    if (access_is_closed(ctx)) return false;
    if (!accounts_enabled(ctx->accounts))
        rejection_respond(ctx, CHAT_ACCOUNTS_OFF);
    else if (access == ACTION_ADMIN && !principal_is_admin(principal))
        rejection_respond(ctx, CHAT_FORBIDDEN);
    else if (access == ACTION_PERSON && principal->kind != PRINCIPAL_ACCOUNT)
        context_error(ctx, 403, "forbidden", "This needs a person's session or token.");
    else
        return true;
    return false;
}

/* Reads the only parameter that a list may have. If there is another, responds and returns
 * false. */
static bool take_parameter(struct request_context *ctx, const struct http_request *request,
                           const char *name, struct slice *value)
{
    *value = request->query;
    if (value->len == 0) return true;
    if (name != NULL && slice_is(slice_cut(value, '='), name) &&
        slice_find(*value, '&') == value->len)
        return true;
    context_error(ctx, 400, "bad_parameter", "This list does not have that parameter.");
    return false;
}

static void respond_sessions(struct request_context *ctx)
{
    struct directory directory = web_thread_directory(ctx->thread);
    const struct account *account = accounts_find(ctx->accounts, &ctx->caller.principal.id);
    struct buf body = begin_body("{\"sessions\":[");
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *session = &account->credentials[i];
        if (session->kind != CREDENTIAL_SESSION || !directory_accepts(&directory, account, session))
            continue;
        json_open(&body, NULL);
        add_credential(&body, session);
        json_add_text(&body, "client", slice_from(session->client));
        json_add_bool(&body, "current", session->number == ctx->caller.credential.number);
        buf_add_char(&body, '}');
    }
    buf_add_char(&body, ']');
    respond_body(ctx, &body);
}

static void respond_people(struct request_context *ctx, struct slice after)
{
    struct list list = list_people(ctx->accounts);
    struct buf body = begin_body("{\"accounts\":[");
    size_t place = list_after(&list, after);
    for (size_t end = place + PEOPLE_PAGE; place < list.count && place < end; place++) {
        json_open(&body, NULL);
        add_person(&body, list.items[place].account);
        buf_add_char(&body, '}');
    }
    list_add_next(&body, &list, place);
    mem_free(list.items);
    respond_body(ctx, &body);
}

static void respond_invitations(struct request_context *ctx)
{
    struct directory directory = web_thread_directory(ctx->thread);
    struct list list = list_invitations(&directory);
    struct buf body = begin_body("{\"invitations\":[");
    for (size_t i = 0; i < list.count && i < INVITATIONS_PAGE; i++) {
        json_open(&body, NULL);
        add_credential(&body, list.items[i].invitation);
        json_add_text(&body, "by", list_login(ctx->accounts, &list.items[i].account->id));
        buf_add_char(&body, '}');
    }
    buf_add_char(&body, ']');
    mem_free(list.items);
    respond_body(ctx, &body);
}

static void on_audit(void *owner, const struct audit *audit)
{
    struct request_context *ctx = owner;
    if (audit == NULL) {
        context_error(ctx, 503, "busy", "The history cannot be read now. Try again in a moment.");
        return;
    }
    struct buf body = begin_body("{\"entries\":["), text = begin_body("");
    for (size_t i = 0; i < audit->count; i++) {
        const struct audit_entry *entry = &audit->entries[i];
        buf_reset(&text);
        list_add_sentence(&text, ctx->accounts, entry);
        json_open(&body, NULL);
        json_add_u64(&body, "number", entry->number);
        json_add_time(&body, "at", entry->at_ms);
        json_add_text(&body, "type", event_kinds[entry->kind].type);
        json_add_text(&body, "by", list_login(ctx->accounts, &entry->by));
        json_add_text(&body, "account", list_login(ctx->accounts, &entry->account));
        json_add_text(&body, "text", buf_slice(&text));
        buf_add_char(&body, '}');
    }
    buf_add_char(&body, ']');
    if (audit->next != 0)
        json_add_u64(&body, "next", audit->next);
    else
        json_add_null(&body, "next");
    buf_close(&text);
    respond_body(ctx, &body);
}

static void respond_list(struct request_context *ctx, const struct http_request *request)
{
    enum web_route route = ctx->route;
    const char *parameter = route == ROUTE_AUDIT ? "before" : NULL;
    struct slice value;
    uint64_t before = 0;
    if (route == ROUTE_PEOPLE) parameter = "after";
    if (!account_may_list(ctx, route == ROUTE_ME || route == ROUTE_SESSIONS ? ACTION_PERSON
                                                                            : ACTION_ADMIN) ||
        !take_parameter(ctx, request, parameter, &value))
        return;
    if (route == ROUTE_ME) {
        struct buf body = begin_body("{");
        add_person(&body, accounts_find(ctx->accounts, &ctx->caller.principal.id));
        respond_body(ctx, &body);
    } else if (route == ROUTE_SESSIONS) {
        respond_sessions(ctx);
    } else if (route == ROUTE_PEOPLE) {
        respond_people(ctx, value);
    } else if (route == ROUTE_INVITATIONS) {
        respond_invitations(ctx);
    } else if (route == ROUTE_TEAM_BOTS) {
        bots_respond_list(ctx, "bots");
    } else if (value.len > 0 && !slice_to_u64(value, &before)) {
        context_error(ctx, 400, "bad_parameter", "The parameter 'before' must be a number.");
    } else {
        list_audit(ctx, before, on_audit, ctx);
    }
}

/* ---- the routes ---- */

void handle_accounts(struct request_context *ctx, const struct http_request *request,
                     const struct route_match *match)
{
    static const struct action *const actions[WEB_ROUTES] = {
        [ROUTE_SIGN_IN] = &action_sign_in,
        [ROUTE_END_SESSION] = &action_end_session,
        [ROUTE_ME] = &action_rename,
        [ROUTE_MY_PASSWORD] = &action_change_password,
        [ROUTE_MY_TOKEN] = &action_make_token,
        [ROUTE_PEOPLE] = &action_add,
        [ROUTE_ENABLE] = &action_enable,
        [ROUTE_ERASE] = &action_erase,
        [ROUTE_ROLE] = &action_set_role,
        [ROUTE_DEACTIVATE] = &action_deactivate,
        [ROUTE_ACTIVATE] = &action_activate,
        [ROUTE_RESET_LINK] = &action_make_reset_link,
        [ROUTE_INVITATIONS] = &action_invite,
        [ROUTE_INVITATION] = &action_revoke,
        [ROUTE_TEAM_BOTS] = &action_add_bot,
        [ROUTE_TEAM_BOT] = &action_remove_bot,
        [ROUTE_MY_PICTURE] = &action_set_picture,
        [ROUTE_PICTURE_REMOVAL] = &action_remove_picture};
    const struct action *action = actions[ctx->route];
    if (ctx->method == HTTP_METHOD_DELETE && ctx->route == ROUTE_MY_TOKEN)
        action = &action_end_token;
    if (ctx->method == HTTP_METHOD_DELETE && ctx->route == ROUTE_MY_PICTURE)
        action = &action_drop_picture;
    if (context_is_read(ctx))
        respond_list(ctx, request);
    else
        task_start_json(ctx, request, action, match->values[0], respond_done);
}
