/* A person's notifications: /api/me/notifications, and /api/me/push for the session's device. */
#include <assert.h>

#include "api/accounts/lists.h"
#include "api/acting.h"
#include "base/json.h"
#include "push/crypto.h"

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

static void add_time(struct buf *out, const char *key, unsigned minutes, bool is_set)
{
    json_add_key(out, key);
    if (is_set)
        buf_printf(out, "\"%02u:%02u\"", minutes / 60, minutes % 60);
    else
        buf_add(out, slice_of("\"\""));
}

void reply_choices(struct request_context *ctx, const struct task *task)
{
    (void)task;
    const struct notify_choices *choices = &caller_account(ctx)->choices;
    bool is_quiet = choices->quiet_from != choices->quiet_until;
    struct buf *body = context_begin_json(ctx);
    add_time(body, "quiet_from", choices->quiet_from, is_quiet);
    add_time(body, "quiet_until", choices->quiet_until, is_quiet);
    json_add_text(body, "time_zone", slice_from(choices->zone[0] == '\0' ? "UTC" : choices->zone));
    json_add_bool(body, "show_text", !choices->hides_text);
    context_end_json(ctx, 200);
}

void reply_device(struct request_context *ctx, const struct task *task)
{
    (void)task;
    const struct credential *session = caller_session(ctx);
    const uint8_t *key = accounts_push_key(ctx->accounts);
    uint8_t public[PUSH_PUBLIC_SIZE];
    struct buf *body = context_begin_json(ctx);
    json_add_bool(body, "enabled", config_has_push(ctx->thread->config));
    if (key != NULL && push_key_public(public, key)) {
        buf_add(body, slice_of(",\"key\":\""));
        crypto_add_base64url(body, public, sizeof public);
        buf_add_char(body, '"');
    } else {
        json_add_null(body, "key");
    }
    json_add_u64(body, "session", session == NULL ? 0 : session->number);
    json_add_u64(body, "subscription", session == NULL ? 0 : session->subscription);
    context_end_json(ctx, 200);
}

void handle_choices(struct request_context *ctx, const struct http_request *request)
{
    (void)request;
    if (list_is_for_person(ctx)) reply_choices(ctx, NULL);
}

void handle_device(struct request_context *ctx, const struct http_request *request)
{
    (void)request;
    if (list_is_for_person(ctx)) reply_device(ctx, NULL);
}

/* ---- the test ---- */

static void on_tested(void *owner, const struct round_trip *trip)
{
    const struct push_test_msg *test = (const struct push_test_msg *)trip;
    struct request_context *ctx = owner;
    switch (test->result) {
    case PUSH_SENT:
        json_add_bool(context_begin_json(ctx), "done", true);
        context_end_json(ctx, 200);
        break;
    case PUSH_GONE:
        context_error(ctx, 410, "subscription_gone",
                      "Your browser's push service has forgotten this device. Turn on "
                      "notifications again.");
        break;
    case PUSH_FAILED:
        context_error(ctx, 424, "push_failed", "The test was not sent: %s.", test->problem.text);
        break;
    case PUSH_DROPPED:
        context_error(ctx, 503, "busy", "The test was not sent. Try again in a moment.");
        break;
    }
}

/* The action has found the session's subscription in this turn of the loop. */
void reply_push_test(struct request_context *ctx, const struct task *task)
{
    const struct credential *session = caller_session(ctx);
    assert(session != NULL);
    struct push_device device = {task->account, session->number, session->subscription};
    struct outcome too_fast = outcome_rejected(CHAT_TOO_FAST);
    too_fast.wait_ms = web_thread_rate_test(ctx->thread, &task->account);
    if (too_fast.wait_ms > 0)
        outcome_respond(ctx, &too_fast);
    else
        web_thread_push_test(ctx->thread, &device, on_tested, ctx);
}
