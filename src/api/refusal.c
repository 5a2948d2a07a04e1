#include "api/refusal.h"

#include "node/web_thread.h"

/* Without a majority, the overview's sentence explains why nothing can be sent. */
static const char *explain(const struct exchange *exchange, const char *sentence)
{
    const struct overview *overview = exchange->thread->overview;
    bool is_stuck = overview != NULL && overview->health == HEALTH_NO_MAJORITY;
    return is_stuck ? overview->sentence : sentence;
}

int refusal_status(enum chat_refusal refusal)
{
    switch (refusal) {
    case CHAT_TOO_FAST: return 429;
    case CHAT_BUSY:
    case CHAT_NO_LEADER: return 503;
    case CHAT_NO_MESSAGE: return 404;
    case CHAT_NOT_YOURS: return 403;
    case CHAT_REMOVED: return 410;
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

void refusal_answer(struct exchange *exchange, enum chat_refusal refusal, uint32_t wait_ms)
{
    const char *word = chat_refusal_word(refusal), *sentence = chat_refusal_sentence(refusal);
    int status = refusal_status(refusal);
    if (status == 429)
        exchange_retry_after(exchange, status, word, sentence, wait_ms);
    else if (status == 503)
        exchange_retry_after(exchange, status, word, explain(exchange, sentence), 1000);
    else
        exchange_error(exchange, status, word, sentence);
}

void refusal_outdated(struct exchange *exchange, int status)
{
    const char *word = "no_leader",
               *sentence = "This node reaches no majority of the cluster, so its history may lack "
                           "messages.";
    if (status == ERR_BUSY) {
        word = "busy";
        sentence = "This node has not written the newest messages to its disk yet.";
    } else if (status == ERR_TIMEOUT) {
        word = "catching_up";
        sentence = "This node did not get the newest messages from the leader in time.";
    } else if (status == ERR_CLOSED) {
        word = "stopping";
        sentence = "This node is stopping.";
    }
    exchange_retry_after(exchange, 503, word, sentence, 1000);
}
