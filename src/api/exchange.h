/* An HTTP request that is answered now or in a later turn of the loop.
 *
 * Its owner must end it with exactly one call of exchange_respond, exchange_error or exchange_over.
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

enum user_kind { USER_EXCHANGE, USER_BROWSER }; /* what a connection's user pointer points to */

struct exchange {
    enum user_kind kind; /* must be first, as in struct browser (api.c) */
    struct api *api;
    struct web_thread *thread;
    struct conn *conn; /* NULL after the client has closed it */
    enum web_route route;
    enum http_method method;
    uint64_t started_ns;
    bool sees_inside;           /* may read internal details in /status and /readyz: see inside.h */
    bool has_token;             /* the request came with a program's valid token */
    uint8_t token[SHA256_SIZE]; /* that token's digest */
    void *data;                 /* the owner's */
};

/* Makes the exchange for a new request, and sets it as the connection's user pointer. */
struct exchange *exchange_new(struct api *api, struct conn *conn,
                              const struct http_request *request);

/* Is the method GET or HEAD? */
bool exchange_is_read(const struct exchange *exchange);
/* The client's address (conn_address). Empty if the client has closed the connection. */
struct slice exchange_address(const struct exchange *exchange);
/* Has the request's token been revoked since the request arrived? */
bool exchange_is_revoked(const struct exchange *exchange);
/* Sends the response, counts it, and frees the exchange. If the token of a read has been revoked
 * meanwhile, sends 401 in place of what was read. */
void exchange_respond(struct exchange *exchange, const struct http_response *response);
void exchange_error(struct exchange *exchange, int status, const char *word, const char *sentence);
/* Counts the response and frees the exchange. Returns the connection, or NULL: the caller must
 * respond at once. */
struct conn *exchange_over(struct exchange *exchange, int status);

/* ---- answers that browsers must not cache ---- */

void exchange_answer(struct exchange *exchange, int status, const char *type, struct slice body);
void exchange_json(struct exchange *exchange, int status, struct slice body);
/* Answers with an error and more header lines, each with CRLF. */
void exchange_refuse(struct exchange *exchange, int status, const char *word, const char *sentence,
                     struct slice headers);
/* Answers with an error and a Retry-After header. */
void exchange_retry_after(struct exchange *exchange, int status, const char *word,
                          const char *sentence, uint32_t wait_ms);
/* Answers 401, because no program has the request's token. */
void exchange_refuse_token(struct exchange *exchange);
/* Answers 503, because this thread has no report yet. */
void exchange_starting(struct exchange *exchange);
