/* An administrator changes a person's login. The account keeps its id, and with it all else. */
#include <inttypes.h>

#include "actions/actions.h"
#include "base/crypto.h"
#include "chat/accounts/account_rules.h"

/* A former login counts only in the repeat of a change that is complete. */
static const struct account *find_subject(struct task *task)
{
    const struct account *person = task_find_login(task, task_field(task, "account"));
    if (person != NULL) return person;
    person = accounts_find_former(task->tables.accounts, NULL, slice_from(task->login));
    return task_find_login(task, task_field(task, "login")) == person ? person : NULL;
}

/* An empty login frees the former one. Only login_changed is in the audit log. */
static void add_former(struct task *task, const char *login, uint64_t since)
{
    struct task_step *step = task_add(task, EVENT_FORMER_LOGIN_SET);
    step->body.text = arena_keep(&task->texts, slice_from(login));
    step->body.number = since;
    step->is_by_operator = true;
}

static bool take_new_login(struct task *task)
{
    if (!task_take_login(task, task_field(task, "login")))
        return task_reject(task, CHAT_LOGIN_INVALID);
    enum chat_rejection rejection = accounts_judge_name(task->tables.accounts, &task->account,
                                                        EVENT_LOGIN_SET, slice_from(task->login));
    return rejection == CHAT_ACCEPTED || task_reject(task, rejection);
}

/* All changes of the same login share one command id, so only one of them happens. A second one
 * would replace a login that it has not reserved. */
static void add_change(struct task *task, const struct account *person)
{
    uint8_t hash[SHA256_SIZE];
    LOCAL_BUF(cause, 128);
    buf_printf(&cause, "livetea login %" PRIu64 "\n", person->login_number);
    buf_append(&cause, &person->id, sizeof person->id);
    buf_append(&cause, task->tables.directory.cluster, CLUSTER_TAG_SIZE);
    crypto_sha256(hash, (const struct slice[]){buf_slice(&cause)}, 1);
    struct task_step *step = task_add(task, EVENT_LOGIN_CHANGED);
    step->body.text = slice_from(task->login);
    memcpy(&step->id, hash, sizeof step->id);
}

/* The former login comes first, so that it is never free. A repeat of the request finishes a change
 * that has broken off after that step. */
static void plan_change_login(struct task *task)
{
    const struct account *person = find_subject(task);
    if (person == NULL) {
        task_reject(task, CHAT_NO_ACCOUNT);
        return;
    }
    task->account = person->id;
    if (!take_new_login(task)) return;
    bool forgets = params_flag(&task->params, "forget");
    bool is_new = strcmp(task->login, person->login) != 0;
    if (forgets && person->former_login[0] != '\0') add_former(task, "", 0);
    if (is_new && !forgets) add_former(task, person->login, person->login_number);
    if (is_new) add_change(task, person);
}

const struct action action_change_login = {
    .access = ACTION_ADMIN,
    .fields = FIELDS({"login", .is_required = true}, {"forget", .type = FIELD_FLAG}),
    .target = "account",
    .needs_accounts = true,
    .plan = plan_change_login};
