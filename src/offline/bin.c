#include "offline/bin.h"

#include "base/clock.h"
#include "base/crypto.h"
#include "chat/permissions.h"

int bin_begin_again(struct chat *chat, uint64_t index, uint32_t format,
                    int (*add)(void *owner, struct shared *bytes), void *owner)
{
    int rv = 0;
    for (const struct chat_room *room = chat->rooms; room != NULL && rv == 0;
         room = room->hh.next) {
        if (!room_state_read(shared_slice_or_empty(room->state)).is_binned) continue;
        struct event event;
        uint8_t random[10];
        struct command command = {.kind = EVENT_ROOM_BINNED,
                                  .room = chat_room_name(room),
                                  .sender = slice_of(OPERATOR_NAME),
                                  .sender_id = accounts_operator(chat->accounts)->id,
                                  .text = slice_of("yes"),
                                  .at_ms = clock_wall_ms(),
                                  .format = format,
                                  .unseen_up_to = chat->number,
                                  .salt.is_set = true};
        crypto_random(command.salt.bytes, sizeof command.salt.bytes);
        crypto_random(random, sizeof random);
        command_id_make(&command.id, command.at_ms, random);
        enum chat_outcome outcome = chat_apply(chat, &command, index, &event);
        assert(outcome == CHAT_APPLIED);
        struct shared *bytes = event_encode(&event);
        rv = add(owner, bytes);
        shared_unref(bytes);
    }
    return rv;
}
