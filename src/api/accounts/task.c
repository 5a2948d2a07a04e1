#include "api/accounts/task.h"

#include <stdio.h>

#include "api/rejection.h"
#include "auth/password.h"
#include "base/clock.h"
#include "base/ip.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "node/worker/submit.h"

const char task_needs_tls[] =
    "This connection is not encrypted, so others could read your password. An administrator must "
    "set up HTTPS, or allow this with the setting accounts.plain_http.";

/* ---- the request ---- */

static const char *first_in(struct slice text, const char *const words[][2], size_t count)
{
    for (size_t i = 0; i < count && text.len > 0; i++)
        if (memmem(text.at, text.len, words[i][0], strlen(words[i][0])) != NULL) return words[i][1];
    return NULL;
}

/* Names the browser well enough for people to recognise their sessions. */
static void name_client(char out[CLIENT_MAX + 1], struct slice agent)
{
    static const char *const browsers[][2] = {{"Edg", "Edge"},       {"Firefox/", "Firefox"},
                                              {"FxiOS/", "Firefox"}, {"CriOS/", "Chrome"},
                                              {"Chrome/", "Chrome"}, {"Safari/", "Safari"}};
    static const char *const systems[][2] = {
        {"iPhone", "iPhone"}, {"iPad", "iPad"},     {"Android", "Android"}, {"Windows", "Windows"},
        {"Mac OS", "macOS"},  {"CrOS", "ChromeOS"}, {"Linux", "Linux"}};
    const char *browser = first_in(agent, browsers, sizeof browsers / sizeof *browsers);
    const char *system = first_in(agent, systems, sizeof systems / sizeof *systems);
    if (browser != NULL && system != NULL)
        snprintf(out, CLIENT_MAX + 1, "%s on %s", browser, system);
    else
        snprintf(out, CLIENT_MAX + 1, "%s", browser == NULL ? "A program" : browser);
}

bool task_takes_passwords(const struct request_context *ctx, const struct http_request *request)
{
    const struct config *config = ctx->thread->config;
    struct sockaddr_storage there, here;
    struct slice scheme = http_header_get(request, "X-Forwarded-Proto");
    if (config->accounts.plain_http) return true;
    if (config->http.behind_proxy && scheme.len > 0) return slice_starts(scheme, slice_of("https"));
    if (config->http.behind_proxy && http_header_is_there(request, "X-Forwarded-For"))
        return config_is_secure(ctx->thread->config);
    return ctx->conn != NULL && conn_ends(ctx->conn, &there, &here) &&
           (ip_is_loopback((struct sockaddr *)&there) ||
            ip_equal((struct sockaddr *)&there, (struct sockaddr *)&here));
}

struct task *task_new(struct request_context *ctx, const struct http_request *request)
{
    struct task *task = mem_new(sizeof *task);
    task->ctx = ctx;
    task->actor = ctx->caller.principal;
    task->account = task->actor.id;
    task->is_secure = task_takes_passwords(ctx, request);
    params_init(&task->params);
    buf_init(&task->target, HTTP_LINE_MAX);
    buf_init(&task->list, HTTP_BODY_MAX);
    buf_init(&task->token, TOKEN_MAX);
    buf_init(&task->known, TOKEN_MAX);
    buf_add(&task->known, http_cookie_get(request, COOKIE_KNOWN));
    name_client(task->client, http_header_get(request, "User-Agent"));
    return task;
}

void task_free(struct task *task)
{
    if (task->params.text.len > 0) crypto_forget(task->params.text.at, task->params.text.len);
    if (task->token.len > 0) crypto_forget(task->token.at, task->token.len);
    params_close(&task->params);
    buf_close(&task->target);
    buf_close(&task->list);
    arena_drop(&task->texts);
    buf_close(&task->token);
    buf_close(&task->known);
    crypto_forget(task, sizeof *task);
    mem_free(task);
}

void task_add_link(struct buf *out, const struct task *task)
{
    buf_printf(out, "%s/-/%s/", task->ctx->thread->config->http.public_url,
               task->credential.kind == CREDENTIAL_INVITATION ? "join" : "reset");
    buf_add(out, buf_slice(&task->token));
}

/* ---- planning ---- */

struct slice task_field(const struct task *task, const char *name)
{
    return params_get(&task->params, name);
}

struct slice task_target(const struct task *task, const char *name)
{
    return task->target.len > 0 ? buf_slice(&task->target) : task_field(task, name);
}

bool task_take_login(struct task *task, struct slice typed)
{
    typed = slice_trim(typed);
    if (slice_starts(typed, slice_of("@"))) typed = slice_skip(typed, 1);
    memset(task->login, 0, sizeof task->login);
    for (size_t i = 0; i < typed.len && i < LOGIN_MAX; i++) {
        char c = typed.at[i];
        task->login[i] = (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    }
    return typed.len <= LOGIN_MAX && login_is_valid(slice_make(task->login, typed.len));
}

bool task_fail(struct task *task, int status, const char *code, const char *field,
               const char *message)
{
    task->failure = (struct task_failure){.status = status, .code = code, .field = field};
    errmsg_set(&task->failure.message, "%s", message);
    return false;
}

bool task_reject(struct task *task, enum chat_rejection rejection)
{
    const char *field = NULL, *message = chat_rejection_message(rejection);
    if (rejection == CHAT_LOGIN_INVALID || rejection == CHAT_LOGIN_TAKEN) field = "login";
    if (rejection == CHAT_NAME_INVALID || rejection == CHAT_NAME_IMITATES) field = "name";
    if (rejection == CHAT_NO_LEADER)
        message = "Too few nodes of the cluster can be reached. Try again in a moment.";
    return task_fail(task, outcome_rejected(rejection).status, chat_rejection_code(rejection),
                     field, message);
}

struct task_step *task_add(struct task *task, enum event_kind kind)
{
    assert(task->steps_count < TASK_STEPS_MAX);
    struct task_step *step = &task->steps[task->steps_count++];
    step->kind = kind;
    return step;
}

struct task_step *task_add_in(struct task *task, enum event_kind kind, struct slice room,
                              struct slice body)
{
    struct task_step *step = task_add(task, kind);
    step->room = arena_keep(&task->texts, room);
    step->body.text = arena_keep(&task->texts, body);
    return step;
}

struct credential *task_add_credential(struct task *task, enum event_kind kind)
{
    struct credential *credential = &task_add(task, kind)->body.credential;
    struct slice secret = slice_make(task->secret, sizeof task->secret);
    crypto_random(task->secret, sizeof task->secret);
    crypto_sha256(credential->digest, &secret, 1);
    memcpy(credential->cluster, web_thread_directory(task->ctx->thread).cluster, CLUSTER_TAG_SIZE);
    return credential;
}

void task_add_session(struct task *task, enum sign_in_way way)
{
    struct credential *session = task_add_credential(task, EVENT_SESSION_BEGAN);
    session->way = way;
    memcpy(session->client, task->client, sizeof session->client);
}

bool task_add_password(struct task *task, const char *field)
{
    struct slice password = task_field(task, field);
    size_t count = text_code_points(password);
    if (count < PASSWORD_CODE_POINTS_MIN || count > PASSWORD_CODE_POINTS_MAX)
        return task_fail(task, 422, "invalid_password", field,
                         "A password has 8 to 256 characters. A few words make a good one.");
    if (slice_is(password, task->login))
        return task_fail(task, 422, "invalid_password", field,
                         "The password must differ from the login.");
    task->new_password = password;
    task_add(task, EVENT_PASSWORD_SET);
    return true;
}

void task_check_password(struct task *task, const struct account *account)
{
    task->must_check = true;
    if (account == NULL || !account_has_password(account) || account->is_locked) return;
    memcpy(task->old_hash, account->proof, sizeof task->old_hash);
    task->proof = account->proof_number;
}

/* ---- the commands ---- */

static void release_place(struct task *task)
{
    if (task->has_place) job_thread_release(task->ctx->api->services->passwords);
    task->has_place = false;
}

static void finish(struct task *task)
{
    bool is_guess = task->is_wrong ||
                    (task->failure.status != 0 && !task->must_check && task->failure.status < 500);
    if (!is_guess) guesses_refund(&task->ctx->api->services->guesses, &task->guess);
    release_place(task);
    context_update(task->ctx);
    task->on_done(task);
    task_free(task);
}

static void take_result(struct task *task, const struct task_step *step, uint64_t number)
{
    if (step->kind == EVENT_PASSWORD_SET || step->kind == EVENT_IDENTITY_LINKED) {
        task->proof = number;
        return;
    }
    if (!is_credential_kind(step->kind)) return;
    const struct account *account = accounts_find(task->ctx->thread->accounts, &task->account);
    const struct credential *made = account_credential(account, number);
    if (made == NULL) {
        task_reject(task, CHAT_NO_CREDENTIAL);
        return;
    }
    task->credential = *made;
    struct credential_ref ref = credential_ref_of(account, made);
    if (task->token.len == 0) credential_token_add(&task->token, &ref, task->secret);
}

static void send_next(struct task *task);

static void send_later(void *owner)
{
    send_next(owner);
}

static void on_response(void *owner, struct command_msg *msg)
{
    struct task *task = owner;
    const struct command_response *response = &msg->response;
    const struct task_step *step = &task->steps[task->steps_done];
    bool is_rejected = response->kind == RESPONSE_REJECTED;
    bool exists =
        response->rejection == CHAT_ROOM_EXISTS || response->rejection == CHAT_PUSH_KEY_EXISTS;
    /* The rate limit must not leave a task half done. */
    if (is_rejected && response->rejection == CHAT_TOO_FAST && task->steps_done > 0 &&
        !msg->thread->is_draining) {
        background_later(msg->thread->background, response->wait_ms, send_later, task);
        return;
    }
    if (response->kind == RESPONSE_ACCEPTED) {
        take_result(task, step, response->number);
        task->steps_done++;
    } else if (is_rejected && (step->is_optional || (step->may_be_done && exists))) {
        task->steps_done++;
    } else if (is_rejected) {
        task_reject(task, response->rejection);
        task->failure.wait_ms = response->wait_ms;
    } else {
        task_fail(task, 504, "unknown", NULL,
                  "It is not known whether this was done. Check, and try again if it was not.");
    }
    send_next(task);
}

static void send_next(struct task *task)
{
    if (task->failure.status != 0 || task->is_unconfirmed ||
        task->steps_done == task->steps_count) {
        finish(task);
        return;
    }
    struct task_step *step = &task->steps[task->steps_done];
    if (step->kind == EVENT_PASSWORD_SET) step->body.text = slice_from(task->new_hash);
    if (step->kind == EVENT_PASSWORD_SET || step->kind == EVENT_IDENTITY_LINKED ||
        step->kind == EVENT_SESSION_BEGAN)
        step->body.number = task->proof;
    LOCAL_BUF(text, ACCOUNT_BODY_MAX);
    account_body_add(&text, step->kind, &step->body);
    struct submission submission = {.command = {.kind = step->kind,
                                                .room = step->room,
                                                .text = step->body.text,
                                                .files = step->files},
                                    .on_response = on_response,
                                    .owner = task};
    if (is_account_kind(step->kind)) {
        submission.command.account = task->account;
        submission.command.text = buf_slice(&text);
    }
    submit(task->ctx->thread, &task->actor, NULL, &submission);
}

/* ---- passwords ---- */

static void run_passwords(void *owner)
{
    struct task *task = owner;
    task->has_run = true;
    task->is_wrong =
        task->must_check && !password_matches(task->old_hash, task_field(task, "password"));
    if (!task->is_wrong && task->new_password.len > 0)
        password_hash(task->new_hash, task->new_password);
}

static void on_passwords(void *owner)
{
    struct task *task = owner;
    struct slice address = context_ip(task->ctx);
    release_place(task);
    if (!task->has_run) {
        task_fail(task, 503, "stopping", NULL, "This node is stopping. Try again in a moment.");
    } else if (task->is_wrong) {
        /* People type passwords into the wrong field, so the login is not logged. */
        log_warn("wrong password", "address=%.*s", (int)address.len, address.at);
        if (task->action->access == ACTION_GUEST)
            task_fail(task, 401, "wrong_password", "password",
                      "The login or the password is wrong.");
        else
            task_fail(task, 403, "wrong_password", "password",
                      "That is not your current password.");
    }
    send_next(task);
}

/* ---- counting ---- */

static void count_some(void *owner, struct event_reader *reader, int status)
{
    struct task *task = owner;
    task->count_status = status == 0 ? tally_count(&task->tally, reader, clock_wall_ms()) : ERR_IO;
}

static void count(void *owner)
{
    struct task *task = owner;
    struct request_context *ctx = task->ctx;
    if (task->count_status == ERR_BUSY && ctx->conn != NULL &&
        background_search(ctx->thread->background, context_ip(ctx), count_some, count, task) == 0)
        return;
    if (task->count_status == 0)
        task->on_counted(task);
    else
        task_reject(task, task->count_status == ERR_NOT_FOUND ? CHAT_NO_ROOM : CHAT_BUSY);
    send_next(task);
}

/* ---- the start ---- */

static void on_barrier(void *owner, int status)
{
    struct task *task = owner;
    struct web_thread *thread = task->ctx->thread;
    context_update(task->ctx);
    if (status != 0 && status != ERR_BUSY) /* ERR_BUSY: it has all, but not on disk yet */
        task_reject(task, CHAT_NO_LEADER);
    else if (task->action->access != ACTION_GUEST && context_is_revoked(task->ctx))
        task_reject(task, CHAT_SIGNED_OUT);
    else
        task->action->plan(task);
    /* A count needs all events on disk. */
    task->count_status = status == 0 ? ERR_BUSY : ERR_TIMEOUT;
    if (task->failure.status == 0 && task->on_counted != NULL)
        count(task);
    else if (task->failure.status == 0 && (task->must_check || task->new_password.len > 0))
        job_thread_run(task->ctx->api->services->passwords, thread, run_passwords, on_passwords,
                       task);
    else
        send_next(task);
}

static bool check_access(struct task *task)
{
    enum action_access access = task->action->access;
    if (task->params.is_broken)
        return task_fail(task, 400, "invalid_form", NULL, "The form is not encoded correctly.");
    if (access == ACTION_ADMIN && !principal_is_admin(&task->actor))
        return task_reject(task, CHAT_FORBIDDEN);
    if (access == ACTION_PERSON && task->actor.kind != PRINCIPAL_ACCOUNT)
        return task_fail(task, 403, "forbidden", NULL, chat_rejection_message(CHAT_NEEDS_PERSON));
    return !task->action->has_password || task->is_secure ||
           task_fail(task, 403, "needs_tls", NULL, task_needs_tls);
}

static struct guesser guesser_of(struct task *task)
{
    struct guesser guesser = {.address = context_ip(task->ctx)};
    if (task->action->access == ACTION_PERSON) {
        guesser.login = slice_from(task->actor.login);
        guesser.is_known = true;
    } else if (strstr(task->action->fields, "link") == NULL &&
               task_take_login(task, task_field(task, "login"))) {
        guesser.login = slice_from(task->login);
        guesser.is_known =
            cookie_is_known(&task->ctx->thread->keys, buf_slice(&task->known), guesser.login);
    }
    return guesser;
}

static bool take_place(struct task *task)
{
    struct sign_in_services *services = task->ctx->api->services;
    struct guesser guesser = guesser_of(task);
    struct errmsg message;
    bool is_admin = task->action->access == ACTION_ADMIN;
    task->has_place = job_thread_reserve(services->passwords, guesser.is_known || is_admin);
    if (!task->has_place)
        return task_fail(task, 503, "busy", NULL,
                         "Too many people are signing in. Try again in a moment.");
    uint32_t wait_ms =
        is_admin ? 0 : guesses_count(&services->guesses, &task->guess, &guesser, clock_ms());
    if (wait_ms == 0) return true;
    errmsg_set(&message, "There were too many failed attempts. Try again in %u s.",
               (unsigned)((wait_ms + 999) / 1000));
    task_fail(task, 429, "too_fast", NULL, message.text);
    task->failure.wait_ms = wait_ms;
    return false;
}

void task_start(struct task *task)
{
    if (task->failure.status == 0 && check_access(task) &&
        (!task->action->has_password || take_place(task)))
        web_thread_barrier(task->ctx->thread, on_barrier, task);
    else
        finish(task);
}
