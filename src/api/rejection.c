#include "api/rejection.h"

#include "node/worker/history.h"

void outcome_respond(struct request_context *ctx, const struct outcome *outcome)
{
    if (outcome->status == 429 || outcome->status == 503)
        context_retry_after(ctx, outcome->status, outcome->code, outcome->message.text,
                            outcome->wait_ms);
    else
        context_reject(ctx, outcome->status, outcome->code, outcome->message.text,
                       slice_from(outcome->status == 401 ? "WWW-Authenticate: Bearer\r\n" : ""));
}

void rejection_respond(struct request_context *ctx, enum chat_rejection rejection)
{
    struct outcome outcome = outcome_rejected(rejection);
    outcome_respond(ctx, &outcome);
}

void rejection_outdated(struct request_context *ctx, int status)
{
    struct outcome outcome = history_outdated(status);
    outcome_respond(ctx, &outcome);
}
