#include "store/about.h"

#include <stdio.h>

#include "chat/changes.h"

static enum chat_rejection judge(const struct event *message, struct command *command,
                                 bool is_by_admin, struct digest_text *digest)
{
    struct changes changes;
    if (!slice_equal(message->room, command->room)) return CHAT_NO_MESSAGE;
    command->about_seq = message->seq;
    if (!changes_read(&changes, message->changes) || changes.is_removed) return CHAT_REMOVED;

    bool is_removal = command->kind == EVENT_MESSAGE_REMOVED;
    bool needs_author = event_kinds[command->kind].author == BY_AUTHOR && !is_by_admin;
    bool is_own = memcmp(&message->sender_id, &command->sender_id, sizeof command->sender_id) == 0;
    if (needs_author && !is_own) return CHAT_NOT_YOURS;
    if (!changes_take(&changes, command))
        return command->kind == EVENT_MESSAGE_EDITED ? CHAT_EDITS_FULL : CHAT_REACTIONS_FULL;
    if (!is_removal) return CHAT_ACCEPTED;
    for (size_t i = 0; i < sizeof message->digest.bytes; i++)
        snprintf(digest->hex + 2 * i, 3, "%02x", message->digest.bytes[i]);
    command->text = slice_make(digest->hex, 2 * sizeof message->digest.bytes);
    return CHAT_ACCEPTED;
}

int about_check(struct event_reader *reader, struct command *command, bool is_by_admin,
                struct digest_text *digest, enum chat_rejection *rejection)
{
    struct event event;
    int rv = event_reader_message(reader, command->about, &event, NULL);
    *rejection = rv == 0 ? judge(&event, command, is_by_admin, digest) : CHAT_NO_MESSAGE;
    return rv == ERR_NOT_FOUND ? 0 : rv;
}
