/* The invitations for a first administrator that a leader writes to its log.
 *
 * Such a link has a secret that follows from the cluster's. So every leader can tell it from the
 * links that commands have printed, which must keep working.
 */
#include "actions/actions.h"
#include "chat/accounts/token.h"

/* The end of a logged link, in base64url. It is part of the secret, so nobody can drop it. */
static const char logged_suffix[] = "FromALog";

void derive_logged_link(uint8_t secret[CREDENTIAL_SECRET_SIZE], struct credential *link,
                        struct slice key)
{
    uint8_t code[SHA256_SIZE];
    LOCAL_BUF(label, 64);
    buf_printf(&label, "logged link %lld", (long long)link->ends_ms);
    crypto_hmac(code, key, (struct slice[]){buf_slice(&label)}, 1);
    memcpy(secret, code, CREDENTIAL_SECRET_SIZE);
    LOCAL_BUF(suffix, CREDENTIAL_SECRET_SIZE);
    if (crypto_base64url_decode(&suffix, slice_from(logged_suffix)))
        memcpy(secret + CREDENTIAL_SECRET_SIZE - suffix.len, suffix.at, suffix.len);
    crypto_sha256(link->digest, (struct slice[]){slice_make(secret, CREDENTIAL_SECRET_SIZE)}, 1);
}

bool is_admin_link(const struct credential *link)
{
    return link->kind == CREDENTIAL_INVITATION && link->role == ROLE_ADMIN && link->uses_left > 0;
}

bool is_logged_link(const struct credential *link, const struct token_keys *keys)
{
    uint8_t secret[CREDENTIAL_SECRET_SIZE];
    struct credential derived = *link;
    if (!is_admin_link(link)) return false;
    for (size_t i = 0; i < 2 && keys->secrets[i].len > 0; i++) {
        derive_logged_link(secret, &derived, keys->secrets[i]);
        if (memcmp(derived.digest, link->digest, SHA256_SIZE) == 0) return true;
    }
    return false;
}

bool is_link_of_old_secret(const struct credential *link, struct slice token,
                           const struct token_keys *keys)
{
    struct slice suffix = slice_skip(token, CREDENTIAL_TOKEN_LEN - strlen(logged_suffix));
    return slice_is(suffix, logged_suffix) && is_admin_link(link) && !is_logged_link(link, keys);
}
