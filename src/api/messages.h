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
 * One web thread.
 */
#pragma once
#include "api/parameters.h"
#include "chat/room_access.h"

/* Answers now or later. Takes its own reference to `room`. */
void messages_respond(struct request_context *ctx, struct room_access *room,
                      const struct api_query *query);
