/* The tool read_unread: the sidebar's counts (projections/summary.h), and the messages behind them.
 * It reads the store in the loop, but never much more than fits into one result. */
#include <stdlib.h>

#include "api/mcp/call.h"
#include "base/json.h"
#include "base/sorted.h"
#include "node/worker/page_markers.h"
#include "node/worker/viewers.h"
#include "projections/summary.h"

enum { SHOWN_MAX = 20 }; /* messages of one room */

struct unread_room {
    const struct room_card *card;
    struct summary_row row;
};

/* ---- the messages of one room ---- */

enum reason { FOR_MENTION, FOR_REPLY, FOR_ROOM }; /* in the order of the result */

struct unread_item {
    enum reason reason;
    uint64_t number, seq; /* as in struct inbox_item */
};

struct collecting {
    struct buf *items; /* struct unread_item each */
    enum reason reason;
};

static void collect(void *owner, const struct inbox_item *item)
{
    const struct collecting *collecting = owner;
    struct unread_item kept = {collecting->reason, item->number, item->seq};
    buf_append(collecting->items, &kept, sizeof kept);
}

/* Only a reply that the room does not show lacks a seq, and only FOR_ROOM lacks a number. */
static int by_message(const struct unread_item *one, const struct unread_item *other)
{
    if (one->seq != other->seq) return compare_u64(&one->seq, &other->seq);
    return one->seq != 0 ? 0 : compare_u64(&one->number, &other->number);
}

static int by_message_and_reason(const void *left, const void *right)
{
    const struct unread_item *one = left, *other = right;
    int order = by_message(one, other);
    return order != 0 ? order : (int)one->reason - (int)other->reason;
}

static int by_reason_and_age(const void *left, const void *right)
{
    const struct unread_item *one = left, *other = right;
    if (one->reason != other->reason) return (int)one->reason - (int)other->reason;
    return one->reason == FOR_ROOM ? compare_u64(&one->seq, &other->seq)
                                   : compare_u64(&one->number, &other->number);
}

/* Lists each message once, and returns how many. Beyond `wanted`, those FOR_ROOM may be missing. */
static size_t list_items(struct buf *items, struct inbox_reader reader, uint64_t room,
                         size_t wanted)
{
    reader.direct_max = wanted;
    inbox_each(&reader, room, INBOX_MENTIONS | INBOX_NAMED, collect,
               &(struct collecting){items, FOR_MENTION});
    inbox_each(&reader, room, INBOX_REPLIES, collect, &(struct collecting){items, FOR_REPLY});
    inbox_each(&reader, room, INBOX_DIRECT | INBOX_LINES, collect,
               &(struct collecting){items, FOR_ROOM});
    struct unread_item *all = (void *)items->at;
    size_t count = items->len / sizeof *all, kept = 0;
    if (count == 0) return 0;
    qsort(all, count, sizeof *all, by_message_and_reason);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || by_message(&all[kept - 1], &all[i]) != 0) all[kept++] = all[i];
    qsort(all, kept, sizeof *all, by_reason_and_age);
    return kept;
}

static bool keep_event(void *kept, const struct event *event, struct slice bytes)
{
    (void)bytes;
    *(struct event *)kept = *event;
    return false;
}

static bool read_item(struct event *message, struct event_reader *reader,
                      const struct room_access *room, const struct unread_item *item)
{
    if (item->number != 0) return event_reader_one(reader, room, item->number, message, NULL) == 0;
    message->seq = 0;
    (void)event_reader_before(reader, room, item->seq + 1, 1, keep_event, message);
    return message->seq == item->seq;
}

/* Adds the items from `place` on. Returns the place of the first one that does not fit, or that the
 * store does not have yet. */
static size_t add_items(struct mcp_call *call, const struct room_card *card,
                        const struct unread_item *items, size_t place, size_t end)
{
    static const char *const reasons[] = {"mention", "reply", "new"};
    const struct web_thread *thread = call->ctx->thread;
    struct room_access *room = web_thread_room(thread, &call->ctx->caller.principal, card->key);
    struct buf *out = &call->result;
    for (struct event message; room != NULL && place < end; place++) {
        size_t len = out->len;
        if (!read_item(&message, thread->reader, room, &items[place])) break;
        json_open(out, NULL);
        json_add_text(out, "why", slice_from(reasons[items[place].reason]));
        json_add_text(out, "room", card->key);
        mcp_add_message(call, card, &message);
        buf_add_char(out, '}');
        if (!mcp_keeps(call, len)) break;
    }
    room_access_unref(room);
    return place;
}

static void add_counts(struct buf *out, const struct unread *unread)
{
    json_open(out, "unread");
    json_add_u64(out, "messages", unread->messages);
    json_add_u64(out, "mentions", unread->mentions);
    json_add_u64(out, "replies", unread->replies);
    buf_add_char(out, '}');
}

static void add_next(struct buf *out, struct slice room, size_t skip)
{
    json_open(out, "next");
    if (room.len > 0) json_add_text(out, "room", room);
    json_add_u64(out, "skip", skip);
    buf_add_char(out, '}');
}

/* Returns false if the room has items from `skip` on, but none of them was added. */
static bool add_room(struct mcp_call *call, const struct inbox_reader *reader,
                     const struct unread_room *room, size_t skip)
{
    struct buf *out = &call->result;
    LOCAL_BUF(items, INBOX_ARRAY_MAX);
    size_t end = skip + SHOWN_MAX, count = list_items(&items, *reader, room->row.room, end + 1);
    json_open(out, NULL);
    mcp_add_room(call, room->card);
    add_counts(out, &room->row.unread);
    json_open_array(out, "messages");
    end = add_items(call, room->card, (const void *)items.at, skip, end < count ? end : count);
    buf_add_char(out, ']');
    if (end < count) add_next(out, room->card->key, end);
    buf_add_char(out, '}');
    return end > skip || end >= count;
}

/* ---- all rooms ---- */

static int urgency(const struct unread *unread)
{
    return unread->mentions > 0 ? 2 : unread->replies > 0;
}

/* New messages must not reorder the pages, so the rest goes by the rooms' ids. */
static int by_urgency(const void *left, const void *right)
{
    const struct unread_room *one = left, *other = right;
    int order = urgency(&other->row.unread) - urgency(&one->row.unread);
    return order != 0 ? order : compare_u64(&one->row.room, &other->row.room);
}

/* Fills the buffer with a struct unread_room for each, and returns how many. */
static size_t list_rooms(struct buf *rooms, const struct mcp_call *call,
                         const struct inbox_reader *reader)
{
    const struct request_context *ctx = call->ctx;
    struct summary summary;
    summary_load(&summary, reader);
    for (size_t i = 0; i < summary.count; i++) {
        const struct summary_row *row = &summary.rows[i];
        const struct room_card *card =
            catalog_find_id(ctx->catalog, &projections_room(reader->projections, row->room)->id);
        if (card == NULL || mcp_card(call, card->key) == NULL ||
            (ctx->room != NULL && !slice_equal(card->key, room_access_name(ctx->room))))
            continue;
        if (row->unread.messages + row->unread.mentions + row->unread.replies > 0)
            buf_append(rooms, &(struct unread_room){card, *row}, sizeof(struct unread_room));
    }
    summary_close(&summary);
    size_t count = rooms->len / sizeof(struct unread_room);
    if (count > 1) qsort(rooms->at, count, sizeof(struct unread_room), by_urgency);
    return count;
}

static void add_rooms(struct mcp_call *call, const struct inbox_reader *reader)
{
    struct buf *out = &call->result;
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    size_t count = list_rooms(&rooms, call, reader), skip = (size_t)mcp_number(call, "skip");
    const struct unread_room *all = (const void *)rooms.at;
    bool is_one_room = call->ctx->room != NULL;
    size_t first = is_one_room ? 0 : skip, place = first;
    mcp_add_reader(call);
    json_open_array(out, "rooms");
    for (; place < count; place++) {
        size_t len = out->len;
        bool has_advanced = add_room(call, reader, &all[place], is_one_room ? skip : 0);
        if (place == first || (has_advanced && mcp_keeps(call, len))) continue;
        buf_truncate(out, len);
        break;
    }
    buf_add_char(out, ']');
    if (place < count) add_next(out, slice_of(""), place);
}

static void on_stored(void *owner)
{
    struct mcp_call *call = owner;
    struct web_thread *thread = call->ctx->thread;
    context_update(call->ctx);
    struct inbox_reader reader = page_markers_inbox(viewers_markers(thread->viewers), &call->ctx->caller.principal.id);
    if (event_reader_begin(thread->reader, NULL) != 0) {
        mcp_refuse(call, history_unreadable().message.text);
        return;
    }
    add_rooms(call, &reader);
    event_reader_end(thread->reader);
    mcp_finish(call);
}

static void on_projected(void *owner, int status)
{
    struct mcp_call *call = owner;
    if (status == 0)
        history_await_level(call->ctx->thread, on_stored, call);
    else
        mcp_refuse(call, "This node is still counting unread messages. Try again later.");
}

static void read_unread(struct mcp_call *call)
{
    web_thread_await_projections(call->ctx->thread, on_projected, call);
}

const struct tool tool_read_unread = {
    .name = "read_unread",
    .description =
        "Shows what the person has not read: each room's counts, and up to 20 of its messages. "
        "'why' is \"mention\" if a message names or quotes them, \"reply\" in a thread that they "
        "follow, and else \"new\". Mentions come first. It marks nothing as read. If the result or "
        "a room has 'next', there is more: call again with those arguments.",
    .fields = FIELDS({"room", .help = "Only this room. " ROOM_HELP},
                     {"skip", .type = FIELD_NUMBER, .most = UINT32_MAX,
                      .help = "Only for a later page: the value in 'next'."}),
    .run = read_unread};
