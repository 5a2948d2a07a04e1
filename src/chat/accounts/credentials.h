/* The tokens of people and links, and whether the credential that one names is still valid.
 *
 * A token is "lvt_" and, in base64url: account id 16 | number of the credential's event u64
 * | secret 24. The cluster keeps only the secret's SHA-256. The number lets a node see that it does
 * not have the event yet. Sessions of the API, tokens for scripts, invitations and reset links all
 * have this form. A bot's token is shorter (bots.h).
 */
#pragma once
#include "base/err.h"
#include "chat/accounts/accounts.h"

#define CREDENTIAL_PREFIX "lvt_"

enum { CREDENTIAL_SECRET_SIZE = 24, CREDENTIAL_TOKEN_LEN = 68 };

struct credential_ref {
    struct sender_id account;
    uint64_t number;
    uint8_t digest[16]; /* the start of the credential's digest */
};

enum { PROVIDER_NAME_MAX = 255 };

struct provider_person { /* whom an OpenID provider has named */
    /* The SHA-256 of issuer and subject, in hex. `identity` has accounts.oidc_former_issuer if that
     * is set. `alias` has the present issuer, for people who joined before it was set. */
    char identity[2 * SHA256_SIZE + 1], alias[2 * SHA256_SIZE + 1];
    char login[PROVIDER_NAME_MAX + 1], name[PROVIDER_NAME_MAX + 1]; /* suggestions; may be empty */
    /* An opaque login_hint, or empty. Without it, Google and Entra renew no session silently in a
     * browser that has several of their accounts. */
    char hint[PROVIDER_NAME_MAX + 1];
    char email[EMAIL_MAX + 1]; /* empty unless it is verified */
    bool is_allowed;           /* accounts.oidc_allow lets them in without an invitation */
    bool has_rules;            /* that setting lists domains or groups */
    bool is_incomplete;        /* the provider has withheld a claim that a rule needs */
    struct errmsg reason;      /* why they are not allowed, for the log */
};

struct directory { /* all that decides whether a credential is valid */
    const struct accounts *accounts;
    uint8_t cluster[CLUSTER_TAG_SIZE];
    int64_t now_ms;     /* wall clock */
    int64_t reached_ms; /* a time that has passed although this clock may be behind it, or 0 */
};

/* A person who signs in elsewhere may have lost access there. So their token works only for this
 * long after a sign-in. */
#define EXTERNAL_TOKEN_MS (7 * DAY_IN_MS)

void credential_token_add(struct buf *out, const struct credential_ref *ref,
                          const uint8_t secret[CREDENTIAL_SECRET_SIZE]);
/* Returns false if the text is not such a token. */
bool credential_token_read(struct credential_ref *ref, struct slice token);
struct credential_ref credential_ref_of(const struct account *account,
                                        const struct credential *credential);
/* When it stops working unless it is renewed: it lapses or ends then. */
int64_t credential_until_ms(const struct accounts *accounts, const struct credential *credential);

/* Is this an administrator who must sign in again before their token administers and their links
 * work? Under RULE_PROVIDER, those last no longer than a session. */
bool directory_role_has_lapsed(const struct directory *directory, const struct account *account);

enum standing {
    STANDING_ENDED,
    STANDING_LAPSED, /* it opens nothing until its owner, or a link's maker, signs in again */
    STANDING_SHORT,  /* a session or token reads nothing until the account meets the sign-in rule */
    STANDING_VALID
};

enum standing directory_standing(const struct directory *directory, const struct account *account,
                                 const struct credential *credential);

static inline bool directory_accepts(const struct directory *directory,
                                     const struct account *account,
                                     const struct credential *credential)
{
    return directory_standing(directory, account, credential) == STANDING_VALID;
}

/* Like directory_find, for a credential with this standing. */
const struct credential *directory_find_in(const struct directory *directory,
                                           const struct credential_ref *ref, enum standing standing,
                                           const struct account **account);
/* Returns the credential if it is valid, or NULL. Sets `account` in both cases, perhaps to NULL. */
const struct credential *directory_find(const struct directory *directory,
                                        const struct credential_ref *ref,
                                        const struct account **account);
/* May an event after number `applied` have made or renewed this credential? */
bool directory_may_lag(const struct directory *directory, const struct credential_ref *ref,
                       uint64_t applied);
