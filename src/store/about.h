/* Checks a command about another message: an edit, a removal, a reaction or a reply.
 *
 * The node that takes the command from a client checks it with its own event store. chat_apply then
 * checks it against later changes, which this store did not have yet. */
#pragma once
#include "store/event_store.h"

/* A message's digest in hex, the text of EVENT_MESSAGE_REMOVED. */
struct digest_text {
    char hex[33];
};

/* Call it between event_reader_begin and event_reader_end. Completes the command with what the
 * store knows of the message. Sets the text of a removal, which then points into `digest`. Returns
 * 0 with `refusal` set, or an error of the reader. */
int about_check(struct event_reader *reader, struct command *command, bool is_by_admin,
                struct digest_text *digest, enum chat_rejection *rejection);
