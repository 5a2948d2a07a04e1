/* Authentication: finds the principal (chat/permissions.h) of an HTTP request, once.
 *
 *   operator    signs the request with the cluster's secret (base/signature.h) or, unless
 *               http.admin_token is false, sends the fixed token (config/admin.h). A signature
 *               needs a nonce from this node, and each 401 provides one
 *   bot         "Authorization: Bearer lvt_...", or the token in the URL of an incoming webhook
 *               or in a form for Slack's API.
 *               Other values of that header are ignored, because they may be meant for a proxy
 *   account     such a header with a person's token (credentials.h), or a cookie that names a
 *               session. The API takes the cookie only for reads and uploads
 *   person      a header from the proxy: proxy_login.h
 *   visitor     a cookie: cookie.h. A WebSocket gets its principal with the join (token.h)
 *
 * Once accounts are enabled, there are no persons, visitors or anonymous clients any more, and a
 * bot needs a read token to read: the token in a webhook's URL must not open the history.
 *
 * A proxy cannot check a bot's token. If it lets a request with a token skip its login, it puts
 * "/api/by-token" before the path. The node then requires a valid token, and a read token for GET
 * and HEAD.
 *
 * For one web thread.
 */
#pragma once
#include "auth/cookie.h"
#include "auth/trusted_networks.h"
#include "base/signature.h"
#include "config/secret.h"

struct nonces;
struct overview;

enum route_access {
    FOR_ALL, /* the response is the same for everybody */
    FOR_BROWSERS,
    FOR_SIGN_IN, /* browsers that need not be signed in */
    FOR_API,
    FOR_SCRIPTS,    /* as FOR_API, or a cookie with an Origin, which the route must check */
    FOR_FILES,      /* as FOR_API, or a reader's token in the URL (chat/files/file_tokens.h) */
    FOR_ACCOUNTS,   /* a token, or an operator */
    FOR_ASSISTANTS, /* a token, which may be limited (grant.h); no other access takes those */
    FOR_WEBHOOKS,   /* with a wrong token the principal is anonymous, and the route rejects it */
    FOR_SLACK,      /* the same, also for a wrong token in the header */
    FOR_PROBES,     /* also under a host name that is not ours: load balancers and monitors */
    /* If http.admin_listen is set, only that listener serves the following ones. */
    FOR_MONITORS, /* everybody, but see caller.is_trusted */
    FOR_TRUSTED,  /* see trusted_networks.h */
    FOR_FEED,     /* the same; with accounts, this machine needs a token, too */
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
    struct slice bot_token; /* only FOR_WEBHOOKS and FOR_SLACK: api/slack/token.h */
    bool skipped_login;     /* the path began with "/api/by-token" */
    bool has_route;         /* otherwise the answer will be 404 or 405 */
    struct directory directory;
    uint64_t applied;                /* the newest event here */
    bool has_waited;                 /* for later events, so AUTH_AHEAD is not returned again */
    const struct overview *overview; /* may be NULL */
};

struct caller {
    struct principal principal;
    struct cookie cookie;  /* only FOR_BROWSERS and FOR_SIGN_IN */
    bool is_trusted;       /* may read internal details */
    bool has_token;        /* the request came with a valid token */
    bool has_reader_token; /* only FOR_FILES */
    bool has_credential;   /* with that, or with the cookie of a session */
    struct credential_ref credential;
    bool is_reading;         /* the request needs the right to read of a bot's token */
    bool has_lapsed_role;    /* an administrator's token that counts as a member's for now */
    bool needs_open_cluster; /* it was let in because accounts are not enabled */
    struct body_keys keys;   /* of an operator's signed request */
};

enum auth_problem {
    AUTH_UNKNOWN_TOKEN, /* the other members of struct auth_error are not set */
    AUTH_AHEAD,         /* the same; the credential may be newer than this node's events */
    AUTH_SIGNED_OUT,    /* the same; a browser must sign in */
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

/* Has the caller lost access since then? */
bool auth_is_revoked(const struct caller *caller, const struct directory *directory);

/* Returns the bot with this token, or NULL. */
const struct account *auth_find_bot(const struct accounts *accounts, struct slice token);
/* Appends the header lines with a nonce for an operator's next request. */
void auth_add_nonce(const struct auth *auth, struct buf *headers);
