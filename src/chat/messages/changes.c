#include "chat/messages/changes.h"

#include <assert.h>

#include "base/buf.h"
#include "base/json.h"
#include "base/little_endian.h"
#include "base/text.h"
#include "base/wire.h"
#include "chat/messages/votes.h"

enum {
    FLAG_REMOVED = 1,
    FLAG_EDITED = 2,
    FLAG_PINNED = 4,
    FLAG_REPLY = 8,
    FLAG_MENTIONS = 16,
    FLAG_PIECES = 32,
    FLAG_ERASED_PIECES = 64,
    FLAG_CLOSED = 128,
    ID = sizeof(struct sender_id),
    REPLY = 8 + ID
};
enum { EMPTY = 1 + 8 + 2 + 4 + 1 }; /* bytes of a value with nothing but flags */

/* ---- reading ---- */

struct slice changes_of_removed(void)
{
    static const char value[EMPTY] = {FLAG_REMOVED};
    return slice_make(value, sizeof value);
}

struct slice changes_of_reply(void)
{
    static const char value[EMPTY] = {FLAG_REPLY};
    return slice_make(value, sizeof value);
}

bool changes_read(struct changes *changes, struct slice value)
{
    struct wire wire = wire_of(value);
    *changes = (struct changes){.is_removed = false};
    if (value.len == 0) return true;
    uint64_t flags = wire_get(&wire, 1);
    changes->is_removed = (flags & FLAG_REMOVED) != 0;
    changes->is_edited = (flags & FLAG_EDITED) != 0;
    changes->is_pinned = (flags & FLAG_PINNED) != 0;
    changes->is_only_in_thread = (flags & FLAG_REPLY) != 0;
    changes->has_erased_pieces = (flags & FLAG_ERASED_PIECES) != 0;
    changes->is_closed = (flags & FLAG_CLOSED) != 0;
    changes->edited_at_ms = (int64_t)wire_get(&wire, 8);
    changes->edits_count = (uint32_t)wire_get(&wire, 2);
    changes->edits = wire_take(&wire, 8 * (uint64_t)changes->edits_count).at;
    if ((flags & FLAG_PIECES) != 0) changes->pieces_count = (uint32_t)wire_get(&wire, 2);
    if (changes->pieces_count > changes->edits_count) return false;
    changes->text = wire_take(&wire, wire_get_u32(&wire));
    if ((flags & FLAG_MENTIONS) != 0) changes->mentions = wire_get_long_text(&wire);
    uint64_t count = wire_get(&wire, 1);
    if (count > REACTIONS_MAX) return false;
    for (size_t i = 0; i < count; i++) {
        struct reaction *reaction = &changes->reactions[i];
        reaction->emoji = wire_get_text(&wire);
        reaction->people = (uint32_t)wire_get(&wire, 2);
        reaction->ids = wire_take(&wire, ID * (uint64_t)reaction->people).at;
    }
    changes->reactions_count = (size_t)count;
    if (wire.rest.len > 0) {
        changes->replies_count = (uint32_t)wire_get(&wire, 2);
        changes->replies = wire_take(&wire, REPLY * (uint64_t)changes->replies_count).at;
        if (changes->replies_count == 0 || changes->replies_count > REPLIES_MAX) return false;
    }
    return !wire.failed && wire.rest.len == 0;
}

struct thread_reply changes_reply(const struct changes *changes, uint32_t place)
{
    assert(place < changes->replies_count);
    const char *at = changes->replies + (size_t)REPLY * place;
    struct thread_reply reply = {.number = little_load(at, 8)};
    memcpy(reply.sender_id.bytes, at + 8, ID);
    return reply;
}

uint32_t changes_replies_before(const struct changes *changes, uint64_t number)
{
    uint32_t count = changes->replies_count; /* the newest ones are asked for most */
    while (count > 0 && changes_reply(changes, count - 1).number >= number)
        count--;
    return count;
}

uint64_t changes_edit(const struct changes *changes, uint32_t place)
{
    assert(place < changes->edits_count);
    return little_load(changes->edits + (size_t)8 * place, 8);
}

/* Returns the person's place in the reaction, or reaction->people. */
static uint32_t place_of(const struct reaction *reaction, const struct sender_id *sender_id)
{
    uint32_t place = 0;
    while (place < reaction->people &&
           memcmp(reaction->ids + (size_t)ID * place, sender_id, ID) != 0)
        place++;
    return place;
}

bool reaction_is_by(const struct reaction *reaction, const struct sender_id *sender_id)
{
    return place_of(reaction, sender_id) < reaction->people;
}

/* Removes variation selectors (U+FE0F), which only ask for a coloured emoji. */
static struct slice skip_selectors(struct slice text)
{
    while (slice_starts(text, slice_of("\xef\xb8\x8f")))
        text = slice_skip(text, 3);
    return text;
}

bool emoji_is_same(struct slice a, struct slice b)
{
    while (a.len > 0 && b.len > 0 && a.at[0] == b.at[0]) {
        a = skip_selectors(slice_skip(a, 1));
        b = skip_selectors(slice_skip(b, 1));
    }
    return a.len == 0 && b.len == 0;
}

size_t reaction_digit(struct slice emoji)
{
    size_t place = 0;
    while (place < POLL_OPTIONS_MAX && !emoji_is_same(emoji, votes_digit(place)))
        place++;
    return place;
}

const struct reaction *changes_find_reaction(const struct changes *changes, struct slice emoji)
{
    const struct reaction *alike = NULL;
    for (size_t i = 0; i < changes->reactions_count; i++) {
        const struct reaction *reaction = &changes->reactions[i];
        if (slice_equal(reaction->emoji, emoji)) return reaction;
        if (emoji_is_same(reaction->emoji, emoji)) alike = reaction;
    }
    return alike;
}

static uint32_t people_max(uint32_t format)
{
    return format >= FORMAT_HIGHER_LIMITS ? REACTION_PEOPLE_MAX : REACTION_PEOPLE_MAX_V3;
}

/* The number of reactions that the message can take, counting this one. */
static uint32_t reactions_left(const struct changes *changes, const struct command *command)
{
    uint32_t kinds_left = REACTIONS_MAX - (uint32_t)changes->reactions_count;
    struct slice emoji = slice_skip(command->text, 1);
    const struct reaction *reaction = changes_find_reaction(changes, emoji);
    if (reaction == NULL ||
        (command->format < FORMAT_ALIKE_REACTIONS && !slice_equal(reaction->emoji, emoji)))
        return kinds_left;
    /* The store may be in a newer format than the caller knows. */
    uint32_t most = reaction->people > REACTION_PEOPLE_MAX_V3 ? REACTION_PEOPLE_MAX
                                                              : people_max(command->format);
    uint32_t people_left = most - reaction->people;
    if (reaction_is_by(reaction, &command->sender_id)) people_left++;
    return people_left < kinds_left + 1 ? people_left : kinds_left + 1;
}

bool changes_take(const struct changes *changes, struct command *command)
{
    if (command->kind == EVENT_TEXT_APPENDED) {
        command->changes_left = 1; /* no other change may overtake it, such as the last edit */
        return changes->edits_count < EDITS_MAX &&
               text_code_points(changes->text) + text_code_points(command->text) <=
                   CHAT_TEXT_CODE_POINTS_MAX;
    }
    bool is_edit = command->kind == EVENT_MESSAGE_EDITED;
    bool is_reaction =
        command->kind == EVENT_REACTION_CHANGED && slice_starts(command->text, slice_of("+"));
    command->changes_left = 0;
    if (!is_edit && !is_reaction) return true;
    command->changes_left =
        is_edit ? EDITS_MAX - changes->edits_count : reactions_left(changes, command);
    return command->changes_left > 0;
}

struct slice changes_text(const struct changes *changes, const struct event *message)
{
    if (changes->is_removed) return slice_make(NULL, 0);
    return changes->is_edited ? changes->text : message_text(message);
}

/* ---- writing ---- */

/* Adds a reaction without the person at `left_out`, and with `sender_id`, unless that is NULL. */
static void add_reaction(struct buf *out, const struct reaction *reaction, uint32_t left_out,
                         const struct sender_id *sender_id)
{
    bool leaves = left_out < reaction->people;
    wire_put_text(out, reaction->emoji);
    wire_put(out, reaction->people - (leaves ? 1u : 0u) + (sender_id == NULL ? 0u : 1u), 2);
    struct slice ids = slice_make(reaction->ids, (size_t)ID * reaction->people);
    buf_add(out, leaves ? slice_first(ids, (size_t)ID * left_out) : ids);
    if (leaves) buf_add(out, slice_skip(ids, (size_t)ID * (left_out + 1)));
    if (sender_id != NULL) buf_append(out, sender_id->bytes, ID);
}

/* The emoji that the event is about. From version 3 on, in the spelling that the message has. */
static struct slice emoji_of(const struct changes *changes, const struct event *event)
{
    if (event->kind == EVENT_REACTION_REMOVED) return event->body;
    struct slice emoji = slice_skip(event->body, 1);
    const struct reaction *alike =
        event->version >= FORMAT_ALIKE_REACTIONS ? changes_find_reaction(changes, emoji) : NULL;
    return alike == NULL ? emoji : alike->emoji;
}

/* Writes all reactions, with the change of `event`, which may be NULL. */
static void add_reactions(struct buf *out, const struct changes *changes, const struct event *event)
{
    size_t count_at = out->len;
    uint8_t count = 0;
    bool is_known = event == NULL;
    struct slice emoji = event == NULL ? slice_make(NULL, 0) : emoji_of(changes, event);
    bool is_for_all = event != NULL && event->kind == EVENT_REACTION_REMOVED;
    bool is_added = event != NULL && slice_starts(event->body, slice_of("+"));
    wire_put(out, 0, 1);
    for (size_t i = 0; i < changes->reactions_count; i++) {
        const struct reaction *reaction = &changes->reactions[i];
        uint32_t place = reaction->people;
        const struct sender_id *sender_id = NULL;
        if (is_for_all && emoji_is_same(reaction->emoji, emoji)) continue;
        if (event != NULL && slice_equal(reaction->emoji, emoji)) {
            bool has_it = reaction_is_by(reaction, &event->sender_id);
            is_known = true;
            if (is_added && !has_it && reaction->people < people_max(event->version))
                sender_id = &event->sender_id;
            if (!is_added) place = place_of(reaction, &event->sender_id);
            if (place < reaction->people && reaction->people == 1) continue; /* the last one */
        }
        add_reaction(out, reaction, place, sender_id);
        count++;
    }
    if (!is_known && is_added && count < REACTIONS_MAX) {
        add_reaction(out, &(struct reaction){.emoji = emoji}, 0, &event->sender_id);
        count++;
    }
    out->at[count_at] = (char)count;
}

/* Writes all reactions, with the voter under the chosen digits and under no other. */
static void add_votes(struct buf *out, const struct changes *changes, const struct event *vote)
{
    size_t count_at = out->len;
    uint8_t count = 0;
    unsigned chosen = 0;
    (void)votes_read(&chosen, vote->body);
    wire_put(out, 0, 1);
    for (size_t i = 0; i < changes->reactions_count; i++) {
        const struct reaction *reaction = &changes->reactions[i];
        size_t digit = reaction_digit(reaction->emoji);
        bool is_chosen = votes_has(chosen, digit);
        uint32_t place = place_of(reaction, &vote->sender_id);
        bool leaves = digit < POLL_OPTIONS_MAX && !is_chosen && place < reaction->people;
        bool joins = is_chosen && place == reaction->people && place < REACTION_PEOPLE_MAX;
        chosen &= ~(1U << digit);
        if (leaves && reaction->people == 1) continue; /* the last one */
        add_reaction(out, reaction, leaves ? place : reaction->people,
                     joins ? &vote->sender_id : NULL);
        count++;
    }
    for (size_t digit = 0; digit < POLL_OPTIONS_MAX && count < REACTIONS_MAX; digit++) {
        if (!votes_has(chosen, digit)) continue;
        add_reaction(out, &(struct reaction){.emoji = votes_digit(digit)}, 0, &vote->sender_id);
        count++;
    }
    out->at[count_at] = (char)count;
}

static void add_changed_reactions(struct buf *out, const struct changes *changes,
                                  const struct event *event)
{
    bool is_reaction =
        event->kind == EVENT_REACTION_CHANGED || event->kind == EVENT_REACTION_REMOVED;
    if (event->kind == EVENT_VOTE_SET)
        add_votes(out, changes, event);
    else
        add_reactions(out, changes, is_reaction ? event : NULL);
}

static void add_edits(struct buf *out, const struct changes *changes, const struct event *edit)
{
    uint32_t count = changes->edits_count;
    wire_put(out, count + (edit == NULL ? 0u : 1u), 2);
    if (count > 0) buf_append(out, changes->edits, (size_t)8 * count);
    if (edit != NULL) wire_put(out, edit->number, 8);
}

static uint64_t last_edit(const struct changes *changes)
{
    return changes->edits_count == 0 ? 0 : changes_edit(changes, changes->edits_count - 1);
}

/* The part of a value that has the replies. */
static size_t replies_len(const struct changes *changes)
{
    return changes->replies_count == 0 ? 0 : 2 + (size_t)REPLY * changes->replies_count;
}

struct wording changes_wording(const struct changes *changes, const struct event *message)
{
    struct wording wording = event_wording(message);
    wording.text = changes_text(changes, message);
    if (changes->is_edited || changes->is_removed) wording.mentions = changes->mentions;
    if (changes->is_edited) wording.number = last_edit(changes);
    return wording;
}

static struct shared *finish(const struct buf *out)
{
    assert(!out->overflowed);
    return shared_copy(buf_slice(out));
}

/* Returns the flags that do not depend on the newest text. */
static unsigned flags_of(const struct changes *changes)
{
    return (changes->is_pinned ? FLAG_PINNED : 0u) | (changes->is_closed ? FLAG_CLOSED : 0U) |
           (changes->is_only_in_thread ? FLAG_REPLY : 0u) |
           (changes->pieces_count > 0 ? FLAG_PIECES : 0u) |
           (changes->has_erased_pieces ? FLAG_ERASED_PIECES : 0u);
}

struct shared *changes_apply(struct slice before, const struct event *event)
{
    struct changes changes;
    bool is_read = changes_read(&changes, before);
    assert(is_read);
    bool is_removed = changes.is_removed || changes_is_removal(event);
    bool is_edit = is_edit_kind(event->kind) && changes.edits_count < EDITS_MAX &&
                   event->number > last_edit(&changes);
    bool is_piece = is_edit && event->kind == EVENT_TEXT_APPENDED;
    bool is_edited = !is_removed && (changes.is_edited || is_edit);
    struct slice text = is_edit && !is_piece ? event->body : changes.text;
    struct slice piece = slice_of("");
    if (is_piece && text.len + event->body.len <= CHAT_TEXT_MAX) piece = event->body;
    if (is_piece) changes.pieces_count = changes.edits_count + 1;
    struct slice mentions = is_edit ? event->mentions : changes.mentions;
    if (event->kind == EVENT_MESSAGE_PINNED) changes.is_pinned = slice_is(event->body, "yes");
    changes.is_closed |= event->kind == EVENT_POLL_CLOSED;
    if (event->kind == EVENT_PIECES_ERASED && changes.edits_count > changes.pieces_count)
        changes.has_erased_pieces = true;
    unsigned flags = flags_of(&changes) | (is_edited ? FLAG_EDITED : 0u) |
                     (mentions.len > 0 ? FLAG_MENTIONS : 0u);

    LOCAL_BUF(out, CHANGES_BYTES_MAX);
    wire_put(&out, is_removed ? FLAG_REMOVED : flags, 1);
    wire_put(&out, (uint64_t)(is_edit ? event->at_ms : changes.edited_at_ms), 8);
    add_edits(&out, &changes, is_edit ? event : NULL);
    if (is_removed) {
        wire_put(&out, 0, 4);
        wire_put(&out, 0, 1);
    } else {
        if (changes.pieces_count > 0) wire_put(&out, changes.pieces_count, 2);
        wire_put(&out, text.len + piece.len, 4);
        buf_add(&out, text);
        buf_add(&out, piece);
        if (mentions.len > 0) wire_put_long_text(&out, mentions);
        add_changed_reactions(&out, &changes, event);
    }
    buf_add(&out, slice_skip(before, before.len - replies_len(&changes)));
    return finish(&out);
}

static bool is_standing(const struct event *event)
{
    struct changes own;
    return is_message(event) && !event->is_erased && changes_read(&own, event->changes) &&
           !own.is_removed;
}

struct shared *changes_apply_to_thread(struct slice before, const struct event *event)
{
    static const char unchanged[EMPTY];
    struct changes changes;
    bool is_read = changes_read(&changes, before);
    assert(is_read);
    uint64_t number = is_message(event) ? event->number : event->about;
    uint32_t earlier = changes_replies_before(&changes, number);
    uint32_t later = changes.replies_count - changes_replies_before(&changes, number + 1);
    bool is_listed = is_standing(event) && earlier + later < REPLIES_MAX;
    uint32_t count = earlier + later + (is_listed ? 1u : 0u);

    LOCAL_BUF(out, CHANGES_BYTES_MAX);
    buf_add(&out, before.len == 0 ? slice_make(unchanged, EMPTY)
                                  : slice_first(before, before.len - replies_len(&changes)));
    if (count > 0) wire_put(&out, count, 2);
    if (earlier > 0) buf_append(&out, changes.replies, (size_t)REPLY * earlier);
    if (is_listed) {
        wire_put(&out, number, 8);
        buf_append(&out, event->sender_id.bytes, ID);
    }
    buf_add(&out, slice_skip(before, before.len - (size_t)REPLY * later));
    return finish(&out);
}

/* ---- as JSON ---- */

void changes_add_json(struct buf *out, const struct changes *changes)
{
    if (changes->replies_count > 0) json_add_u64(out, "replies", changes->replies_count);
    if (changes->is_pinned) json_add_bool(out, "pinned", true);
    if (changes->is_removed) {
        json_add_bool(out, "removed", true);
        return;
    }
    if (changes->is_edited) json_add_time(out, "edited_at", changes->edited_at_ms);
    changes_add_reactions(out, changes);
}

void changes_add_reactions(struct buf *out, const struct changes *changes)
{
    if (changes->reactions_count == 0) return;
    json_open_array(out, "reactions");
    for (size_t i = 0; i < changes->reactions_count; i++) {
        json_open(out, NULL);
        json_add_text(out, "emoji", changes->reactions[i].emoji);
        json_add_u64(out, "count", changes->reactions[i].people);
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
}
