/* An HTTP request that is answered now or in a later turn of the loop.
 *
 * Its owner must end it with exactly one call of context_respond, context_error or context_finish.
 * That also holds if the client has closed the connection. Then `conn` is NULL, and these functions
 * only count the request and free the exchange.
 */
#pragma once
#include "api/routes.h"
#include "base/crypto.h"
#include "base/err.h"
#include "base/limits.h"
#include "web/http.h"

struct api;
struct web_thread;

enum user_kind { USER_REQUEST, USER_BROWSER }; /* what a connection's user pointer points to */

struct request_context {
    enum user_kind kind; /* must be first, as in struct browser (api.c) */
    struct api *api;
    struct web_thread *thread;
    struct conn *conn; /* NULL after the client has closed it */
    enum web_route route;
    enum http_method method;
    uint64_t started_ns;
    bool is_trusted; /* may read internal details in /status and /readyz: see trusted_networks.h */
    bool has_token;  /* the request came with a program's valid token */
    uint8_t token[SHA256_SIZE]; /* that token's digest */
    void *data;                 /* the owner's */
};

/* Makes the exchange for a new request, and sets it as the connection's user pointer. */
struct request_context *context_new(struct api *api, struct conn *conn,
                                    const struct http_request *request);

/* Is the method GET or HEAD? */
bool context_is_read(const struct request_context *ctx);
/* The client's address (conn_ip). Empty if the client has closed the connection. */
struct slice context_ip(const struct request_context *ctx);
/* Has the request's token been revoked since the request arrived? */
bool context_is_revoked(const struct request_context *ctx);
/* Sends the response, counts it, and frees the exchange. If the token of a read has been revoked
 * meanwhile, sends 401 in place of what was read. */
void context_respond(struct request_context *ctx, const struct http_response *response);
void context_error(struct request_context *ctx, int status, const char *error_code,
                   const char *error_message);
/* Counts the response and frees the exchange. Returns the connection, or NULL: the caller must
 * respond at once. */
struct conn *context_finish(struct request_context *ctx, int status);

/* ---- answers that browsers must not cache ---- */

void context_respond_with(struct request_context *ctx, int status, const char *type,
                          struct slice body);
void context_json(struct request_context *ctx, int status, struct slice body);
/* Responds with an error and more header lines, each with CRLF. */
void context_reject(struct request_context *ctx, int status, const char *error_code,
                    const char *error_message, struct slice headers);
/* Responds with an error and a Retry-After header. */
void context_retry_after(struct request_context *ctx, int status, const char *error_code,
                         const char *error_message, uint32_t wait_ms);
/* Responds with 401, because no program has the request's token. */
void context_reject_token(struct request_context *ctx);
/* Responds with 503, because this thread has no report yet. */
void context_starting(struct request_context *ctx);
