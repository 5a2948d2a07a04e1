/* Answers a command that the chat has rejected, with the HTTP status for the reason. */
#pragma once
#include "api/context.h"
#include "chat/chat.h"

int rejection_status(enum chat_rejection rejection);
/* `wait_ms`: for CHAT_TOO_FAST, when to try again. */
void rejection_respond(struct request_context *ctx, enum chat_rejection rejection,
                       uint32_t wait_ms);
/* Responds with 503: this node may lack messages. `status` is a barrier's (thread_messages.h), and
 * not 0. */
void rejection_outdated(struct request_context *ctx, int status);
