/* Encodes a failure as the API's error response. */
#pragma once
#include "api/context.h"
#include "chat/outcome.h"

/* The outcome must be a failure. */
void outcome_respond(struct request_context *ctx, const struct outcome *outcome);
void rejection_respond(struct request_context *ctx, enum chat_rejection rejection);
/* Responds with 503: this node may lack messages. `status` is a barrier's (thread_messages.h), and
 * not 0. */
void rejection_outdated(struct request_context *ctx, int status);
