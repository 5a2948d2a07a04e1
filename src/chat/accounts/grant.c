#include "chat/accounts/grant.h"

const char *const access_names[ACCESS_LEVELS] = {"read", "write", "full"};

bool grant_opens(const struct grant *grant, const struct room_id *room)
{
    if (!grant_lists_rooms(grant)) return true;
    for (size_t i = 0; i < grant->rooms_count; i++)
        if (id_compare(&grant->rooms[i], room) == 0) return true;
    return false;
}

void grant_drop_room(struct grant *grant, const struct room_id *room)
{
    for (size_t i = 0; i < grant->rooms_count; i++)
        if (id_compare(&grant->rooms[i], room) == 0) grant->rooms[i] = (struct room_id){{0}};
}

bool grant_read_rooms(struct grant *grant, struct slice ids)
{
    size_t count = ids.len / (2 * sizeof *grant->rooms);
    if (count > GRANT_ROOMS_MAX || !slice_to_bytes(ids, grant->rooms, count * sizeof *grant->rooms))
        return false;
    grant->rooms_count = count;
    return true;
}
