#include "pages/unread/unread_list.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/sorted.h"
#include "chat/messages/read_marker.h"
#include "projections/lines.h"

enum { DIRECT, MENTIONED, OTHER }; /* urgencies */
enum { ENOUGH_MESSAGES = 100 };    /* a page that shows this many gets no further room */

static const struct room_row *row_of(const struct live *live, uint64_t room)
{
    return projections_room(page_host(live->host)->projections, room);
}

static struct room_key marker_of(uint64_t room)
{
    struct room_key key = {{0}};
    little_store((char *)key.bytes, room, sizeof key.bytes);
    return key;
}

/* The seq at which the room's real marker is. */
static uint64_t marked_up_to(const struct live *live, uint64_t room)
{
    struct room_key marker = marker_of(room);
    uint64_t seq = marker_seq(reader_position(live, &marker));
    return seq > 0 ? seq : 1;
}

const struct room_card *unread_list_card(const struct live *live, const struct listed_room *room)
{
    const struct room_row *row = row_of(live, room->id);
    const struct room_card *card =
        row == NULL ? NULL : catalog_find_id(page_catalog(live->host), &row->id);
    return card == NULL ? NULL : page_card(live, card->key);
}

/* ---- choosing the rooms ---- */

struct candidate {
    uint64_t urgency, place; /* `place` is in the sidebar, from 1 */
    uint64_t room;
    uint64_t shown; /* messages */
};

static int by_urgency(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    return a->urgency != b->urgency ? compare_u64(&a->urgency, &b->urgency)
                                    : compare_u64(&a->place, &b->place);
}

/* Fills an empty buffer with the sidebar's rooms, as short ids. */
static void list_sidebar(struct buf *rooms, const struct visitor *visitor)
{
    struct my_rooms mine;
    my_rooms_make(&mine, visitor->listing, visitor->live, side_shared_of(visitor->live), 0);
    const struct my_room *end = mine.direct.listed + mine.direct.listed_count;
    for (const struct my_room *at = mine.starred.listed; at < end; at++) { /* they share an array */
        uint64_t room = short_id(&at->card->id);
        buf_append(rooms, &room, sizeof room);
    }
    my_rooms_close(&mine);
    visitor->listing->version = 0; /* the browser has not got this list */
}

static uint64_t urgency_of(const struct inbox_reader *reader, uint64_t room, uint64_t newest)
{
    if (projections_room(reader->projections, room)->is_direct) return DIRECT;
    return inbox_has_items(reader, room, INBOX_MENTIONS, newest) ? MENTIONED : OTHER;
}

/* Fills an empty buffer with the unread rooms after the cursor, in their order. If the cursor's
 * room has left the sidebar, all rooms of its urgency follow, so that none is skipped. */
static size_t list_candidates(struct buf *found, const struct visitor *visitor,
                              struct unread_cursor cursor)
{
    struct inbox_reader reader = reader_inbox(visitor->live);
    struct candidate after = {.urgency = cursor.urgency};
    LOCAL_BUF(sidebar, INBOX_ARRAY_MAX);
    list_sidebar(&sidebar, visitor);
    const uint64_t *rooms = (const void *)sidebar.at;
    size_t count = sidebar.len / sizeof *rooms;
    for (size_t i = 0; i < count; i++)
        if (rooms[i] == cursor.room) after.place = i + 1;
    for (size_t i = 0; i < count; i++) {
        struct unread unread = inbox_count(&reader, rooms[i]);
        if (unread.messages + unread.mentions == 0) continue;
        struct candidate one = {urgency_of(&reader, rooms[i], cursor.newest), i + 1, rooms[i],
                                unread.messages > 0 ? unread.messages : unread.mentions};
        if (one.shown > UNREAD_SHOWN_MAX) one.shown = UNREAD_SHOWN_MAX;
        if (by_urgency(&one, &after) > 0) buf_append(found, &one, sizeof one);
    }
    count = found->len / sizeof after;
    if (count > 1) qsort(found->at, count, sizeof after, by_urgency);
    return count;
}

static void choose(struct unread_list *list, const struct visitor *visitor,
                   struct unread_cursor cursor)
{
    const struct live *live = visitor->live;
    uint64_t newest = page_host(live->host)->projections->number;
    if (cursor.room == 0) cursor = (struct unread_cursor){.newest = newest};
    LOCAL_BUF(found, INBOX_ARRAY_MAX);
    size_t count = list_candidates(&found, visitor, cursor);
    const struct candidate *all = (const void *)found.at;
    list->before = newest + 1;
    uint64_t shown = 0;
    while (list->count < count && list->count < ROUTE_ROOMS_MAX && shown < ENOUGH_MESSAGES) {
        struct candidate one = all[list->count];
        shown += one.shown;
        list->rooms[list->count++] =
            (struct listed_room){.id = one.room,
                                 .last = row_of(live, one.room)->seq,
                                 .place.from = marked_up_to(live, one.room)};
        cursor.room = one.room;
        cursor.urgency = one.urgency;
    }
    if (list->count < count) list->next = cursor;
}

static struct listed_room *find(struct unread_list *list, uint64_t id)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->rooms[i].id == id) return &list->rooms[i];
    return NULL;
}

/* The real marker is behind if it was lost with a node, or after "Mark unread". The page then goes
 * back too, so that no unread message is hidden, or marked unseen. Returns true in that case. */
static bool follow_marker_back(const struct live *live, struct listed_room *room)
{
    uint64_t marked = marked_up_to(live, room->id);
    if (marked >= room->place.from) return false;
    *room = (struct listed_room){.id = room->id, .last = room->last, .place.from = marked};
    return true;
}

void unread_list_open(struct unread_list *list, const struct visitor *visitor)
{
    const struct page_route *route = visitor->live->route;
    const struct route_room *given = route->unread.rooms;
    struct unread_cursor cursor = {route->unread.after, route->unread.urgency,
                                   route->unread.newest};
    *list = (struct unread_list){.count = 0};
    if (given[0].id == 0) {
        choose(list, visitor, cursor);
        return;
    }
    list->before = route->before;
    list->next = cursor;
    for (size_t i = 0; i < ROUTE_ROOMS_MAX && given[i].id != 0; i++) {
        if (given[i].from == 0 || find(list, given[i].id) != NULL) continue;
        struct listed_room *room = &list->rooms[list->count++];
        *room = (struct listed_room){
            .id = given[i].id, .last = marker_seq(given[i].last), .place.from = given[i].from};
        (void)follow_marker_back(visitor->live, room);
    }
}

/* ---- URLs, which table.c reads ---- */

void unread_list_add_id(struct buf *out, uint64_t room)
{
    struct room_key marker = marker_of(room);
    buf_add_hex(out, marker.bytes, sizeof marker.bytes);
}

struct listed_room *unread_list_find(struct unread_list *list, struct slice id)
{
    struct room_key marker;
    if (!slice_to_bytes(id, marker.bytes, sizeof marker.bytes)) return NULL;
    return find(list, short_id(&marker));
}

static void add_part(struct buf *out, const char *start, uint64_t room, uint64_t first,
                     uint64_t second)
{
    buf_add(out, slice_from(start));
    unread_list_add_id(out, room);
    buf_printf(out, "-%" PRIu64 "-%" PRIu64, first, second);
}

void unread_list_add_next(struct buf *out, const struct unread_list *list)
{
    struct unread_cursor next = list->next;
    add_part(out, "/-/unread?after=", next.room, next.urgency, next.newest);
}

void unread_list_add_address(struct buf *out, const struct unread_list *list)
{
    struct unread_cursor next = list->next;
    buf_printf(out, "/-/unread?before=%" PRIu64, list->before);
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_room *room = &list->rooms[i];
        add_part(out, i == 0 ? "&rooms=" : ".", room->id, room->place.from, room->last);
    }
    if (next.room != 0) add_part(out, "&after=", next.room, next.urgency, next.newest);
}

/* ---- a room's messages ---- */

struct listing {
    const struct live *live;
    const struct unread_list *list;
    const struct listed_room *room;
    struct buf *edited, *later; /* the items before `from`, and the others */
    uint64_t mentions;          /* the number of INBOX_MENTIONS in both */
    uint64_t first_line;        /* seq of the first INBOX_DIRECT, or 0 */
};

static uint64_t position_on_page(const struct inbox_reader *reader, const struct room_key *marker)
{
    const struct listing *listing = reader->owner;
    uint64_t position = reader_position(listing->live, marker);
    return short_id(marker) == listing->room->id ? marker_at(position, listing->room->place.from)
                                                 : position;
}

static void collect(void *owner, const struct inbox_item *item)
{
    struct listing *listing = owner;
    const struct listed_room *room = listing->room;
    bool is_edited = item->seq < room->place.from;
    if (item->seq > room->last || item->since >= listing->list->before) return;
    if (is_edited && item->since < room->place.edits) return;
    buf_append(is_edited ? listing->edited : listing->later, item, sizeof *item);
    listing->mentions += item->number != 0;
    if (item->number == 0 && listing->first_line == 0) listing->first_line = item->seq;
}

static int by_edit(const void *left, const void *right)
{
    return compare_u64(&((const struct inbox_item *)left)->since,
                       &((const struct inbox_item *)right)->since);
}

static int by_seq(const void *left, const void *right)
{
    return compare_u64(&((const struct inbox_item *)left)->seq,
                       &((const struct inbox_item *)right)->seq);
}

static void take_first(struct unread_items *items, struct buf *list,
                       int (*order)(const void *, const void *))
{
    struct inbox_item *all = (void *)list->at;
    size_t count = list->len / sizeof *all;
    if (count > 1) qsort(all, count, sizeof *all, order);
    for (size_t i = 0; i < count && items->first_count < UNREAD_SHOWN_MAX; i++)
        items->first[items->first_count++] = all[i];
}

void unread_list_items(struct unread_items *items, const struct live *live,
                       const struct unread_list *list, const struct listed_room *room)
{
    LOCAL_BUF(edited, INBOX_ARRAY_MAX);
    LOCAL_BUF(later, INBOX_ARRAY_MAX);
    struct listing listing = {live, list, room, &edited, &later, 0, 0};
    struct inbox_reader reader = reader_inbox(live);
    reader.position = position_on_page;
    reader.owner = &listing;
    reader.direct_max = UNREAD_SHOWN_MAX;
    inbox_each(&reader, room->id, INBOX_MENTIONS | INBOX_DIRECT | INBOX_LINES, collect, &listing);
    *items = (struct unread_items){.count = listing.mentions};
    take_first(items, &edited, by_edit);
    take_first(items, &later, by_seq);
    if (listing.first_line == 0) return;
    const struct room_row *row = row_of(live, room->id);
    struct room_key marker = marker_of(room->id);
    uint64_t position = position_on_page(&reader, &marker);
    items->count += inbox_count_lines(&reader, row, position, listing.first_line) -
                    inbox_count_lines(&reader, row, 0, room->last + 1);
}

/* ---- marking ---- */

struct lowest {
    uint64_t from, seq; /* the lowest seq that is not below `from` */
};

static void keep_lowest(void *owner, const struct inbox_item *item)
{
    struct lowest *lowest = owner;
    if (item->seq >= lowest->from && item->seq < lowest->seq) lowest->seq = item->seq;
}

/* The seq of the room's first message that is really unread, or UINT64_MAX. */
static uint64_t first_unread_seq(const struct live *live, const struct room_row *row)
{
    struct inbox_reader reader = reader_inbox(live);
    struct room_key marker = marker_of(row->room);
    const struct membership *membership = account_membership(reader.account, &row->id);
    uint64_t position = reader_position(live, &marker);
    struct lowest lowest = {marker_seq(position), UINT64_MAX};
    if (membership != NULL)
        lowest.seq = reader_next_line(live, &marker, first_unread(position, membership));
    inbox_each(&reader, row->room, INBOX_MENTIONS, keep_lowest, &lowest);
    return lowest.seq;
}

/* A marker that has ever gone back must not stop at the reader's own message, which would count as
 * unread (marker_is_back_at). */
static void mark_lines(const struct live *live, struct listed_room *room,
                       const struct room_row *row, uint64_t seq)
{
    const struct projections *projections = page_host(live->host)->projections;
    struct room_key marker = marker_of(room->id);
    uint64_t first = first_unread_seq(live, row), own = short_id(&live->session->principal.id);
    if (seq > row->seq) seq = row->seq;
    while (lines_has(projections, room->id, own, seq + 1))
        seq++;
    if (first <= seq) room->undo.seq = first;
    reader_mark_read(live, &marker, seq);
    room->place.from = seq + 1;
}

/* The room's marker keeps the later messages unread. */
static bool is_marked_edit(const void *owner, const struct inbox_item *item)
{
    const struct unread_place *place = owner;
    return item->thread == 0 && item->seq < place->from && item->since < place->edits;
}

static void mark_edits(const struct live *live, struct listed_room *room, uint64_t before)
{
    LOCAL_BUF(plan, INBOX_ARRAY_MAX);
    room->place.edits = before;
    read_marks_add_edits(&plan, live, (struct edit_choice){room->id, is_marked_edit, &room->place});
    read_marks_apply(&room->undo.edits, live, &plan);
}

static void begin_undo(struct listed_room *room)
{
    read_marks_close(&room->undo.edits);
    room->undo = (struct unread_undo){.place = room->place};
}

/* `edits`: the first edit that stays unread. */
static void mark(const struct live *live, struct listed_room *room, uint64_t seq, uint64_t edits)
{
    if (unread_list_card(live, room) == NULL || follow_marker_back(live, room)) return;
    begin_undo(room);
    if (seq >= room->place.from) mark_lines(live, room, row_of(live, room->id), seq);
    mark_edits(live, room, edits);
}

void unread_list_mark(const struct live *live, const struct unread_list *list,
                      struct listed_room *room, uint64_t seq)
{
    struct unread_items items;
    unread_list_items(&items, live, list, room);
    size_t i = 0;
    while (i < items.first_count && items.first[i].seq != seq)
        i++;
    if (i == items.first_count) return; /* a second click, or the message was removed meanwhile */
    mark(live, room, seq, seq < room->place.from ? items.first[i].since + 1 : list->before);
}

void unread_list_mark_all(const struct live *live, const struct unread_list *list,
                          struct listed_room *room)
{
    struct unread_items items;
    unread_list_items(&items, live, list, room);
    if (items.count > 0) mark(live, room, room->last, list->before);
}

void unread_list_fold(const struct unread_list *list, struct listed_room *room)
{
    begin_undo(room);
    room->place = (struct unread_place){room->last + 1, list->before};
}

void unread_list_undo(const struct live *live, struct listed_room *room)
{
    struct room_key marker = marker_of(room->id);
    if (room->undo.place.from == 0) return;
    if (room->undo.seq != 0) reader_go_back(live, &marker, room->undo.seq);
    read_marks_undo(&room->undo.edits, live);
    room->place = room->undo.place;
    if (room->undo.seq > room->place.from) room->place.from = room->undo.seq;
    room->undo = (struct unread_undo){.seq = 0};
}

void unread_list_close(struct unread_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        read_marks_close(&list->rooms[i].undo.edits);
}
