#include "pages/unread/read_position.h"

#include "chat/messages/read_marker.h"
#include "projections/lines.h"

bool reader_looks(const struct live *live)
{
    const struct reader *reader = live->reader;
    return reader->looks && !reader->keeps_unread;
}

void reader_set_looks(struct live *live, bool looks)
{
    live->reader->looks = looks;
}

void reader_enter(struct live *live)
{
    live->reader->keeps_unread = false;
    live->reader->run_from = live->reader->has_say ? UINT64_MAX : 0;
}

void recent_remember(struct recent_positions *recent, const struct room_key *room,
                     uint64_t position)
{
    size_t at = 0;
    while (at < READER_RECENT && !room_key_equal(&recent->all[at].room, room))
        at++;
    if (at == READER_RECENT) {
        at = recent->next++ % READER_RECENT;
        recent->all[at].room = *room;
        recent->all[at].position = 0;
    }
    if (position > recent->all[at].position) recent->all[at].position = position;
}

uint64_t recent_position(const struct recent_positions *recent, const struct room_key *room,
                         uint64_t known)
{
    for (size_t i = 0; i < READER_RECENT; i++) {
        if (recent->all[i].position > known && room_key_equal(&recent->all[i].room, room))
            known = recent->all[i].position;
    }
    return known;
}

static void move(struct live *live, uint64_t (*to)(uint64_t position, uint64_t seq), uint64_t seq)
{
    struct room_key room = room_key_of(route_room(live->route));
    uint64_t position = to(reader_position(live, &room), seq);
    recent_remember(&live->reader->recent, &room, position);
    page_read(live, position);
}

static void mark(const struct live *live, const struct room_key *marker, uint64_t position)
{
    recent_remember(&live->reader->recent, marker, position);
    page_mark(live, marker, position);
}

static void mark_thread(struct live *live, uint64_t thread, uint64_t position)
{
    struct room_key marker = marker_of_thread(thread);
    mark(live, &marker, position);
}

uint64_t reader_thread_position(const struct live *live, uint64_t thread)
{
    struct room_key marker = marker_of_thread(thread);
    return reader_position(live, &marker);
}

void reader_saw_thread(struct live *live, uint64_t thread, uint64_t number)
{
    uint64_t position = reader_thread_position(live, thread);
    if (marker_seq(position) <= number) mark_thread(live, thread, marker_at(position, number + 1));
}

void reader_mark_thread_unread(struct live *live, uint64_t thread, uint64_t number)
{
    mark_thread(live, thread, marker_back_to(reader_thread_position(live, thread), number));
}

void reader_saw(struct live *live, uint64_t seq)
{
    if (!live->reader->keeps_unread) move(live, marker_at, seq + 1);
}

void reader_mark_unread(struct live *live, uint64_t seq)
{
    live->reader->keeps_unread = true;
    move(live, marker_back_to, seq);
}

void reader_mark_read(const struct live *live, const struct room_key *room, uint64_t seq)
{
    uint64_t position = reader_position(live, room);
    if (marker_seq(position) <= seq) mark(live, room, marker_at(position, seq + 1));
}

void reader_go_back(const struct live *live, const struct room_key *marker, uint64_t seq)
{
    mark(live, marker, marker_back_to(reader_position(live, marker), seq));
}

uint64_t reader_next_line(const struct live *live, const struct room_key *room, uint64_t seq)
{
    const struct projections *projections = page_host(live->host)->projections;
    uint64_t id = short_id(room), person = short_id(&live->session->principal.id);
    seq = lines_next(projections, id, seq);
    if (marker_is_back_at(reader_position(live, room), seq)) return seq;
    while (lines_has(projections, id, person, seq))
        seq = lines_next(projections, id, seq + 1);
    return seq;
}

uint64_t reader_position(const struct live *live, const struct room_key *room)
{
    return recent_position(&live->reader->recent, room, page_read_up_to(live, room));
}

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *room)
{
    return reader_position(reader->owner, room);
}

struct inbox_reader reader_inbox(const struct live *live)
{
    struct inbox_reader reader = {.projections = page_host(live->host)->projections,
                                  .accounts = page_accounts(live->host),
                                  .id = &live->session->principal.id,
                                  .name = session_name(live->session),
                                  .markers = page_host(live->host)->markers,
                                  .position = position_of,
                                  .owner = live};
    inbox_open(&reader);
    return reader;
}

void reader_begin(const struct live *live, uint64_t number)
{
    const struct principal *principal = &live->session->principal;
    if (principal->kind == PRINCIPAL_ACCOUNT || principal->name_len == 0) return;
    uint64_t from = page_read_up_to(live, &marker_of_all);
    struct room_key start = marker_of_start(number);
    if (from == 0) page_mark(live, &start, 1);
    page_mark(live, &marker_of_all, from == 0 ? number : from); /* keeps it from expiring, too */
}

uint64_t reader_room(const struct live *live)
{
    struct room_key room = room_key_of(route_room(live->route));
    return short_id(&room);
}
