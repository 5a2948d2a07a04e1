/* The requests to an OpenID Connect provider: discovery, and the code flow with PKCE.
 *
 * These functions wait for the network, so they belong on one job thread (node/job_thread.h).
 */
#pragma once
#include "base/crypto.h"
#include "chat/credentials.h"
#include "config/config.h"

struct json;

struct provider {
    const struct config *config;
    struct json *metadata; /* its discovery document, or NULL */
    uint64_t metadata_ms;  /* when that was fetched */
};

struct provider_flow { /* one sign-in */
    struct slice redirect_uri, state, nonce, verifier;
    struct slice code, issuer; /* what the browser brings back; `issuer` may be empty */
    uint64_t until_ms;         /* of clock_ms; no request lasts longer */
};

void provider_close(struct provider *provider);

/* Both return 0, or an ERR_ code with a reason that continues "The provider failed: ". */

/* Appends the URL at which the person signs in. It fits into HTTP_LINE_MAX. */
int provider_begin(struct provider *provider, const struct provider_flow *flow, struct buf *url,
                   struct errmsg *errmsg);
/* Exchanges the code, and finds out who has signed in. ERR_DENIED: the code or what came with it
 * is invalid. */
int provider_finish(struct provider *provider, const struct provider_flow *flow,
                    struct provider_person *person, struct errmsg *errmsg);
