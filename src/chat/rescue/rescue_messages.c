/* The planner's part for messages, and for the events about them. */
#include "chat/messages/poll.h"
#include "chat/messages/streaming.h"
#include "chat/permissions.h"
#include "chat/rescue/rescue_plan.h"

/* The id that a text has for this sender and room, if somebody else has used the text (ids.h). */
static struct command_id own_id_of(const struct event *message)
{
    struct command_id own;
    command_id_own(&own, &message->id, &message->sender_id, message->room);
    return own;
}

/* Reads the message in the command's room that had this number in the lost history. */
static bool find_message(struct plan *plan, uint64_t lost_number, struct event *message,
                         struct changes *changes)
{
    const struct lost_event *lost = lost_part_find(plan->part, lost_number);
    bool is_found = plan_translate(plan, lost_number, message) &&
                    slice_equal(message->room, plan->command->room);
    if (!is_found && lost != NULL) {
        struct command_id own = own_id_of(&lost->event);
        is_found = plan_get(plan, plan_find(plan, &own), message);
    }
    return is_found && is_message(message) && changes_read(changes, message->changes);
}

/* Returns the first lost edit of a lost stream, or NULL. Appends its pieces until then to `text`,
 * which may be NULL. */
static const struct event *follow_stream(const struct plan *plan, const struct lost_event *stream,
                                         struct buf *text)
{
    const struct lost_event *end = plan->part->events + plan->part->count;
    for (const struct lost_event *later = stream + 1; later < end; later++) {
        if (later->event.about != stream->event.number) continue;
        if (later->event.kind == EVENT_MESSAGE_EDITED) return &later->event;
        if (later->event.kind == EVENT_TEXT_APPENDED && text != NULL)
            buf_add(text, later->event.body);
    }
    return NULL;
}

/* ---- a message ---- */

static void place_message(struct plan *plan, const struct room_state *state)
{
    struct command *command = plan->command;
    struct event other;
    struct changes changes;
    if (find_message(plan, plan->event->about, &other, &changes) && !changes.is_removed) {
        command->about = other.number;
        command->about_seq = other.seq;
    }
    if (find_message(plan, plan->event->thread, &other, &changes) && other.thread == 0 &&
        other.number > state->gone_number && changes.replies_count < REPLIES_MAX) {
        command->thread = other.number;
        command->is_broadcast = plan->event->is_broadcast;
        command->changes_left = REPLIES_MAX - changes.replies_count;
    }
}

/* The copy is in the present format and is not streamed, so its shape alone would make it a poll.
 * That would refuse its edits and digits. A last line break spoils the shape. */
static void keep_from_becoming_poll(struct plan *plan)
{
    struct poll poll;
    struct command *command = plan->command;
    if (!poll_read_text(&poll, command->text) ||
        poll_read(&poll, plan->event, &(struct changes){.is_removed = false}))
        return;
    if (command->text.at != plan->text->at) {
        buf_reset(plan->text);
        buf_add(plan->text, command->text);
    }
    buf_add_char(plan->text, '\n');
    command->text = buf_slice(plan->text);
}

static enum verdict plan_message(struct plan *plan)
{
    const struct event *event = plan->event;
    struct command *command = plan->command;
    struct event known;
    struct changes changes;
    if (find_message(plan, event->number, &known, &changes)) return VERDICT_DONE;
    if (plan_find(plan, &event->id) != 0) command->id = own_id_of(event);
    const struct chat_room *room = chat_find_room(plan->chat, command->room);
    struct room_state state =
        room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
    uint32_t kept_s = retention_in(state.retention_s, plan->chat->deletions.retention_s);
    if (retention_is_over(kept_s, event->at_ms, plan->chat->at_ms)) return VERDICT_DONE;
    if (is_streamed(event)) {
        const struct event *edit = follow_stream(plan, plan->lost, plan->text);
        command->text = edit == NULL ? buf_slice(plan->text) : edit->body;
        if (edit != NULL) command->mentions = edit->mentions;
        if (command->text.len == 0) return VERDICT_DONE;
    }
    keep_from_becoming_poll(plan);
    place_message(plan, &state);
    return VERDICT_SEND;
}

static void aim_removal(struct plan *plan, const struct event *message)
{
    buf_add_hex(plan->text, &message->digest, sizeof message->digest);
    plan->command->text = buf_slice(plan->text);
    plan->command->about = message->number;
    plan->command->about_seq = message->seq;
    plan->command->thread = message->thread;
}

/* ---- a message that must not return ---- */

static bool has_trace(struct plan *plan, struct command_id id)
{
    struct event known;
    return plan_get(plan, plan_find(plan, &id), &known) && known.kind == EVENT_RESCUE_SKIPPED;
}

bool plan_is_skipped(struct plan *plan)
{
    const struct lost_event *lost = plan->lost;
    if (lost->event.kind == EVENT_TEXT_APPENDED)
        lost = lost_part_find(plan->part, lost->event.about);
    return lost != NULL && is_message(&lost->event) &&
           (has_trace(plan, lost->event.id) || has_trace(plan, own_id_of(&lost->event)));
}

/* A lost removal finds the copy by itself, but a purge and a room's deletion are only listed. */
static enum verdict plan_withdrawal(struct plan *plan, const struct event *copy)
{
    const struct chat_room *room = chat_find_room(plan->chat, copy->room);
    struct changes changes;
    if (!lost_part_deletes_in_bulk(plan->part, plan->lost) || room == NULL ||
        copy->seq <= room->gone_seq || !changes_read(&changes, copy->changes) || changes.is_removed)
        return VERDICT_DONE;
    plan_as_operator(plan, EVENT_MESSAGE_REMOVED, copy->id);
    buf_add(plan->room, copy->room);
    plan->command->room = buf_slice(plan->room);
    aim_removal(plan, copy);
    plan_derive_id(plan);
    return VERDICT_SEND;
}

enum verdict plan_for_void_message(struct plan *plan)
{
    const struct event *event = plan->event;
    const struct command_id ids[] = {event->id, own_id_of(event)};
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        struct event known;
        if (!plan_get(plan, plan_find(plan, &ids[i]), &known)) {
            plan_as_operator(plan, EVENT_RESCUE_SKIPPED, ids[i]);
            return VERDICT_SEND;
        }
        if (known.kind == EVENT_RESCUE_SKIPPED) break;
        if (!is_message(&known) || !sender_id_equal(&known.sender_id, &event->sender_id)) continue;
        if (known.is_rescued) return plan_withdrawal(plan, &known);
        if (slice_equal(known.room, event->room)) break; /* its sender has repeated it */
    }
    return VERDICT_DONE;
}

/* ---- changes ---- */

/* Has the message got this part of its stream already, or will an edit replace it? */
static bool is_in_text(const struct plan *plan, const struct event *message,
                       const struct changes *changes)
{
    const struct event *event = plan->event;
    const struct lost_event *lost = lost_part_find(plan->part, event->about);
    if (event->kind == EVENT_PIECES_ERASED) return !is_streamed(message);
    if (event->kind == EVENT_TEXT_APPENDED) {
        uint64_t last = targets_last(&plan->part->targets, target_of(event, plan->lost->birth));
        return !is_unfinished(message, changes) ||
               lost_part_find(plan->part, last)->event.kind == EVENT_MESSAGE_EDITED;
    }
    /* A shorter lost part may have sent the stream unfinished. */
    return lost != NULL && is_streamed(&lost->event) && !is_streamed(message) &&
           slice_equal(message->body, event->body) && follow_stream(plan, lost, NULL) == event;
}

static enum verdict plan_change(struct plan *plan)
{
    enum event_kind kind = plan->event->kind;
    struct command *command = plan->command;
    struct event message;
    struct changes changes;
    if (!find_message(plan, plan->event->about, &message, &changes))
        return is_edit_kind(kind) ? VERDICT_NO_MESSAGE : VERDICT_DONE;
    if (changes.is_removed && kind != EVENT_THREAD_FOLLOWED) return VERDICT_DONE;
    command->about = message.number;
    command->about_seq = message.seq;
    if (kind == EVENT_MESSAGE_REMOVED) {
        aim_removal(plan, &message);
        return VERDICT_SEND;
    }
    if (kind == EVENT_REACTION_REMOVED)
        return changes_find_reaction(&changes, command->text) != NULL ? VERDICT_SEND : VERDICT_DONE;
    const struct account *sender = accounts_find(plan->chat->accounts, &command->sender_id);
    if (is_management_kind(kind) && !reader_sees_room(sender, command->room)) return VERDICT_DONE;
    if (is_in_text(plan, &message, &changes)) return VERDICT_DONE;
    if (kind == EVENT_POLL_CLOSED && changes.is_closed) return VERDICT_DONE;
    return poll_judge(&message, &changes, command) == CHAT_ACCEPTED ? plan_unless_changed(plan)
                                                                    : VERDICT_CHANGED;
}

enum verdict plan_for_message(struct plan *plan)
{
    const struct event *event = plan->event;
    enum verdict verdict = is_message(event) ? plan_message(plan) : plan_change(plan);
    struct target purge = {.kind = EVENT_PURGE_BEGAN, .who = event->sender_id};
    bool is_purged =
        (is_message(event) || is_edit_kind(event->kind)) && targets_last(plan->since, purge) != 0;
    return verdict == VERDICT_SEND && is_purged ? VERDICT_PURGED : verdict;
}
