/* Finds where the name after an "@" or a "#" ends, and whom a mention means.
 *
 * Names can contain blanks ("Dr. Ana"), and in many languages the next word follows without one. So
 * the text is first compared with the names that are known in the room, and the longest match wins.
 * Without a match, the name ends with the word.
 */
#pragma once
#include "base/buf.h"
#include "base/limits.h"
#include "chat/markup/name_hash.h"

enum { NAMES_MAX = 384, NAMES_SLOTS = 512 };

struct name_set { /* all zero = empty */
    uint64_t slots[NAMES_SLOTS];
    uint16_t count;
    uint16_t longest;                              /* code points */
    bool (*has)(const void *owner, uint64_t hash); /* see name_set_ask; or NULL */
    const void *owner;
};

struct account;
struct accounts;

enum { FULL_NAMES_MAX = 16 }; /* lookups for one message, each among all accounts */

struct full_names { /* for one message */
    const struct accounts *accounts;
    unsigned looked_up;
};

struct names { /* the names known in a room */
    struct name_set people, rooms;
    bool has_logins;         /* people are mentioned by their logins */
    struct full_names *full; /* and by a display name of two words; may be NULL */
};

/* Does nothing if the set has NAMES_MAX names already. */
void name_set_add(struct name_set *set, struct slice name);
/* Makes a set of any size, whose function `has` knows the name_hash of each member. */
void name_set_ask(struct name_set *set, bool (*has)(const void *owner, uint64_t hash),
                  const void *owner);

/* Return the length of the name at the beginning of `text`, or 0. `names` may be NULL. */
size_t names_person(const struct names *names, struct slice text);
size_t names_room(const struct names *names, struct slice text);
/* The same for two words that could be a display name. */
size_t names_two_words(struct slice text);

/* The hashes of the ways to mention somebody: the login and Ola Nordmann, or without a login also
 * Ola and OlaNordmann. Unused ones are 0. */
enum { NAME_WAYS = 3 };
void name_ways(uint64_t ways[NAME_WAYS], struct slice name, struct slice login);

/* Is it "all", "channel", "everyone" or "here"? */
bool name_is_everybody(struct slice name);

/* Finds the active person whom this name after an "@" means, or returns NULL. */
const struct account *name_find_person(const struct accounts *accounts, struct slice name);

/* Adds a mention's class, "w-" and 4 hex digits. A reader's private style highlights their own. */
void name_add_class(struct buf *out, uint64_t hash);
