/* The rules about rooms that depend on the state of the chat: who is in a room, who manages it,
 * and whether it is archived. The leader and chat_apply both check them, in the order of the log.
 * Pure.
 */
#pragma once
#include "chat/chat.h"

enum {
    ROOMS_CREATED_MAX = 100000, /* rooms and direct conversations; bots can go beyond it */
    DEFAULT_ROOMS_MAX = 10
};

/* Judges a command in a room, after accounts_judge has accepted its sender. */
enum chat_rejection room_judge(const struct chat *chat, const struct command *command);

/* May the account rename and archive the room, and remove others from it? If the creator of a
 * private room is gone, all its members may. */
bool room_is_managed_by(const struct accounts *accounts, const struct room_card *card,
                        const struct account *account);
