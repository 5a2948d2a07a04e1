/* The list of what some events have changed in the projections. */
#include "projections/projections.h"

void projecting_note(const struct projecting *p, enum projection_part kind, uint64_t subject)
{
    struct projection_change change = {.room = p->room.room, .kind = kind, .subject = subject};
    if (p->news == NULL) return;
    struct buf *changes = &p->news->changes;
    bool is_repeated =
        changes->len >= sizeof change &&
        memcmp(changes->at + changes->len - sizeof change, &change, sizeof change) == 0;
    if (!is_repeated) buf_append(changes, &change, sizeof change);
}
