/* The HTTP API for programs that have a token (chat/bots.h). Administrators manage them:
 *
 *     GET    /api/cluster/programs          {"programs":[{"name","created_at"}]}
 *     POST   /api/cluster/programs          {"name"} or {"name","read":true}: 201 {"name","token"}
 *     DELETE /api/cluster/programs/:name
 *
 * Nodes store only the token's digest, so only this one response contains the token.
 *
 * A program sends its token with each request: "Authorization: Bearer lvt_...". Other values of
 * this header are ignored, because they may be meant for a proxy.
 *
 * A proxy cannot check a token. If it lets a request with a token skip its login, it puts
 * "/api/by-token" before the path. The node then requires a valid token, and a read token for GET
 * and HEAD. Releases that do not check tokens on reads have no such path, and answer 404.
 */
#pragma once
#include "api/context.h"

/* If the path begins with "/api/by-token", removes that from the request and returns true. */
bool bots_api_take_prefix(struct http_request *request);

/* Checks the token of a request, if it has one or `skipped_login`. If the request may not go on,
 * responds with an error and returns false. */
bool bots_api_check(struct request_context *ctx, const struct http_request *request,
                    bool skipped_login);
/* The same for a WebSocket upgrade. Returns 0, or the HTTP status to answer. */
int bots_api_check_upgrade(const struct web_thread *thread, const struct http_request *request);

/* Sets `name` to the program whose token the request carries, or to an empty slice if it carries
 * none. `name` is valid in this turn of the loop. If the token is unknown or revoked, responds with
 * an error and returns false. */
bool bots_api_sender(struct request_context *ctx, const struct http_request *request,
                     struct slice *name);
/* The same for a token from elsewhere, such as the path. Anything but a known token is an error. */
bool bots_api_find(struct request_context *ctx, struct slice token, struct slice *name);
