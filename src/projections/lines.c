#include "projections/lines.h"

#include "chat/changes.h"

static uint64_t bit_of(uint64_t seq)
{
    return UINT64_C(1) << seq % BLOCK_LINES;
}

/* The row's bits from this seq on. */
static uint64_t bits_from(const struct lines_row *row, uint64_t seq)
{
    return row->block == seq / BLOCK_LINES ? row->bits & ~(bit_of(seq) - 1) : row->bits;
}

/* ---- writing ---- */

static void set_line(struct projecting *p, uint64_t sender, uint64_t seq, bool counts)
{
    struct lines_row key = {.room = p->room.room, .sender = sender, .block = seq / BLOCK_LINES};
    struct lines_row *row = tree_open(&p->tables[TABLE_LINES], &key);
    uint64_t before = row->bits;
    row->bits = counts ? before | bit_of(seq) : before & ~bit_of(seq);
    if (row->bits != before) projecting_note(p, CHANGED_LINES, 0);
    if (row->bits == 0) tree_drop(&p->tables[TABLE_LINES], &key);
}

static void set_message(struct projecting *p, const struct event *message, bool counts)
{
    set_line(p, ANYBODY, message->seq, counts);
    if (p->room.is_direct) set_line(p, short_id(&message->sender_id), message->seq, counts);
}

static void cut(struct projecting *p)
{
    struct tree *lines = &p->tables[TABLE_LINES];
    struct lines_row key = {.room = p->room.room};
    uint64_t kept = p->gone_seq + 1;
    const struct lines_row *row;
    while ((row = tree_first(lines, &key, 1)) != NULL) {
        key = *row;
        key.bits = key.block < kept / BLOCK_LINES ? 0 : bits_from(row, kept);
        if (key.bits == 0) {
            tree_drop(lines, &key);
            continue;
        }
        *(struct lines_row *)tree_open(lines, &key) = key;
        key.block = UINT64_MAX; /* on to the next sender */
    }
}

void project_lines(struct projecting *p)
{
    const struct event *event = p->event;
    if (is_message(event) && !event->is_erased && !is_only_in_thread(event))
        set_message(p, event, true);
    if (changes_is_removal(event)) set_message(p, p->about, false);
    if (p->gone_seq != 0) cut(p);
}

/* ---- reading ---- */

static struct tree_range lines_from(const struct projections *projections, uint64_t room,
                                    uint64_t sender, uint64_t seq)
{
    struct lines_row key = {.room = room, .sender = sender, .block = seq / BLOCK_LINES};
    return tree_range(&projections->tables[TABLE_LINES], &key, 2);
}

uint64_t lines_count(const struct projections *projections, uint64_t room, uint64_t sender,
                     uint64_t seq)
{
    struct tree_range range = lines_from(projections, room, sender, seq);
    uint64_t count = 0;
    for (const struct lines_row *row; (row = tree_next(&range)) != NULL;)
        count += (uint64_t)__builtin_popcountll(bits_from(row, seq));
    return count;
}

uint64_t lines_next(const struct projections *projections, uint64_t room, uint64_t seq)
{
    struct tree_range range = lines_from(projections, room, ANYBODY, seq);
    for (const struct lines_row *row; (row = tree_next(&range)) != NULL;) {
        uint64_t bits = bits_from(row, seq);
        if (bits != 0) return row->block * BLOCK_LINES + (uint64_t)__builtin_ctzll(bits);
    }
    const struct room_row *known = projections_room(projections, room);
    return known != NULL && known->seq >= seq ? known->seq + 1 : seq;
}

bool lines_has(const struct projections *projections, uint64_t room, uint64_t sender, uint64_t seq)
{
    struct lines_row key = {.room = room, .sender = sender, .block = seq / BLOCK_LINES};
    const struct lines_row *row = tree_find(&projections->tables[TABLE_LINES], &key);
    return row != NULL && (row->bits & bit_of(seq)) != 0;
}
