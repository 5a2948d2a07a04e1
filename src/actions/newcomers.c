#include "actions/newcomers.h"

#include "chat/accounts/account_rules.h"
#include "config/config.h"

static bool is_unset(const struct config *config)
{
    return config->accounts.newcomers[0] == '\0';
}

static bool admits_everybody(const struct config *config)
{
    bool allows_everybody = config->accounts.oidc_issuer[0] != '\0' &&
                            slice_is(slice_from(config->accounts.oidc_allow), "everybody");
    return allows_everybody || config->http.user_header[0] != '\0';
}

enum role newcomers_role(const struct config *config, const struct accounts *accounts)
{
    if (is_unset(config)) return accounts_expect_guests(accounts) ? ROLE_GUEST : ROLE_MEMBER;
    return slice_is(slice_from(config->accounts.newcomers), "member") ? ROLE_MEMBER : ROLE_GUEST;
}

bool newcomers_become_members(const struct config *config, const struct accounts *accounts)
{
    return admits_everybody(config) && newcomers_role(config, accounts) == ROLE_MEMBER;
}

/* Does the step end a guest's account or unused link? `account` is its subject. */
static bool forgets_guest(const struct task_step *step, const struct account *account)
{
    const struct credential *link = account_credential(account, step->body.number);
    switch ((int)general_kind(step->kind)) {
    case EVENT_ACCOUNT_ERASED: return account->role == ROLE_GUEST;
    case EVENT_ACCOUNT_DEACTIVATED:
    case EVENT_ROLE_SET: return account_has_guest_link(account);
    case EVENT_CREDENTIAL_ENDED: return link != NULL && credential_awaits_guest(link);
    default: return false;
    }
}

void newcomers_review(struct task *task)
{
    const struct task_tables *tables = &task->tables;
    if (task->action->access != ACTION_ADMIN) return;
    const struct account *account = accounts_find(tables->accounts, &task->account);
    bool brings = false, forgets = false;
    for (size_t i = 0; i < task->steps_count; i++) {
        const struct task_step *step = &task->steps[i];
        brings |= account_body_brings_guest(&step->body, step->kind, DATA_FORMAT_OLDEST);
        forgets |= account != NULL && forgets_guest(step, account);
    }
    task->makes_newcomers_wait = brings && is_unset(tables->config) &&
                                 newcomers_become_members(tables->config, tables->accounts);
    /* A link from before FORMAT_NEWCOMERS makes newcomers wait only while it exists. */
    bool will_be_members = is_unset(tables->config)
                               ? !brings && !accounts_had_guest(tables->accounts)
                               : newcomers_role(tables->config, tables->accounts) == ROLE_MEMBER;
    task->forgets_guest = forgets && will_be_members && admits_everybody(tables->config);
}
