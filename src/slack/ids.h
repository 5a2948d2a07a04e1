/* The ids of people, bots and rooms in Slack's formats. Pure.
 *
 * An id is the one from Slack, if an import has kept it, or else a letter and our own id in
 * upper-case hex. A person's id is never the login, which as `channel` could name a room.
 */
#pragma once
#include "chat/accounts/accounts.h"
#include "chat/rooms/catalog.h"

#define SLACK_TEAM_ID "T0LIVETEA"

enum { HEX_ID_LEN = 1 + 2 * sizeof(struct sender_id) }; /* bytes of the form with hex */

enum slack_id_style {
    SLACK_FOR_TOOLS, /* a plain token: a bot's id is its name, and a room's is its key */
    SLACK_FOR_APPS,  /* an id's first letter says what it names, because apps rely on that */
    SLACK_FOR_EXPORT /* the same, but every room from Slack keeps its id */
};

void slack_add_hex_id(struct buf *out, char letter, const void *bytes, size_t size);
/* Reads such an id. Returns false unless it has this size, and begins with one of `letters`. */
bool slack_read_hex_id(struct slice id, const char *letters, void *bytes, size_t size);

/* Finds an account, active or not, by an id of any style or by its login. Returns NULL if
 * it does not exist or is hidden from the reader. */
const struct account *slack_find_user(const struct accounts *accounts, const struct account *reader,
                                      struct slice id);
/* Appends the id, also for a sender without an account. */
void slack_add_user_id(struct buf *out, enum slack_id_style style, const struct accounts *accounts,
                       const struct sender_id *id);
/* Makes up a card if the reader finds none: an open cluster has no catalog. It points to `key`. */
struct room_card slack_card(const struct catalog *catalog, const struct account *reader,
                            struct slice key);
