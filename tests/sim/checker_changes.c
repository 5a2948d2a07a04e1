#include "checker_changes.h"

#include <inttypes.h>

#include "base/mem.h"

enum { ROOMS_MAX = 64 };

struct message { /* or a description or a room's name; other events have an unused one */
    uint64_t state;
    uint64_t *reactions; /* checker_reaction of each, in any order */
    unsigned reactions_count, people[CHECKER_EMOJIS];
    uint32_t missed; /* bits: emojis that it did not have at a time when it was full */
    uint64_t replies;
    bool is_pinned;
    bool was_closed;   /* at some time it was removed and had no replies */
    unsigned standing; /* replies */
};

static void react(struct message *message, const struct checker_line *line)
{
    uint64_t reaction = checker_reaction(line->emoji, line->client);
    unsigned place = 0;
    while (place < message->reactions_count && message->reactions[place] != reaction)
        place++;
    bool has_it = place < message->reactions_count;
    if (has_it == (line->kind == REACTS)) return; /* nothing changes */
    if (has_it) {
        message->reactions[place] = message->reactions[--message->reactions_count];
        message->people[line->emoji]--;
        message->state -= reaction;
        return;
    }
    message->reactions =
        mem_grow(message->reactions, (message->reactions_count + 1) * sizeof *message->reactions);
    message->reactions[message->reactions_count++] = reaction;
    message->people[line->emoji]++;
    message->state += reaction;
}

/* Returns the number of kinds of reactions. */
static unsigned count_kinds(struct message *message)
{
    unsigned count = 0;
    uint32_t missing = 0;
    for (unsigned i = 0; i < CHECKER_EMOJIS; i++) {
        if (message->people[i] == 0) missing |= UINT32_C(1) << i;
        count += message->people[i] > 0;
    }
    if (count >= CHECKER_EMOJIS_MAX) message->missed |= missing;
    return count;
}

static const struct checker_line *message_at(const struct checker_line *lines, size_t count,
                                             uint64_t number, unsigned room)
{
    if (number == 0 || number > count) return NULL;
    const struct checker_line *line = &lines[number - 1];
    return line->kind == SAYS && line->room == room ? line : NULL;
}

/* Returns the message that the line is about, or NULL. */
static const struct checker_line *target_of(const struct checker_line *lines, size_t count,
                                            const struct checker_line *line)
{
    return message_at(lines, count, line->about, line->room);
}

/* Returns the first message of the line's thread, or NULL. */
static const struct checker_line *first_of(const struct checker_line *lines, size_t count,
                                           const struct checker_line *line)
{
    const struct checker_line *named = message_at(lines, count, line->thread, line->room);
    return named == NULL || named->thread == 0
               ? named
               : message_at(lines, count, named->thread, line->room);
}

static void note_closed(struct message *message)
{
    message->was_closed |= message->state == checker_removed && message->standing == 0;
}

/* Takes a reply, or the removal of one. */
static void follow_thread(struct checker *checker, struct message *messages,
                          const struct checker_line *lines, const struct checker_line *line)
{
    const struct checker_line *first = first_of(lines, line->number - 1, line);
    if (first == NULL || first->number != line->thread) {
        checker_found(checker, CHECKER_WRONG_THREAD, "%" PRIu64 " is in the thread of %" PRIu64,
                      line->number, line->thread);
    } else if (line->kind == SAYS) {
        messages[line->thread].standing++;
    } else {
        messages[line->thread].standing--;
        note_closed(&messages[line->thread]);
    }
}

static bool needs_author(const struct checker_line *line)
{
    return line->kind == EDITS || line->kind == REMOVES;
}

static void change(struct checker *checker, struct message *messages,
                   const struct checker_line *lines, const struct checker_line *line)
{
    const struct checker_line *target = target_of(lines, line->number - 1, line);
    struct message *message = &messages[line->about];
    if (target == NULL) {
        checker_found(checker, CHECKER_NO_MESSAGE, "%" PRIu64 " is about %" PRIu64, line->number,
                      line->about);
        return;
    }
    if (message->state == checker_removed)
        checker_found(checker, CHECKER_REMOVED, "%" PRIu64 " is about %" PRIu64, line->number,
                      line->about);
    if (needs_author(line) && target->client != line->client)
        checker_found(checker, CHECKER_NOT_YOURS, "%" PRIu64 " of c%u is about %" PRIu64 " of c%u",
                      line->number, line->client, line->about, target->client);
    if (line->kind == EDITS) {
        message->state = line->text;
        for (unsigned i = 0; i < message->reactions_count; i++)
            message->state += message->reactions[i];
    }
    if (line->kind == REMOVES) message->state = checker_removed;
    if (line->kind == PINS || line->kind == UNPINS || line->kind == REMOVES)
        message->is_pinned = line->kind == PINS;
    note_closed(message);
    if (line->kind == REACTS || line->kind == TAKES_BACK) react(message, line);
    if (count_kinds(message) > CHECKER_EMOJIS_MAX)
        checker_found(checker, CHECKER_TOO_MANY, "%" PRIu64 " on %" PRIu64, line->number,
                      line->about);
}

static void list_reply(struct message *messages, const struct checker_line *line, size_t number)
{
    if (line->kind != SAYS || line->thread == 0 || line->thread >= number ||
        messages[number].state == checker_removed)
        return;
    uint64_t *replies = &messages[line->thread].replies;
    *replies = checker_replies(*replies, line->number, line->client);
}

struct message *changes_replay(struct checker *checker, const struct checker_line *lines,
                               size_t count)
{
    struct message *messages = mem_new_array(count + 1, sizeof *messages);
    uint64_t described[ROOMS_MAX] = {0};
    const struct checker_line *named[ROOMS_MAX] = {NULL};
    for (size_t i = 0; i < count; i++) {
        const struct checker_line *line = &lines[i];
        if (line->number != i + 1) break;
        if (line->kind == SAYS) messages[line->number].state = line->text;
        if (line->kind == ADDS_BOT) messages[line->number].state = 1; /* the account exists */
        if (line->kind == DESCRIBES) described[line->room % ROOMS_MAX] = line->text;
        if (line->kind == RENAMES) named[line->room % ROOMS_MAX] = line;
        if (line->about != 0) change(checker, messages, lines, line);
        if (line->thread != 0) follow_thread(checker, messages, lines, line);
    }
    for (size_t i = 0; i < count; i++) {
        const struct checker_line *line = &lines[i], *name = named[line->room % ROOMS_MAX];
        list_reply(messages, line, i + 1);
        if (line->kind == DESCRIBES) messages[i + 1].state = described[line->room % ROOMS_MAX];
        if (line->kind != RENAMES || name == NULL) continue;
        bool is_erased = is_private_room(line->room) && line != name;
        messages[i + 1].state = is_erased ? checker_removed : name->text;
    }
    return messages;
}

void changes_free(struct message *messages, size_t count)
{
    for (size_t i = 0; messages != NULL && i <= count; i++)
        mem_free(messages[i].reactions);
    mem_free(messages);
}

void changes_compare(struct checker *checker, const struct message *messages, unsigned node,
                     const struct checker_line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct checker_line *line = &lines[i];
        const struct message *message = &messages[i + 1];
        if (!is_about_person(line->kind) && line->state != message->state)
            checker_found(checker, CHECKER_WRONG_STATE, "node %u has another state of %" PRIu64,
                          node, line->number);
        if (line->replies != message->replies)
            checker_found(checker, CHECKER_WRONG_THREAD, "node %u has other replies to %" PRIu64,
                          node, line->number);
        if (line->pins != (message->is_pinned ? CHECKER_PINNED : 0u))
            checker_found(checker, CHECKER_WRONG_PIN, "node %u has the pin of %" PRIu64 " as %u",
                          node, line->number, line->pins);
    }
}

void changes_judge(struct checker *checker, const struct message *messages,
                   const struct checker_line *lines, size_t count, enum checker_error reason,
                   const struct checker_line *command)
{
    const struct checker_line *target = target_of(lines, count, command);
    bool is_right = reason == CHECKER_NO_MESSAGE;
    const struct checker_line *first = first_of(lines, count, command);
    if (first != NULL) {
        is_right = reason == CHECKER_REMOVED && messages[first->number].was_closed;
    } else if (target != NULL) {
        const struct message *message = &messages[command->about];
        is_right = (reason == CHECKER_REMOVED && message->state == checker_removed) ||
                   (reason == CHECKER_NOT_YOURS && needs_author(command) &&
                    target->client != command->client) ||
                   (reason == CHECKER_TOO_MANY && command->kind == REACTS &&
                    (message->missed >> command->emoji & 1) != 0);
    }
    if (!is_right)
        checker_found(checker, CHECKER_WRONG_REFUSAL, "id %" PRIx64 " about %" PRIu64 ": %s",
                      command->id, command->about, checker_name(reason));
}
