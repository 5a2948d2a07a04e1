/* Decides whether a request may be answered: by its origin, and by the state of
 * this node.
 */
#pragma once
#include "api/context.h"
#include "node/availability.h"

/* Responds with 403 and returns true if a page of another site has sent the request. */
bool access_is_foreign(struct request_context *ctx, const struct http_request *request);

/* Is there a separate listener for administrators (http.admin_listen)? Web thread 0 owns it. */
bool access_is_apart(const struct api *api);

/* May a page with this Origin send this request? See origins_allow. */
bool access_allows(const struct api *api, const struct http_request *request, struct slice origin);

/* The same for the request's Origin, on the routes that a page needs to move here. The page of a
 * former member shows the query's "origin_token": see chat/accounts/token.h. */
bool access_allows_moved(const struct api *api, const struct http_request *request);
/* Is the request's Origin that of a present or former member? Only such a page may get that token.
 * A program can make access_allows accept any address, by also sending it as the Host. */
bool access_is_from_member(const struct api *api, const struct http_request *request);

/* Checks a request that changes something: its origin, its content type, and that it has no
 * parameters. If it is not allowed, responds and returns false. */
bool access_may_change(struct request_context *ctx, const struct http_request *request);

/* Responds with the error 503 of a state other than AVAILABLE. */
void access_refuse(struct request_context *ctx, enum availability state);
/* Unless this node is AVAILABLE, responds with 503 and returns true. */
bool access_is_closed(struct request_context *ctx);
/* Also responds with 503 while nothing is missing, but this node is behind the cluster and may be
 * outdated. */
bool access_is_old(struct request_context *ctx);
