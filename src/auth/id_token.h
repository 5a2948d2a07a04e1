/* Validates an ID token of OpenID Connect (Core 1.0, section 3.1.3.7). Uses cjose. Pure. */
#pragma once
#include "base/json.h"

enum { ID_TOKEN_RECENT_S = 5 * 60 };

struct id_token_wanted {
    const struct json *keys; /* the provider's JWK set */
    struct slice issuer, client_id, nonce;
    int64_t now_s;
    bool must_be_recent; /* the person has signed in at the provider within ID_TOKEN_RECENT_S */
};

/* Accepts only RS256 and ES256. Returns 0 and the claims, which the caller frees, or ERR_DENIED
 * with the reason. */
int id_token_read(struct json **claims, struct slice token, const struct id_token_wanted *wanted,
                  struct errmsg *errmsg);
