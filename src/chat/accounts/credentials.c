#include "chat/accounts/credentials.h"

#include "base/little_endian.h"
#include "chat/accounts/account_rules.h"

enum { AT_NUMBER = 16, AT_SECRET = 24, TOKEN_BYTES = AT_SECRET + CREDENTIAL_SECRET_SIZE };

static const struct slice prefix = SLICE(CREDENTIAL_PREFIX);

void credential_token_add(struct buf *out, const struct credential_ref *ref,
                          const uint8_t secret[CREDENTIAL_SECRET_SIZE])
{
    char bytes[TOKEN_BYTES];
    memcpy(bytes, &ref->account, sizeof ref->account);
    little_store(bytes + AT_NUMBER, ref->number, 8);
    memcpy(bytes + AT_SECRET, secret, CREDENTIAL_SECRET_SIZE);
    buf_add(out, prefix);
    crypto_add_base64url(out, bytes, sizeof bytes);
    crypto_forget(bytes, sizeof bytes);
}

bool credential_token_read(struct credential_ref *ref, struct slice token)
{
    uint8_t digest[SHA256_SIZE];
    if (token.len != CREDENTIAL_TOKEN_LEN || !slice_starts(token, prefix)) return false;
    LOCAL_BUF(bytes, CREDENTIAL_TOKEN_LEN);
    bool is_token =
        crypto_base64url_decode(&bytes, slice_skip(token, prefix.len)) && bytes.len == TOKEN_BYTES;
    if (is_token) {
        struct slice secret = slice_skip(buf_slice(&bytes), AT_SECRET);
        crypto_sha256(digest, &secret, 1);
        memcpy(&ref->account, bytes.at, sizeof ref->account);
        ref->number = little_load(bytes.at + AT_NUMBER, 8);
        memcpy(ref->digest, digest, sizeof ref->digest);
    }
    return is_token;
}

struct credential_ref credential_ref_of(const struct account *account,
                                        const struct credential *credential)
{
    struct credential_ref ref = {.account = account->id, .number = credential->number};
    memcpy(ref.digest, credential->digest, sizeof ref.digest);
    return ref;
}

int64_t credential_until_ms(const struct accounts *accounts, const struct credential *credential)
{
    /* A rule that requires a code requires it regularly, so earlier renewals do not count. */
    if (credential->kind == CREDENTIAL_SESSION && credential->way == WAY_PASSWORD &&
        accounts_rule(accounts) != RULE_ANY &&
        credential->ends_ms > credential->made_ms + SESSION_MS)
        return credential->made_ms + SESSION_MS;
    bool lapses = credential->way != WAY_PASSWORD &&
                  credential->ends_ms - credential->made_ms > SESSION_EXTERNAL_MS;
    return credential->ends_ms - (lapses ? SESSION_MS - SESSION_EXTERNAL_MS : 0);
}

/* Has a span ended that began with an event? If it ends before it began, the history's time was
 * ahead of the clock then, and says nothing about it. */
static bool is_over(const struct directory *directory, int64_t began_ms, int64_t ends_ms)
{
    return ends_ms <= directory->now_ms || (began_ms < ends_ms && ends_ms <= directory->reached_ms);
}

static bool is_live(const struct directory *directory, const struct account *account,
                    const struct credential *credential)
{
    if (!account->is_active || is_over(directory, credential->made_ms, credential->ends_ms))
        return false;
    bool survives_restore = is_token_kind(credential->kind) &&
                            !grant_is_limited(account_grant(account, credential->number));
    return survives_restore ||
           memcmp(credential->cluster, directory->cluster, sizeof credential->cluster) == 0;
}

/* Does a provider or a proxy sign this person in, and has it not done so for `span_ms`? */
static bool is_unconfirmed(const struct directory *directory, const struct account *account,
                           int64_t span_ms)
{
    return account_is_person(account) && !account_has_password(account) &&
           is_over(directory, account->signed_in_ms, account->signed_in_ms + span_ms);
}

static bool meets_rule(const struct accounts *accounts, const struct account *account)
{
    return accounts_shortfall(accounts, account, accounts_rule(accounts)) == CHAT_ACCEPTED;
}

bool directory_role_has_lapsed(const struct directory *directory, const struct account *account)
{
    bool is_strict = accounts_rule(directory->accounts) == RULE_PROVIDER;
    return account->role == ROLE_ADMIN &&
           is_unconfirmed(directory, account, is_strict ? SESSION_EXTERNAL_MS : EXTERNAL_TOKEN_MS);
}

/* Before FORMAT_REFUSALS, an account did not record that the provider had refused it. But a refusal
 * leaves it without sessions, token and invitations. */
static bool may_be_refused(const struct account *account, const struct credential *link)
{
    if (link->sees_refusals) return account->refusal_number != 0;
    return account->has_identity && (account->is_admitted || account->is_covered) &&
           account_first(account, CREDENTIAL_SESSION) == NULL && !account_has_token(account) &&
           account_first(account, CREDENTIAL_INVITATION) == NULL;
}

/* A link works only while a token of its maker, made at the same time, could still administer. */
static enum standing link_standing(const struct directory *directory, const struct account *account,
                                   const struct credential *link)
{
    const struct accounts *accounts = directory->accounts;
    const struct sender_id *id =
        link->kind == CREDENTIAL_RESET_LINK ? &account->reset_by : &account->id;
    const struct account *maker = accounts_find(accounts, id);
    if (!accounts_is_admin(accounts, id) || maker->reset_ms > link->made_ms) return STANDING_ENDED;
    bool has_lapsed = directory_role_has_lapsed(directory, maker) || may_be_refused(maker, link) ||
                      !meets_rule(accounts, maker);
    return has_lapsed ? STANDING_LAPSED : STANDING_VALID;
}

enum standing directory_standing(const struct directory *directory, const struct account *account,
                                 const struct credential *credential)
{
    if (!is_live(directory, account, credential)) return STANDING_ENDED;
    if (is_link_kind(credential->kind)) return link_standing(directory, account, credential);
    bool has_lapsed = is_token_kind(credential->kind)
                          ? is_unconfirmed(directory, account, EXTERNAL_TOKEN_MS)
                          : is_over(directory, credential->made_ms,
                                    credential_until_ms(directory->accounts, credential));
    if (has_lapsed && credential->kind == CREDENTIAL_SESSION && credential->way == WAY_PASSWORD)
        return STANDING_ENDED;
    if (has_lapsed) return STANDING_LAPSED;
    return meets_rule(directory->accounts, account) ? STANDING_VALID : STANDING_SHORT;
}

const struct credential *directory_find_in(const struct directory *directory,
                                           const struct credential_ref *ref, enum standing standing,
                                           const struct account **account)
{
    const struct account *owner = *account = accounts_find(directory->accounts, &ref->account);
    for (size_t i = 0; owner != NULL && i < owner->credentials_count; i++) {
        const struct credential *credential = &owner->credentials[i];
        if (crypto_equal(credential->digest, ref->digest, sizeof ref->digest))
            return directory_standing(directory, owner, credential) == standing ? credential : NULL;
    }
    return NULL;
}

const struct credential *directory_find(const struct directory *directory,
                                        const struct credential_ref *ref,
                                        const struct account **account)
{
    return directory_find_in(directory, ref, STANDING_VALID, account);
}

bool directory_may_lag(const struct directory *directory, const struct credential_ref *ref,
                       uint64_t applied)
{
    const struct account *account;
    return ref->number > applied ||
           directory_find_in(directory, ref, STANDING_LAPSED, &account) != NULL;
}
