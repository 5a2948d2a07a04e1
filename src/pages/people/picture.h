/* A person's picture: the one that they chose, or else their initials, on a colour that follows
 * from their id.
 *
 * All readers share a room's HTML, so it can show a guest the picture of somebody whom they do not
 * see. The URL therefore has a key, which opens that one picture. */
#pragma once
#include "chat/accounts/accounts.h"

/* Call it before the web threads start. */
void picture_set_secret(struct slice secret);
void picture_add_key(struct buf *out, uint64_t number);
/* The event that set the picture, or 0 if the sender has none. */
uint64_t picture_number(const struct accounts *accounts, const struct sender_id *sender_id);
void picture_add(struct buf *out, const struct accounts *accounts,
                 const struct sender_id *sender_id, struct slice name);
