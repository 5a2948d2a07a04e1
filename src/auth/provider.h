/* The requests to an OpenID Connect provider: discovery, and the code flow with PKCE.
 *
 * These functions wait for the network, so they belong on a job thread (node/job_thread.h). Each
 * thread has its own `struct provider`.
 */
#pragma once
#include "base/crypto.h"
#include "chat/accounts/credentials.h"
#include "config/config.h"

struct json;
struct outgoing;

struct provider {
    const struct config *config;
    /* Keeps the connections: each new one costs a reading of all trusted certificates. */
    struct outgoing *outgoing;
    uint64_t until_ms;     /* of the present flow */
    struct json *metadata; /* its discovery document, or NULL */
    uint64_t metadata_ms;  /* when that was fetched */
    struct json *keys;     /* its public keys, or NULL */
    uint64_t keys_ms;
    struct errmsg description; /* error_description of the last response; only for the log */
};

struct provider_flow { /* one sign-in */
    struct slice redirect_uri, state, nonce, verifier;
    struct slice code, issuer; /* what the browser brings back; `issuer` may be empty */
    struct slice hint;         /* for a silent one: see struct provider_person; may be empty */
    uint64_t until_ms;         /* of clock_ms; no request lasts longer */
    bool is_silent;            /* the provider must not show a page: prompt=none */
    bool must_be_recent;       /* an old session at the provider is not enough: max_age */
};

void provider_close(struct provider *provider);

/* Fills `person` from the claims of a valid ID token. `userinfo` may be NULL; `lacks_userinfo` is
 * true if the provider has that endpoint, and it gave nothing. Pure. */
void provider_describe(struct provider_person *person, const struct config *config,
                       const struct json *claims, const struct json *userinfo, bool lacks_userinfo);

/* Fetches and checks the discovery document. Returns 0, or an ERR_ code with the reason. */
int provider_check(const char *issuer, struct errmsg *errmsg);

/* Has the provider refused the client's credentials in these settings, with no sign-in on this node
 * since then? Other credentials count as accepted, because they may be tried on another node only.
 * Any thread. */
bool provider_refuses_client(const struct config *config);

/* Both return 0, or an ERR_ code with a reason that continues "The provider failed: ". */

/* Appends the URL at which the person signs in. It fits into HTTP_LINE_MAX. */
int provider_begin(struct provider *provider, const struct provider_flow *flow, struct buf *url,
                   struct errmsg *errmsg);
/* Exchanges the code, and finds out who has signed in. ERR_DENIED: the code or what came with it
 * is invalid. */
int provider_finish(struct provider *provider, const struct provider_flow *flow,
                    struct provider_person *person, struct errmsg *errmsg);
