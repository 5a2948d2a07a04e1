/* The ids by which the forms of pages name an account or a room.
 *
 * A page may stay open while a login or a room's name passes to somebody else. So a form posts an
 * id where the API takes a login or a name:
 *
 *   account       "@id:" and its id in hex. No login has a colon, and "@" excludes people's names
 *   public room   "@id:", its id in hex, "." and its deleted_number. A new room with a deleted
 *                 room's key has the same id, but another number
 *   private room  its key
 *
 * These functions check no access. Pure.
 */
#pragma once
#include "chat/rooms/catalog.h"

enum { FORM_ID_MAX = 64 }; /* bytes */

void form_id_add_account(struct buf *out, const struct sender_id *id);
/* Returns false if the text is something else, such as a login. */
bool form_id_read_account(struct sender_id *id, struct slice text);

void form_id_add_room(struct buf *out, const struct room_card *card);
/* Is it the id of a public room, which may have been deleted? */
bool form_id_is_room(struct slice text);
/* Turns such an id into its room's key, or into a key of no room if that was deleted. Returns any
 * other text as it is. */
struct slice form_id_resolve_room(const struct catalog *catalog, struct slice text);
