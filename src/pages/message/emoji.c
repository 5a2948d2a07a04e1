#include "pages/message/emoji.h"

#include "base/json.h"

void emoji_add_path(struct buf *out, const struct item *emoji)
{
    buf_add(out, slice_of("/api/pictures/emoji/"));
    buf_add_hex(out, &emoji->file, sizeof emoji->file);
}

void emoji_add_json(struct buf *out, const struct accounts *accounts)
{
    struct items emoji = items_of(accounts, EVENT_EMOJI_SET);
    json_open_array(out, "emoji");
    for (size_t i = 0; i < emoji.count; i++) {
        json_open(out, NULL);
        json_add_text(out, "name", slice_from(emoji.at[i].name));
        json_add_key(out, "url");
        buf_add_char(out, '"');
        emoji_add_path(out, &emoji.at[i]);
        buf_add(out, slice_of("\"}"));
    }
    buf_add_char(out, ']');
}
