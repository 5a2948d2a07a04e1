/* A merge cannot be taken back, so it is refused until the operator has decided what is in doubt. */
#include "base/text.h"
#include "chat/rooms/all_rooms.h"
#include "import/import.h"

int doubts_check_bin(struct import *import)
{
    size_t count = 0;
    for (size_t i = 0; i < import->rooms_count; i++) {
        const struct room *room = import->rooms[i];
        if (!room->is_known || room->is_deleted) continue;
        const struct room_card *card = catalog_find_id(import->past.chat.catalog, &room->id);
        if (card == NULL || !card->state.is_binned) continue;
        LOCAL_BUF(line, CHAT_TEXT_MAX);
        if (room_is_private(card->key)) buf_printf(&line, "%s, the private room ", room->key);
        text_add_plain(&line, card->name);
        fprintf(import->cli->err, "In the bin: %.*s\n", (int)line.len, line.at);
        count++;
    }
    if (count == 0) return 0;
    return errmsg_fail(&import->errmsg, ERR_DATA,
                       "the bin would delete what the export adds to the rooms above. Take each "
                       "one out with 'livetea delete-room ROOM --undo', or delete it for good. "
                       "Then make a new backup");
}
