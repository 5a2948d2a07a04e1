/* Linked into a second build of the program, whose permission check then refuses one room to
 * everybody. See hidden_room.mjs. */
#include "chat/permissions.h"

/* The linker's option --wrap needs this name. */
/* NOLINTBEGIN(*-reserved-identifier, cert-dcl*, readability-identifier-naming) */
bool __wrap_may_read_room(const struct principal *principal, struct slice room);

bool __wrap_may_read_room(const struct principal *principal, struct slice room)
{
    (void)principal;
    return !slice_is(room, "hideaway");
}
/* NOLINTEND(*-reserved-identifier, cert-dcl*, readability-identifier-naming) */
