#include "pages/unread.h"

#include "base/mem.h"

enum { SHOWN_MAX = 99, RECENT = 4 /* rooms that a reader may open within a second */ };

struct reader {
    bool looks;
    unsigned next; /* index in `recent` of the entry to replace next */
    struct {
        struct room_key room;
        uint64_t unseen_from;
    } recent[RECENT];
};

static struct reader *reader_of(struct live *live)
{
    if (live->reader == NULL) live->reader = mem_new(sizeof(struct reader));
    return live->reader;
}

static bool is_same(const struct room_key *a, const struct room_key *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

bool reader_looks(const struct live *live)
{
    const struct reader *reader = live->reader;
    return reader != NULL && reader->looks;
}

void reader_set_looks(struct live *live, bool looks)
{
    reader_of(live)->looks = looks;
}

void reader_saw(struct live *live, uint64_t seq)
{
    struct reader *reader = reader_of(live);
    struct room_key room;
    uint64_t unseen_from = seq + 1;
    size_t at = 0;
    room_key_of(&room, live_route_room(&live->address));
    while (at < RECENT && !is_same(&reader->recent[at].room, &room))
        at++;
    if (at == RECENT) {
        at = reader->next++ % RECENT;
        reader->recent[at].room = room;
        reader->recent[at].unseen_from = 0;
    }
    if (unseen_from > reader->recent[at].unseen_from) reader->recent[at].unseen_from = unseen_from;
    live_read(live, unseen_from);
}

uint64_t reader_unseen_from(const struct live *live, const struct room_key *room)
{
    const struct reader *reader = live->reader;
    uint64_t from = live_read_up_to(live, room);
    for (size_t i = 0; reader != NULL && i < RECENT; i++) {
        if (reader->recent[i].unseen_from > from && is_same(&reader->recent[i].room, room))
            from = reader->recent[i].unseen_from;
    }
    return from;
}

uint64_t reader_unread(const struct live *live, const struct sidebar_room *room)
{
    if (room->current.len > 0 && reader_looks(live)) return 0;
    uint64_t from = reader_unseen_from(live, &room->key);
    if (from == 0 || room->messages < from) return 0;
    return room->messages + 1 - from - removals_from(&room->removals, room->messages, from);
}

uint64_t reader_unread_total(const struct live *live, const struct sidebar *sidebar)
{
    uint64_t total = 0;
    for (size_t i = 0; i < sidebar->rooms_count; i++)
        total += reader_unread(live, &sidebar->rooms[i]);
    return total;
}

static void add_badge(struct buf *out, struct slice mark, uint64_t unread)
{
    buf_printf(out, ".%.*s .badge{display:inline}.%.*s .badge::before{content:\"%u%s\"}",
               (int)mark.len, mark.at, (int)mark.len, mark.at,
               unread > SHOWN_MAX ? SHOWN_MAX : (unsigned)unread, unread > SHOWN_MAX ? "+" : "");
}

void reader_add_css(struct buf *out, const struct live *live, const struct sidebar *sidebar)
{
    uint64_t elsewhere = 0;
    for (size_t i = 0; i < sidebar->rooms_count; i++) {
        const struct sidebar_room *room = &sidebar->rooms[i];
        uint64_t unread = reader_unread(live, room);
        if (unread == 0) continue;
        buf_printf(out, ".%.*s .name{font-weight:700}", (int)room->mark.len, room->mark.at);
        add_badge(out, room->mark, unread);
        if (room->current.len == 0) elsewhere += unread;
    }
    if (elsewhere > 0) add_badge(out, slice_of("back"), elsewhere); /* on phones, above a room */
}
