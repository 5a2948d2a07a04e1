/* Groups: public rooms whose members a text can mention together, as in "@design".
 *
 * Every name that the room has had works. A private room is never a group, because a mention would
 * reveal its title and its members. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/markup/names.h"
#include "chat/rooms/catalog.h"

struct group {
    const struct room_card *room;
    size_t len; /* bytes of its name in the text; 0 = there is no such group */
};

/* Finds the group with the longest name that begins the text, among the rooms that its writer may
 * read. `catalog` and `writer` may be NULL. */
struct group group_find(const struct catalog *catalog, const struct account *writer,
                        struct slice text);
/* Appends the ids of the active people in the room. It looks at every account. */
void group_add_members(struct buf *ids, const struct accounts *accounts,
                       const struct room_card *room);
/* Does this name after an "@" mean a person, or everybody? Then it never means a group. */
bool group_name_is_taken(const struct accounts *accounts, const struct account *reader,
                         struct slice name);

/* For name_add_class. It differs from the hash of a person with this name. */
static inline uint64_t group_hash(struct slice name)
{
    return ~name_hash(name);
}
