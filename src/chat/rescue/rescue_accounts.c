/* The planner's part for events about accounts. */
#include "chat/accounts/account_rules.h"
#include "chat/accounts/items.h"
#include "chat/body.h"
#include "chat/rescue/rescue_plan.h"
#include "chat/schedules/schedules.h"

static bool has_changed(const struct plan *plan, enum event_kind target)
{
    return targets_last(plan->since,
                        (struct target){.kind = target, .who = plan->event->account}) != 0;
}

static enum verdict send_body(struct plan *plan, enum event_kind kind,
                              const struct account_body *body)
{
    account_body_add(plan->text, kind, body);
    plan->command->kind = kind;
    plan->command->text = buf_slice(plan->text);
    return VERDICT_SEND;
}

/* ---- revoking ---- */

/* A restored cluster accepts no session and no reset link of the old one. */
static bool is_old_and_alive(const struct plan *plan, const struct credential *credential)
{
    bool is_void =
        credential->kind == CREDENTIAL_SESSION || credential->kind == CREDENTIAL_RESET_LINK;
    return credential->number <= plan->fork && !(is_void && plan->scope == RESCUE_FOR_RESTORE);
}

/* Returns the number of a credential from before the fork that the lost event has ended, or 0. */
static uint64_t find_revoked(const struct plan *plan, const struct account *account)
{
    struct account_erasures erasures = {.count = 0};
    struct shared *after = account_apply(account, &account->id, plan->event, &erasures);
    uint64_t found = 0;
    for (size_t i = 0; i < account->credentials_count && found == 0; i++) {
        const struct credential *credential = &account->credentials[i];
        if (is_old_and_alive(plan, credential) &&
            account_credential(account_of(after), credential->number) == NULL)
            found = credential->number;
    }
    shared_unref(after);
    return found;
}

static enum verdict send_revocation(struct plan *plan, uint64_t credential)
{
    (void)send_body(plan, EVENT_CREDENTIAL_ENDED, &(struct account_body){.number = credential});
    if (plan->event->kind != EVENT_CREDENTIAL_ENDED) plan_derive_id(plan);
    return VERDICT_SEND;
}

/* ---- narrowing ---- */

static int rank_of(enum role role)
{
    return role == ROLE_GUEST ? 0 : role == ROLE_MEMBER ? 1 : 2;
}

/* `gain` is the access that the lost event gives, compared with the chat's. */
static enum verdict plan_by_gain(const struct plan *plan, int gain)
{
    if (gain == 0 || !lost_part_ends_with(plan->part, plan->lost)) return VERDICT_DONE;
    return gain < 0 ? VERDICT_SEND : VERDICT_LIST;
}

/* A reset link that nobody has: the password stops working. */
static enum verdict send_lock(struct plan *plan, const struct account *account)
{
    if (account_is_unfinished(account)) return VERDICT_DONE;
    return send_body(plan, EVENT_RESET_LINK_MADE, &(struct account_body){.number = 0});
}

/* For a password, an identity, a second factor or an address. The lost one may be a thief's if the
 * chat has a newer password or reset link. */
static enum verdict plan_secret(struct plan *plan, const struct account *account,
                                struct account_body *body)
{
    const struct event *event = plan->event;
    bool is_proof = event->kind == EVENT_PASSWORD_SET || event->kind == EVENT_IDENTITY_LINKED;
    if (event->is_erased && (!is_proof || !lost_part_ends_with(plan->part, plan->lost)))
        return VERDICT_DONE;
    if (has_changed(plan, EVENT_PASSWORD_SET) || has_changed(plan, event->kind))
        return VERDICT_CHANGED;
    if (account->proof_number == 0) return VERDICT_LIST; /* the first one gives access */
    /* A backup has erased bodies whose successors are beyond its end. */
    if (event->is_erased) return send_lock(plan, account);
    if (event->kind == EVENT_PASSWORD_SET &&
        !accounts_may_set_password(plan->chat->accounts, account))
        return VERDICT_LIST;
    body->number = account->proof_number;
    return send_body(plan, event->kind, body);
}

static enum verdict plan_deactivation(const struct plan *plan, const struct account *account)
{
    const struct credential *token = account_first(account, CREDENTIAL_TOKEN);
    bool is_new_bot = account_is_bot(account) && token != NULL && token->number > plan->fork;
    return plan_by_gain(plan, account->is_active && !is_new_bot ? -1 : 0);
}

/* Plans the event's own command, apart from the credentials that it ends. */
static enum verdict plan_narrowing(struct plan *plan, const struct account *account)
{
    const struct event *event = plan->event;
    struct account_body body;
    (void)account_body_read(&body, event->kind, event->body);
    switch ((int)general_kind(event->kind)) {
    case EVENT_ACCOUNT_DEACTIVATED: return plan_deactivation(plan, account);
    case EVENT_ROLE_SET: return plan_by_gain(plan, rank_of(body.role) - rank_of(account->role));
    case EVENT_SIGN_IN_RULE_SET: return plan_by_gain(plan, (int)account->rule - (int)body.rule);
    case EVENT_PASSWORD_SET:
    case EVENT_IDENTITY_LINKED:
    case EVENT_FACTOR_SET:
    case EVENT_EMAIL_SET: return plan_secret(plan, account, &body);
    case EVENT_RESET_LINK_MADE: return send_lock(plan, account);
    case EVENT_PUSH_ENDED:
        return body.number <= plan->fork && account_subscriber(account, body.number) != NULL
                   ? VERDICT_SEND
                   : VERDICT_DONE;
    case EVENT_TOKEN_SET:
    case EVENT_TOKENS_ENDED:
    case EVENT_CREDENTIAL_ENDED:
    case EVENT_PROVIDER_REFUSED: return VERDICT_DONE;
    default: return VERDICT_SEND;
    }
}

static enum verdict plan_first(struct plan *plan, const struct account *account)
{
    const struct event *event = plan->event;
    uint64_t known = plan_find(plan, &event->id);
    enum verdict verdict = known != 0 ? VERDICT_DONE : plan_narrowing(plan, account);
    if (verdict == VERDICT_SEND) return verdict;
    uint64_t revoked = known != 0 ? 0 : find_revoked(plan, account);
    if (revoked != 0) return send_revocation(plan, revoked);
    /* Somebody may be waiting for the new token or link to work. */
    bool is_wanted = is_credential_kind(event->kind) && lost_part_ends_with(plan->part, plan->lost);
    return is_wanted && (known == 0 || event->kind == EVENT_RESET_LINK_MADE) ? VERDICT_LIST
                                                                             : verdict;
}

/* ---- scheduled messages ---- */

/* The lost event had a turn as its id, which the chat may have used for something else. */
static enum verdict send_in_any_turn(struct plan *plan)
{
    if (plan_find(plan, &plan->command->id) == 0) return VERDICT_SEND;
    plan_derive_id(plan);
    return plan_find(plan, &plan->command->id) == 0 ? VERDICT_SEND : VERDICT_DONE;
}

/* Has the chat ended the schedule by sending it? That is not a change by its owner. */
static bool was_sent_since(struct plan *plan)
{
    struct event later;
    return plan_get(plan, targets_last(plan->since, target_of(plan->event, 0)), &later) &&
           later.kind == EVENT_SCHEDULE_DONE;
}

/* An edit comes back even if the chat has sent the old text in its turn. A reply whose thread is
 * gone is scheduled for the room. */
static enum verdict plan_schedule_set(struct plan *plan, const struct scheduled *present,
                                      struct account_body *body)
{
    struct event known, thread;
    bool is_as_at_fork = present != NULL && present->number <= plan->fork;
    bool is_known = plan_get(plan, plan_find(plan, &plan->event->id), &known);
    if (!is_as_at_fork && is_known && !is_message(&known)) return VERDICT_DONE;
    if (body->schedule.thread != 0)
        body->schedule.thread =
            plan_translate(plan, body->schedule.thread, &thread) ? thread.number : 0;
    (void)send_body(plan, EVENT_SCHEDULE_SET, body);
    if (send_in_any_turn(plan) == VERDICT_DONE) return VERDICT_DONE;
    return was_sent_since(plan) ? VERDICT_SEND : plan_unless_changed(plan);
}

/* A cancellation holds even if the owner has edited the schedule since. The end of one that the
 * lost history has sent does not. */
static enum verdict plan_schedule(struct plan *plan, const struct account *owner)
{
    const struct event *event = plan->event;
    struct account_body body;
    if (!account_body_read(&body, event->kind, event->body)) return VERDICT_DONE;
    const struct scheduled *present = account_schedule(owner, body.schedule.id);
    if (event->kind == EVENT_SCHEDULE_SET) return plan_schedule_set(plan, present, &body);
    if (present == NULL || (event->kind == EVENT_SCHEDULE_DONE && present->number > plan->fork))
        return VERDICT_DONE;
    (void)send_body(plan, EVENT_SCHEDULE_ENDED, &body);
    return send_in_any_turn(plan);
}

/* ---- all kinds ---- */

static bool lacks_item(const struct plan *plan)
{
    struct items items = items_of(plan->chat->accounts, plan->event->kind);
    return items_find(items, plan->event->body) == NULL;
}

enum verdict plan_for_account(struct plan *plan)
{
    const struct event *event = plan->event;
    const struct account *account = accounts_find(plan->chat->accounts, &event->account);
    enum rescue_way way = rescue_way_of(event);
    if (event->kind == EVENT_ACCOUNTS_ENABLED) return account == NULL ? VERDICT_SEND : VERDICT_DONE;
    /* The listed creation of an account stands for all that happened to it. Its login is listed
     * too, because that says who it is, and so are the texts that it has scheduled. */
    if (account == NULL && event->kind == EVENT_SCHEDULE_SET && !event->is_erased)
        return VERDICT_NO_ACCOUNT;
    if (account == NULL && way != RESCUE_LISTED) return VERDICT_DONE;
    if (account != NULL && account->is_erased) return VERDICT_DONE;
    struct target erasure = {.kind = EVENT_ACCOUNT_ERASED, .who = event->account};
    if (targets_last(&plan->part->targets, erasure) > event->number) return VERDICT_DONE;
    if (is_schedule_kind(event->kind)) return plan_schedule(plan, account);
    if (way == RESCUE_FIRST) return plan_first(plan, account);
    if (event->is_erased || plan_find(plan, &event->id) != 0) return VERDICT_DONE;
    if (event->kind == EVENT_ACCOUNT_ACTIVATED)
        return plan_by_gain(plan, account != NULL && !account->is_active);
    if (way == RESCUE_LISTED) return VERDICT_LIST;
    if (event_removes_item(event) && lacks_item(plan)) return VERDICT_DONE;
    return plan_unless_changed(plan);
}
