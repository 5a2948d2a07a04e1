/* What the history makes of each message: edits, removals, reactions, threads and pins, and the
 * descriptions of rooms. A second, simple implementation of the chat's rules, for the checker. */
#pragma once
#include "checker.h"

struct message;

/* In checker.c. */
__attribute__((format(printf, 3, 4))) void checker_found(struct checker *checker,
                                                         enum checker_error error,
                                                         const char *format, ...);

/* Applies the events in order, and reports those that break a rule. Returns what each message has
 * become. */
struct message *changes_replay(struct checker *checker, const struct checker_line *lines,
                               size_t count);
void changes_free(struct message *messages, size_t count);
/* Does a node have the same? */
void changes_compare(struct checker *checker, const struct message *messages, unsigned node,
                     const struct checker_line *lines, size_t count);
/* Was this command refused for a good reason? `lines` are those of changes_replay. */
void changes_judge(struct checker *checker, const struct message *messages,
                   const struct checker_line *lines, size_t count, enum checker_error reason,
                   const struct checker_line *command);
