/* A direct conversation of guests alone is parted while two of them share no room. It is then
 * hidden from all its people, and does not let them see each other. Nothing is deleted.
 *
 * This module sets `is_parted` in their memberships, so that a read check needs only its reader's
 * account. The mark follows from the table of accounts, and is never stored. Pure.
 */
#pragma once
#include "chat/accounts.h"

/* Would a conversation of these people be parted? */
bool parting_applies(const struct accounts *accounts, const struct sender_id *people, size_t count);
/* Is one of them in a parted conversation with the other? */
bool parting_separates(const struct account *one, const struct account *other);

/* Sets all marks, after the table was loaded. */
void parting_mark_all(struct accounts **accounts);
/* Updates the marks after accounts_apply has applied this event. */
void parting_follow(struct accounts **accounts, const struct event *event);
