#include "chat/messages/message_rules.h"

#include "base/mem.h"
#include "chat/rooms/room.h"

static struct room_state state_of(const struct chat *chat, const struct command *command)
{
    const struct chat_room *room = chat_find_room(chat, command->room);
    return room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
}

static bool is_thread_reply(const struct command *command)
{
    return command->kind == EVENT_MESSAGE_SENT && command->thread != 0;
}

static bool has_ended(const struct chat *chat, const struct chat_ended *table, uint64_t about)
{
    const struct chat_ended *ended = NULL;
    HASH_FIND(hh, table, &about, sizeof about, ended);
    return ended != NULL && ended->number >= chat->window.first;
}

/* A reminder outlives an expired message, so it can still be snoozed, finished and brought back. */
static bool changes_kept_reminder(const struct chat *chat, const struct command *command)
{
    return command->kind == EVENT_LATER_SET && command->format >= FORMAT_KEPT_REMINDERS &&
           !slice_is(command->text, "0") && command->about > state_of(chat, command).deleted_number;
}

bool message_is_removed(const struct chat *chat, const struct command *command)
{
    if (is_thread_reply(command) && command->thread <= state_of(chat, command).gone_number)
        return true;
    if (command->about == 0 || command->kind == EVENT_MESSAGES_EXPIRED) return false;
    const struct chat_room *room = chat_find_room(chat, command->room);
    if (room != NULL && command->about_seq != 0 && command->about_seq <= room->gone_seq)
        return !changes_kept_reminder(chat, command);
    if (command->kind == EVENT_THREAD_FOLLOWED) return false; /* its replies stay */
    return has_ended(chat, chat->removed, command->about);
}

bool message_is_closed(const struct chat *chat, const struct command *command)
{
    return is_poll_kind(command->kind) && has_ended(chat, chat->closed, command->about);
}

bool message_has_room(const struct chat *chat, const struct command *command)
{
    if (command->kind == EVENT_MESSAGE_SENT || !is_conversation_kind(command->kind)) return true;
    const struct chat_room *room = chat_find_room(chat, command->room);
    return accounts_enabled(chat->accounts) || (room != NULL && !room->is_deleted);
}

bool message_has_too_many_pins(const struct chat *chat, const struct command *command)
{
    if (command->kind != EVENT_MESSAGE_PINNED || !slice_is(command->text, "yes")) return false;
    struct room_state state = state_of(chat, command);
    return room_state_pins(&state) == PINS_MAX && !room_state_has_pin(&state, command->about);
}

static void forget_before(struct chat_ended **table, uint64_t number)
{
    struct chat_ended *ended = NULL;
    struct chat_ended *next = NULL;
    HASH_ITER(hh, *table, ended, next) {
        if (ended->number >= number) continue;
        HASH_DEL(*table, ended);
        mem_free(ended);
    }
}

static void remember_end(const struct chat *chat, struct chat_ended **table,
                         const struct event *event)
{
    struct chat_ended *ended = NULL;
    size_t count = HASH_COUNT(*table);
    /* Now and then drops those that has_ended ignores. */
    if (count >= 64 && (count & (count - 1)) == 0) forget_before(table, chat->window.first);
    HASH_FIND(hh, *table, &event->about, sizeof event->about, ended);
    if (ended != NULL) return;
    ended = mem_new(sizeof *ended);
    *ended = (struct chat_ended){.about = event->about, .number = event->number};
    HASH_ADD(hh, *table, about, sizeof ended->about, ended);
}

void message_forget_changes(struct chat *chat)
{
    forget_before(&chat->removed, UINT64_MAX);
    forget_before(&chat->closed, UINT64_MAX);
}

void message_remember_change(struct chat *chat, const struct event *event)
{
    if (!is_change(event) && event->thread == 0) return;
    chat->latest_changes[chat->changes_count++ % CHAT_LATEST_CHANGES] = (struct chat_change){
        .about = is_change(event) ? event->about : event->thread, .number = event->number};
    if (event->kind == EVENT_MESSAGE_REMOVED) remember_end(chat, &chat->removed, event);
    if (event->kind == EVENT_POLL_CLOSED) remember_end(chat, &chat->closed, event);
}

bool message_is_crowded(const struct chat *chat, const struct command *command)
{
    uint64_t left = command->changes_left;
    uint64_t about = is_thread_reply(command) ? command->thread : command->about;
    if (left == 0) return false;
    for (size_t i = 1; i <= CHAT_LATEST_CHANGES; i++) {
        const struct chat_change *change =
            &chat->latest_changes[(chat->changes_count - i) % CHAT_LATEST_CHANGES];
        if (change->number <= command->unseen_up_to) return false;
        if (change->about == about && --left == 0) return true;
    }
    return true;
}
