#include "node/worker/devices.h"

#include <inttypes.h>

#include "actions/actions.h"
#include "base/json.h"
#include "chat/accounts/push_language.h"
#include "node/worker/submit.h"
#include "node/worker/tasks.h"
#include "push/crypto.h"

/* NULL if the credential has ended, or is a token for scripts. */
static const struct credential *find_session(const struct web_thread *thread,
                                             const struct sender_id *id, uint64_t number)
{
    const struct account *account = accounts_find(thread->accounts, id);
    const struct credential *found = account == NULL ? NULL : account_credential(account, number);
    return found != NULL && found->kind == CREDENTIAL_SESSION ? found : NULL;
}

void devices_add_state(struct buf *out, const struct web_thread *thread,
                       const struct sender_id *account, uint64_t number)
{
    const struct credential *session = find_session(thread, account, number);
    const uint8_t *key = accounts_push_key(thread->accounts);
    uint8_t public[PUSH_PUBLIC_SIZE];
    json_add_bool(out, "enabled", config_has_push(thread->config));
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

/* After a failure, the next page load tries again. */
static void on_language_kept(const struct task *task)
{
    (void)task;
}

/* The event repeats the person's choice, so this node must know the newest one. */
static void keep_language(void *owner, int status)
{
    struct task *task = owner;
    if (status == 0)
        tasks_start(task->owner, task, &(struct task_client){.caller = NULL}, on_language_kept);
    else
        task_free(task);
}

/* The newest subscription decides. Without any, the newest session does. */
static bool decides_language(const struct account *account, const struct credential *session)
{
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *other = &account->credentials[i];
        bool is_newer = other->kind == CREDENTIAL_SESSION && other->number > session->number;
        if (other->subscription > session->subscription || (session->subscription == 0 && is_newer))
            return false;
    }
    return session->subscription != 0 || account->address[0] != '\0';
}

void devices_note_language(struct web_thread *thread, const struct principal *person,
                           uint64_t number, uint8_t language)
{
    const struct credential *session = find_session(thread, &person->id, number);
    if (session == NULL) return;
    const struct account *account = accounts_find(thread->accounts, &person->id);
    if (push_language(account, thread->config->ui.language) == language) return;
    if (!decides_language(account, session)) return;
    struct task *task = task_new(person);
    task->action = &action_keep_browser_language;
    task->language = language;
    task->owner = thread;
    web_thread_barrier(thread, keep_language, task);
}

struct outcome devices_test(struct web_thread *thread, const struct task *task, round_trip_fn done,
                            void *owner)
{
    const struct credential *session = find_session(thread, &task->account, task->session);
    if (session == NULL)
        return outcome_failed(409, "not_subscribed", N_("Your session has ended."));
    struct push_device device = {task->account, session->number, session->subscription};
    struct outcome too_fast = outcome_rejected(CHAT_TOO_FAST);
    too_fast.wait_ms = web_thread_rate_test(thread, &task->account);
    if (too_fast.wait_ms > 0) return too_fast;
    web_thread_push_test(thread, &device, done, owner);
    return (struct outcome){.status = 0};
}

struct outcome devices_test_outcome(const struct round_trip *trip, uint8_t language)
{
    const struct push_test_msg *test = (const struct push_test_msg *)trip;
    switch (test->result) {
    case PUSH_SENT: break;
    case PUSH_GONE:
        return outcome_failed(410, "subscription_gone",
                              N_("Your browser's push service has forgotten this device. Turn on "
                                 "notifications again."));
    case PUSH_FAILED:
        /* Translators: a test notification. %s is the technical cause, in English. */
        return outcome_failed(424, "push_failed", tr(language, "The test was not sent: %s."),
                              test->problem.text);
    case PUSH_DROPPED:
        return outcome_failed(503, "busy", N_("The test was not sent. Try again in a moment."));
    }
    return (struct outcome){.status = 0};
}

/* If a command fails, the next push finds the subscription gone again. */
void devices_end_subscriptions(struct web_thread *thread, const struct push_gone *gone)
{
    struct principal principal = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    for (size_t i = 0; i < gone->count && !thread->is_draining; i++) {
        char number[24];
        snprintf(number, sizeof number, "%" PRIu64, gone->all[i].subscription);
        struct command command = {
            .kind = EVENT_PUSH_ENDED, .account = gone->all[i].account, .text = slice_from(number)};
        submit(thread, &principal, NULL, &(struct submission){.command = command});
    }
}
