/* Requests of administrators (config/admin.h) to a running node:
 *
 *     POST   /api/cluster/transfer        {"to": NAME}            passes leadership on to a voter
 *     POST   /api/cluster/drain           {"timeout_ms": N}       stops this node gracefully
 *     POST   /api/cluster/members         {"name", "address"}     admits a joining node as stand-by
 *     POST   /api/cluster/members/:name   {"role": "voter"}       promotes a stand-by
 *     DELETE /api/cluster/members/:name
 *     POST   /api/cluster/join-tokens     {"expires_in": SECONDS} makes a token for one new node
 *     GET, POST, DELETE /api/cluster/programs[/:name]              bots_api.c
 *     GET    /api/cluster/backup                                  backup_api.h
 *
 * Any node accepts a change and passes it to the leader. The response waits for the commit: 200
 * {"done":true}, 409 rejected, 503 no leader and nothing done, 504 unknown. A drain is answered
 * with 202 before it begins; that connection ends with the process.
 *
 * Others get 401 with a nonce to sign the request with, or 421 if it was signed for another node
 * (audience.h). No CORS header is sent, so web pages cannot use these routes.
 */
#pragma once
#include "api/context.h"
#include "node/thread_messages.h"

struct json;

/* Parses the body, which the caller frees. An empty one is NULL. If the request is not allowed or
 * the body is not JSON, responds and returns false. */
bool admin_body_read(struct request_context *ctx, const struct http_request *request,
                     struct json **body);
/* Reads a requested change. If it is invalid, responds and returns false. `name`: from the path. */
bool admin_change_read(struct request_context *ctx, const struct http_request *request,
                       struct slice name, const struct json *body, struct change_request *change);
void admin_change_respond(struct request_context *ctx, const struct change_request *request,
                          const struct change_response *response);

/* Responds with the bots, as this member of an object. In bots_api.c. */
void bots_respond_list(struct request_context *ctx, const char *member);

/* ---- for tests; pure ---- */

/* Parses a requested change. `name` comes from the path; `body` may be NULL, which means {}.
 * Returns 0, or ERR_FORMAT with an error message for the client. */
int admin_change_parse(struct change_request *change, enum web_route route, bool is_delete,
                       struct slice name, const struct json *body, struct errmsg *errmsg);
int admin_drain_parse(uint32_t *timeout_ms, const struct json *body, struct errmsg *errmsg);

/* The HTTP status for a response. */
int admin_change_status(const struct change_response *response);
