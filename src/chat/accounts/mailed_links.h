/* Finds the links that were sent by mail, and the rooms that they lead to. Pure. */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/rooms/catalog.h"

struct mailed_link { /* zero it before the first call */
    const struct account *owner;
    const struct credential *link;
    size_t account_place, link_place;
};

/* Finds the next link with an address, even a used or ended one. Returns false after the last. */
bool mailed_link_next(struct mailed_link *found, const struct accounts *accounts);

/* Can this administrator, or the operator, add somebody to the room now? `card` may be NULL. */
bool inviter_may_add(const struct account *inviter, const struct room_card *card);
/* The room that the invited person would join now, or NULL. */
const struct room_card *invitation_room(const struct catalog *catalog,
                                        const struct account *inviter,
                                        const struct credential *invitation);
