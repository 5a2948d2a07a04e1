/* Every node turns a committed command into its event here, and updates the chat's state.
 *
 * chat_apply makes a MessageSent of a SendMessage: it gets the next number of the history, the next
 * seq of its room, a time and a digest. chat_take adds an event that another node has made.
 */
#include <inttypes.h>

#include "chat/accounts/bot_makers.h"
#include "chat/chat_internal.h"
#include "chat/messages/changes.h"
#include "chat/messages/message_rules.h"
#include "chat/messages/slack_ts.h"
#include "chat/rooms/bot_rooms.h"
#include "chat/rooms/guest_isolation.h"
#include "chat/schedules/schedules.h"

/* The number of messages directly before this one under the same heading. */
static uint32_t run_of(const struct chat_room *room, const struct event *event)
{
    if (room->seq == 0 || event->thread != 0) return 0;
    if (memcmp(&room->last_sender_id, &event->sender_id, sizeof event->sender_id) != 0) return 0;
    if (event->at_ms < room->last_at_ms || event->at_ms - room->last_at_ms > RUN_GAP_MS) return 0;
    return room->run + 1 >= RUN_MAX ? 0 : room->run + 1;
}

static void update_room(struct chat *chat, const struct event *event)
{
    struct chat_room *room = chat_find_room(chat, event->room);
    uint64_t replaced = 0;
    bool is_new = room == NULL || room->is_deleted;
    if (room == NULL) room = chat_add_room(chat, event->room);
    if (is_message(event)) {
        room->seq = event->seq;
        room->last_number = event->number;
        if (!is_only_in_thread(event)) room->last_at_ms = event->at_ms;
        room->last_sender_id = event->sender_id;
        room->run = run_after(event);
        chat_make_newest(chat, room);
    }
    message_remember_change(chat, event);
    bool has_new_state = room_state_follows(room->state, event);
    if (has_new_state) room->state = room_state_apply(room->state, event, &replaced);
    if (is_new || has_new_state) chat_follow_room_state(chat, room);
    if (replaced != 0 || is_removal(event) || is_cut_kind(event->kind))
        chat->last_erasure = event->number;
    chat_mark_stale(chat, room);
    if (is_new || has_new_state) chat_update_catalog(chat);
}

/* A placeholder's ts is a guess, which other nodes do not share. The next event overrules it. */
static void raise_next_ts(struct chat *chat, const struct event *event)
{
    int64_t next_us = ts_after(event);
    if (!event->is_unreadable) chat->next_ts_us = chat->sure_ts_us;
    if (next_us > chat->next_ts_us) chat->next_ts_us = next_us;
    if (!event->is_unreadable) chat->sure_ts_us = chat->next_ts_us;
}

/* Updates the state after an event, which this node or another one has made. */
static void take_up(struct chat *chat, const struct event *event)
{
    if (!is_roomless_kind(event->kind)) update_room(chat, event);
    if (is_deletion_kind(event->kind)) deletions_apply(&chat->deletions, event);
    invalidations_apply(&chat->invalidations, event);
    if ((changes_accounts(event->kind) || is_pausing_purge(event)) &&
        accounts_apply(&chat->accounts, event).needs_wipe)
        chat->last_erasure = event->number;
    if (changes_accounts(event->kind)) guest_isolation_follow(chat, event);
    bot_makers_follow(&chat->accounts, event);
    if (event->kind == EVENT_ACCOUNTS_ENABLED) chat_update_catalog(chat);
    if (event->kind == EVENT_SETTINGS_SHARED) {
        if (chat->last_settings != 0) chat->last_erasure = event->number;
        chat->last_settings = event->number;
    }
    if (event->files.len > 0) chat->last_files = event->number;
    if (bot_rooms_may_change(event)) chat->last_naming = event->number;
    raise_next_ts(chat, event);
    if (event->kind == EVENT_TIME_SET_BACK) chat->set_back_ms += chat->at_ms - event->at_ms;
    chat->number = event->number;
    chat->at_ms = event->at_ms;
    chat->digest = event->digest;
}

/* The seq of the next event. Only messages get one of their own. */
static uint64_t seq_of(const struct chat_room *room, enum event_kind kind, uint64_t about_seq)
{
    if (kind == EVENT_MESSAGE_SENT) return room->seq + 1;
    return event_kinds[kind].subject == SUBJECT_MESSAGE ? about_seq : room->seq;
}

/* An unknown room is empty. So is the room of an event about an account. */
static const struct chat_room *room_or_empty(const struct chat *chat, struct slice name)
{
    static const struct chat_room empty;
    const struct chat_room *room = chat_find_room(chat, name);
    return room == NULL ? &empty : room;
}

static void make_event(struct chat *chat, const struct command *command, uint64_t index,
                       struct event *event)
{
    const struct chat_room *room = room_or_empty(chat, command->room);
    *event = (struct event){
        .kind = command->kind,
        .number = chat->number + 1,
        .index = index,
        .seq = seq_of(room, command->kind, command->about_seq),
        .about = command->about,
        .thread = command->thread,
        .is_broadcast = command->is_broadcast,
        .is_rescued = command->is_rescued,
        .account = command->account,
        .room = command->room,
        .sender = command->sender,
        .body = command->text,
        .files = command->files,
        .mentions = command->mentions,
        .salt = command->salt,
        .sender_id = command->sender_id,
        .id = command->id,
        .at_ms = chat_time_of(chat, command),
        .previous_at_ms = room->last_at_ms,
    };
    event->version = command->format == FORMAT_NAMED_VERSION && !may_be_v3(event) ? FORMAT_SALTED
                                                                                  : command->format;
    if (is_message(event)) event->run = run_of(room, event);
    ts_assign(event, ts_lowest(chat->next_ts_us, chat->at_ms, event->at_ms));
    event_digest(&event->digest, &chat->digest, event);
    take_up(chat, event);
}

enum chat_outcome chat_apply(struct chat *chat, const struct command *command, uint64_t index,
                             struct event *event)
{
    if (index > chat->index) chat->index = index;
    if (chat_check_lawful(command) != CHAT_ACCEPTED) return CHAT_INVALID;
    if (command->sender.len == 0 && !accounts_enabled(chat->accounts)) return CHAT_INVALID;
    if (command->at_ms < 0 || command->at_ms > AT_MS_MAX) return CHAT_INVALID;
    /* Events without a salt are of version 1, which has only messages. */
    if (!command->salt.is_set && !command_is_plain(command)) return CHAT_INVALID;
    if (command_format(command) >= FORMAT_NAMED_VERSION &&
        command->format < command_format(command))
        return CHAT_INVALID;
    if (command->format < FORMAT_ACCOUNTS && room_is_private(command->room)) return CHAT_INVALID;

    uint64_t content = command_content(command);
    const struct known_command *known = dedup_find(&chat->window, &command->id);
    if (known != NULL) {
        if (!content_matches(known->content, content)) return CHAT_USED;
        *event = (struct event){.number = known->number};
        return CHAT_KNOWN;
    }
    if (!chat_is_decidable(chat, command)) return CHAT_SEARCH_AGAIN;
    if (command->about > chat->number || command->thread > chat->number ||
        !message_has_room(chat, command))
        return CHAT_INVALID;
    if (message_is_removed(chat, command)) return CHAT_GONE;
    if (message_is_crowded(chat, command)) return CHAT_SEARCH_AGAIN;
    /* The leader has judged by another state, or a link has just expired. It judges again. */
    if (chat_judge_state(chat, command) != CHAT_ACCEPTED) return CHAT_SEARCH_AGAIN;

    make_event(chat, command, index, event);
    dedup_add(&chat->window, event->number, &event->id, content);
    return CHAT_APPLIED;
}

void chat_place(const struct chat *chat, struct event *event)
{
    const struct chat_room *room = room_or_empty(chat, event->room);
    event->previous_at_ms = room->last_at_ms;
    event->run = is_message(event) ? run_of(room, event) : 0;
}

const char *chat_why_not_next(const struct chat *chat, const struct event *event)
{
    const struct chat_room *room = room_or_empty(chat, event->room);
    bool has_seq = is_message(event);
    if (event->number != chat->number + 1) return "its number leaves a gap";
    if (!chat_is_body_lawful(event) ||
        (event->sender.len == 0 && !accounts_enabled(chat->accounts)) ||
        chat_check_names(event->kind, event->sender, event->room) != CHAT_ACCEPTED)
        return "its text, sender or room is invalid";
    if (event->seq != seq_of(room, event->kind, event->seq))
        return "its seq leaves a gap in its room";
    if (!has_seq && event->seq > room->seq) return "its room lacks the message";
    bool sets_back = event->kind == EVENT_TIME_SET_BACK;
    if (sets_back && !chat_may_set_back(chat, event->body, event->at_ms))
        return "it sets the time back to an invalid one";
    if (!sets_back && event->at_ms < chat->at_ms) return "its time is before the last event's";
    if (event->at_ms > AT_MS_MAX) return "its time is out of range";
    struct sender_id unknown = sender_id_unknown();
    bool has_place = !event->is_unreadable && !sender_id_equal(&room->last_sender_id, &unknown);
    if (has_place && event->previous_at_ms != room->last_at_ms)
        return "its time of the previous message in the room is wrong";
    if (has_place && event->run != (has_seq ? run_of(room, event) : 0))
        return "its place under its heading is wrong";
    if (!event_follows(event, &chat->digest)) return CHAT_WRONG_DIGEST;
    if (dedup_find(&chat->window, &event->id) != NULL) return "its command id was used before";
    return NULL;
}

int chat_take(struct chat *chat, const struct event *event, struct errmsg *errmsg)
{
    const char *wrong = chat_why_not_next(chat, event);
    if (wrong != NULL)
        return errmsg_fail(errmsg, ERR_DATA, "event %" PRIu64 " does not continue the history: %s",
                           event->number, wrong);
    take_up(chat, event);
    dedup_add(&chat->window, event->number, &event->id, event_content(event));
    return 0;
}

void chat_restore_event(struct chat *chat, const struct event *event)
{
    if (chat->window.first > chat->window.last) dedup_reset(&chat->window, event->number);
    dedup_add(&chat->window, event->number, &event->id, event_content(event));
    message_remember_change(chat, event);
    raise_next_ts(chat, event);
}
