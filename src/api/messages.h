/* A room's messages in the API: GET /api/rooms/:room/messages, and a single one.
 *
 *   (no number)  the last `limit` messages        after=N          messages after number N
 *   before=N     the last ones before number N    after=N&wait=T   the same, but waits for one
 *
 * Messages come in the order of the history. The newest are in memory, older ones are read from the
 * store on libuv's pool. The store lags slightly. `seq`, which has no gaps in a room, shows whether
 * messages are missing between the two. If so, the response ends before them, or is 503 `busy`. A
 * large answer may stop before `limit`; the client then asks for what follows.
 *
 * thread=N and pinned=true select some of the messages. Such a page comes from the store alone,
 * once that has all events that this thread knows of.
 *
 * One web thread.
 */
#pragma once
#include "api/parameters.h"

/* Answers now or later, with messages of ctx->room. */
void messages_respond(struct request_context *ctx, const struct api_query *query);
