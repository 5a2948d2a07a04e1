#include "chat/accounts/account_rules.h"

#include "chat/accounts/all_accounts.h"
#include "chat/accounts/items.h"
#include "chat/body.h"
#include "chat/permissions.h"

enum { ADDING_MS = 10 * 60 * 1000 }; /* for the commands that add a person */

struct judging {
    const struct accounts *accounts;
    const struct command *command;
    const struct account *account; /* the subject, or NULL */
    struct account_body body;
    bool is_own; /* the account itself has sent the command */
};

static enum chat_rejection unless(bool is_right, enum chat_rejection rejection)
{
    return is_right ? CHAT_ACCEPTED : rejection;
}

bool accounts_is_admin(const struct accounts *accounts, const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    return account != NULL && account->is_active &&
           (account->role == ROLE_ADMIN || account->role == ROLE_OPERATOR);
}

/* Events before FORMAT_NEWCOMERS did not set guest_number. An erased guest keeps the role. */
bool accounts_had_guest(const struct accounts *accounts)
{
    if (!accounts_enabled(accounts)) return false;
    if (accounts_operator(accounts)->guest_number != 0) return true;
    for (size_t i = 0; i < accounts_count(accounts); i++)
        if (accounts_at(accounts, i)->role == ROLE_GUEST) return true;
    return false;
}

bool account_has_guest_link(const struct account *account)
{
    for (size_t i = 0; i < account->credentials_count; i++)
        if (credential_awaits_guest(&account->credentials[i])) return true;
    return false;
}

bool accounts_await_guest(const struct accounts *accounts)
{
    for (size_t i = 0; i < accounts_count(accounts); i++)
        if (account_has_guest_link(accounts_at(accounts, i))) return true;
    return false;
}

bool accounts_expect_guests(const struct accounts *accounts)
{
    return accounts_had_guest(accounts) || accounts_await_guest(accounts);
}

enum sign_in_rule accounts_rule(const struct accounts *accounts)
{
    return accounts_enabled(accounts) ? accounts_operator(accounts)->rule : RULE_ANY;
}

/* Under RULE_PROVIDER, only the operator gives out passwords. So a newer one is the operator's. */
static bool is_exempt(const struct accounts *accounts, const struct account *account)
{
    return account_has_password(account) &&
           account->proof_number > accounts_operator(accounts)->rule_number;
}

enum chat_rejection accounts_shortfall(const struct accounts *accounts,
                                       const struct account *account, enum sign_in_rule rule)
{
    if (rule == RULE_ANY || !account_has_password(account)) return CHAT_ACCEPTED;
    if (rule == RULE_PROVIDER && (accounts_rule(accounts) != rule || !is_exempt(accounts, account)))
        return CHAT_NEEDS_PROVIDER;
    return unless(account->has_factor, CHAT_NEEDS_FACTOR);
}

bool accounts_may_set_password(const struct accounts *accounts, const struct account *account)
{
    if (accounts_rule(accounts) != RULE_PROVIDER) return true;
    if (account == NULL || account_is_unfinished(account)) return false;
    return account->is_locked
               ? sender_id_equal(&account->reset_by, &accounts_operator(accounts)->id)
               : is_exempt(accounts, account);
}

/* ---- the sender ---- */

static enum chat_rejection judge_sender(const struct accounts *accounts,
                                        const struct command *command)
{
    const struct account *sender = accounts_find(accounts, &command->sender_id);
    bool is_named = command->sender.len > 0;
    if (sender != NULL && !sender->is_active) return CHAT_DEACTIVATED;
    if (sender != NULL) return unless(is_named != account_is_person(sender), CHAT_SIGNED_OUT);
    if (!accounts_enabled(accounts)) return unless(is_named, CHAT_NAME_INVALID);
    if (general_kind(command->kind) == EVENT_ACCOUNT_CREATED)
        return unless(!is_named, CHAT_FORBIDDEN);
    return unless(is_named && command_is_by_operator(command), CHAT_SIGNED_OUT);
}

/* ---- the subject ---- */

/* Finds a credential that has not expired. */
static const struct credential *find_live(const struct judging *judging,
                                          const struct account *account, enum credential_kind kind)
{
    const struct credential *credential = account_credential(account, judging->body.number);
    if (credential == NULL || credential->kind != kind) return NULL;
    return credential->ends_ms > judging->command->at_ms ? credential : NULL;
}

static enum chat_rejection judge_new_bot(const struct judging *judging)
{
    const struct account *bot = judging->account;
    if (judging->is_own) return CHAT_FORBIDDEN;
    if (bot != NULL && bot->role != ROLE_BOT) return CHAT_BOT_EXISTS;
    /* Adding a bot again replaces its token, and the new one goes to the same outsider. */
    if (account_is_guest(bot) && judging->command->kind != EVENT_GUEST_BOT_CREATED)
        return CHAT_BOT_IS_GUEST;
    /* A bot from an import has no token, and gets one by being added again. */
    if (bot != NULL && bot->is_active) return unless(bot->credentials_count == 0, CHAT_BOT_EXISTS);
    size_t most = judging->command->format >= FORMAT_HIGHER_LIMITS ? BOTS_ACTIVE_MAX : BOTS_MAX;
    return unless(accounts_count_bots(judging->accounts) < most, CHAT_BOTS_FULL);
}

static enum chat_rejection judge_new_person(const struct judging *judging)
{
    const struct account_body *body = &judging->body;
    if (!accounts_enabled(judging->accounts)) return CHAT_ACCOUNTS_OFF;
    if (judging->account != NULL) return CHAT_ACCOUNT_EXISTS;
    if (accounts_count(judging->accounts) >= ACCOUNTS_MAX) return CHAT_ACCOUNTS_FULL;
    /* Without an invitation, the node vouches for a person whom a provider or a proxy has named. */
    bool may_wait = body->role == ROLE_GUEST && judging->command->format >= FORMAT_NEWCOMERS;
    if (body->number == 0)
        return unless(!judging->is_own || body->role == ROLE_MEMBER || may_wait, CHAT_FORBIDDEN);
    const struct credential *invitation =
        find_live(judging, accounts_find(judging->accounts, &body->inviter), CREDENTIAL_INVITATION);
    if (invitation == NULL || invitation->role != body->role) return CHAT_LINK_INVALID;
    return unless(invitation->uses_left > 0, CHAT_LINK_USED);
}

bool accounts_is_last_admin(const struct accounts *accounts, const struct account *account)
{
    if (account->role != ROLE_ADMIN || !account->is_active) return false;
    for (size_t i = 0; i < accounts_count(accounts); i++) {
        const struct account *other = accounts_at(accounts, i);
        if (other != account && other->role == ROLE_ADMIN && other->is_active &&
            !account_is_unfinished(other))
            return false;
    }
    return !account_is_unfinished(account);
}

/* An administrator sets a login or a password only while adding the person. An imported account
 * has conversations already, so it needs a reset link, which its owner can see. */
static bool is_being_added(const struct judging *judging)
{
    const struct account *account = judging->account;
    const struct account *sender = accounts_find(judging->accounts, &judging->command->sender_id);
    if (!account_is_unfinished(account)) return false;
    return judging->is_own || (sender != NULL && sender->role == ROLE_OPERATOR) ||
           judging->command->at_ms - account->created_ms < ADDING_MS;
}

static enum chat_rejection judge_proof(const struct judging *judging)
{
    const struct account *account = judging->account;
    if (!judging->is_own) return unless(is_being_added(judging), CHAT_FORBIDDEN);
    /* A reset link has overtaken the command, which may be a thief's. */
    bool is_overtaken = account->is_locked && account_has_password(account) &&
                        judging->command->format >= FORMAT_MAIL;
    if (judging->body.number == account->proof_number)
        return unless(!is_overtaken, CHAT_PROOF_REPLACED);
    const struct credential *link = find_live(judging, account, CREDENTIAL_RESET_LINK);
    return unless(link != NULL && accounts_is_admin(judging->accounts, &account->reset_by),
                  CHAT_PROOF_REPLACED);
}

/* A session that was planned before the factor was set has had no code. */
static enum chat_rejection judge_session(const struct judging *judging)
{
    const struct account *account = judging->account;
    uint64_t proof = judging->body.number;
    if (!judging->is_own) return CHAT_FORBIDDEN;
    if (account->is_locked && judging->body.credential.way == WAY_PASSWORD)
        return CHAT_PROOF_REPLACED;
    return unless(account->factor_number == 0
                      ? proof == account->proof_number
                      : proof >= account->proof_number && proof >= account->factor_number,
                  CHAT_PROOF_REPLACED);
}

/* Not even an administrator ends another's factor, because a reset link would then be enough. */
static enum chat_rejection judge_factor(const struct judging *judging)
{
    const struct account *account = judging->account;
    enum event_kind kind = judging->command->kind;
    if (kind == EVENT_FACTOR_ENDED)
        return unless(judging->is_own || sender_id_equal(&judging->command->sender_id,
                                                         &accounts_operator(judging->accounts)->id),
                      CHAT_FORBIDDEN);
    if (!judging->is_own || !account_has_password(account)) return CHAT_FORBIDDEN;
    if (kind == EVENT_CODE_USED && account->factor_number == 0) return CHAT_PROOF_REPLACED;
    if (kind == EVENT_CODE_USED && judging->body.step <= account->code_step) return CHAT_CODE_USED;
    return judge_proof(judging);
}

static enum chat_rejection judge_invitation(const struct judging *judging)
{
    size_t count = 0;
    for (size_t i = 0; i < judging->account->credentials_count; i++) {
        const struct credential *credential = &judging->account->credentials[i];
        count += credential->kind == CREDENTIAL_INVITATION && credential->uses_left > 0 &&
                 !credential_has_lapsed(credential, judging->command->at_ms);
    }
    if (!judging->is_own) return CHAT_FORBIDDEN;
    return unless(count < INVITATIONS_MAX, CHAT_INVITATIONS_FULL);
}

/* The link's maker chooses the room, because they are the one who adds the newcomer to it. The
 * operator mails the first links of imported people, and drops addresses. */
static enum chat_rejection judge_addressee(const struct judging *judging)
{
    const struct credential *link = account_credential(judging->account, judging->body.number);
    const struct account *sender = accounts_find(judging->accounts, &judging->command->sender_id);
    if (link == NULL || !is_link_kind(link->kind)) return CHAT_NO_CREDENTIAL;
    if (link->kind == CREDENTIAL_INVITATION &&
        judging->body.credential.addressee.address[0] != '\0')
        return unless(judging->is_own, CHAT_FORBIDDEN);
    return unless(sender != NULL && sender->role == ROLE_OPERATOR, CHAT_FORBIDDEN);
}

/* It names its session, so that a thief's command cannot overtake the end of that session. */
static enum chat_rejection judge_named_token(const struct judging *judging)
{
    if (!judging->is_own) return CHAT_FORBIDDEN;
    if (find_live(judging, judging->account, CREDENTIAL_SESSION) == NULL) return CHAT_NO_CREDENTIAL;
    return unless(judging->account->grants_count < NAMED_TOKENS_MAX, CHAT_TOKENS_FULL);
}

static enum chat_rejection judge_sections(const struct judging *judging)
{
    if (!judging->is_own) return CHAT_FORBIDDEN;
    return unless(judging->body.number == judging->account->sections_number, CHAT_SECTIONS_CHANGED);
}

/* For a kind whose row says all about who may send it. Unless that is BY_TEAM, the sender is
 * the account itself or an administrator. */
static enum chat_rejection judge_author(const struct judging *judging)
{
    const struct command *command = judging->command;
    enum kind_author author = event_kinds[command->kind].author;
    const struct account *sender = accounts_find(judging->accounts, &command->sender_id);
    if (author == BY_TEAM) {
        if (account_is_bot(sender)) return CHAT_NEEDS_PERSON;
        return unless(!account_is_guest(sender), CHAT_NOT_FOR_GUESTS);
    }
    if (author == BY_OWNER)
        return unless(judging->is_own || kind_has(command->kind, KIND_FOR_OTHERS), CHAT_FORBIDDEN);
    return unless(author == BY_ADMIN || (sender != NULL && sender->role == ROLE_OPERATOR),
                  CHAT_FORBIDDEN);
}

/* Any other kind needs a rule of its own. */
static enum chat_rejection judge_property(const struct judging *judging)
{
    return is_property_kind(judging->command->kind) ? judge_author(judging) : CHAT_FORBIDDEN;
}

static enum chat_rejection judge_person(const struct judging *judging)
{
    const struct account *account = judging->account;
    const struct credential *session = find_live(judging, account, CREDENTIAL_SESSION);
    enum event_kind kind = general_kind(judging->command->kind);
    if (kind == EVENT_ACCOUNT_ACTIVATED || kind == EVENT_CONTACT_SET) return CHAT_ACCEPTED;
    if (kind == EVENT_ROLE_SET && judging->body.role == ROLE_ADMIN) return CHAT_ACCEPTED;
    if (kind == EVENT_ROLE_SET || kind == EVENT_ACCOUNT_DEACTIVATED || kind == EVENT_ACCOUNT_ERASED)
        return unless(!accounts_is_last_admin(judging->accounts, account), CHAT_LAST_ADMIN);
    /* A new colleague may need the login of somebody who has left. */
    if (judging->command->kind == EVENT_LOGIN_CHANGED || kind == EVENT_FORMER_LOGIN_SET)
        return judge_author(judging);
    if (kind == EVENT_SCHEDULE_DONE) return judge_author(judging);
    if (!account->is_active) return CHAT_DEACTIVATED;
    switch ((int)kind) {
    case EVENT_LOGIN_SET: return unless(is_being_added(judging), CHAT_ACCOUNT_EXISTS);
    case EVENT_PASSWORD_SET:
        return accounts_may_set_password(judging->accounts, account) ? judge_proof(judging)
                                                                     : CHAT_NEEDS_PROVIDER;
    case EVENT_IDENTITY_LINKED: return judge_proof(judging);
    case EVENT_FACTOR_SET:
    case EVENT_FACTOR_ENDED:
    case EVENT_CODE_USED: return judge_factor(judging);
    case EVENT_PROVIDER_ALLOWED:
    case EVENT_PROVIDER_REFUSED:
        return unless(judging->is_own && account->has_identity, CHAT_FORBIDDEN);
    case EVENT_PICTURE_SET:
    case EVENT_RESET_LINK_MADE:
    case EVENT_NOTIFICATIONS_SET:
    case EVENT_SCHEDULE_SET:
    case EVENT_SCHEDULE_ENDED:
    case EVENT_TOKENS_ENDED:
    case EVENT_TOKEN_SET: return judge_author(judging);
    case EVENT_NAMED_TOKEN_MADE: return judge_named_token(judging);
    case EVENT_SECTIONS_SET: return judge_sections(judging);
    case EVENT_PUSH_SUBSCRIBED:
        return judging->is_own ? unless(session != NULL, CHAT_NO_CREDENTIAL) : CHAT_FORBIDDEN;
    /* Only the leader looks for the subscription (execute.c). It has applied all earlier commands
     * that change accounts, because none is batched. */
    case EVENT_PUSH_ENDED: return CHAT_ACCEPTED;
    case EVENT_SESSION_BEGAN: return judge_session(judging);
    case EVENT_SESSION_RENEWED:
        if (session == NULL || session->way == WAY_PASSWORD)
            return unless(session != NULL, CHAT_NO_CREDENTIAL);
        return unless(judging->is_own && judging->command->format >= FORMAT_PROVIDER_DECIDES,
                      CHAT_NO_CREDENTIAL);
    default: return judge_property(judging);
    }
}

static enum chat_rejection judge_bot(const struct judging *judging)
{
    const struct account *bot = judging->account;
    if (!bot->is_active) return CHAT_NO_BOT;
    if (judging->is_own) return CHAT_FORBIDDEN;
    if (judging->command->kind == EVENT_APP_LEASE_SET)
        return judging->body.lease.previous == bot->lease_number ? judge_author(judging)
                                                                 : CHAT_FORBIDDEN;
    if (judging->command->kind == EVENT_ALL_EVENTS_SET) return judge_author(judging);
    if (judging->command->kind == EVENT_TOKEN_SET)
        return unless(bot->credentials_count == 0, CHAT_BOT_EXISTS);
    return unless(judging->command->kind == EVENT_ACCOUNT_DEACTIVATED, CHAT_NO_ACCOUNT);
}

/* Another key would end all subscriptions. */
static enum chat_rejection judge_push_key(const struct judging *judging)
{
    if (!judging->is_own || judging->account->role != ROLE_OPERATOR) return CHAT_FORBIDDEN;
    return unless(!judging->account->has_push_key, CHAT_PUSH_KEY_EXISTS);
}

static enum chat_rejection judge_team(const struct judging *judging)
{
    const struct command *command = judging->command;
    if (judging->account->role != ROLE_OPERATOR) return CHAT_FORBIDDEN;
    bool lowers =
        command->kind == EVENT_SIGN_IN_RULE_SET && judging->body.rule < judging->account->rule;
    if (lowers && command->format >= FORMAT_GUARDED_RULE)
        return unless(judging->is_own, CHAT_FORBIDDEN);
    return is_item_kind(command->kind) ? judge_author(judging) : judge_property(judging);
}

static enum chat_rejection judge_subject(const struct judging *judging)
{
    const struct account *account = judging->account;
    enum event_kind kind = general_kind(judging->command->kind);
    if (kind == EVENT_ACCOUNTS_ENABLED)
        return unless(account == NULL && judging->is_own, CHAT_ACCOUNT_EXISTS);
    if (kind == EVENT_ACCOUNT_CREATED)
        return judging->body.role == ROLE_BOT ? judge_new_bot(judging) : judge_new_person(judging);
    if (account == NULL) return CHAT_NO_BOT; /* people are looked up before their commands */
    if (kind_has(kind, KIND_OF_TEAM)) return judge_team(judging);
    if (kind == EVENT_SLACK_USER_SET)
        return unless(account->role != ROLE_OPERATOR, CHAT_NO_ACCOUNT);
    if (account->role == ROLE_BOT) return judge_bot(judging);
    if (kind == EVENT_INVITATION_MADE) return judge_invitation(judging);
    if (kind == EVENT_INVITATION_ADDRESSED) return judge_addressee(judging);
    if (kind == EVENT_PUSH_KEY_MADE) return judge_push_key(judging);
    if (kind == EVENT_CREDENTIAL_ENDED) /* in later formats only execute.c looks for it */
        return unless(judging->command->format >= FORMAT_NAMED_TOKENS ||
                          account_credential(account, judging->body.number) != NULL,
                      CHAT_NO_CREDENTIAL);
    if (account->role == ROLE_OPERATOR || account->is_erased) return CHAT_NO_ACCOUNT;
    return judge_person(judging);
}

/* The sender may have lost access since. The other people of a room need that room even if its
 * creator is erased. */
static enum chat_rejection judge_rescued(const struct accounts *accounts,
                                         const struct command *command)
{
    const struct account *sender = accounts_find(accounts, &command->sender_id);
    const struct account *subject = accounts_find(accounts, &command->account);
    if (sender == NULL ? command->sender.len == 0
                       : sender->is_erased && command->kind != EVENT_ROOM_CREATED)
        return CHAT_NO_ACCOUNT;
    if (!is_account_kind(command->kind)) return CHAT_ACCEPTED;
    if (command->kind == EVENT_ACCOUNTS_ENABLED)
        return unless(!accounts_enabled(accounts), CHAT_ACCOUNT_EXISTS);
    return unless(subject != NULL && !subject->is_erased, CHAT_NO_ACCOUNT);
}

enum chat_rejection accounts_judge(const struct accounts *accounts, const struct command *command)
{
    if (command->is_rescued) return judge_rescued(accounts, command);
    enum chat_rejection rejection = judge_sender(accounts, command);
    if (rejection != CHAT_ACCEPTED || !is_account_kind(command->kind)) return rejection;
    struct judging judging = {.accounts = accounts,
                              .command = command,
                              .account = accounts_find(accounts, &command->account),
                              .is_own = sender_id_equal(&command->sender_id, &command->account)};
    if (!account_body_read(&judging.body, command->kind, command->text)) return CHAT_TEXT_INVALID;
    /* In an open cluster, may_send lets only the operator's commands about accounts pass. */
    enum kind_author author = event_kinds[command->kind].author;
    bool may = !accounts_enabled(accounts) || accounts_is_admin(accounts, &command->sender_id) ||
               (judging.is_own && author == BY_OWNER) || author == BY_TEAM;
    return may ? judge_subject(&judging) : CHAT_FORBIDDEN;
}

enum chat_rejection accounts_judge_item(const struct accounts *accounts,
                                        const struct command *command)
{
    const struct item_rules *rules = event_kinds[command->kind].body->item;
    struct items items = items_of(accounts, command->kind);
    struct account_body body;
    (void)account_body_read(&body, command->kind, command->text);
    const struct item *item = items_find(items, body.text);
    if (command->files.len > 0) {
        if (item != NULL) return rules->taken;
        return items.count < rules->most ? CHAT_ACCEPTED : rules->full;
    }
    if (item == NULL) return rules->missing;
    bool is_admin = accounts_is_admin(accounts, &command->sender_id);
    return item_may_remove(item, &command->sender_id, is_admin) ? CHAT_ACCEPTED : rules->not_yours;
}

/* ---- names ---- */

struct slice accounts_team(const struct accounts *accounts, const char *fallback)
{
    const struct account *account = accounts_operator(accounts);
    return slice_from(account != NULL && account->team[0] != '\0' ? account->team : fallback);
}

/* These words mention everybody in other chats. */
static bool is_reserved(struct slice login)
{
    return slice_is(login, "all") || slice_is(login, "here") || slice_is(login, "channel") ||
           slice_is(login, "everyone");
}

enum chat_rejection accounts_judge_name(const struct accounts *accounts, const struct sender_id *id,
                                        enum event_kind kind, struct slice name)
{
    const struct account *alike = accounts_find_name(accounts, name);
    bool is_free = alike == NULL || sender_id_equal(&alike->id, id);
    if (kind == EVENT_LOGIN_SET) return unless(is_free && !is_reserved(name), CHAT_LOGIN_TAKEN);
    if (kind == EVENT_NAME_SET) return unless(is_free, CHAT_NAME_IMITATES);
    if (is_free) return CHAT_ACCEPTED;
    return alike->role == ROLE_BOT ? CHAT_BOT_EXISTS : CHAT_LOGIN_TAKEN;
}
