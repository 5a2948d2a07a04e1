/* Finds where the name after an "@" or a "#" ends, and whom a mention means.
 *
 * Names can contain blanks ("Dr. Ana"), and in many languages the next word follows without one. So
 * the text is first compared with the names that are known in the room, and the longest match wins.
 * Without a match, the name ends with the word.
 *
 * Names are compared by a hash that ignores case and the shape of apostrophes. If two names have
 * the same hash, both are highlighted, which is harmless.
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"

enum { NAMES_MAX = 384, NAMES_SLOTS = 512 };

struct name_set { /* all zero = empty */
    uint64_t slots[NAMES_SLOTS];
    uint16_t count;
    uint16_t longest; /* code points */
};

struct names { /* the names known in a room */
    struct name_set people, rooms;
};

/* Does nothing if the set has NAMES_MAX names already. */
void name_set_add(struct name_set *set, struct slice name);

/* Return the length of the name at the beginning of `text`, or 0. `names` may be NULL. */
size_t names_person(const struct names *names, struct slice text);
size_t names_room(const struct names *names, struct slice text);

uint64_t name_hash(struct slice name);

/* The hashes of a name in all its forms: Ola Nordmann, Ola, OlaNordmann, and the login. Unused ones
 * are 0. */
enum { NAME_WAYS = 4 };
void name_ways(uint64_t ways[NAME_WAYS], struct slice name, struct slice login);

bool name_set_has(const struct name_set *set, const uint64_t ways[NAME_WAYS]);

/* A fast filter for mentions. It has a bit for the hash of everything after an "@" that could be a
 * name. It finds everybody who is mentioned, but perhaps others too; markup_mentions is exact. */
enum { NAME_FILTER_BITS = 1 << 16 };
struct name_filter { /* all zero = empty */
    uint64_t words[NAME_FILTER_BITS / 64];
};
void name_filter_add(struct name_filter *filter, struct slice text);
bool name_filter_has(const struct name_filter *filter, const uint64_t ways[NAME_WAYS]);

/* Adds a mention's class, "w-" and 4 hex digits. A reader's private style highlights their own. */
void name_add_class(struct buf *out, uint64_t hash);
