/* What a node has found wrong with its own data, and how far the repair is.
 *
 * Each row has a constant, its name in /status and /metrics, and its words in a sentence that
 * everybody may read: "tea-2 lost its data, and is being repaired." A row's place is its number in
 * status heartbeats, so add new rows at the end.
 */
#pragma once
#include <stdbool.h>

#define HEALING_CAUSE_TABLE(X)                                                         \
    X(HEALING_BOOT, "boot", "was rebooted")      /* so its disk may be an old image */ \
    X(HEALING_MOVE, "move", "got a new address") /* so it may be a clone */            \
    X(HEALING_COPY, "copy", "started from a copied directory")                         \
    X(HEALING_OLD, "old", "started with old data")                                     \
    X(HEALING_EMPTY, "empty", "lost its data")                                         \
    X(HEALING_DAMAGED, "damaged", "found damaged data")                                \
    X(HEALING_EVENT, "event", "found unreadable events")                               \
    X(HEALING_FORK, "fork", "had another history than the chat")                       \
    X(HEALING_RESCUE, "rescue", "returned with changes that the chat had lost")

#define HEALING_STEP_TABLE(X)                                                      \
    X(HEALING_NONE, "none", "")                                                    \
    X(HEALING_WAITS, "waiting", "is waiting for other nodes")                      \
    X(HEALING_DELAYED, "delayed", "delays the repair because it had one recently") \
    X(HEALING_REPAIRS, "repairing", "is being repaired")                           \
    X(HEALING_STUCK, "stuck", "needs an operator")                                 \
    X(HEALING_DONE, "done", "works normally again")

#define HEALING_ENUM(constant, name, words) constant,
enum healing_cause { HEALING_CAUSE_TABLE(HEALING_ENUM) HEALING_CAUSES };
enum healing_step { HEALING_STEP_TABLE(HEALING_ENUM) HEALING_STEPS };
#undef HEALING_ENUM

#define HEALING_WORDS(constant, name, words) {name, words},
static const struct {
    const char *name, *words;
} healing_causes[] = {HEALING_CAUSE_TABLE(HEALING_WORDS)},
  healing_steps[] = {HEALING_STEP_TABLE(HEALING_WORDS)};
#undef HEALING_WORDS

struct healing {
    enum healing_step step;
    char detail[400]; /* may contain paths and addresses, so only trusted readers get it */
};

struct healings {
    struct healing of[HEALING_CAUSES];
};

static inline bool healing_is_open(const struct healing *healing)
{
    return healing->step != HEALING_NONE && healing->step != HEALING_DONE;
}

static inline bool is_healing(const struct healings *healings)
{
    for (enum healing_cause cause = 0; cause < HEALING_CAUSES; cause++)
        if (healing_is_open(&healings->of[cause])) return true;
    return false;
}
