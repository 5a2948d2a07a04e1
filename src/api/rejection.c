#include "api/rejection.h"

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
    const char *error_code = "no_leader",
               *error_message =
                   "This node reaches no majority of the cluster, so its history may lack "
                   "messages.";
    if (status == ERR_BUSY) {
        error_code = "busy";
        error_message = "This node has not written the newest messages to its disk yet.";
    } else if (status == ERR_TIMEOUT) {
        error_code = "catching_up";
        error_message = "This node did not get the newest messages from the leader in time.";
    } else if (status == ERR_CLOSED) {
        error_code = "stopping";
        error_message = "This node is stopping.";
    }
    context_retry_after(ctx, 503, error_code, error_message, 1000);
}
