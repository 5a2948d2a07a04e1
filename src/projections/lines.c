#include "projections/lines.h"

#include "chat/messages/changes.h"

static uint64_t bit_of(uint64_t seq)
{
    return UINT64_C(1) << seq % BLOCK_LINES;
}

/* The row's bits from this seq on. */
static uint64_t bits_from(const struct lines_row *row, uint64_t seq)
{
    return row->block == seq / BLOCK_LINES ? row->bits & ~(bit_of(seq) - 1) : row->bits;
}

static uint32_t own_bits_from(const struct own_row *row, uint64_t seq)
{
    uint32_t bits = row->bits;
    for (uint32_t i = 0; i < row->count && ~row->order + row->after[i] < seq; i++)
        bits &= ~(UINT32_C(1) << i);
    return bits;
}

static uint32_t own_bit_of(const struct own_row *row, uint64_t seq)
{
    return own_bits_from(row, seq) & ~own_bits_from(row, seq + 1);
}

/* The sender's newest row that begins at or before this seq, or NULL. */
static const struct own_row *find_own(const struct tree *tables, uint64_t room, uint64_t sender,
                                      uint64_t seq)
{
    struct own_row key = {.room = room, .sender = sender, .order = ~seq};
    return tree_first(&tables[TABLE_OWN_LINES], &key, 2);
}

/* ---- writing ---- */

static void set_line(struct projecting *p, uint64_t seq, bool counts)
{
    struct lines_row key = {.room = p->room.room, .block = seq / BLOCK_LINES};
    struct lines_row *row = tree_open(&p->tables[TABLE_LINES], &key);
    uint64_t before = row->bits;
    row->bits = counts ? before | bit_of(seq) : before & ~bit_of(seq);
    if (row->bits != before) projecting_note(p, CHANGED_LINES, 0);
    if (row->bits == 0) tree_drop(&p->tables[TABLE_LINES], &key);
}

/* An erased message takes its place, too, so that a replay makes the same rows. */
static void add_message(struct projecting *p, const struct event *message)
{
    struct own_row key = {
        .room = p->room.room, .sender = short_id(&message->sender_id), .order = ~message->seq};
    const struct own_row *last = find_own(p->tables, key.room, key.sender, message->seq);
    if (last != NULL && last->count < OWN_LINES && message->seq - ~last->order <= UINT16_MAX)
        key.order = last->order;
    struct own_row *row = tree_open(&p->tables[TABLE_OWN_LINES], &key);
    row->bits |= (uint32_t)!message->is_erased << row->count;
    row->after[row->count++] = (uint16_t)(message->seq - ~row->order);
    if (!message->is_erased) set_line(p, message->seq, true);
}

static void remove_message(struct projecting *p, const struct event *message)
{
    const struct own_row *found =
        find_own(p->tables, p->room.room, short_id(&message->sender_id), message->seq);
    if (message->is_unreadable) { /* it may have been counted while its sender was known */
        struct own_row key = {.room = p->room.room};
        struct tree_range range = tree_range(&p->tables[TABLE_OWN_LINES], &key, 1);
        while ((found = tree_next(&range)) != NULL && own_bit_of(found, message->seq) == 0)
            continue;
    }
    set_line(p, message->seq, false);
    if (found == NULL) return;
    struct own_row row = *found;
    row.bits &= ~own_bit_of(&row, message->seq);
    *(struct own_row *)tree_open(&p->tables[TABLE_OWN_LINES], &row) = row;
}

static void cut(struct projecting *p)
{
    struct tree *lines = &p->tables[TABLE_LINES];
    const struct lines_row first = {.room = p->room.room}, *found;
    uint64_t kept = p->gone_seq + 1;
    while ((found = tree_first(lines, &first, 1)) != NULL) {
        struct lines_row row = *found;
        row.bits = row.block < kept / BLOCK_LINES ? 0 : bits_from(&row, kept);
        if (row.bits != 0) {
            *(struct lines_row *)tree_open(lines, &row) = row;
            return;
        }
        tree_drop(lines, &row);
    }
}

static void cut_own(struct projecting *p)
{
    struct tree *own = &p->tables[TABLE_OWN_LINES];
    struct own_row row = {.room = p->room.room};
    for (const struct own_row *found; (found = tree_first(own, &row, 1)) != NULL;) {
        row = *found;
        row.bits = own_bits_from(&row, p->gone_seq + 1);
        if (~row.order > p->gone_seq) {
            row.order = ~p->gone_seq;
        } else if (~row.order + row.after[row.count - 1] <= p->gone_seq) {
            tree_drop(own, &row);
        } else {
            *(struct own_row *)tree_open(own, &row) = row;
            row.order++;
        }
    }
}

void project_lines(struct projecting *p)
{
    const struct event *event = p->event;
    if (is_message(event) && !is_only_in_thread(event)) add_message(p, event);
    if (changes_is_removal(event)) remove_message(p, p->about);
    if (p->gone_seq == 0) return;
    cut(p);
    cut_own(p);
}

/* ---- reading ---- */

static struct tree_range lines_from(const struct projections *projections, uint64_t room,
                                    uint64_t seq)
{
    struct lines_row key = {.room = room, .block = seq / BLOCK_LINES};
    return tree_range(&projections->tables[TABLE_LINES], &key, 1);
}

static uint64_t count_own(const struct projections *projections, uint64_t room, uint64_t sender,
                          uint64_t seq)
{
    struct own_row key = {.room = room, .sender = sender};
    struct tree_range range = tree_range(&projections->tables[TABLE_OWN_LINES], &key, 2);
    uint64_t count = 0;
    for (const struct own_row *row; (row = tree_next(&range)) != NULL;) {
        count += (uint64_t)__builtin_popcount(own_bits_from(row, seq));
        if (~row->order <= seq) break;
    }
    return count;
}

uint64_t lines_count(const struct projections *projections, uint64_t room, uint64_t sender,
                     uint64_t seq)
{
    if (sender != ANYBODY) return count_own(projections, room, sender, seq);
    struct tree_range range = lines_from(projections, room, seq);
    uint64_t count = 0;
    for (const struct lines_row *row; (row = tree_next(&range)) != NULL;)
        count += (uint64_t)__builtin_popcountll(bits_from(row, seq));
    return count;
}

uint64_t lines_next(const struct projections *projections, uint64_t room, uint64_t seq)
{
    struct tree_range range = lines_from(projections, room, seq);
    for (const struct lines_row *row; (row = tree_next(&range)) != NULL;) {
        uint64_t bits = bits_from(row, seq);
        if (bits != 0) return row->block * BLOCK_LINES + (uint64_t)__builtin_ctzll(bits);
    }
    const struct room_row *known = projections_room(projections, room);
    return known != NULL && known->seq >= seq ? known->seq + 1 : seq;
}

bool lines_any(const struct projections *projections, uint64_t room)
{
    struct tree_range range = lines_from(projections, room, 0);
    return tree_next(&range) != NULL;
}

bool lines_has(const struct projections *projections, uint64_t room, uint64_t sender, uint64_t seq)
{
    if (sender != ANYBODY) {
        const struct own_row *own = find_own(projections->tables, room, sender, seq);
        return own != NULL && own_bit_of(own, seq) != 0;
    }
    struct lines_row key = {.room = room, .block = seq / BLOCK_LINES};
    const struct lines_row *row = tree_find(&projections->tables[TABLE_LINES], &key);
    return row != NULL && (row->bits & bit_of(seq)) != 0;
}
