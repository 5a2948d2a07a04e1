#include "api/rejection.h"

#include "node/worker/web_thread.h"

/* Without a majority, the overview's sentence explains why nothing can be sent. */
static const char *explain(const struct request_context *ctx, const char *error_message)
{
    const struct overview *overview = ctx->thread->overview;
    bool is_stuck = overview != NULL && overview->health == HEALTH_NO_MAJORITY;
    return is_stuck ? overview->summary : error_message;
}

int rejection_status(enum chat_rejection rejection)
{
    switch (rejection) {
    case CHAT_TOO_FAST: return 429;
    case CHAT_BUSY:
    case CHAT_NO_LEADER: return 503;
    case CHAT_NEEDS_TOKEN: return 401;
    case CHAT_NO_REACTION:
    case CHAT_NO_MESSAGE: return 404;
    case CHAT_FORBIDDEN:
    case CHAT_NOT_YOURS: return 403;
    case CHAT_REMOVED: return 410;
    case CHAT_BOT_EXISTS:
    case CHAT_BOTS_FULL:
    case CHAT_NO_BOT:
    case CHAT_ID_USED:
    case CHAT_NOT_YET:
    case CHAT_EDITS_FULL:
    case CHAT_REACTIONS_FULL: return 409;
    case CHAT_REACTION_INVALID:
    case CHAT_ACCEPTED:
    case CHAT_TEXT_EMPTY:
    case CHAT_TEXT_TOO_LONG:
    case CHAT_TEXT_INVALID:
    case CHAT_NAME_INVALID:
    case CHAT_ROOM_INVALID:
    case CHAT_DUPLICATE:
    case CHAT_NAME_TAKEN:
    default: return 422;
    }
}

void rejection_respond(struct request_context *ctx, enum chat_rejection rejection, uint32_t wait_ms)
{
    const char *error_code = chat_rejection_code(rejection),
               *error_message = chat_rejection_message(rejection);
    int status = rejection_status(rejection);
    if (status == 429)
        context_retry_after(ctx, status, error_code, error_message, wait_ms);
    else if (status == 401)
        context_reject(ctx, status, error_code, error_message,
                       slice_of("WWW-Authenticate: Bearer\r\n"));
    else if (status == 503)
        context_retry_after(ctx, status, error_code, explain(ctx, error_message), 1000);
    else
        context_error(ctx, status, error_code, error_message);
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
