/* The kinds of events, and of the commands that make them.
 *
 *   kind               body                                        about
 *   message_sent       the text                                    the quoted message, or 0
 *   message_edited     the new text                                the message
 *   message_removed    the message's digest, 32 hex digits         the message
 *   reaction_changed   "+" or "-" and the emoji                    the message
 *   room_described     the line in the room's head; may be empty   0
 *
 * `about` is the number of another message in the same room. Only data format 2 has kinds other
 * than message_sent.
 *
 * To add a kind:
 *
 *   here              a line in the table
 *   kinds.c           the check of its body
 *   changes.h         what it changes in a message or a room
 *   src/api           an address for it: routes.h and message.c
 *   src/pages         what people see: additions.c for a message, room.heex for a room
 *
 * The log, the event store, other nodes, backups, export and import need no change.
 */
#pragma once
#include "base/slice.h"

enum kind_subject {
    SUBJECT_TALK,    /* a message; `about` is the one that it quotes, or 0 */
    SUBJECT_MESSAGE, /* changes the message `about` */
    SUBJECT_ROOM     /* changes the room; `about` is 0 */
};

enum kind_author {
    BY_ANYBODY,
    BY_AUTHOR /* of the message. An administrator can remove any message */
};

/* name, type, subject, author, the member for its body in requests (NULL: the address has it) */
#define EVENT_KIND_TABLE(X)                                                          \
    X(EVENT_MESSAGE_SENT, "message_sent", SUBJECT_TALK, BY_ANYBODY, "text")          \
    X(EVENT_MESSAGE_EDITED, "message_edited", SUBJECT_MESSAGE, BY_AUTHOR, "text")    \
    X(EVENT_MESSAGE_REMOVED, "message_removed", SUBJECT_MESSAGE, BY_AUTHOR, NULL)    \
    X(EVENT_REACTION_CHANGED, "reaction_changed", SUBJECT_MESSAGE, BY_ANYBODY, NULL) \
    X(EVENT_ROOM_DESCRIBED, "room_described", SUBJECT_ROOM, BY_ANYBODY, "description")

#define EVENT_KIND_ENUM(name, type, subject, author, member) name,
enum event_kind { EVENT_KIND_TABLE(EVENT_KIND_ENUM) EVENT_KINDS };
#undef EVENT_KIND_ENUM

struct event_kind_row {
    struct slice type; /* in the encoded event, in JSON and between browser and server */
    enum kind_subject subject;
    enum kind_author author;
    const char *member;
};

extern const struct event_kind_row event_kinds[EVENT_KINDS];

/* Returns false for an unknown type. */
bool event_find_kind(struct slice type, enum event_kind *kind);
