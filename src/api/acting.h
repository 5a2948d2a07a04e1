/* Turns an HTTP request into a task (actions/task.h), and its outcome into the API's response. */
#pragma once
#include "api/context.h"
#include "node/worker/tasks.h"

/* Parts of a session's client, such as "Firefox on Linux". Events store it in English, and
 * list_add_client translates it, so keep these texts. */
#define CLIENT_ON      " on "
#define CLIENT_UNKNOWN "A program"

/* Handles a row of ACTION_ROUTE_TABLE: reads the path and the JSON body, and runs the action.
 * Responds with its failure, or calls `reply`. */
void acting_handle(struct request_context *ctx, const struct http_request *request,
                   const struct action *action, route_reply *reply);
/* Responds and returns true in an open cluster, or if the route names a room that the caller cannot
 * see. That comes before any other check, so that no error tells more. */
bool acting_lacks_room(struct request_context *ctx);

/* ---- the parts, for forms ---- */

/* Makes a task of the request's caller, about ctx->room. Set its action and fields. */
struct task *acting_new(const struct request_context *ctx, const struct http_request *request);
/* `on_done` must call context_update before it reads the tables. */
void acting_start(struct request_context *ctx, const struct http_request *request,
                  struct task *task, task_done *on_done);
/* Returns why passwords may not come the way of this request, or NULL if they may. */
const char *acting_needs_tls(const struct request_context *ctx, const struct http_request *request);
