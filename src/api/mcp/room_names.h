/* Finds the room that an assistant means: by its key, its name, or "@" and a login. */
#pragma once
#include "api/context.h"
#include "chat/rooms/catalog.h"

/* Returns NULL unless the caller and its token may read it. A public room's key is also a name. So
 * for posting, it is ambiguous if another room has that name, unless "/" comes before it. */
const struct room_card *mcp_find_room(const struct request_context *ctx, struct slice typed,
                                      bool is_for_posting, bool *is_ambiguous);
