/* Reads what belongs to a streamed message (chat/messages/streaming.h). Call these within a
 * transaction. */
#pragma once
#include "chat/messages/streaming.h"
#include "store/event_store.h"

/* Appends the pieces of a message that the caller has read. Returns 0, or an error if one of them
 * is damaged. */
int streamed_add_pieces(struct buf *out, struct event_reader *reader,
                        const struct changes *changes);

/* Is this piece the newest change of its message's text? Then `text` is set to all of that text. */
bool streamed_text_at(struct event_reader *reader, const struct event *piece, struct slice *text);

/* A program gets a streamed message once, when it is finished. Returns false for its beginning, and
 * replaces the edit that finishes it by the message, which redact_event then gives its text. */
bool streamed_for_program(struct event_reader *reader, struct event *event);

/* Returns finished_by of the message with this number, and the number itself for other events. */
uint64_t streamed_finished_by(struct event_reader *reader, uint64_t number);

enum announcement {
    ANNOUNCES_NOTHING, /* the event finishes no stream */
    ANNOUNCES_ANSWER,
    ANNOUNCES_REST /* another part of a long answer, which only its mentions make worth a notice */
};

/* If the event finishes a stream, sets `answer` to the message as if it had been sent just then,
 * with that text. */
enum announcement streamed_announce(struct event_reader *reader, const struct event *event,
                                    struct event *answer);
