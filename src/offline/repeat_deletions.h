/* What a restore does with the deletions of a later history.
 *
 * A leak cannot be undone, while the backup remains. So it repeats the removals of single messages,
 * descriptions and reactions, and the purges of erased people. Any other deletion in bulk may be
 * the reason for the restore, so it only prints the command for that. One thread.
 */
#pragma once
#include "offline/repeating.h"

/* Do the next functions need this later event? */
bool repeat_deletions_needs(const struct event *event, uint64_t fork);

/* Call it after repeat_access, which erases people. Returns 0, or an error of the store. */
int repeat_deletions(struct repeating *repeating, bool keeps_messages);

/* Prints the commands for the deletions that are not repeated, and names the lost settings. */
void repeat_deletions_print_rest(const struct repeating *repeating);
