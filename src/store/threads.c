#include "store/threads.h"

#include <stdlib.h>

#include "base/sorted.h"
#include "chat/rooms/room.h"
#include "store/read_all.h"

static_assert((int)PINS_MAX <= (int)REPLIES_MAX, "struct message_numbers holds all pins");

int threads_list(struct message_numbers *out, struct event_reader *reader,
                 const struct room_access *room, uint64_t number)
{
    struct event first;
    struct changes changes;
    out->count = 0;
    int rv = event_reader_one(reader, room, number, &first, NULL);
    if (rv == 0 && first.thread != 0)
        rv = event_reader_one(reader, room, first.thread, &first, NULL);
    if (rv != 0) return rv;
    if (!changes_read(&changes, first.changes)) return ERR_DATA;
    out->all[out->count++] = first.number;
    for (uint32_t i = 0; i < changes.replies_count; i++)
        out->all[out->count++] = changes_reply(&changes, i).number;
    return 0;
}

int threads_list_pins(struct message_numbers *out, struct event_reader *reader,
                      const struct room_access *room)
{
    struct slice value;
    out->count = 0;
    int rv = event_reader_room_state(reader, room_access_name(room), &value);
    if (rv != 0) return rv == ERR_NOT_FOUND ? 0 : rv;
    struct room_state state = room_state_read(value);
    if (room_state_pins(&state) > PINS_MAX) return ERR_DATA;
    for (; out->count < room_state_pins(&state); out->count++)
        out->all[out->count] = room_state_pin(&state, out->count);
    qsort(out->all, out->count, sizeof *out->all, compare_u64);
    return 0;
}
