/* The result of something that a person or a program has asked for.
 *
 * `submit` and tasks (actions/task.h) end with one. The socket, forms and the API only encode it,
 * so they all give the same code and sentence for the same cause. Pure.
 *
 * A message stays English until a page shows it with tr, so mark it with N_ if a browser can get
 * it. A message with values cannot be looked up, so outcome_explain writes it in the asker's
 * language. That is English for the API.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "chat/rejections.h"

enum { OUTCOME_UNKNOWN = 504 }; /* the status if the command may still take effect */

struct outcome {                   /* zeroed = done */
    int status;                    /* of the failure, as in HTTP; 0 = done */
    const char *code;              /* of the failure, for programs: "too_long" */
    struct errmsg message;         /* of the failure, for people: whole sentences */
    enum chat_rejection rejection; /* CHAT_ACCEPTED unless the failure is a rejection */
    const char *field;             /* the input field to correct, or NULL */
    uint32_t wait_ms;              /* with status 429: when to try again */
    uint64_t number;               /* of the command's event; 0 = no command was accepted */
    uint64_t index;                /* of the event's raft entry; 0 = only the store knows it */
    int64_t at_ms;                 /* the event's time, if `index` is set */
    int64_t ts_us;                 /* the message's ts (slack_ts.h), if `index` is set */
};

/* `code` must be a string constant. */
__attribute__((format(printf, 3, 4))) struct outcome outcome_failed(int status, const char *code,
                                                                    const char *format, ...);
struct outcome outcome_rejected(enum chat_rejection rejection);
/* Sets the message to a translated sentence with values, like words_text. */
#define outcome_explain(outcome, sentence, ...) \
    outcome_set_words(outcome, sentence, WORD_LIST(__VA_ARGS__))
void outcome_set_words(struct outcome *outcome, const char *sentence, const struct word *values,
                       size_t count);

/* May the same request succeed a moment later? */
static inline bool outcome_may_pass(const struct outcome *outcome)
{
    return outcome->status == 429 || outcome->status == 503 || outcome->status == OUTCOME_UNKNOWN;
}
