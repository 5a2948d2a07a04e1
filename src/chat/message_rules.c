#include "chat/message_rules.h"

#include "base/mem.h"
#include "chat/room.h"

static struct room_state state_of(const struct chat *chat, const struct command *command)
{
    const struct chat_room *room = chat_find_room(chat, command->room);
    return room_state_read(shared_slice_or_empty(room == NULL ? NULL : room->state));
}

static bool is_thread_reply(const struct command *command)
{
    return command->kind == EVENT_MESSAGE_SENT && command->thread != 0;
}

bool message_is_removed(const struct chat *chat, const struct command *command)
{
    const struct chat_removed *removed;
    if (is_thread_reply(command) && command->thread <= state_of(chat, command).gone_number)
        return true;
    if (command->about == 0 || command->kind == EVENT_MESSAGES_EXPIRED) return false;
    const struct chat_room *room = chat_find_room(chat, command->room);
    if (room != NULL && command->about_seq != 0 && command->about_seq <= room->gone_seq)
        return true;
    if (command->kind == EVENT_THREAD_FOLLOWED) return false; /* its replies stay */
    HASH_FIND(hh, chat->removed, &command->about, sizeof command->about, removed);
    return removed != NULL && removed->number >= chat->window.first;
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

static void remember_removed(struct chat *chat, const struct event *event)
{
    struct chat_removed *removed, *next;
    size_t count = HASH_COUNT(chat->removed);
    /* Now and then drops those that message_is_removed ignores. */
    if (count >= 64 && (count & (count - 1)) == 0) {
        HASH_ITER(hh, chat->removed, removed, next) {
            if (removed->number >= chat->window.first) continue;
            HASH_DEL(chat->removed, removed);
            mem_free(removed);
        }
    }
    HASH_FIND(hh, chat->removed, &event->about, sizeof event->about, removed);
    if (removed != NULL) return;
    removed = mem_new(sizeof *removed);
    *removed = (struct chat_removed){.about = event->about, .number = event->number};
    HASH_ADD(hh, chat->removed, about, sizeof removed->about, removed);
}

void message_remember_change(struct chat *chat, const struct event *event)
{
    if (!is_change(event) && event->thread == 0) return;
    chat->latest_changes[chat->changes_count++ % CHAT_LATEST_CHANGES] = (struct chat_change){
        .about = is_change(event) ? event->about : event->thread, .number = event->number};
    if (event->kind == EVENT_MESSAGE_REMOVED) remember_removed(chat, event);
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
