/* The proof that a principal may read a room.
 *
 * Every function that opens, reads or announces a room takes a struct room_access instead of a
 * name. The type is opaque and only room_access_new makes one, so code that forgets the permission
 * check does not compile. It is immutable and counted, so other threads can hold it, too.
 */
#pragma once
#include "chat/permissions.h"

struct room_access;

/* Finds the key of a room that a client has named, and checks may_read_room. Returns NULL if the
 * name is invalid, or the room is hidden or missing. Only for guests must a public room exist. */
struct room_access *room_access_new(const struct accounts *accounts, const struct catalog *catalog,
                                    const struct principal *principal, struct slice typed);
/* Why room_access_new has returned NULL. It depends on the typed name alone. */
enum chat_rejection room_access_refusal(const struct accounts *accounts, struct slice typed);
struct room_access *room_access_ref(struct room_access *access);
void room_access_unref(struct room_access *access); /* accepts NULL */

/* Returns NULL if `access` is NULL, or if the catalog has no such room. */
const struct room_card *room_access_card(const struct room_access *access,
                                         const struct catalog *catalog);
/* The room's key. */
struct slice room_access_name(const struct room_access *access);
