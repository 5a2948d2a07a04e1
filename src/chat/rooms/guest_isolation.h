/* A direct conversation of guests alone, or of a guest and a bot, is parted while two of them share
 * no room. Its people can then only read it, like an archived room, and it does not let a guest see
 * the others.
 *
 * This module sets `is_parted` in their memberships, so that reader_sees_person needs only two
 * accounts. The mark follows from the accounts and the catalog, and is never stored. Pure.
 */
#pragma once
#include "chat/chat.h"

/* Would a conversation of these people be parted? */
bool guest_isolation_applies(const struct accounts *accounts, const struct sender_id *people,
                             size_t count);
/* Is one of them in a parted conversation with the other? */
bool guest_isolation_separates(const struct account *one, const struct account *other);
/* Is the room a parted conversation of this account, which may be NULL? */
bool guest_isolation_closes(const struct account *account, const struct room_id *room);
/* Would the command write in a parted conversation? */
bool guest_isolation_refuses(const struct accounts *accounts, const struct command *command);

/* Sets all marks, after the accounts and the catalog were loaded. */
void guest_isolation_mark_all(struct chat *chat);
/* Updates the marks after the accounts and the catalog have got this event. */
void guest_isolation_follow(struct chat *chat, const struct event *event);
