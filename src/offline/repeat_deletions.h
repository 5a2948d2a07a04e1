/* Repeats or lists the deletions of a later history, for a restore.
 *
 * A leak cannot be undone, but a removal can, because the backup remains. So a restore repeats the
 * removals of single messages, descriptions and reactions, and the purges of erased people. Any
 * other bulk deletion may be the reason for the restore, so it only prints the command. One thread.
 */
#pragma once
#include "chat/rescue/overruling.h"
#include "offline/repeating.h"

/* Do the next functions need this later event? */
bool repeat_deletions_needs(const struct event *event, uint64_t fork);

/* Call it after repeat_access, which erases people. Returns 0, or an error of the store. */
int repeat_deletions(struct repeating *repeating, bool keeps_messages);

struct unrepeated {      /* of all later histories; begins as zeros */
    struct buf commands; /* a line for each deletion */
    struct buf settings; /* their names, each after a blank */
    struct targets edited;
    uint64_t edited_count;
};

/* Adds what the restore does not repeat from this later history. */
void unrepeated_add(struct unrepeated *rest, const struct repeating *repeating);
void unrepeated_print(const struct unrepeated *rest, FILE *out);
void unrepeated_close(struct unrepeated *rest);
