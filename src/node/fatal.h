/* Ends the process at once, because this node cannot keep its promises.
 *
 * Nothing is flushed or handed over. A majority of the nodes has all acknowledged messages, and the
 * supervisor starts the node again. Any thread.
 */
#pragma once

/* First logs `words` as an error, with `error_message` as the reason. `exit_code` is 1 (failed
 * while running), 2 (wrong configuration) or 3 (unusable data). */
_Noreturn void fatal(int exit_code, const char *words, const char *error_message);
