/* Checks whether an administrator (config/admin.h) sent a request: it is signed with the cluster's
 * secret (base/signature.h) or, unless http.admin_token is false, has the fixed token.
 *
 * A signature needs a nonce from this node. Each 401 provides one in X-Livetea-Nonce.
 */
#pragma once
#include "api/context.h"

struct admin_rejection {
    int status; /* 401, or 421 if the request was signed for another node (audience.h) */
    const char *error_code;
    struct errmsg error_message;
    bool is_signed; /* the request has a signature, valid or not */
};

/* Returns true, or fills `refusal`. Call it once for each request, because it uses up the nonce. */
bool admin_check(const struct request_context *ctx, const struct http_request *request,
                 struct admin_rejection *rejection);

/* Answers the request with `refusal`. */
void admin_reject(struct request_context *ctx, const struct admin_rejection *rejection);

/* Appends a header line with a nonce for the next request. */
void admin_add_nonce(const struct request_context *ctx, struct buf *headers);
