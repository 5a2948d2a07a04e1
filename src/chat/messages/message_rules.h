/* The rules about messages that depend on the state of the chat: whether a command's message is
 * still there, and can take another change, reply or pin. The aggregate asks in the log's order.
 * Pure.
 */
#pragma once
#include "chat/chat.h"

/* Is the message that the command is about gone, or was it removed by one of the last WINDOW_EVENTS
 * events? The first node has looked for earlier removals. */
bool message_is_removed(const struct chat *chat, const struct command *command);
/* Is it a vote or a closing of a poll that one of those events has closed? */
bool message_is_closed(const struct chat *chat, const struct command *command);
/* In an open cluster only a message can create a room. With accounts, room_judge decides. */
bool message_has_room(const struct chat *chat, const struct command *command);
/* Would the command pin more than PINS_MAX messages? */
bool message_has_too_many_pins(const struct chat *chat, const struct command *command);
/* Notes a change or a reply, for message_is_removed, message_is_closed and message_is_crowded. */
void message_remember_change(struct chat *chat, const struct event *event);
/* Frees those notes. */
void message_forget_changes(struct chat *chat);
/* May later changes have used up what the message could take when the first node looked? */
bool message_is_crowded(const struct chat *chat, const struct command *command);
