/* Checks a command about an earlier event: an edit, a removal, a reaction, a pin or a reply.
 *
 * The node that takes the command from a client checks it with its own event store. chat_apply then
 * checks it against later changes, which this store did not have yet. */
#pragma once
#include "chat/accounts/accounts.h"
#include "store/event_store.h"

struct about_text { /* a command's text that comes from the store */
    char bytes[2 * sizeof(struct digest) + 1];
};

/* A reply may name any message of its thread. This sets command->thread to the first one. */
void about_find_thread(struct event_reader *reader, struct command *command);

/* Call it between event_reader_begin and event_reader_end, for a room that the principal may read.
 * Completes the command with what the store knows; its text may then point into `text`. An
 * operator's message_removed becomes description_removed if it is about a description. Returns 0
 * with `rejection` set, or an error of the reader. */
int about_check(struct event_reader *reader, const struct accounts *accounts,
                const struct principal *principal, struct command *command, struct about_text *text,
                enum chat_rejection *rejection);

/* Did about_check reject a reply to a thread that may still be open? A node that catches up gets
 * removed messages without their texts, before the replies and removals that follow them. If so,
 * only a store that has all accepted events can decide. */
bool about_is_premature(struct event_reader *reader, const struct command *command,
                        enum chat_rejection rejection);
