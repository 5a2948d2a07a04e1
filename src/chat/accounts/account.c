#include "chat/accounts/account.h"

#include <assert.h>
#include <stdlib.h>

#include "chat/accounts/items.h"
#include "chat/body.h"
#include "chat/id_search.h"
#include "chat/messages/fallback_names.h"
#include "chat/permissions.h"
#include "chat/schedules/schedules.h"

struct slice account_name(const struct account *account)
{
    if (account->role == ROLE_OPERATOR) return fallback_name(FALLBACK_OPERATOR);
    if (account->name[0] != '\0') return slice_from(account->name);
    return account->login[0] != '\0' ? slice_from(account->login) : fallback_name(FALLBACK_FORMER);
}

struct slice account_status(const struct account *account, int64_t now_ms)
{
    bool has_ended = account->status_ends_ms != 0 && account->status_ends_ms <= now_ms;
    return slice_from(has_ended || !account->is_active ? "" : account->status);
}

bool account_is_paused(const struct account *account, int64_t now_ms)
{
    return account->is_active && account->paused_until_ms > now_ms;
}

uint8_t account_language(const struct account *account, uint8_t otherwise)
{
    uint8_t chosen;
    return account != NULL && language_find(slice_from(account->language), &chosen) ? chosen
                                                                                    : otherwise;
}

bool account_is_quiet(const struct account *account, const struct zones *zones, int64_t now_ms)
{
    return account_is_paused(account, now_ms) ||
           notify_is_quiet(&account->choices, account->quiet_days, zones, now_ms);
}

const struct credential *account_credential(const struct account *account, uint64_t number)
{
    for (size_t i = 0; account != NULL && i < account->credentials_count; i++)
        if (account->credentials[i].number == number) return &account->credentials[i];
    return NULL;
}

const struct credential *account_first(const struct account *account, enum credential_kind kind)
{
    for (size_t i = 0; account != NULL && i < account->credentials_count; i++)
        if (account->credentials[i].kind == kind) return &account->credentials[i];
    return NULL;
}

const struct credential *account_subscriber(const struct account *account, uint64_t subscription)
{
    for (size_t i = 0; account != NULL && subscription != 0 && i < account->credentials_count; i++)
        if (account->credentials[i].subscription == subscription) return &account->credentials[i];
    return NULL;
}

const struct grant *account_grant(const struct account *account, uint64_t token)
{
    for (size_t i = 0; account != NULL && i < account->grants_count; i++)
        if (account->grants[i].token == token) return &account->grants[i];
    return NULL;
}

bool account_has_token(const struct account *account)
{
    return account_first(account, CREDENTIAL_TOKEN) != NULL ||
           account_first(account, CREDENTIAL_NAMED_TOKEN) != NULL;
}

/* Does the event activate the person, end their being a guest, or make them an administrator?
 * `role` is that of its body. */
static bool returns_by(const struct account *account, const struct event *event, enum role role)
{
    if (event->kind != EVENT_ROLE_SET) return event->kind == EVENT_ACCOUNT_ACTIVATED;
    bool promotes = role == ROLE_ADMIN && account->role != ROLE_ADMIN;
    return account_is_guest(account) || (promotes && event->version >= FORMAT_DEMOTED_MAKERS);
}

bool account_has_lost_reading(const struct account *bot)
{
    const struct credential *token = account_first(bot, CREDENTIAL_TOKEN);
    return token != NULL && token->has_lost_reading;
}

bool account_only_writes(const struct account *bot)
{
    const struct credential *token = account_first(bot, CREDENTIAL_TOKEN);
    return token != NULL && (token->scope == SCOPE_WRITE || token->has_lost_reading);
}

const struct membership *account_membership(const struct account *account,
                                            const struct room_id *room)
{
    if (account == NULL) return NULL;
    return id_find(room, account->memberships, account->memberships_count,
                   sizeof *account->memberships);
}

struct shared *account_new(struct account_space space)
{
    size_t memberships_at = sizeof(struct account) + space.credentials * sizeof(struct credential);
    size_t items_at = memberships_at + space.memberships * sizeof(struct membership);
    size_t grants_at = items_at + space.items * sizeof(struct item);
    size_t schedules_at = grants_at + space.grants * sizeof(struct grant);
    struct shared *bytes = shared_new(schedules_at + space.schedules * sizeof(struct scheduled));
    *(struct account *)(void *)bytes->bytes =
        (struct account){.memberships = (void *)(bytes->bytes + memberships_at),
                         .items = (void *)(bytes->bytes + items_at),
                         .grants = (void *)(bytes->bytes + grants_at),
                         .schedules = (void *)(bytes->bytes + schedules_at)};
    return bytes;
}

static size_t copy_parts(void *to, const void *from, size_t count, size_t size)
{
    if (count > 0) memcpy(to, from, count * size);
    return count;
}

struct shared *account_copy(const struct account *account, struct account_space more)
{
    struct shared *bytes = account_new(
        (struct account_space){.credentials = account->credentials_count + more.credentials,
                               .memberships = account->memberships_count + more.memberships,
                               .items = account->items_count + more.items,
                               .grants = account->grants_count + more.grants,
                               .schedules = account->schedules_count + more.schedules});
    struct account *copy = (void *)bytes->bytes;
    memcpy(copy, account, offsetof(struct account, memberships));
    copy->credentials_count = copy_parts(copy->credentials, account->credentials,
                                         account->credentials_count, sizeof *copy->credentials);
    copy->memberships_count = copy_parts(copy->memberships, account->memberships,
                                         account->memberships_count, sizeof *copy->memberships);
    copy->items_count =
        copy_parts(copy->items, account->items, account->items_count, sizeof *copy->items);
    copy->grants_count =
        copy_parts(copy->grants, account->grants, account->grants_count, sizeof *copy->grants);
    copy->schedules_count = copy_parts(copy->schedules, account->schedules,
                                       account->schedules_count, sizeof *copy->schedules);
    return bytes;
}

/* ---- credentials ---- */

enum { /* sets of kinds */
       TOKEN = 1 << CREDENTIAL_TOKEN,
       ALL_TOKENS = TOKEN | 1 << CREDENTIAL_NAMED_TOKEN,
       SESSIONS = 1 << CREDENTIAL_SESSION,
       INVITATIONS = 1 << CREDENTIAL_INVITATION,
       RESET_LINK = 1 << CREDENTIAL_RESET_LINK,
       EVERYTHING = ALL_TOKENS | SESSIONS | INVITATIONS | RESET_LINK
};

static const unsigned ended_by[EVENT_KINDS] = {
    [EVENT_TOKEN_SET] = TOKEN,
    [EVENT_TOKENS_ENDED] = ALL_TOKENS,
    [EVENT_PASSWORD_SET] = SESSIONS | RESET_LINK,
    [EVENT_IDENTITY_LINKED] = SESSIONS | RESET_LINK,
    [EVENT_FACTOR_SET] = SESSIONS, /* so every session after a password has had a code */
    [EVENT_RESET_LINK_MADE] = ALL_TOKENS | SESSIONS | RESET_LINK,
    [EVENT_PROVIDER_REFUSED] = ALL_TOKENS | SESSIONS | INVITATIONS,
    [EVENT_GUEST_ROLE_SET] = INVITATIONS,
    [EVENT_ACCOUNT_DEACTIVATED] = EVERYTHING,
    [EVENT_ACCOUNT_ERASED] = EVERYTHING,
};

bool credential_is_revoked_by(const struct credential *credential, enum event_kind kind,
                              const struct account_body *body)
{
    if (kind == EVENT_CREDENTIAL_ENDED) return body->number == credential->number;
    return (ended_by[kind] & 1u << credential->kind) != 0;
}

/* Returns the number of the session that must end to make room for another one, or 0. A script that
 * signs in again and again ends its own sessions first. */
static uint64_t session_to_evict(const struct account *account, const char *client, int64_t now_ms)
{
    const struct credential *oldest = NULL, *alike = NULL;
    size_t count = 0;
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *session = &account->credentials[i];
        if (session->kind != CREDENTIAL_SESSION || session->ends_ms <= now_ms) continue;
        count++;
        if (oldest == NULL || session->ends_ms < oldest->ends_ms) oldest = session;
        if (strcmp(session->client, client) != 0) continue;
        if (alike == NULL || session->ends_ms < alike->ends_ms) alike = session;
    }
    if (count < SESSIONS_MAX) return 0;
    return alike != NULL ? alike->number : oldest->number;
}

/* Returns the number of the oldest used-up invitation if a new one needs its place, or 0. */
static uint64_t invitation_to_evict(const struct account *account, int64_t now_ms)
{
    uint64_t used_up = 0;
    size_t count = 0;
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *invitation = &account->credentials[i];
        if (invitation->kind != CREDENTIAL_INVITATION || credential_has_lapsed(invitation, now_ms))
            continue;
        count++;
        if (used_up == 0 && invitation->uses_left == 0) used_up = invitation->number;
    }
    return count < INVITATIONS_MAX ? 0 : used_up;
}

/* Returns the number of an expired credential whose place the event needs, or 0. */
static uint64_t expired_to_evict(const struct account *account, const struct event *event,
                                 enum credential_kind kind)
{
    const struct credential *first = NULL;
    size_t count = 0, most = kind == CREDENTIAL_SESSION ? SESSIONS_MAX : INVITATIONS_MAX;
    for (size_t i = 0; i < account->credentials_count; i++) {
        const struct credential *credential = &account->credentials[i];
        if (credential->kind != kind) continue;
        count++;
        if (!credential_has_lapsed(credential, event->at_ms)) continue;
        if (first == NULL || credential->ends_ms < first->ends_ms) first = credential;
    }
    return count >= most && first != NULL ? first->number : 0;
}

static struct addressee addressee_of(const struct event *event, const struct account_body *body)
{
    struct addressee addressee = body->credential.addressee;
    addressee.number = event->number;
    if (addressee.address[0] == '\0') return (struct addressee){.number = 0};
    return addressee;
}

static void change_credential(struct credential *credential, const struct event *event,
                              const struct account_body *body)
{
    if (event->kind == EVENT_PUSH_ENDED && credential->subscription == body->number)
        credential->subscription = 0;
    /* Renewals do not count under a rule, and must not revive the session under a lower one. */
    if (event->kind == EVENT_SIGN_IN_RULE_SET && event->version >= FORMAT_GUARDED_RULE &&
        credential->kind == CREDENTIAL_SESSION && credential->way == WAY_PASSWORD)
        credential->ends_ms = credential->made_ms + SESSION_MS;
    if (credential->number != body->number) return;
    if (event->kind == EVENT_INVITATION_ADDRESSED)
        credential->addressee = addressee_of(event, body);
    if (event->kind == EVENT_PUSH_SUBSCRIBED) credential->subscription = event->number;
    if (event->kind == EVENT_SESSION_RENEWED) credential->ends_ms = event->at_ms + SESSION_MS;
    if (general_kind(event->kind) == EVENT_ACCOUNT_CREATED && credential->uses_left > 0)
        credential->uses_left--;
}

static void keep_grants(struct account *after, const struct account *before,
                        const struct event *event)
{
    after->grants_count = 0;
    for (size_t i = 0; i < before->grants_count; i++)
        if (account_credential(after, before->grants[i].token) != NULL)
            after->grants[after->grants_count++] = before->grants[i];
    if (event->kind != EVENT_ROOM_DELETED) return;
    struct room_id room = room_id_of(event->room);
    for (size_t i = 0; i < after->grants_count; i++)
        grant_drop_room(&after->grants[i], &room);
}

/* Copies the credentials that outlive the event. */
static void keep_credentials(struct account *after, const struct account *before,
                             const struct event *event, const struct account_body *body)
{
    unsigned ended = ended_by[event->kind];
    uint64_t number = event->kind == EVENT_CREDENTIAL_ENDED ? body->number : 0;
    if (event->kind == EVENT_ROLE_SET && body->role != ROLE_ADMIN) ended = INVITATIONS;
    /* A proxy has let the owner in, so the link that was sent to them is not needed. */
    if (event->kind == EVENT_SESSION_BEGAN && account_is_unclaimed(before)) ended = RESET_LINK;
    if (event->kind == EVENT_SESSION_BEGAN)
        number = session_to_evict(before, body->credential.client, event->at_ms);
    if (general_kind(event->kind) == EVENT_INVITATION_MADE)
        number = invitation_to_evict(before, event->at_ms);
    bool keeps_expired = event->version >= FORMAT_KEPT_CREDENTIALS;
    if (keeps_expired && number == 0 && is_credential_kind(event->kind))
        number = expired_to_evict(before, event, event_kinds[event->kind].body->makes);
    after->credentials_count = 0;
    for (size_t i = 0; i < before->credentials_count; i++) {
        struct credential credential = before->credentials[i];
        if ((ended & 1u << credential.kind) != 0 || credential.number == number) continue;
        change_credential(&credential, event, body);
        if (keeps_expired || credential.ends_ms > event->at_ms)
            after->credentials[after->credentials_count++] = credential;
    }
    keep_grants(after, before, event);
}

/* Erases the addresses that the account's links no longer have. */
static void erase_addressees(const struct account *before, const struct account *after,
                             struct account_erasures *erasures)
{
    size_t most = sizeof erasures->numbers / sizeof *erasures->numbers;
    for (size_t i = 0; i < before->credentials_count && erasures->count < most; i++) {
        const struct credential *link = &before->credentials[i];
        if (link->addressee.number == 0) continue;
        const struct credential *kept = account_credential(after, link->number);
        if (kept != NULL && kept->addressee.number == link->addressee.number) continue;
        erasures->numbers[erasures->count++] = link->addressee.number;
        erasures->needs_wipe = true;
    }
}

static void add_credential(struct account *account, const struct event *event,
                           struct credential credential)
{
    if (event->is_erased) return;
    credential.number = event->number;
    credential.made_ms = event->at_ms;
    if (account_is_bot(account)) credential.maker = event->sender_id;
    credential.sees_refusals =
        credential.kind == CREDENTIAL_RESET_LINK && event->version >= FORMAT_REFUSALS;
    if (credential.kind == CREDENTIAL_TOKEN) credential.ends_ms = AT_MS_MAX;
    bool lasts = credential.way == WAY_PASSWORD || event->version >= FORMAT_PROVIDER_DECIDES;
    if (credential.kind == CREDENTIAL_SESSION)
        credential.ends_ms = event->at_ms + (lasts ? SESSION_MS : SESSION_EXTERNAL_MS);
    account->credentials[account->credentials_count++] = credential;
}

static void add_grant(struct account *account, const struct event *event,
                      const struct account_body *body)
{
    if (event->is_erased) return;
    struct grant *grant = &account->grants[account->grants_count++];
    *grant = (struct grant){.token = event->number, .access = body->access};
    memcpy(grant->name, body->text.at, body->text.len);
    (void)grant_read_rooms(grant, body->rooms);
}

/* ---- the other members ---- */

static void set_text(char *out, size_t size, struct slice text)
{
    memset(out, 0, size);
    if (text.len > 0) memcpy(out, text.at, text.len);
}

/* Makes `number` the newest event of its kind, and erases the one before. 0 = there is none. */
static void replace(struct account *account, enum event_kind kind, uint64_t number,
                    struct account_erasures *erasures)
{
    const struct body *body = event_kinds[kind].body;
    if (body->newest.size == 0) return;
    uint64_t before = member_number(account, body->newest);
    member_set_number(account, body->newest, number);
    if (before == 0 || !is_erasable_kind(kind, DATA_FORMAT_NEWEST)) return;
    erasures->numbers[erasures->count++] = before;
    erasures->needs_wipe |= body->is_wiped;
}

static void set_property(struct account *account, const struct event *event,
                         const struct account_body *body, struct account_erasures *erasures)
{
    FOR_FIELDS(field, event_kinds[event->kind].body) {
        if (body_field_is_number(field))
            member_set_number(account, field->kept, member_number(body, field->value));
        else
            member_set_text(account, field->kept, member_slice(body, field->value));
    }
    replace(account, event->kind, event->number, erasures);
}

static void create(struct account *account, const struct event *event,
                   const struct account_body *body)
{
    bool is_own = sender_id_equal(&event->sender_id, &event->account);
    *account = (struct account){.id = event->account,
                                .role = body->role,
                                .is_active = true,
                                .is_admitted = is_own && body->number == 0,
                                .created_ms = event->at_ms,
                                .invitation = body->number};
    if (event->kind == EVENT_ACCOUNTS_ENABLED) account->role = ROLE_OPERATOR;
    if (body->role == ROLE_GUEST && account->is_admitted) account->waiting_number = event->number;
    if (body->role != ROLE_BOT) return;
    if (event->kind == EVENT_GUEST_BOT_CREATED) account->guest_bot_number = event->number;
    account->created_ms = body->created_ms;
    set_text(account->login, sizeof account->login, body->text);
}

/* A guest stays one, because the role limits whom the names in their texts can mean. */
static void erase(struct account *account, struct account_erasures *erasures)
{
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
        replace(account, kind, 0, erasures);
    schedules_erase(account, erasures);
    erasures->needs_wipe = true;
    *account = (struct account){.id = account->id,
                                .role = account_is_guest(account) ? ROLE_GUEST : ROLE_MEMBER,
                                .is_erased = true,
                                .created_ms = account->created_ms};
}

static void lock(struct account *account, const struct event *event,
                 struct account_erasures *erasures)
{
    struct sender_id operator_id;
    sender_id_of_api(&operator_id, slice_of(OPERATOR_NAME));
    bool is_expected =
        account_is_unclaimed(account) && sender_id_equal(&event->sender_id, &operator_id);
    account->is_locked = true;
    account->reset_ms = is_expected ? 0 : event->at_ms;
    account->reset_by = event->sender_id;
    /* A thief may have set the address, and could get the next password through it. */
    replace(account, EVENT_EMAIL_SET, 0, erasures);
    memset(account->address, 0, sizeof account->address);
}

/* The number 0 ends the factor. */
static void set_factor(struct account *account, uint64_t number, const struct account_body *body,
                       struct account_erasures *erasures)
{
    replace(account, EVENT_FACTOR_SET, number, erasures);
    account->code_step = body->step;
    memset(account->factor_seed, 0, FACTOR_SEED_SIZE);
    account->has_factor =
        number != 0 && slice_to_bytes(body->text, account->factor_seed, FACTOR_SEED_SIZE);
}

static void set_proof(struct account *account, const struct event *event,
                      const struct account_body *body, struct account_erasures *erasures)
{
    bool is_first = account->proof_number == 0;
    replace(account, event->kind, event->number, erasures);
    set_text(account->proof, sizeof account->proof, body->text);
    account->is_locked = account->is_covered = false;
    account->has_identity = event->kind == EVENT_IDENTITY_LINKED;
    if (!is_first || !account->has_identity) account->is_admitted = false;
    if (account->has_identity) set_factor(account, 0, body, erasures);
}

static void change(struct account *account, const struct event *event,
                   const struct account_body *body, struct account_erasures *erasures)
{
    if (event->version >= FORMAT_RETURNS && returns_by(account, event, body->role))
        account->return_number = event->number;
    switch ((int)general_kind(event->kind)) {
    case EVENT_ACCOUNTS_ENABLED:
    case EVENT_ACCOUNT_CREATED:
        replace(account, EVENT_APP_LEASE_SET, 0, erasures); /* of a bot that is added again */
        replace(account, EVENT_ALL_EVENTS_SET, 0, erasures);
        create(account, event, body);
        break;
    case EVENT_ROLE_SET: account->role = body->role; break;
    case EVENT_PICTURE_SET:
        replace(account, event->kind, event->files.len > 0 ? event->number : 0, erasures);
        erasures->needs_wipe = true;
        break;
    case EVENT_PASSWORD_SET:
    case EVENT_IDENTITY_LINKED: set_proof(account, event, body, erasures); break;
    case EVENT_FACTOR_SET: set_factor(account, event->number, body, erasures); break;
    case EVENT_FACTOR_ENDED: set_factor(account, 0, body, erasures); break;
    case EVENT_CODE_USED: account->code_step = body->step; break;
    case EVENT_PROVIDER_ALLOWED: account->is_covered = true; break;
    case EVENT_PROVIDER_REFUSED:
        if (event->version >= FORMAT_REFUSALS) account->refusal_number = event->number;
        break;
    case EVENT_SESSION_RENEWED: /* a provider or a proxy has named the person again */
        if (!account_has_password(account)) account->signed_in_ms = event->at_ms;
        break;
    case EVENT_ACCOUNT_DEACTIVATED: account->is_active = false; break;
    case EVENT_ACCOUNT_ACTIVATED: account->is_active = true; break;
    case EVENT_ACCOUNT_ERASED: erase(account, erasures); break;
    case EVENT_SESSION_BEGAN:
        account->signed_in_ms = event->at_ms;
        account->refusal_number = 0;
        break;
    case EVENT_RESET_LINK_MADE: lock(account, event, erasures); break;
    case EVENT_NOTIFICATIONS_SET:
        if (is_erasable(event)) replace(account, event->kind, event->number, erasures);
        (void)notify_choices_read(&account->choices, body->text);
        break;
    case EVENT_PUSH_KEY_MADE:
        account->has_push_key = slice_to_bytes(body->text, account->push_key, PUSH_PRIVATE_SIZE);
        break;
    case EVENT_NAMED_TOKEN_MADE: add_grant(account, event, body); break;
    case EVENT_SCHEDULE_SET:
    case EVENT_SCHEDULE_DONE:
    case EVENT_SCHEDULE_ENDED: schedules_apply(account, event, body, erasures); break;
    case EVENT_TOKEN_SET:
    case EVENT_TOKENS_ENDED:
    case EVENT_INVITATION_MADE:
    case EVENT_INVITATION_ADDRESSED:
    case EVENT_CREDENTIAL_ENDED:
    case EVENT_PUSH_SUBSCRIBED:
    case EVENT_PUSH_ENDED: break; /* these change only credentials */
    default:
        assert(is_property_kind(event->kind) || is_item_kind(event->kind));
        if (is_item_kind(event->kind))
            items_apply(account, event, body->text, erasures);
        else
            set_property(account, event, body, erasures);
    }
    if (is_credential_kind(event->kind)) add_credential(account, event, body->credential);
}

/* May the event be the answer to a stolen account? `account` is the one before it. */
static bool pauses_schedules(const struct account *account, const struct event *event,
                             const struct account_body *body)
{
    if (event->version < FORMAT_PAUSED_SCHEDULES) return false;
    if ((ended_by[event->kind] & ALL_TOKENS) == ALL_TOKENS) return true;
    /* A deactivation of an older format has paused nothing. */
    if (event->kind == EVENT_ACCOUNT_ACTIVATED) return !account->is_active;
    if (!event->is_rescued) return false;
    /* A rescue repeats the end of all tokens only as single revocations, and a mailed reset as
     * those and its password. */
    if (event->kind != EVENT_CREDENTIAL_ENDED) return event->kind == EVENT_PASSWORD_SET;
    const struct credential *ended = account_credential(account, body->number);
    return ended != NULL && !is_link_kind(ended->kind);
}

/* All that is dated after a time_set_back gets the earliest time at which it can have happened, so
 * nothing lasts longer than it would have under the right date. */
static void set_times_back(struct account *account, const struct event *event)
{
    uint64_t since = 0;
    (void)slice_to_u64(event->body, &since);
    int64_t now_ms = event->at_ms, since_ms = (int64_t)since;
    for (size_t i = 0; i < account->credentials_count; i++) {
        struct credential *credential = &account->credentials[i];
        bool has_set_end = is_link_kind(credential->kind) ||
                           (is_token_kind(credential->kind) && credential->ends_ms != AT_MS_MAX);
        if (credential->kind == CREDENTIAL_SESSION && credential->ends_ms > now_ms + SESSION_MS)
            credential->ends_ms = since_ms + SESSION_MS;
        if (credential->made_ms < now_ms) continue;
        /* One that ends before it was made has its end from a clock that was right again. */
        if (has_set_end && credential->ends_ms > credential->made_ms)
            credential->ends_ms -= credential->made_ms - since_ms;
        credential->made_ms = since_ms;
    }
    /* A bot's time is part of the ids of its direct conversations. */
    if (account->created_ms > now_ms && !account_is_bot(account)) account->created_ms = since_ms;
    if (account->signed_in_ms > now_ms) account->signed_in_ms = since_ms;
    if (account->guessed_ms > now_ms) account->guessed_ms = now_ms;
    schedules_set_back(account, now_ms);
    /* A reset must stay later than the links that it has ended. */
    if (account->reset_ms > now_ms) account->reset_ms = now_ms;
    /* A used code stays used, unless that would lock the person out for over a day. */
    if (account->code_step > (uint64_t)(now_ms + DAY_IN_MS) / CODE_STEP_MS)
        account->code_step = since / CODE_STEP_MS + 1;
}

static struct account_body body_of(const struct event *event)
{
    struct account_body body;
    if (event->is_erased || !account_body_read(&body, event->kind, event->body))
        return (struct account_body){.role = ROLE_MEMBER};
    return body;
}

bool account_body_brings_guest(const struct account_body *body, enum event_kind kind,
                               uint32_t format)
{
    /* A link counts even without its body, which an export lacks. */
    return format >= FORMAT_NEWCOMERS && (kind == EVENT_GUEST_INVITED || body->role == ROLE_GUEST);
}

void account_subjects(struct id_list *ids, const struct event *event)
{
    if (event->kind == EVENT_PURGE_BEGAN) {
        ids->count = slice_to_bytes(event->body, ids->ids, sizeof *ids->ids) ? 1 : 0;
        return;
    }
    if (!is_account_kind(event->kind)) {
        membership_subjects(ids, event);
        return;
    }
    struct account_body body = body_of(event);
    ids->count = 0;
    id_list_put(ids, &event->account);
    if (general_kind(event->kind) == EVENT_ACCOUNT_CREATED && body.number != 0)
        id_list_put(ids, &body.inviter);
    if (account_body_brings_guest(&body, event->kind, event->version)) {
        struct sender_id operator_id;
        sender_id_of_api(&operator_id, slice_of(OPERATOR_NAME));
        id_list_put(ids, &operator_id);
    }
}

/* An administrator can give a bot a new token, and must not get into private rooms that way. */
static bool ends_memberships(const struct account *account, enum event_kind kind)
{
    bool ends_token = kind == EVENT_TOKEN_SET || kind == EVENT_ACCOUNT_DEACTIVATED;
    /* A rescue can make a room again whose creator has been erased. */
    if (account->is_erased && kind == EVENT_ROOM_CREATED) return true;
    return account->role == ROLE_OPERATOR || (account->role == ROLE_BOT && ends_token);
}

struct shared *account_apply(const struct account *before, const struct sender_id *id,
                             const struct event *event, struct account_erasures *erasures)
{
    static const struct account nobody;
    struct account_body body = body_of(event);
    bool is_subject = is_account_kind(event->kind) && sender_id_equal(id, &event->account);
    bool creates =
        general_kind(event->kind) == EVENT_ACCOUNT_CREATED || event->kind == EVENT_ACCOUNTS_ENABLED;
    if (before == NULL && !(creates && is_subject)) return NULL;
    if (before == NULL) before = &nobody;
    size_t count = before->memberships_count;
    struct shared *bytes = account_copy(
        before, (struct account_space){.credentials = 1,
                                       .memberships = 1,
                                       .items = is_item_kind(event->kind),
                                       .grants = event->kind == EVENT_NAMED_TOKEN_MADE,
                                       .schedules = event->kind == EVENT_SCHEDULE_SET});
    struct account *after = (void *)bytes->bytes;
    /* Creating or erasing the account clears these pointers. */
    struct membership *memberships = after->memberships;
    struct item *items = after->items;
    struct grant *grants = after->grants;
    struct scheduled *schedules = after->schedules;
    bool records_guest = before->role == ROLE_OPERATOR &&
                         account_body_brings_guest(&body, event->kind, event->version);
    if (records_guest) after->guest_number = event->number;
    /* Somebody else's new role or link must end none of the operator's invitations. */
    if (!records_guest || is_subject || sender_id_equal(id, &body.inviter))
        keep_credentials(after, before, event, &body);
    if (event->kind == EVENT_TIME_SET_BACK) set_times_back(after, event);
    if (event->kind == EVENT_GUEST_ROLE_SET) memberships_demote(memberships, count);
    if (kind_has(event->kind, KIND_MEMBERSHIP))
        after->memberships_count = memberships_apply(memberships, count, id, event);
    if (is_subject) change(after, event, &body, erasures);
    if (is_pausing_purge(event) || (is_subject && pauses_schedules(before, event, &body)))
        schedules_pause(after, event);
    erase_addressees(before, after, erasures);
    if (event->kind == EVENT_MEMBERS_ADDED || general_kind(event->kind) == EVENT_ROLE_SET)
        after->waiting_number = 0;
    if (ends_memberships(after, event->kind)) after->memberships_count = 0;
    /* Erasing a person and adding a bot again keep it. */
    if (after->slack_id[0] == '\0') memcpy(after->slack_id, before->slack_id, SLACK_ID_MAX);
    after->memberships = memberships;
    after->items = items;
    after->grants = grants;
    after->schedules = schedules;
    return bytes;
}
