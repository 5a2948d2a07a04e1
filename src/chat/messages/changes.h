/* What became of a message after it was sent: edits, its removal, reactions, a pin and replies.
 * A poll keeps its votes as reactions (poll.h).
 *
 * Each event that changes a message has the message's number in `about`, or in `thread`. Applied in
 * order, these events give the message's changes, a value that the event store, the domain thread
 * and the web threads keep next to the message. Somebody who reacts twice counts once. If the last
 * events are applied a second time, the value stays the same.
 *
 * The value is little-endian: flags u8 (1 removed, 2 edited, 4 pinned, 8 only in a thread,
 * 16 mentions, 32 pieces, 64 erased pieces, 128 closed) | time of the last edit i64
 * | edits u16, their numbers u64 each
 * | only with their flag: pieces u16
 * | length of the newest text u32, text | only with their flag: length of its mentions u16, list
 * | reactions u8, each: length of the emoji u8, emoji, people u16, their sender ids 16 each
 * | only if there are any: replies u16, each: its number u64, its sender id 16. Pure.
 */
#pragma once
#include "base/shared.h"
#include "chat/event.h"

enum {
    REACTIONS_MAX = 20,           /* kinds of emoji on a message */
    REACTION_PEOPLE_MAX = 10000,  /* people for each */
    REACTION_PEOPLE_MAX_V3 = 500, /* the same before data format 4 */
    EDITS_MAX = 1000,             /* of one message */
    REPLIES_MAX = 1000            /* in one thread */
};

enum {
    CHANGES_BYTES_MAX = 64 + EDITS_MAX * 8 + REPLIES_MAX * (8 + 16) + CHAT_TEXT_MAX +
                        MENTION_LIST_MAX +
                        REACTIONS_MAX * (4 + REACTION_BYTES_MAX + REACTION_PEOPLE_MAX * 16)
};

struct reaction {
    struct slice emoji;
    uint32_t people;
    const char *ids; /* their sender ids, 16 bytes each */
};

struct changes { /* the slices point into the value */
    bool is_removed, is_edited, is_pinned;
    bool is_closed;         /* a poll that takes no more votes */
    bool is_only_in_thread; /* set only by the store: see changes_of_reply */
    int64_t edited_at_ms;
    struct slice text;     /* the newest text, if the message was edited */
    struct slice mentions; /* of that text (mentions.h) */
    uint32_t edits_count;
    const char *edits;     /* numbers of the edits' events, 8 bytes each */
    uint32_t pieces_count; /* the number of edits that are pieces (streaming.h); they come first */
    bool has_erased_pieces;
    size_t reactions_count;
    struct reaction reactions[REACTIONS_MAX];
    uint32_t replies_count; /* without removed ones. A removed message keeps its thread */
    const char *replies;
};

struct thread_reply {
    uint64_t number;
    struct sender_id sender_id;
};

/* The value of a message that is removed or gone (deletions.h). */
struct slice changes_of_removed(void);

/* The store's first value for a message that is only in a thread. */
struct slice changes_of_reply(void);

/* Reads a value; an empty one means that nothing has changed. Returns false if it is damaged. */
bool changes_read(struct changes *changes, struct slice value);
/* Returns the number of an edit's event; 0 is the place of the first edit. */
uint64_t changes_edit(const struct changes *changes, uint32_t place);
/* Place 0 is the oldest reply. */
struct thread_reply changes_reply(const struct changes *changes, uint32_t place);
/* The number of replies before the message with this number. */
uint32_t changes_replies_before(const struct changes *changes, uint64_t number);
/* Is it the name of a custom emoji from Slack, such as ":approved:"? Only an import, in data format
 * 4, gives a message such a reaction. Others can then join it (store/about.c). In kinds.c. */
bool reaction_is_custom(struct slice emoji);
bool reaction_is_by(const struct reaction *reaction, const struct sender_id *sender_id);
/* Ignores variation selectors, which some keyboards add and others do not. */
bool emoji_is_same(struct slice a, struct slice b);
/* Returns the place of the option that has this digit (votes.h), or POLL_OPTIONS_MAX. */
size_t reaction_digit(struct slice emoji);
/* Finds the reaction with this emoji, or returns NULL. Prefers the same spelling. */
const struct reaction *changes_find_reaction(const struct changes *changes, struct slice emoji);

/* Can the message take this edit, piece or reaction, in command->format? Sets
 * command->changes_left. */
bool changes_take(const struct changes *changes, struct command *command);

/* Does this event show that the message `about` was removed? An erased edit does, too: only a
 * removal erases it, and a backup or an export may end before that removal. */
static inline bool changes_is_removal(const struct event *event)
{
    return event->kind == EVENT_MESSAGE_REMOVED ||
           (event->kind == EVENT_MESSAGE_EDITED && event->is_erased);
}

/* Does the message count as unread in its room? */
static inline bool is_line(const struct event *message, const struct changes *changes)
{
    return !message->is_erased && !changes->is_removed && !is_only_in_thread(message);
}

/* Applies an event that changes a message. `before` may be empty. Returns a new value, with one
 * reference. */
struct shared *changes_apply(struct slice before, const struct event *event);

/* The same for the first message of event->thread, which gains or loses a reply. */
struct shared *changes_apply_to_thread(struct slice before, const struct event *event);

/* Adds the members of the API: "replies", "pinned", "removed", "edited_at" and "reactions". */
void changes_add_json(struct buf *out, const struct changes *changes);
/* Adds only "reactions", if there are any. */
void changes_add_reactions(struct buf *out, const struct changes *changes);

/* The text that a message shows now. */
struct slice changes_text(const struct changes *changes, const struct event *message);
/* The same with its mentions. */
struct wording changes_wording(const struct changes *changes, const struct event *message);
