/* The rules for commands that delete many messages (deletions.h). */
#include "chat/accounts/account_rules.h"
#include "chat/messages/deletions.h"
#include "chat/permissions.h"
#include "chat/rooms/room_rules.h"

/* The sweeper may have read an old retention time, or a wrong clock. The command's time is safer,
 * because the leader has compared it with other nodes' clocks. */
static enum chat_rejection judge_expiry(const struct chat *chat, const struct chat_room *room,
                                        const struct command *command)
{
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    uint64_t seq;
    int64_t sent_ms;
    if (!expiry_read(command->text, &seq, &sent_ms) || seq > room->seq) return CHAT_NO_MESSAGE;
    if (seq <= state.gone_seq) return CHAT_REMOVED;
    uint32_t seconds = retention_in(state.retention_s, chat->deletions.retention_s);
    return retention_is_over(seconds, sent_ms, command->at_ms) ? CHAT_ACCEPTED : CHAT_NO_MESSAGE;
}

/* Somebody may have opened the room since the sweeper read it. */
static enum chat_rejection judge_emptying(const struct room_state *state,
                                          const struct command *command)
{
    uint64_t number;
    int64_t since_ms;
    bool is_over = expiry_read(command->text, &number, &since_ms) &&
                   number == state->binned_number &&
                   retention_is_over(ROOM_BIN_S, since_ms, command->at_ms);
    return is_over ? CHAT_ACCEPTED : CHAT_REMOVED;
}

/* The people of a direct conversation could not write to each other while it is in the bin. */
static enum chat_rejection judge_binning(const struct chat *chat, const struct room_state *state,
                                         const struct command *command)
{
    if (!accounts_enabled(chat->accounts)) return CHAT_ACCOUNTS_OFF;
    if (state->people.len > 0) return CHAT_IS_DIRECT;
    bool opens = state->is_binned && !state->stays_archived && slice_is(command->text, "no");
    bool is_default_again = opens && state->was_default;
    return !is_default_again || room_fits_defaults(chat->catalog, command->room) ? CHAT_ACCEPTED
                                                                                 : CHAT_NO_DEFAULT;
}

enum chat_rejection deletion_judge(const struct chat *chat, const struct chat_room *room,
                                   const struct command *command)
{
    const struct account *sender = accounts_find(chat->accounts, &command->sender_id);
    /* In an open cluster, may_send lets only the operator's commands pass. */
    if (accounts_enabled(chat->accounts) && !accounts_is_admin(chat->accounts, &command->sender_id))
        return CHAT_FORBIDDEN;
    if (command->kind == EVENT_PURGE_BEGAN && chat->deletions.purges_count == PURGES_MAX)
        return CHAT_PURGES_FULL;
    if (command->kind == EVENT_PURGE_ENDED && !deletions_end_purge(&chat->deletions, command->text))
        return CHAT_REMOVED;
    if (is_roomless_kind(command->kind)) return CHAT_ACCEPTED;
    if (room == NULL || room->is_deleted) return CHAT_NO_ROOM;
    if (command->kind == EVENT_MESSAGES_EXPIRED) return judge_expiry(chat, room, command);
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    if (command_empties_bin(command)) return judge_emptying(&state, command);
    bool is_binning = command->kind == EVENT_ROOM_BINNED;
    /* An administrator can save a private room without being in it. */
    bool saves = is_binning && state.is_binned && slice_is(command->text, "no");
    if (account_is_person(sender) && !saves && !reader_sees_room(sender, command->room))
        return CHAT_NO_ROOM;
    return is_binning ? judge_binning(chat, &state, command) : CHAT_ACCEPTED;
}
