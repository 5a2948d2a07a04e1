#include "node/worker/task_mail.h"

#include "actions/address.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/wire.h"
#include "chat/accounts/account_rules.h"

struct counted_mail { /* it may outlive its task */
    struct guesses *guesses;
    struct sender_id key;
    mail_done *done;
    void *owner;
    const char *excuse; /* replaces words about the server, which may name hosts and logins */
};

/* Nobody else can use up an account's codes. Links count only while they work, so the owner has a
 * valid one whenever a stranger has reached the limit. */
static struct sender_id key_of(const struct task *task)
{
    const struct account *account = accounts_find(task->tables.accounts, &task->account);
    struct sender_id key;
    LOCAL_BUF(facts, (size_t)2 * EMAIL_MAX);
    buf_append(&facts, &account->id, sizeof account->id);
    buf_add(&facts, slice_from(task->address));
    if (task->mail_limit == LIMIT_LINKS) {
        wire_put_u64(&facts, account->proof_number);
        wire_put_u64(&facts, forgotten_epoch(account));
    }
    sender_id_of_session(&key, buf_slice(&facts));
    return key;
}

static void on_sent(void *owner, const struct smtp_result *result)
{
    struct counted_mail *counted = owner;
    struct smtp_result shown = *result;
    if (result->fault != SMTP_ACCEPTED && !smtp_is_undeliverable(result))
        guesses_give_back(counted->guesses, ALLOWED_MAILS, &counted->key);
    if (counted->excuse != NULL && result->fault != SMTP_ADDRESS)
        errmsg_set(&shown.problem, "%s", counted->excuse);
    if (counted->done != NULL) counted->done(counted->owner, &shown);
    mem_free(counted);
}

uint32_t task_mail_send(struct web_thread *thread, struct guesses *guesses, const struct task *task,
                        struct mail *mail, mail_done *done, void *owner)
{
    struct counted_mail counted = {guesses, key_of(task), done, owner, NULL};
    if (!accounts_is_admin(task->tables.accounts, &task->account))
        counted.excuse =
            tr(task->language, "The mail server has a problem. Tell an administrator.");
    uint32_t wait_ms = 0;
    if (task->mail_limit == LIMIT_CODES)
        wait_ms = guesses_take(guesses, ALLOWED_CODE_REQUESTS, &task->account, clock_ms());
    if (wait_ms == 0) wait_ms = guesses_take(guesses, ALLOWED_MAILS, &counted.key, clock_ms());
    if (wait_ms == 0)
        mail_send(thread, mail, on_sent, mem_copy(&counted, sizeof counted));
    else
        mail_free(mail);
    return wait_ms;
}
