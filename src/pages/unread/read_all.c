#include "pages/unread/read_all.h"

#include "chat/messages/read_marker.h"
#include "projections/lines.h"

static struct read_marks *marks_of(const struct live_event *event)
{
    return &((struct read_all_page *)event->page)->marks;
}

static struct room_key key_of(const struct inbox_reader *reader, uint64_t room)
{
    return room_key_of_id(&projections_room(reader->projections, room)->id);
}

static bool is_edit(const struct inbox_item *item)
{
    return item->since != item->number;
}

/* Marks the item's message in its room or thread. */
static void add_message(struct buf *marks, const struct inbox_reader *reader,
                        const struct inbox_item *item)
{
    struct room_key marker =
        item->thread != 0 ? marker_of_thread(item->thread) : key_of(reader, item->room);
    uint64_t place = item->thread != 0 ? item->number : item->seq;
    /* An edited message may be unread itself, or long read. */
    if (!is_edit(item) || place >= marker_seq(reader->position(reader, &marker)))
        read_marks_add(marks, marker, place, place);
}

/* ---- threads ---- */

static bool is_reply(const void *owner, const struct inbox_item *item)
{
    (void)owner;
    return item->thread != 0;
}

static void read_threads(struct live_event *event)
{
    struct inbox_reader reader = reader_inbox(event->live);
    LOCAL_BUF(marks, INBOX_ARRAY_MAX);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_list(&list, &reader, INBOX_REPLIES);
    const struct inbox_item *items = (const void *)list.at;
    uint64_t planned = 0; /* the last room with edits */
    for (size_t i = 0; i < list.len / sizeof *items; i++) {
        add_message(&marks, &reader, &items[i]);
        if (!is_edit(&items[i]) || items[i].room == planned) continue;
        planned = items[i].room;
        read_marks_add_edits(&marks, event->live, (struct edit_choice){planned, is_reply, NULL});
    }
    read_marks_apply(marks_of(event), event->live, &marks);
}

/* ---- everything ---- */

#define NO_END UINT64_MAX /* as `before` */

/* The lowest seq from `low` on at which the room has reached this event, or `high`. */
static uint64_t seq_reaching(const struct live *live, struct slice room, uint64_t number,
                             uint64_t low, uint64_t high)
{
    while (low < high) {
        uint64_t middle = low + ((high - low) / 2);
        if (page_number(live, room, middle) >= number)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

/* The seq of the last message before the event `before`, or less than `first`. For a message that
 * is not stored yet, page_number gives that of an earlier one. So it takes a second search. */
static uint64_t last_before(const struct live *live, const struct room_row *row, uint64_t first,
                            uint64_t last, uint64_t before)
{
    const struct room_card *card =
        row == NULL ? NULL : catalog_find_id(page_catalog(live->host), &row->id);
    if (card == NULL) return 0;
    uint64_t seq = seq_reaching(live, card->key, before, first, last + 1) - 1;
    seq = seq_reaching(live, card->key, page_number(live, card->key, seq), first - 1, seq);
    /* A marker must not stop at the reader's own message (marker_is_back_at). */
    uint64_t own = short_id(&live->session->principal.id);
    while (seq >= first && lines_has(page_host(live->host)->projections, row->room, own, seq + 1))
        seq++;
    return seq;
}

/* The lists and the catalog, which have `messages`, may be newer than the projections, or older. */
static void add_room(struct buf *marks, const struct live *live, struct room_key room,
                     const struct membership *membership, uint64_t messages, uint64_t before)
{
    const struct room_row *row =
        projections_room(page_host(live->host)->projections, short_id(&room));
    uint64_t last = row != NULL && row->seq > messages ? row->seq : messages;
    uint64_t from = first_unread(reader_position(live, &room), membership);
    uint64_t first = from == 0 ? UINT64_MAX : reader_next_line(live, &room, from);
    if (first > last) {
        reader_mark_read(live, &room, last); /* a room stands out until it has a position */
        return;
    }
    if (before != NO_END) last = last_before(live, row, first, last, before);
    if (first <= last) read_marks_add(marks, room, first, last);
}

static void add_rooms(struct buf *marks, const struct live *live, const struct inbox_reader *reader,
                      uint64_t before)
{
    const struct lists *lists = side_shared_of(live)->lists;
    for (size_t i = 0; lists != NULL && i < lists->rooms_count; i++) {
        const struct sidebar_room *room = &lists->rooms[i];
        if (reader_position(live, &room->key) != 0)
            add_room(marks, live, room->key, NULL, room->messages, before);
    }
    LOCAL_BUF(rooms, INBOX_ARRAY_MAX);
    inbox_rooms(&rooms, reader);
    const uint64_t *all = (const void *)rooms.at;
    for (size_t i = 0; i < rooms.len / sizeof *all; i++) {
        const struct room_row *row = projections_room(reader->projections, all[i]);
        if (row == NULL) continue;
        const struct room_card *card = catalog_find_id(page_catalog(live->host), &row->id);
        if (reader->account != NULL ? card != NULL : inbox_count(reader, all[i]).mentions > 0)
            add_room(marks, live, room_key_of_id(&row->id),
                     account_membership(reader->account, &row->id),
                     card == NULL ? 0 : card->messages, before);
    }
}

void read_all_mark(struct live_event *event, uint64_t before)
{
    const struct live *live = event->live;
    if (live->session->principal.name_len == 0) return;
    struct inbox_reader reader = reader_inbox(live);
    LOCAL_BUF(marks, INBOX_ARRAY_MAX);
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    inbox_list(&list, &reader, INBOX_MENTIONS | INBOX_REPLIES | INBOX_MUTED);
    const struct inbox_item *items = (const void *)list.at;
    for (size_t i = 0; i < list.len / sizeof *items; i++) {
        uint64_t since = items[i].since;
        if (since >= before) continue;
        add_message(&marks, &reader, &items[i]);
        if (inbox_is_edit_unread(&reader, &items[i]))
            read_marks_add(&marks, marker_of_edits(key_of(&reader, items[i].room)), since, since);
    }
    add_rooms(&marks, live, &reader, before);
    const struct overview *overview = side_shared_of(live)->overview;
    uint64_t listed = overview == NULL ? 0 : overview->number;
    uint64_t projected = reader.projections->number;
    uint64_t next = (listed > projected ? listed : projected) + 1;
    page_mark(live, &marker_of_all, next < before ? next : before);
    read_marks_apply(marks_of(event), live, &marks);
}

static void read_everything(struct live_event *event)
{
    read_all_mark(event, NO_END);
}

/* ---- Undo ---- */

void read_all_undo(struct live_event *event)
{
    read_marks_undo(marks_of(event), event->live);
}

void read_all_unmount(struct live *live, void *page)
{
    read_marks_close(&((struct read_all_page *)page)->marks);
    visitor_page_unmount(live, page);
}

const struct page_event read_all_events[] = {
    {"read_all", .handle = read_everything},
    {"undo_read", .handle = read_all_undo},
    {0},
};

const struct page_event read_threads_events[] = {
    {"read_all", .handle = read_threads},
    {"undo_read", .handle = read_all_undo},
    {0},
};
