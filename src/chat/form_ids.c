#include "chat/form_ids.h"

#define PREFIX "@id:"

void form_id_add_account(struct buf *out, const struct sender_id *id)
{
    buf_add(out, slice_of(PREFIX));
    buf_add_hex(out, id, sizeof *id);
}

bool form_id_read_account(struct sender_id *id, struct slice text)
{
    return slice_take(&text, PREFIX) && slice_to_bytes(text, id, sizeof *id);
}

void form_id_add_room(struct buf *out, const struct room_card *card)
{
    if (room_is_private(card->key)) {
        buf_add(out, card->key);
        return;
    }
    buf_add(out, slice_of(PREFIX));
    buf_add_hex(out, &card->id, sizeof card->id);
    buf_add_char(out, '.');
    buf_add_u64(out, card->state.deleted_number);
}

static bool read_room(struct room_id *id, struct slice text)
{
    return slice_take(&text, PREFIX) && slice_to_bytes(slice_cut(&text, '.'), id, sizeof *id);
}

bool form_id_is_room(struct slice text)
{
    struct room_id id;
    return read_room(&id, text);
}

struct slice form_id_resolve_room(const struct catalog *catalog, struct slice text)
{
    struct room_id id;
    if (!read_room(&id, text)) return text;
    const struct room_card *card = catalog_find_id(catalog, &id);
    LOCAL_BUF(present, FORM_ID_MAX);
    if (card != NULL) form_id_add_room(&present, card);
    if (card != NULL && slice_equal(buf_slice(&present), text)) return card->key;
    return slice_of("~00000000000000000000000000000000");
}
