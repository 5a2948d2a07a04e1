/* A struct room_access is a struct shared with the room's name. */
#include "chat/room_access.h"

#include "chat/room.h"

struct room_access *room_access_new(const struct principal *principal, struct slice typed)
{
    struct shared *name = NULL;
    struct buf room;
    buf_init(&room, ROOM_MAX);
    if (room_name_add(&room, typed) && may_read_room(principal, buf_slice(&room)))
        name = shared_copy(buf_slice(&room));
    buf_close(&room);
    return (void *)name;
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
