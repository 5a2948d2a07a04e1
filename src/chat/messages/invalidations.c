#include "chat/messages/invalidations.h"

void invalidations_apply(struct invalidations *invalidations, const struct event *event)
{
    uint64_t before = invalidations->count;
    if (!is_roomless_kind(event->kind) && !kind_has(event->kind, KIND_HARMLESS))
        invalidations->rooms[invalidations->count++ % INVALIDATIONS_MAX] = room_id_of(event->room);
    /* The person's name may be in any room. An overflow concerns them all. */
    if (event->kind == EVENT_ACCOUNT_ERASED) invalidations->count += INVALIDATIONS_MAX + 1;
    if (invalidations->count != before) invalidations->number = event->number;
}

bool invalidations_concern(const struct invalidations *invalidations, uint64_t before,
                           const struct room_id *room)
{
    if (invalidations->count - before > INVALIDATIONS_MAX) return true;
    for (uint64_t i = before; i < invalidations->count; i++)
        if (id_compare(&invalidations->rooms[i % INVALIDATIONS_MAX], room) == 0) return true;
    return false;
}
