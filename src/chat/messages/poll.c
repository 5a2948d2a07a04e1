#include "chat/messages/poll.h"

#include "base/json.h"
#include "base/text.h"

#define BALLOT_BOX  "\U0001F5F3\uFE0F"
#define CHECKED_BOX "\u2611\uFE0F"

/* ---- reading ---- */

/* Removes the emoji and one blank from the line. Returns false unless a text follows them. */
static bool take_label(struct slice *line, struct slice emoji)
{
    struct slice rest = *line;
    if (!emoji_is_same(slice_cut(&rest, ' '), emoji) || text_blank(rest)) return false;
    *line = rest;
    return true;
}

bool poll_read_text(struct poll *poll, struct slice text)
{
    if (!slice_starts(text, slice_of("\U0001F5F3")) || text.at[text.len - 1] == '\n') return false;
    *poll = (struct poll){.heading = slice_cut(&text, '\n')};
    struct slice question = poll->heading;
    poll->is_multiple = take_label(&question, slice_of(BALLOT_BOX CHECKED_BOX));
    if (!poll->is_multiple && !take_label(&question, slice_of(BALLOT_BOX))) return false;
    for (; text.len > 0; poll->count++) {
        if (poll->count == POLL_OPTIONS_MAX) return false;
        poll->options[poll->count] = slice_cut(&text, '\n');
        if (!take_label(&poll->options[poll->count], votes_digit(poll->count))) return false;
    }
    return poll->count >= 2;
}

bool poll_read(struct poll *poll, const struct event *message, const struct changes *changes)
{
    return message->version >= FORMAT_POLLS && !message->is_imported && !changes->is_edited &&
           !changes->is_removed && poll_read_text(poll, message_text(message));
}

struct reaction poll_votes(const struct changes *changes, size_t place)
{
    const struct reaction *votes = changes_find_reaction(changes, votes_digit(place));
    if (votes != NULL) return *votes;
    return (struct reaction){.emoji = votes_digit(place)};
}

unsigned poll_choice(const struct changes *changes, const struct sender_id *id)
{
    unsigned chosen = 0;
    for (size_t place = 0; place < POLL_OPTIONS_MAX; place++) {
        struct reaction votes = poll_votes(changes, place);
        if (reaction_is_by(&votes, id)) chosen |= 1U << place;
    }
    return chosen;
}

/* ---- the rules ---- */

bool poll_concerns(const struct command *command)
{
    struct slice emoji = command->text;
    if (command->kind == EVENT_REACTION_CHANGED)
        emoji = slice_skip(emoji, 1);
    else if (command->kind != EVENT_REACTION_REMOVED)
        return is_poll_kind(command->kind);
    return reaction_digit(emoji) < POLL_OPTIONS_MAX;
}

static enum chat_rejection judge_vote(const struct poll *poll, const struct changes *changes,
                                      struct command *command)
{
    unsigned chosen = 0;
    if (!votes_read(&chosen, command->text) || chosen >> poll->count != 0 ||
        (!poll->is_multiple && (chosen & (chosen - 1)) != 0))
        return CHAT_VOTE_INVALID;
    command->changes_left = REACTION_PEOPLE_MAX;
    for (size_t place = 0; place < poll->count; place++) {
        if (!votes_has(chosen, place)) continue;
        struct reaction votes = poll_votes(changes, place);
        uint32_t left = REACTION_PEOPLE_MAX - votes.people;
        if (reaction_is_by(&votes, &command->sender_id)) left++;
        if (left < command->changes_left) command->changes_left = left;
    }
    return command->changes_left > 0 ? CHAT_ACCEPTED : CHAT_REACTIONS_FULL;
}

static enum chat_rejection judge_space(const struct changes *changes, struct command *command)
{
    if (changes_take(changes, command)) return CHAT_ACCEPTED;
    return is_edit_kind(command->kind) ? CHAT_EDITS_FULL : CHAT_REACTIONS_FULL;
}

/* An option without votes keeps its place among the reactions. */
static struct changes with_all_options(const struct poll *poll, struct changes changes)
{
    for (size_t place = 0; place < poll->count && changes.reactions_count < REACTIONS_MAX;
         place++) {
        struct reaction votes = poll_votes(&changes, place);
        if (votes.people == 0) changes.reactions[changes.reactions_count++] = votes;
    }
    return changes;
}

enum chat_rejection poll_judge(const struct event *message, const struct changes *changes,
                               struct command *command)
{
    struct poll poll;
    enum event_kind kind = command->kind;
    if (!poll_read(&poll, message, changes))
        return is_poll_kind(kind) ? CHAT_NO_POLL : judge_space(changes, command);
    if (is_poll_kind(kind) && changes->is_closed) return CHAT_POLL_CLOSED;
    if (kind == EVENT_VOTE_SET) return judge_vote(&poll, changes, command);
    if (is_edit_kind(kind)) return CHAT_POLL_FIXED;
    /* A digit beyond the last option would look like a vote, too. */
    if (kind != EVENT_POLL_CLOSED && poll_concerns(command)) return CHAT_POLL_DIGIT;
    struct changes reserved = with_all_options(&poll, *changes);
    return judge_space(&reserved, command);
}

/* ---- as JSON ---- */

void poll_add_json(struct buf *out, const struct event *message, const struct changes *changes)
{
    struct poll poll;
    if (!poll_read(&poll, message, changes)) return;
    json_open(out, "poll");
    json_add_bool(out, "multiple", poll.is_multiple);
    json_add_bool(out, "closed", changes->is_closed);
    json_open_array(out, "options");
    for (size_t place = 0; place < poll.count; place++) {
        json_open(out, NULL);
        json_add_text(out, "text", poll.options[place]);
        json_add_u64(out, "votes", poll_votes(changes, place).people);
        buf_add_char(out, '}');
    }
    buf_add(out, slice_of("]}"));
}
