/* Polls. A poll is a message, and its votes are reactions (votes.h). Its text has this shape, with
 * 2 to 10 options and no other line:
 *
 *     🗳️ Which database?
 *     1️⃣ Postgres
 *     2️⃣ MySQL
 *
 * With ☑️ directly after the first emoji, a person can choose several options. Variation selectors
 * do not matter. Stored polls depend on this shape, so it never changes.
 *
 * A message from before FORMAT_POLLS, or from an import, is not a poll: one person may have given
 * it several digits. Nor does an edit make a poll. Pure.
 */
#pragma once
#include "chat/messages/changes.h"
#include "chat/messages/votes.h"

struct poll { /* the slices point into the text */
    bool is_multiple;
    struct slice heading; /* the first line, with its emoji */
    size_t count;
    struct slice options[POLL_OPTIONS_MAX]; /* without their digits */
};

/* Returns false if the text does not have the shape. */
bool poll_read_text(struct poll *poll, struct slice text);
/* Returns false if the message is not a poll, or is removed. */
bool poll_read(struct poll *poll, const struct event *message, const struct changes *changes);

/* The votes for an option; place 0 is the first option. */
struct reaction poll_votes(const struct changes *changes, size_t place);
/* This person's choice, as bits (votes.h). */
unsigned poll_choice(const struct changes *changes, const struct sender_id *id);

/* Is it a vote, a closing, or a reaction with a digit? */
bool poll_concerns(const struct command *command);
/* Applies the rules of polls to a change of any message. If the message can take it, sets
 * command->changes_left as changes_take does. */
enum chat_rejection poll_judge(const struct event *message, const struct changes *changes,
                               struct command *command);

/* Adds the member "poll" of the API, if the message is one. */
void poll_add_json(struct buf *out, const struct event *message, const struct changes *changes);
