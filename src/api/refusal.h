/* Answers a command that the chat has refused, with the HTTP status for the reason. */
#pragma once
#include "api/exchange.h"
#include "chat/chat.h"

int refusal_status(enum chat_refusal refusal);
/* `wait_ms`: for CHAT_TOO_FAST, when to try again. */
void refusal_answer(struct exchange *exchange, enum chat_refusal refusal, uint32_t wait_ms);
/* Answers 503: this node may lack messages. `status` is a barrier's (mails.h), and not 0. */
void refusal_outdated(struct exchange *exchange, int status);
