#include "node/worker/notices.h"

#include "base/json.h"
#include "live/channel.h"
#include "live/say.h"
#include "pages/markup/markup.h"
#include "pages/sidebar.h"

enum { NOTICE_MAX = 6 * PREVIEW_MAX + HTTP_LINE_MAX };

static void add_notice(struct buf *out, uint64_t number, struct slice room, struct slice sender,
                       struct slice text)
{
    struct buf path;
    buf_init(&path, 3 * ROOM_MAX + 1);
    side_add_path(&path, room);
    buf_add_char(out, '{');
    json_add_u64(out, "number", number);
    json_add_text(out, "room", buf_slice(&path));
    json_add_text(out, "sender", sender);
    json_add_text(out, "text", text);
    buf_add_char(out, '}');
    buf_close(&path);
}

void notices_add_mention(struct buf *out, const struct event *event, struct slice sender)
{
    struct buf preview;
    buf_init(&preview, PREVIEW_MAX);
    markup_preview(&preview, message_text(event));
    add_notice(out, event->number, event->room, sender, buf_slice(&preview));
    buf_close(&preview);
}

static bool is_followed(const struct followed *followed, const struct room_key *room)
{
    for (size_t i = 0; i < followed->count; i++)
        if (memcmp(&followed->rooms[i], room, sizeof *room) == 0) return true;
    return false;
}

static void tell_room(const struct page_markers *markers, const struct live *live,
                      const struct overview_room *room)
{
    struct slice name = slice_make(room->name, room->name_len);
    struct slice sender = slice_make(room->sender, room->sender_len);
    struct room_key key;
    struct buf notice;
    room_key_of(&key, name);
    if (!is_followed(live->channel->followed, &key) ||
        page_markers_up_to(markers, live->session, &key) > room->messages ||
        removals_has(&room->removals, room->messages, room->messages) ||
        slice_equal(sender, session_name(live->session)))
        return;
    buf_init(&notice, NOTICE_MAX);
    add_notice(&notice, room->last_number, name, sender,
               slice_make(room->preview, room->preview_len));
    say_notice(live->channel, buf_slice(&notice));
    buf_close(&notice);
}

void notices_tell_followed(const struct page_markers *markers, const struct live *live,
                           const struct overview *overview)
{
    struct followed *followed = live->channel->followed;
    if (followed == NULL || overview == NULL) return;
    for (size_t i = 0;
         i < overview->rooms_count && overview->rooms[i].last_number > followed->number; i++)
        tell_room(markers, live, &overview->rooms[i]);
    followed->number = overview->number;
}
