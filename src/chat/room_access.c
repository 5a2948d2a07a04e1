/* A struct room_access is a struct shared with the room's name. */
#include "chat/room_access.h"

#include "chat/room.h"

struct room_access *room_access_new(const struct accounts *accounts, const struct catalog *catalog,
                                    const struct principal *principal, struct slice typed)
{
    struct shared *key = NULL;
    LOCAL_BUF(room, ROOM_MAX);
    if (room_key_add(&room, typed) && may_read_room(accounts, principal, buf_slice(&room))) {
        const struct room_card *card = catalog_find(catalog, buf_slice(&room));
        key = shared_copy(card == NULL ? buf_slice(&room) : card->key);
    }
    return (void *)key;
}

enum chat_rejection room_access_refusal(const struct accounts *accounts, struct slice typed)
{
    if (room_name_is_reserved(typed)) return CHAT_ROOM_RESERVED;
    return accounts_enabled(accounts) && room_is_private(typed) ? CHAT_NO_ROOM : CHAT_ROOM_INVALID;
}

struct room_access *room_access_ref(struct room_access *access)
{
    return (void *)shared_ref((void *)access);
}

void room_access_unref(struct room_access *access)
{
    shared_unref((void *)access);
}

struct slice room_access_name(const struct room_access *access)
{
    return shared_slice((const void *)access);
}
