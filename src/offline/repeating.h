/* Adds to a restored history the commands that repeat a later history's changes, and prints them.
 * repeat_access.h and repeat_deletions.h say which. One thread.
 */
#pragma once
#include "offline/later_histories.h"

struct repeating {
    const struct cli *cli;
    struct fresh_dir *dir;
    const struct later_history *later;
    struct event_store *store; /* of `dir`; it lacks the events since the last repeating_flush */
    size_t lines;              /* that were printed */
    uint64_t removed;          /* messages, descriptions and reactions */
    bool has_secret;           /* a later password, second factor or address was repeated */
    struct errmsg *errmsg;
};

/* The functions that return an int return 0, or an error of the store. */

/* Prints where the changes come from. */
int repeating_begin(struct repeating *repeating);
/* Prints how to leave them out. */
void repeating_end(const struct repeating *repeating);
int repeating_flush(struct repeating *repeating);
/* Sets the message for a reader's error. Returns 0 for 0, and else ERR_IO. */
int repeating_check(const struct repeating *repeating, int rv);

/* Did the store have this event at the last flush? Several histories may have the same. */
bool repeating_has(const struct repeating *repeating, const struct event *event);

/* The command that made the event, with the same id. */
struct command repeating_command(const struct event *event);
/* A command of the operator, with a new id and without a body. */
struct command repeating_new_command(enum event_kind kind);
void repeating_send_as_operator(struct command *command);

/* Completes the command, and adds its event unless the chat rejects it. The event gets the time
 * `at_ms`, unless that is a wrong date in the future. */
int repeating_apply(struct repeating *repeating, struct command *command, int64_t at_ms,
                    enum chat_rejection *rejection);

void repeating_add_title(struct buf *out, const struct chat *chat, struct slice room);
/* Prints the line for one repeated change. */
__attribute__((format(printf, 2, 3))) void repeating_print(struct repeating *repeating,
                                                           const char *format, ...);
