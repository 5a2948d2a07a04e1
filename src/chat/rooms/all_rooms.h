/* Finds and lists rooms without the read check, for code that serves no single reader. Only the
 * files that scripts/check-layers.sh names may include it. All others use the functions of
 * catalog.h, which do the same for one reader.
 */
#pragma once
#include "chat/rooms/catalog.h"

const struct room_card *catalog_find(const struct catalog *catalog, struct slice name);
const struct room_card *catalog_find_slack(const struct catalog *catalog, struct slice id);
const struct room_card *catalog_next(const struct catalog *catalog, size_t *place);
/* Returns only the rooms that have got a new card after that version. */
const struct room_card *catalog_next_after(const struct catalog *catalog, size_t *place,
                                           uint64_t version);
