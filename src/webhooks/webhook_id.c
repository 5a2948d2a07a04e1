#include "webhooks/webhook_id.h"

#include "base/ascii.h"
#include "chat/rooms/room.h"

enum { DIGEST_BYTES = 8, OWN_MARK_BYTES = 4 };

static struct command_id lasting_id(const struct event *shown)
{
    struct command_id own;
    if (!is_message(shown)) return shown->id;
    command_id_own(&own, &shown->id, &shown->sender_id, shown->room);
    bool is_own_already = memcmp(own.bytes, shown->id.bytes, OWN_MARK_BYTES) == 0;
    return is_own_already ? shown->id : own;
}

void webhook_id_add(struct buf *out, const struct event *event, const struct event *shown)
{
    if (event->version < FORMAT_WEBHOOK_IDS) {
        buf_add_u64(out, event->number);
        buf_add_char(out, '-');
        buf_add_hex(out, event->digest.bytes, DIGEST_BYTES);
        return;
    }
    char text[COMMAND_ID_TEXT];
    struct command_id id = lasting_id(shown);
    command_id_text(text, &id);
    buf_append(out, text, sizeof text);
}

/* The rescue makes a public room "NAME-2" if its name is taken. */
static bool may_be_renamed(struct slice room)
{
    size_t len = room.len;
    while (len > 0 && ascii_is_one_of(room.at[len - 1], "0123456789"))
        len--;
    return !room_is_private(room) && len > 0 && len < room.len && room.at[len - 1] == '-';
}

bool webhook_id_is_kept(const struct event *shown, uint32_t first_version)
{
    /* A copy does not record the format of its original. A node can return with a lost part of an
     * older format at any time after the upgrade. */
    if (first_version < FORMAT_WEBHOOK_IDS) return false;
    struct command_id id = lasting_id(shown);
    return command_id_equal(&id, &shown->id) || !may_be_renamed(shown->room);
}
