/* A struct room_access is a struct shared with the room's name. */
#include "chat/rooms/room_access.h"

#include "chat/rooms/all_rooms.h"

struct room_access *room_access_new(const struct accounts *accounts, const struct catalog *catalog,
                                    const struct principal *principal, struct slice typed)
{
    LOCAL_BUF(name, ROOM_MAX);
    if (!room_key_add(&name, typed)) return NULL;
    const struct room_card *card = catalog_find(catalog, buf_slice(&name));
    struct slice key = card == NULL ? buf_slice(&name) : card->key;
    return may_read_room(accounts, principal, key) ? (void *)shared_copy(key) : NULL;
}

enum chat_rejection room_access_refusal(const struct accounts *accounts, struct slice typed)
{
    if (room_name_is_reserved(typed)) return CHAT_ROOM_RESERVED;
    LOCAL_BUF(name, ROOM_MAX);
    bool may_exist = room_is_private(typed) || room_key_add(&name, typed);
    return accounts_enabled(accounts) && may_exist ? CHAT_NO_ROOM : CHAT_ROOM_INVALID;
}

struct room_access *room_access_ref(struct room_access *access)
{
    return (void *)shared_ref((void *)access);
}

void room_access_unref(struct room_access *access)
{
    shared_unref((void *)access);
}

const struct room_card *room_access_card(const struct room_access *access,
                                         const struct catalog *catalog)
{
    return access == NULL ? NULL : catalog_find(catalog, room_access_name(access));
}

struct slice room_access_name(const struct room_access *access)
{
    return shared_slice((const void *)access);
}
