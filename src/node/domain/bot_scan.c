#include "node/domain/bot_scan.h"

#include "chat/bot_rooms.h"
#include "store/read_all.h"

enum { STEP_BYTES = 2 * 1024 * 1024 };

struct step {
    struct bot_rooms *rooms;
    uint64_t number;
    size_t bytes;
};

/* Most events are plain messages, which need not be decoded. */
static bool on_row(void *owner, uint64_t number, struct slice bytes)
{
    struct step *step = owner;
    struct event event = {.kind = EVENT_MESSAGE_SENT,
                          .number = number,
                          .room = event_peek_room(bytes),
                          .sender_id = event_peek_sender_id(bytes)};
    bool is_plain = slice_equal(event_peek_type(bytes), event_kinds[EVENT_MESSAGE_SENT].type) &&
                    !event_peek_has_subject(bytes);
    if (is_plain || event_decode(&event, bytes, NULL) == 0) bot_rooms_apply(step->rooms, &event);
    step->number = number;
    step->bytes += bytes.len;
    return step->bytes < STEP_BYTES;
}

uint64_t bot_scan_step(void *rooms, struct event_reader *reader)
{
    struct step step = {.rooms = rooms, .number = bot_rooms_number(rooms)};
    (void)event_reader_rows(reader, step.number + 1, on_row, &step);
    return step.number;
}
