#include "auth/authenticate.h"

#include "auth/audience.h"
#include "auth/nonces.h"
#include "auth/proxy_login.h"
#include "base/clock.h"
#include "config/admin.h"

static bool fail(struct auth_error *error, enum auth_problem problem, int status, const char *code,
                 const char *message)
{
    *error = (struct auth_error){.problem = problem, .status = status, .code = code};
    errmsg_set(&error->message, "%s", message);
    return false;
}

static bool is_read(const struct http_request *http)
{
    return http->method == HTTP_METHOD_GET || http->method == HTTP_METHOD_HEAD;
}

/* ---- operators ---- */

void auth_add_nonce(const struct auth *auth, struct buf *headers)
{
    buf_add(headers, slice_of("X-Livetea-Nonce: "));
    nonces_add(auth->nonces, headers, clock_ns());
    buf_add(headers, slice_of("\r\n"));
}

static bool not_admin(struct auth_error *error, const char *code, const char *message)
{
    return fail(error, AUTH_NOT_ADMIN, 401, code, message);
}

static bool check_audience(const struct auth *auth, const struct auth_request *request,
                           const struct signed_request *signed_one, struct auth_error *error)
{
    struct sockaddr_storage there, here;
    char arrived[SIGNATURE_AUDIENCE_MAX + 1];
    if (conn_ends(request->conn, &there, &here)) {
        signature_audience(arrived, (const struct sockaddr *)&here);
        if (audience_is_here(signed_one, arrived, auth->config, request->overview)) return true;
    }
    *error = (struct auth_error){.problem = AUTH_NOT_ADMIN, .status = 421, .code = "misdirected"};
    errmsg_set(&error->message,
               "This request was signed for %.*s, which %s does not know as its own address. Use "
               "the node's http.public_url, or add that address to its http.allowed_origins.",
               (int)slice_first(signed_one->node, URL_MAX).len, signed_one->node.at,
               auth->config->node.name);
    return false;
}

static bool check_admin_token(const struct auth *auth, const struct auth_request *request,
                              struct slice authorization, struct auth_error *error)
{
    bool takes_token = auth->config->http.admin_token;
    if (takes_token && admin_believes(auth->secret, authorization)) return true;
    if (request->access != FOR_ADMINS)
        return not_admin(error, "private",
                         "Only the node's own machine and administrators may read this. To allow "
                         "yours, add its address to the node's http.inside.");
    if (takes_token)
        return not_admin(error, "unauthorized", "This needs an administrator's token.");
    return not_admin(error, "token_off",
                     "This needs an administrator's signature. This node accepts no token, because "
                     "its http.admin_token is false.");
}

static bool check_admin(const struct auth *auth, const struct auth_request *request,
                        struct auth_error *error)
{
    const struct http_request *http = request->http;
    struct slice authorization = http_header_get(http, "authorization"), signature;
    struct signed_request signed_one = {
        .method = http->method_name, .target = http->target, .body = http->body};
    if (!signature_read(&signed_one, &signature, authorization))
        return check_admin_token(auth, request, authorization, error);
    if (!admin_signed(auth->secret, &signed_one, signature))
        return not_admin(error, "unauthorized",
                         "This request was changed on the way, or signed with another secret.");
    if (!check_audience(auth, request, &signed_one, error)) return false;
    return nonces_use(auth->nonces, signed_one.nonce, clock_ns()) ||
           not_admin(error, "nonce_used",
                     "This request was already sent, or its nonce is too old or from another node. "
                     "If this address leads to several nodes, use the address of one node.");
}

static bool find_operator(const struct auth *auth, const struct auth_request *request,
                          struct caller *caller, struct auth_error *error)
{
    if (!check_admin(auth, request, error)) return false;
    caller->is_trusted = true;
    caller->principal = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    return true;
}

static bool find_trusted(const struct auth *auth, const struct auth_request *request,
                         struct caller *caller, struct auth_error *error)
{
    bool is_on_admin_listen =
        auth->config->http.admin_listen[0] != '\0' && conn_is_admin(request->conn);
    caller->is_trusted = auth->trusted.is_open || is_on_admin_listen ||
                         trusted_networks_has(&auth->trusted, request->conn, request->http);
    if (!caller->is_trusted) return find_operator(auth, request, caller, error);
    if (!caller->has_token && http_header_get(request->http, "authorization").len > 0)
        (void)find_operator(auth, request, caller, error);
    return true;
}

/* ---- bots ---- */

const struct account *auth_find_bot(const struct shared *accounts, struct slice token,
                                    uint8_t digest[SHA256_SIZE])
{
    bot_token_digest(digest, token);
    return accounts_find_token(accounts, digest);
}

static bool find_bot(const struct auth_request *request, struct slice token, struct caller *caller)
{
    const struct account *bot = auth_find_bot(request->accounts, token, caller->token);
    caller->has_token = bot != NULL;
    caller->principal = (struct principal){.kind = PRINCIPAL_ANONYMOUS};
    if (bot != NULL) caller->principal = principal_named(PRINCIPAL_BOT, slice_from(bot->name));
    return caller->has_token;
}

/* A revoked token is an error on every route. */
static bool check_bearer(const struct auth *auth, const struct auth_request *request,
                         struct caller *caller, struct auth_error *error)
{
    struct slice authorization = http_header_get(request->http, "authorization");
    struct slice token = admin_bearer(authorization);
    /* The administrators' token is random text, so it may begin like a bot's. */
    bool is_of_bot = bot_token_is(token) && !admin_believes(auth->secret, authorization);
    if (!is_of_bot && !request->skipped_login) return true;
    error->problem = AUTH_UNKNOWN_TOKEN;
    if (!find_bot(request, token, caller)) return false;
    if (!request->skipped_login || !is_read(request->http) || bot_token_may_read(token))
        return true;
    return fail(error, AUTH_OTHER, 403, "write_only",
                "This token may only write through the proxy. To read, create one with 'livetea "
                "bots add NAME --read'.");
}

/* ---- people ---- */

/* A client with an invalid login may still read what is public. */
static bool find_api_login(const struct auth *auth, const struct auth_request *request,
                           struct caller *caller, struct auth_error *error)
{
    struct session session;
    enum login login = login_read(&session, auth->config, request->conn, request->http);
    if (login == LOGIN_KNOWN) caller->principal = session.principal;
    if (login != LOGIN_INVALID || is_read(request->http)) return true;
    return fail(error, AUTH_OTHER, 400, "invalid_login",
                "The name that came with your login cannot be used here.");
}

static bool find_browser(const struct auth *auth, const struct auth_request *request,
                         struct caller *caller, struct auth_error *error)
{
    struct cookie *cookie = &caller->cookie;
    cookie_read(cookie, auth->keys, request->http, clock_wall_ms() / 1000);
    enum login login = login_read(&cookie->session, auth->config, request->conn, request->http);
    caller->principal = cookie->session.principal;
    if (login == LOGIN_NONE) return true;
    cookie->needs_cookie = false;
    if (login == LOGIN_INVALID) {
        return fail(error, AUTH_BAD_LOGIN, 400, "invalid_login",
                    "The name that came with your login cannot be used here. It must be sent once, "
                    "in UTF-8, with up to 40 characters and none that are invisible. Please tell "
                    "your administrator.");
    }
    if (accounts_find_name(request->accounts, session_name(&cookie->session)) == NULL) return true;
    return fail(error, AUTH_BAD_LOGIN, 400, "invalid_login",
                "Your login has the name of a bot that writes here. Please ask your administrator "
                "to rename one of them.");
}

bool authenticate(const struct auth *auth, const struct auth_request *request,
                  struct caller *caller, struct auth_error *error)
{
    *caller = (struct caller){.principal.kind = PRINCIPAL_ANONYMOUS};
    if (!check_bearer(auth, request, caller, error)) return false;
    switch (request->access) {
    case FOR_ALL: break;
    case FOR_BROWSERS: return find_browser(auth, request, caller, error);
    case FOR_API: return caller->has_token || find_api_login(auth, request, caller, error);
    case FOR_WEBHOOKS: (void)find_bot(request, request->url_token, caller); break;
    case FOR_PROBES:
    case FOR_MONITORS: (void)find_trusted(auth, request, caller, error); break;
    case FOR_TRUSTED: return find_trusted(auth, request, caller, error);
    case FOR_ADMINS: return find_operator(auth, request, caller, error);
    }
    return true;
}
