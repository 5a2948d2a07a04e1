/* The table of all rooms of a cluster with accounts, for threads that do not have the chat.
 *
 * Names and states are exact: the chat updates the table with each event that changes them. Counts
 * and last messages may be a second old, but an edit or a removal shows at once. Functions that
 * take a reader (permissions.h) treat the rooms that are hidden from that reader as missing.
 *
 * Like the table of accounts it is counted, and immutable once another thread has it. NULL is an
 * empty table. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/rooms/room.h"

enum { CARD_TEXT_MAX = 120 }; /* bytes */

struct room_card { /* the slices point into the card's own memory */
    struct room_id id;
    struct slice key;
    struct slice name; /* see room_state_name */
    struct slice path; /* "/lobby" */
    struct room_state state;
    uint64_t messages;
    /* ---- of the last message ---- */
    uint64_t last_number;
    int64_t last_at_ms;
    struct sender_id last_sender_id;
    bool last_is_line;        /* it is in memory, and is_line holds */
    uint64_t last_finished;   /* see finished_by; 0 if it is not in memory */
    struct slice last_sender; /* the name in the event */
    struct wording last;      /* its beginning; empty if it is removed or not in memory */
    struct slice last_files;  /* its list of files if it has no text; else empty */
};

static inline bool card_is_direct(const struct room_card *card)
{
    return card->state.people.len > 0;
}

struct catalog;
struct chat_room;

struct catalog *catalog_ref(struct catalog *catalog);
void catalog_unref(struct catalog *catalog);

/* Makes new cards for a list of rooms that is linked by `next_stale`. Drops deleted ones. */
void catalog_update(struct catalog **catalog, const struct chat_room *stale);

/* Rises with each update. */
uint64_t catalog_version(const struct catalog *catalog);

/* Checks no access, so the id must have passed the check, as a membership's has. */
const struct room_card *catalog_find_id(const struct catalog *catalog, const struct room_id *id);
/* The room's name in links: a public room's present name, or else the key. Checks no access. */
struct slice catalog_link_name(const struct catalog *catalog, struct slice key);
/* Finds a room by its key or one of its aliases, or returns NULL. */
const struct room_card *catalog_find_for(const struct catalog *catalog,
                                         const struct account *reader, struct slice name);
/* Finds the room that had this id in Slack, or returns NULL. It looks at every room. */
const struct room_card *catalog_find_slack_for(const struct catalog *catalog,
                                               const struct account *reader, struct slice id);
/* Returns each room once, in no order, and then NULL. `place` is 0 before the first call. */
const struct room_card *catalog_next_for(const struct catalog *catalog,
                                         const struct account *reader, size_t *place);
/* Finds a public room, or else a private one of the reader, by a name as somebody typed it.
 * Sets `is_ambiguous`, unless it is NULL, if several have the name. */
const struct room_card *catalog_find_typed(const struct catalog *catalog,
                                           const struct account *reader, struct slice typed,
                                           bool *is_ambiguous);
/* The same among the rooms that the grant opens. */
const struct room_card *catalog_find_granted(const struct catalog *catalog,
                                             const struct account *reader,
                                             const struct grant *grant, struct slice typed,
                                             bool *is_ambiguous);

struct accounts;
/* Is the person in this room, but hidden from the reader? That happens only in a parted
 * conversation (guest_isolation.h). */
bool card_hides_person(const struct room_card *card, const struct accounts *accounts,
                       const struct sender_id *reader, const struct sender_id *person);
/* Appends "#lobby", a private room's title, or the people of a direct conversation without the
 * reader. */
void card_add_title(struct buf *out, const struct room_card *card, const struct accounts *accounts,
                    const struct sender_id *reader, uint8_t language);
/* The last message's sender, as this reader may know it. */
struct author card_last_author(const struct room_card *card, const struct accounts *accounts,
                               const struct sender_id *reader);
