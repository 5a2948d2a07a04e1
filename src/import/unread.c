/* The read markers of an import: what was unread in the backup stays so, and Slack's messages count
 * as read. A marker is one position, so those that follow an unread message in its room or thread
 * are unread, too. The cursors of webhooks are among the markers.
 */
#include <stdlib.h>

#include "base/checksum.h"
#include "chat/accounts/all_accounts.h"
#include "import/import.h"
#include "offline/fresh_dir.h"
#include "projections/lines.h"
#include "projections/read_threads.h"
#include "projections/replay.h"
#include "store/read_all.h"
#include "store/reused_numbers.h"

enum { EVENTS_AT_ONCE = 64 * 1024 };
enum { AT_KEY = 16, AT_POSITION = 24, AT_CHECKSUM = 36 }; /* in a record: see read_markers.h */

struct settling {
    const struct import *import;
    const struct past *past;
    struct read_markers *markers;
    struct table edits; /* the marker_of_edits of each room */
    struct inbox_reader reader;
};

/* ---- the messages of the past, by room ---- */

static int by_room(const void *left, const void *right)
{
    const struct past_message *a = left, *b = right;
    int order = memcmp(&a->room, &b->room, sizeof a->room);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

/* The place of the room's first message whose new seq is at least `seq`. */
static size_t place_of(const struct past *past, const struct room_key *room, uint64_t seq)
{
    size_t low = 0, high = past->messages_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = memcmp(&past->messages[middle].room, room, sizeof *room);
        if (order < 0 || (order == 0 && past->rows[past->messages[middle].number].seq < seq))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint64_t seq_at(const struct past *past, size_t place)
{
    return past->rows[past->messages[place].number].seq;
}

/* ---- moving the backup's markers ---- */

static uint64_t moved(const struct settling *settling, const struct room_key *key, uint64_t old)
{
    const struct past *past = settling->past;
    if (room_key_equal(key, &marker_of_all) || marker_is_of_thread(key) ||
        marker_is_of_threads(key) || table_get(&settling->edits, slice_make(key, sizeof *key)) != 0)
        return old <= past->copied ? past->rows[old].number : settling->import->chat->number + 1;
    size_t first = place_of(past, key, 0), count = place_of(past, key, UINT64_MAX) - first;
    if (old == 0 || count == 0) return old;
    return old <= count ? seq_at(past, first + old - 1) : seq_at(past, first + count - 1) + 1;
}

static void put(const struct settling *settling, const char *old, struct room_key key,
                uint64_t position)
{
    char record[READ_RECORD_SIZE];
    memcpy(record, old, sizeof record);
    memcpy(record + AT_KEY, &key, sizeof key);
    little_store(record + AT_POSITION, position, 8);
    little_store(record + AT_CHECKSUM, crc32c(slice_make(record, AT_CHECKSUM)), 4);
    (void)markers_merge(settling->markers, slice_make(record, sizeof record));
}

/* The threads of a range lie in other ranges now, so each gets a marker of its own again. */
static void split_range(const struct settling *settling, const char *record, struct room_key key,
                        uint64_t position)
{
    const struct past *past = settling->past;
    unsigned level = (unsigned)(marker_tag(&key) - MARKER_THREADS_TAG);
    struct sender_id person;
    memcpy(&person, record, sizeof person);
    for (uint64_t thread = marker_number(&key) << 3 * level;
         thread <= past->copied && thread_range(thread, level) == marker_number(&key); thread++) {
        struct room_key own = marker_of_thread(past->rows[thread].number);
        if (past->rows[thread].replies > 0)
            markers_raise_lasting(settling->markers, &person, &own, position);
    }
}

static void move_marker(const struct settling *settling, const char *record)
{
    struct room_key key;
    if (reused_numbers_own(record)) return;
    memcpy(&key, record + AT_KEY, sizeof key);
    uint64_t position = little_load(record + AT_POSITION, 8);
    position = marker_at(position, moved(settling, &key, marker_seq(position)));
    if (marker_is_of_threads(&key) && settling->past->first_new != 0)
        split_range(settling, record, key, position);
    else if (marker_is_of_thread(&key))
        put(settling, record,
            marker_of_thread(past_new_number(settling->past, marker_number(&key))), position);
    else
        put(settling, record, key, position);
}

/* Links from before an earlier merge may still be around, too. */
static void note_reused_numbers(const struct settling *settling)
{
    const struct past *past = settling->past;
    struct reused_numbers reused = reused_numbers_in(past->backup.markers);
    if (past->first_new != 0 && past->first_new <= past->backup.head.number) {
        if (reused.last == 0 || past->first_new < reused.first) reused.first = past->first_new;
        reused.last = past->backup.head.number;
        reused.merged = settling->import->chat->number;
    }
    reused_numbers_put(settling->markers, reused);
}

/* ---- reading Slack's messages ---- */

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *key)
{
    return markers_position(reader->owner, reader->id, key);
}

static void raise_to(const struct settling *settling, struct room_key key, uint64_t seq)
{
    const struct inbox_reader *reader = &settling->reader;
    markers_raise_lasting(settling->markers, reader->id, &key,
                          marker_at(position_of(reader, &key), seq));
}

/* Moves the person's position to the first message of the backup that is unread. */
static void read_room(const struct settling *settling, const struct membership *membership)
{
    const struct past *past = settling->past;
    const struct inbox_reader *reader = &settling->reader;
    const struct room_card *card =
        catalog_find_id(settling->import->chat->catalog, &membership->room);
    struct room_key key = room_key_of_id(&membership->room);
    uint64_t position = position_of(reader, &key), room = short_id(&key);
    size_t end = place_of(past, &key, UINT64_MAX);
    /* Without a marker, a room stands out as one that was never opened. */
    if (card == NULL || card->messages == end - place_of(past, &key, 0)) return;
    for (size_t i = place_of(past, &key, first_unread(position, membership)); i < end; i++) {
        uint64_t seq = seq_at(past, i);
        if (!lines_has(reader->projections, room, ANYBODY, seq) ||
            (lines_has(reader->projections, room, short_id(reader->id), seq) &&
             !marker_is_back_at(position, seq)))
            continue;
        raise_to(settling, key, seq);
        return;
    }
    raise_to(settling, key, card->messages + 1);
}

static int by_new_number(const void *number, const void *row)
{
    uint64_t a = *(const uint64_t *)number, b = ((const struct past_row *)row)->number;
    return (a > b) - (a < b);
}

/* Reads Slack's mentions and replies, in the whole chat and in each thread, up to the first one of
 * the backup that is unread. */
static void read_inbox(const struct settling *settling)
{
    const struct past *past = settling->past;
    uint64_t end = settling->import->chat->number + 1, first = end;
    struct table firsts = {0}; /* by thread */
    LOCAL_BUF(list, INBOX_ARRAY_MAX);
    if (past->messages_count > 0)
        inbox_list(&list, &settling->reader, INBOX_MENTIONS | INBOX_REPLIES | INBOX_MUTED);
    const struct inbox_item *items = (const void *)list.at;
    size_t count = list.len / sizeof *items;
    for (size_t i = 0; i < count; i++) {
        if (!bsearch(&items[i].since, past->rows, past->copied + 1, sizeof *past->rows,
                     by_new_number))
            continue;
        uint64_t *own = table_at(&firsts, slice_make(&items[i].thread, sizeof items[i].thread));
        if (*own == 0 || items[i].number < *own) *own = items[i].number;
        if (items[i].since < first) first = items[i].since;
    }
    raise_to(settling, marker_of_all, first);
    for (size_t i = 0; i < count; i++) {
        uint64_t own = table_get(&firsts, slice_make(&items[i].thread, sizeof items[i].thread));
        if (items[i].thread != 0 && items[i].since >= first)
            raise_to(settling, marker_of_thread(items[i].thread), own == 0 ? end : own);
    }
    table_clear(&firsts);
}

/* ---- all markers ---- */

static int project(struct import *import, struct projections *projections)
{
    struct event_store *store;
    struct replay replay = {.projections = projections};
    int rv = fresh_dir_store(import->dir, &store, &import->errmsg);
    if (rv != 0) return rv;
    rv = event_reader_once(&replay.reader, store, NULL);
    while (rv == 0 && projections->number < import->chat->number) {
        rv = replay_events(&replay, EVENTS_AT_ONCE);
        if (rv == 0) rv = event_reader_renew(replay.reader);
    }
    event_reader_close(replay.reader);
    return rv == 0 ? 0 : errmsg_fail(&import->errmsg, rv, "cannot read the new history");
}

int unread_settle(struct import *import)
{
    struct past *past = &import->past;
    struct chat *chat = import->chat;
    struct projections projections;
    struct settling settling = {
        .import = import, .past = past, .markers = fresh_dir_markers(import->dir)};
    projections_init(&projections);
    chat_update_catalog(chat);
    if (past->messages_count > 0) {
        import->failure = project(import, &projections);
        qsort(past->messages, past->messages_count, sizeof *past->messages, by_room);
    }
    for (const struct chat_room *room = chat->rooms; room != NULL; room = room->hh.next) {
        struct room_key key = room_key_of(chat_room_name(room));
        key = marker_of_edits(key);
        *table_at(&settling.edits, slice_make(&key, sizeof key)) = 1;
    }
    for (size_t i = 0; import->failure == 0 && i < READ_BUCKETS; i++) {
        const struct buf *records = &past->backup.markers->buckets[i];
        for (size_t at = 0; at < records->len; at += READ_RECORD_SIZE)
            move_marker(&settling, records->at + at);
    }
    note_reused_numbers(&settling);
    for (size_t i = 0; import->failure == 0 && i < accounts_count(chat->accounts); i++) {
        const struct account *account = accounts_at(chat->accounts, i);
        if (!account_is_person(account) || account->is_erased) continue;
        settling.reader = (struct inbox_reader){.projections = &projections,
                                                .accounts = chat->accounts,
                                                .id = &account->id,
                                                .position = position_of,
                                                .owner = settling.markers};
        inbox_open(&settling.reader);
        if (past->messages_count > 0)
            read_threads_keep(settling.markers, &projections, chat->accounts);
        for (size_t k = 0; k < account->memberships_count; k++)
            read_room(&settling, &account->memberships[k]);
        read_inbox(&settling);
    }
    table_clear(&settling.edits);
    projections_close(&projections);
    return import->failure;
}
