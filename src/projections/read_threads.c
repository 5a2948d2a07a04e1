#include "projections/read_threads.h"

enum { PEOPLE_MAX = 8 }; /* whose replies one call lists; that can take milliseconds for each */

struct keeping {
    struct read_markers *markers;
    struct inbox_reader reader;
    unsigned people;
    const struct evicted_marker *evicted; /* of the reader */
    size_t evicted_count;
};

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *key)
{
    const struct keeping *keeping = reader->owner;
    return markers_position(keeping->markers, reader->id, key);
}

static bool is_kept(const struct keeping *keeping, const struct evicted_marker *marker)
{
    return inbox_range_position(&keeping->reader, marker->thread) >= marker->position;
}

/* Lists the replies that would be unread if the markers had not been evicted. */
static void list_unread(struct buf *out, const struct keeping *keeping)
{
    inbox_list(out, &keeping->reader, INBOX_REPLIES | INBOX_MUTED);
    struct inbox_item *items = (void *)out->at;
    size_t kept = 0;
    for (size_t i = 0; i < out->len / sizeof *items; i++) {
        bool is_read = false;
        for (size_t k = 0; k < keeping->evicted_count && !is_read; k++)
            is_read = keeping->evicted[k].thread == items[i].thread &&
                      keeping->evicted[k].position > items[i].number;
        if (!is_read) items[kept++] = items[i];
    }
    buf_truncate(out, kept * sizeof *items);
}

/* The range's position goes halfway to the newest event, so it serves the next evictions, too. */
static void keep(const struct keeping *keeping, const struct evicted_marker *marker,
                 struct slice unread)
{
    const struct inbox_item *items = (const void *)unread.at;
    uint64_t position = 0;
    unsigned level = THREAD_LEVELS;
    while (position < marker->position && level > 0) {
        level--;
        position = (marker->position + keeping->reader.projections->number + 1) / 2;
        for (size_t i = 0; i < unread.len / sizeof *items; i++)
            if (items[i].number < position &&
                thread_range(items[i].thread, level) == thread_range(marker->thread, level))
                position = items[i].number;
    }
    struct room_key key = marker_of_threads(marker->thread, level);
    markers_raise_lasting(keeping->markers, &marker->person, &key, position);
}

static bool take_evicted(void *owner, const struct evicted_marker *all, size_t count)
{
    struct keeping *keeping = owner;
    size_t first = 0;
    if (keeping->people == PEOPLE_MAX) return false;
    keeping->reader.id = &all->person;
    while (first < count && is_kept(keeping, &all[first]))
        first++;
    if (first == count) return true;
    LOCAL_BUF(unread, INBOX_ARRAY_MAX);
    keeping->people++;
    keeping->evicted = all;
    keeping->evicted_count = count;
    inbox_open(&keeping->reader);
    list_unread(&unread, keeping);
    for (size_t i = first; i < count; i++)
        if (!is_kept(keeping, &all[i])) keep(keeping, &all[i], buf_slice(&unread));
    return true;
}

void read_threads_keep(struct read_markers *markers, const struct projections *projections,
                       const struct accounts *accounts)
{
    struct keeping keeping = {
        .markers = markers,
        .reader = {.projections = projections, .accounts = accounts, .position = position_of}};
    keeping.reader.owner = &keeping;
    for (unsigned before = PEOPLE_MAX; before != keeping.people;) { /* a new range evicts, too */
        before = keeping.people;
        markers_offer_evicted(markers, projections->number + 1, take_evicted, &keeping);
    }
}
