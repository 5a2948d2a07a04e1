/* What a named token is called and may do. The token itself is a credential (account.h).
 *
 * A token with less than full access is limited. It opens only /api/mcp, and perhaps only some
 * rooms. It never opens a room that is hidden from its person. Pure.
 */
#pragma once
#include "base/limits.h"
#include "chat/ids.h"

enum {
    NAMED_TOKENS_MAX = 20, /* of one person */
    GRANT_ROOMS_MAX = 50
};

enum token_access { ACCESS_READ, ACCESS_WRITE, ACCESS_FULL, ACCESS_LEVELS };
extern const char *const access_names[ACCESS_LEVELS];

struct grant {
    uint64_t token; /* the number of its credential */
    enum token_access access;
    char name[NAME_MAX_BYTES + 1];
    size_t rooms_count;                    /* 0 = all rooms */
    struct room_id rooms[GRANT_ROOMS_MAX]; /* zeros for one that was deleted */
};

/* These accept NULL, which has no limits. */
static inline bool grant_is_limited(const struct grant *grant)
{
    return grant != NULL && grant->access != ACCESS_FULL;
}

static inline bool grant_lists_rooms(const struct grant *grant)
{
    return grant != NULL && grant->rooms_count > 0;
}

bool grant_opens(const struct grant *grant, const struct room_id *room);

/* A later room can get the name, and so the id, of a deleted one. */
void grant_drop_room(struct grant *grant, const struct room_id *room);

/* Reads the ids of rooms, in hex and without blanks. Returns false if they are invalid. */
bool grant_read_rooms(struct grant *grant, struct slice ids);
