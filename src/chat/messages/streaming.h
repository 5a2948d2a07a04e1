/* A streamed message: one that a bot writes while people watch.
 *
 * It begins as a message without a text or files. Each text_appended adds a piece, and stores only
 * that piece. Pieces are not published, and have no mentions. The first message_edited finishes the
 * message with its whole text, and only that event notifies people (store/streamed.h).
 *
 * A long answer is several messages, and its words may move to another one when it is finished. So
 * pieces_erased then erases their pieces. Otherwise a removed message could live on in another.
 *
 * The leader closes a message that its bot abandons: it sends the first edit in the bot's name
 * (api/slack/abandoned.h). Pure.
 */
#pragma once
#include "chat/messages/changes.h"

enum {
    PIECES_MAX = EDITS_MAX - 100, /* of one message, which can then still be edited */
    STREAM_IDLE_MS = 60 * 1000,   /* after this time without a piece, pages say "unfinished" */
    STREAM_ABANDONED_MS = 5 * 60 * 1000 /* after this time without a piece, it is closed */
};

static inline bool is_unfinished(const struct event *message, const struct changes *changes)
{
    return is_streamed(message) && !changes->is_removed &&
           changes->edits_count == changes->pieces_count;
}

/* The number of the event that completed the message: its own, or that of the edit that finished
 * it. Returns 0 while it is unfinished. */
static inline uint64_t finished_by(const struct event *message, const struct changes *changes)
{
    if (!is_streamed(message) || changes->is_removed) return message->number;
    return is_unfinished(message, changes) ? 0 : changes_edit(changes, changes->pieces_count);
}

/* Has its text changed since it was complete? */
static inline bool is_edited_later(const struct event *message, const struct changes *changes)
{
    return changes->is_edited &&
           (!is_streamed(message) || changes->edits_count > changes->pieces_count + 1);
}

/* When the message last changed its text, or else when it was sent. */
static inline int64_t stream_moved_ms(const struct event *message, const struct changes *changes)
{
    return changes->is_edited ? changes->edited_at_ms : message->at_ms;
}

static inline bool is_abandoned(const struct event *message, const struct changes *changes,
                                int64_t now_ms)
{
    return is_unfinished(message, changes) &&
           now_ms - stream_moved_ms(message, changes) >= STREAM_ABANDONED_MS;
}

/* The id of the edit that closes the message. No later part of a long text has it (post.h). */
static inline struct command_id stream_closing_id(const struct event *message)
{
    struct command_id id;
    command_id_own(&id, &message->id, &message->sender_id, slice_of("\nclosed"));
    return id;
}
