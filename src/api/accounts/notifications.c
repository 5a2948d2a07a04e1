/* A person's notifications: /api/me/notifications, and /api/me/push for the session's device. */
#include "api/access.h"
#include "api/accounts/actions.h"
#include "api/rejection.h"
#include "base/json.h"
#include "node/worker/web_thread.h"
#include "push/crypto.h"

enum { BODY_MAX = 1024 };

static const char push_is_off[] =
    "Push notifications are off on this server. They need an https address in http.public_url or "
    "the setting push.contact, and a list in push.hosts.";

static const struct account *caller_account(const struct request_context *ctx)
{
    return accounts_find(ctx->accounts, &ctx->caller.principal.id);
}

/* NULL if the caller has come with a token for scripts. */
static const struct credential *caller_session(const struct request_context *ctx)
{
    const struct credential *credential =
        account_credential(caller_account(ctx), ctx->caller.credential.number);
    return credential != NULL && credential->kind == CREDENTIAL_SESSION ? credential : NULL;
}

/* ---- choices ---- */

/* Reads "22:30". Leaves `minutes` alone if the field is missing. An empty one is midnight. */
static bool take_time(struct task *task, const char *field, uint16_t *minutes)
{
    struct slice rest = task_field(task, field);
    uint64_t hour = 0, minute = 0;
    if (!params_has(&task->params, field)) return true;
    bool is_time = rest.len == strlen("22:30") && slice_to_u64(slice_cut(&rest, ':'), &hour) &&
                   rest.len == 2 && slice_to_u64(rest, &minute) && hour < 24 && minute < 60;
    if (!is_time && task_field(task, field).len > 0)
        return task_fail(task, 422, "invalid_time", field, "A time is written like 22:00.");
    *minutes = (uint16_t)(60 * hour + minute);
    return true;
}

static bool take_zone(struct task *task, char name[ZONE_NAME_MAX])
{
    struct slice typed = slice_trim(task_field(task, "time_zone"));
    struct zone zone;
    if (typed.len == 0) return true;
    if (typed.len >= ZONE_NAME_MAX ||
        !(slice_is(typed, "UTC") || zones_find(task->ctx->thread->zones, typed, &zone)))
        return task_fail(task, 422, "invalid_time_zone", "time_zone",
                         "This server knows no such time zone. Use a name like Europe/Oslo.");
    snprintf(name, ZONE_NAME_MAX, "%.*s", (int)typed.len, typed.at);
    return true;
}

static void plan_choices(struct task *task)
{
    struct notify_choices choices = caller_account(task->ctx)->choices;
    bool has_from = task_field(task, "quiet_from").len > 0;
    if (has_from != (task_field(task, "quiet_until").len > 0) ||
        params_has(&task->params, "quiet_from") != params_has(&task->params, "quiet_until")) {
        task_fail(task, 422, "invalid_time", has_from ? "quiet_until" : "quiet_from",
                  "Quiet hours need a start and an end. Leave both empty to have none.");
        return;
    }
    if (!take_time(task, "quiet_from", &choices.quiet_from) ||
        !take_time(task, "quiet_until", &choices.quiet_until) || !take_zone(task, choices.zone))
        return;
    if (has_from && choices.quiet_from == choices.quiet_until) {
        task_fail(task, 422, "invalid_time", "quiet_until",
                  "Quiet hours must end at another time than they start.");
        return;
    }
    if (params_has(&task->params, "show_text"))
        choices.hides_text = !slice_is(task_field(task, "show_text"), "true");
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    notify_choices_add(&body, &choices);
    task_add(task, EVENT_NOTIFICATIONS_SET)->body.text = arena_keep(&task->texts, buf_slice(&body));
}

static void add_time(struct buf *out, const char *key, unsigned minutes, bool is_set)
{
    json_add_key(out, key);
    if (is_set)
        buf_printf(out, "\"%02u:%02u\"", minutes / 60, minutes % 60);
    else
        buf_add(out, slice_of("\"\""));
}

static void add_choices(struct buf *out, const struct notify_choices *choices)
{
    bool is_quiet = choices->quiet_from != choices->quiet_until;
    add_time(out, "quiet_from", choices->quiet_from, is_quiet);
    add_time(out, "quiet_until", choices->quiet_until, is_quiet);
    json_add_text(out, "time_zone", slice_from(choices->zone[0] == '\0' ? "UTC" : choices->zone));
    json_add_bool(out, "show_text", !choices->hides_text);
}

/* ---- the device ---- */

/* Returns the caller's session, or fails the task. */
static const struct credential *take_session(struct task *task, bool needs_push)
{
    const struct credential *session = caller_session(task->ctx);
    if (session == NULL)
        task_fail(task, 403, "needs_session", NULL,
                  "A subscription ends with its session, so this needs one instead of a token.");
    else if (needs_push && !config_has_push(task->ctx->thread->config))
        task_fail(task, 409, "push_off", NULL, push_is_off);
    return task->failure.status == 0 ? session : NULL;
}

/* The first person who wants pushes makes the node create the key, as the operator. */
static void plan_prepare(struct task *task)
{
    uint8_t key[PUSH_PRIVATE_SIZE];
    if (take_session(task, true) == NULL || accounts_push_key(task->ctx->accounts) != NULL) return;
    task->actor = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    task->account = task->actor.id;
    push_key_make(key);
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    buf_add_hex(&body, key, sizeof key);
    struct task_step *step = task_add(task, EVENT_PUSH_KEY_MADE);
    step->body.text = arena_keep(&task->texts, buf_slice(&body));
    step->may_be_done = true;
    crypto_forget(key, sizeof key);
}

/* Browsers write base64url, and some libraries add padding. */
static bool take_bytes(const struct task *task, const char *field, uint8_t *out, size_t size)
{
    struct slice text = task_field(task, field);
    LOCAL_BUF(bytes, size + 3);
    bool is_right = crypto_base64url_decode(&bytes, slice_first(text, slice_find(text, '='))) &&
                    bytes.len == size;
    if (is_right) memcpy(out, bytes.at, size);
    return is_right;
}

static bool take_subscription(struct task *task, struct subscription *to)
{
    const struct config *config = task->ctx->thread->config;
    struct push_service service;
    to->endpoint = task_field(task, "endpoint");
    to->origin = task_field(task, "origin");
    if (!push_service_find(&service, slice_from(config->push.hosts), to->endpoint))
        return task_fail(task, 422, "invalid_endpoint", "endpoint",
                         "This server does not send to your browser's push service. An "
                         "administrator can add its host to the setting push.hosts.");
    if (!take_bytes(task, "p256dh", to->key, sizeof to->key) || !push_key_is_valid(to->key) ||
        !take_bytes(task, "auth", to->auth, sizeof to->auth))
        return task_fail(task, 422, "invalid_keys", NULL,
                         "'p256dh' must be a P-256 public key, and 'auth' 16 bytes, in base64url.");
    if (to->origin.len == 0)
        to->origin = slice_from(config->http.public_url);
    else if (!push_is_origin(to->origin))
        return task_fail(task, 422, "invalid_origin", "origin",
                         "'origin' must be like https://chat.example.com.");
    return accounts_push_key(task->ctx->accounts) != NULL ||
           task_fail(task, 409, "no_push_key", NULL, "Get the key first: POST /api/me/push.");
}

static void plan_subscribe(struct task *task)
{
    const struct credential *session = take_session(task, true);
    struct subscription to;
    if (session == NULL || !take_subscription(task, &to)) return;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    subscription_add(&body, &to);
    task_add(task, EVENT_PUSH_SUBSCRIBED)->body = (struct account_body){
        .number = session->number, .text = arena_keep(&task->texts, buf_slice(&body))};
}

static void plan_unsubscribe(struct task *task)
{
    const struct credential *session = take_session(task, false);
    if (session != NULL && session->subscription != 0)
        task_add(task, EVENT_PUSH_ENDED)->body.number = session->subscription;
}

static void add_device(struct buf *out, const struct request_context *ctx)
{
    const struct credential *session = caller_session(ctx);
    const uint8_t *key = accounts_push_key(ctx->accounts);
    uint8_t public[PUSH_PUBLIC_SIZE];
    json_add_bool(out, "enabled", config_has_push(ctx->thread->config));
    if (key != NULL && push_key_public(public, key)) {
        buf_add(out, slice_of(",\"key\":\""));
        crypto_add_base64url(out, public, sizeof public);
        buf_add_char(out, '"');
    } else {
        json_add_null(out, "key");
    }
    json_add_u64(out, "session", session == NULL ? 0 : session->number);
    json_add_u64(out, "subscription", session == NULL ? 0 : session->subscription);
}

const struct action action_set_notifications = {"notifications",
                                                "quiet_from quiet_until time_zone show_text",
                                                ACTION_PERSON, false, plan_choices};
static const struct action action_prepare = {"prepare", "", ACTION_PERSON, false, plan_prepare};
static const struct action action_subscribe = {"subscribe", "endpoint p256dh auth origin",
                                               ACTION_PERSON, false, plan_subscribe};
static const struct action action_unsubscribe = {"unsubscribe", "", ACTION_PERSON, false,
                                                 plan_unsubscribe};

/* ---- the test ---- */

static void plan_test(struct task *task)
{
    const struct credential *session = take_session(task, true);
    uint32_t wait_ms = web_thread_rate_test(task->ctx->thread, &task->actor.id);
    if (session != NULL && session->subscription == 0) {
        task_fail(task, 409, "not_subscribed", NULL, "Turn on notifications on this device first.");
    } else if (session != NULL && wait_ms > 0) {
        task_reject(task, CHAT_TOO_FAST);
        task->failure.wait_ms = wait_ms;
    }
}

static const struct action action_test = {"test", "", ACTION_PERSON, false, plan_test};

static void on_tested(void *owner, const struct round_trip *trip)
{
    const struct push_test_msg *test = (const struct push_test_msg *)trip;
    struct request_context *ctx = owner;
    struct errmsg message;
    errmsg_set(&message, "The test was not sent: %s.", test->problem.text);
    switch (test->result) {
    case PUSH_SENT: context_json(ctx, 200, slice_of("{\"done\":true}\n")); break;
    case PUSH_GONE:
        context_error(ctx, 410, "subscription_gone",
                      "Your browser's push service has forgotten this device. Turn on "
                      "notifications again.");
        break;
    case PUSH_FAILED: context_error(ctx, 424, "push_failed", message.text); break;
    case PUSH_DROPPED:
        context_retry_after(ctx, 503, "busy", "The test was not sent. Try again in a moment.", 0);
        break;
    }
}

/* ---- the routes ---- */

static void respond_state(struct request_context *ctx)
{
    LOCAL_BUF(body, BODY_MAX);
    buf_add_char(&body, '{');
    if (ctx->route == ROUTE_MY_NOTIFICATIONS)
        add_choices(&body, &caller_account(ctx)->choices);
    else
        add_device(&body, ctx);
    buf_add(&body, slice_of("}\n"));
    context_json(ctx, 200, buf_slice(&body));
}

/* Another command was the first to make the key, or to end the subscription. */
static void on_overtaken(void *owner, int status)
{
    struct request_context *ctx = owner;
    context_update(ctx);
    if (accounts_push_key(ctx->accounts) != NULL)
        respond_state(ctx);
    else
        rejection_outdated(ctx, status);
}

static void on_done(struct task *task)
{
    struct request_context *ctx = task->ctx;
    const struct credential *session = caller_session(ctx);
    bool is_ended = task->action == &action_unsubscribe && task->failure.status == 404;
    bool lacks_key = task->action == &action_prepare && accounts_push_key(ctx->accounts) == NULL;
    if (task->failure.status != 0 && !is_ended) {
        task_respond_failure(task);
    } else if (is_ended || lacks_key) {
        web_thread_barrier(ctx->thread, on_overtaken, ctx);
    } else if (task->action == &action_test && session != NULL) {
        struct push_device device = {task->account, session->number, session->subscription};
        web_thread_push_test(ctx->thread, &device, on_tested, ctx);
    } else {
        respond_state(ctx);
    }
}

void handle_notifications(struct request_context *ctx, const struct http_request *request,
                          const struct route_match *match)
{
    const struct action *action = &action_prepare;
    (void)match;
    if (ctx->method == HTTP_METHOD_PUT) action = &action_subscribe;
    if (ctx->method == HTTP_METHOD_DELETE) action = &action_unsubscribe;
    if (ctx->route == ROUTE_MY_PUSH_TEST) action = &action_test;
    if (ctx->route == ROUTE_MY_NOTIFICATIONS) action = &action_set_notifications;
    if (context_is_read(ctx)) {
        if (account_may_list(ctx, ACTION_PERSON)) respond_state(ctx);
    } else if (!access_is_foreign(ctx, request)) {
        task_start_json(ctx, request, action, slice_of(""), on_done);
    }
}
