#include "chat/accounts/mailed_links.h"

bool mailed_link_next(struct mailed_link *found, const struct accounts *accounts)
{
    do {
        while (found->owner != NULL && found->link_place < found->owner->credentials_count) {
            found->link = &found->owner->credentials[found->link_place++];
            if (found->link->addressee.number != 0) return true;
        }
        found->link_place = 0;
        found->owner = accounts_next(accounts, NULL, NULL, &found->account_place);
    } while (found->owner != NULL);
    return false;
}

bool inviter_may_add(const struct account *inviter, const struct room_card *card)
{
    if (card == NULL || card_is_direct(card) || card->state.is_archived) return false;
    return !room_is_private(card->key) || account_membership(inviter, &card->id) != NULL;
}

const struct room_card *invitation_room(const struct catalog *catalog,
                                        const struct account *inviter,
                                        const struct credential *invitation)
{
    const struct room_card *card = catalog_find_id(catalog, &invitation->addressee.room);
    /* A new room with the name of a deleted one has the same id. */
    if (card == NULL || card->state.deleted_number >= invitation->addressee.number) return NULL;
    return inviter_may_add(inviter, card) ? card : NULL;
}
