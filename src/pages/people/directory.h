/* Finds rooms and people by a part of their names, for the lists that a page offers while the user
 * types. An open cluster has no table of people. Pure.
 */
#pragma once
#include "chat/rooms/catalog.h"
#include "pages/page.h"

enum { DIRECTORY_FOUND_MAX = 8 }; /* rooms, and as many people */

struct directory_query {
    const struct accounts *accounts;
    const struct catalog *catalog;
    const struct account *reader;
    struct slice typed;           /* case and accents are ignored; empty matches all */
    struct room_id room;          /* its members come first */
    bool wants_outsiders;         /* its members are left out instead */
    bool hides_other_guests;      /* leaves out the guests who are not its members */
    const struct live_host *host; /* for add_face, the time and its zones */
    void (*add_face)(struct buf *html, const struct live_host *host, const struct account *person);
};

struct cards {
    const struct room_card **items; /* the caller frees them */
    size_t count;
};

/* The rooms that the principal may read, the one with the newest message first. */
struct cards directory_list_rooms(const struct accounts *accounts, const struct catalog *catalog,
                                  const struct principal *principal);

/* Adds the member "rooms":[{"name","path"}], best first. A private room is listed only for its
 * members. Archived rooms and direct conversations are not listed. Also adds "groups" in the same
 * form: the rooms that a text can mention, with the number of their "members". */
void directory_add_rooms(struct buf *out, const struct directory_query *query);
/* Adds two lists of paths, for forwarding. "closed" has the rooms that a page may list although the
 * reader cannot post there, and "with_guests" those that have guests. */
void directory_add_destinations(struct buf *out, const struct live *live);
/* Adds "rooms" for an open cluster, from the rooms that the host lists. */
void directory_add_open_rooms(struct buf *out, const struct page_host *host, struct slice typed);
/* Adds "people":[{"login","id","name","path","face"}], best first. The id is for forms. Bots also
 * have "bot":true. The path is that of the reader's direct conversation with them; "exists":true
 * says that it has begun. A person may also have a "title", a "status", and "paused":true or, in
 * their quiet hours, "quiet":true. */
void directory_add_people(struct buf *out, const struct directory_query *query);

/* Is a guest in this room or conversation? A deactivated one counts too. */
bool directory_is_for_guests(const struct accounts *accounts, const struct room_id *room);

/* Would directory_add_people find anybody? */
bool directory_has_person(const struct accounts *accounts, const struct account *reader,
                          struct slice typed);

/* Appends the key of the direct conversation between two accounts. */
void directory_add_direct(struct buf *key, const struct accounts *accounts,
                          const struct account *one, const struct account *other);
