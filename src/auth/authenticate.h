/* Authentication: finds the principal (chat/permissions.h) of an HTTP request, once.
 *
 *   operator    signs the request with the cluster's secret (base/signature.h) or, unless
 *               http.admin_token is false, sends the fixed token (config/admin.h). A signature
 *               needs a nonce from this node, and each 401 provides one
 *   bot         "Authorization: Bearer lvt_...", or the token in the URL of an incoming webhook.
 *               Other values of that header are ignored, because they may be meant for a proxy
 *   person      a header from the proxy: proxy_login.h
 *   visitor     a cookie: cookie.h. A WebSocket gets its principal with the join (live/token.h)
 *
 * A proxy cannot check a bot's token. If it lets a request with a token skip its login, it puts
 * "/api/by-token" before the path. The node then requires a valid token, and a read token for GET
 * and HEAD. Releases that do not check tokens on reads have no such path, and answer 404.
 *
 * For one web thread.
 */
#pragma once
#include "auth/cookie.h"
#include "auth/trusted_networks.h"
#include "config/secret.h"

struct nonces;
struct overview;

enum route_access {
    FOR_ALL, /* the response is the same for everybody */
    FOR_BROWSERS,
    FOR_API,
    FOR_WEBHOOKS, /* with a wrong token the principal is anonymous, and the route rejects it */
    FOR_PROBES,   /* also under a host name that is not ours: load balancers and monitors */
    /* If http.admin_listen is set, only that listener serves the following ones. */
    FOR_MONITORS, /* everybody, but see caller.is_trusted */
    FOR_TRUSTED,  /* see trusted_networks.h */
    FOR_ADMINS
};

struct auth {
    const struct config *config;
    const struct secret *secret;
    const struct token_keys *keys;
    struct nonces *nonces; /* shared by all web threads */
    struct trusted_networks trusted;
};

struct auth_request {
    const struct conn *conn;
    const struct http_request *http;
    enum route_access access;
    struct slice url_token; /* only FOR_WEBHOOKS */
    bool skipped_login;     /* the path began with "/api/by-token" */
    const struct shared *accounts;
    const struct overview *overview; /* may be NULL */
};

struct caller {
    struct principal principal;
    struct cookie cookie;       /* only FOR_BROWSERS */
    bool is_trusted;            /* may read internal details */
    bool has_token;             /* the request came with a bot's valid token */
    uint8_t token[SHA256_SIZE]; /* that token's digest */
};

enum auth_problem {
    AUTH_UNKNOWN_TOKEN, /* the other members of struct auth_error are not set */
    AUTH_BAD_LOGIN,     /* of a browser, which gets a page */
    AUTH_NOT_ADMIN,
    AUTH_OTHER
};

struct auth_error {
    enum auth_problem problem;
    int status;
    const char *code;
    struct errmsg message;
};

/* Returns false if the request may not go on. Call it once, because it uses up a nonce. */
bool authenticate(const struct auth *auth, const struct auth_request *request,
                  struct caller *caller, struct auth_error *error);

/* Returns the bot with this token, or NULL. Sets `digest`. */
const struct account *auth_find_bot(const struct shared *accounts, struct slice token,
                                    uint8_t digest[SHA256_SIZE]);
/* Appends a header line with a nonce for an operator's next request. */
void auth_add_nonce(const struct auth *auth, struct buf *headers);
