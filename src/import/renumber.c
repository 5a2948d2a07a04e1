/* Corrects the numbers, seqs and digests that an event of the past has of earlier events.
 *
 * All other state follows from the events, except read markers and webhook cursors (unread.c).
 * Files are stored under ids. A token has its event's number, but is found by its digest.
 */
#include "base/little_endian.h"
#include "base/text.h"
#include "chat/body.h"
#include "chat/rooms/all_rooms.h"
#include "import/import.h"

/* ---- links ---- */

/* Reads an address from after its "://". Returns false unless it has a room and a word after it. */
static bool read_link(struct slice address, struct buf *room, struct slice *digits)
{
    static const char *const words[] = {"thread/", "threads/", "messages/", "files/"};
    if (address.at == NULL) return false;
    struct slice path = slice_first(address, 256 + 3 * ROOM_MAX);
    struct slice host = slice_cut(&path, '/');
    (void)slice_take(&path, "api/rooms/");
    if (slice_find(host, ' ') < host.len || !text_unescape_url(room, slice_cut(&path, '/'), false))
        return false;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        (void)slice_take(&path, words[i]);
    *digits = slice_first(path, 0);
    while (digits->len < path.len && text_is_alnum(path.at[digits->len]))
        digits->len++;
    return digits->len > 0;
}

static void move_mentions(struct buf *list, size_t after, size_t by)
{
    struct slice rest = buf_slice(list);
    struct mention mention;
    for (size_t at = 0; mentions_next(&rest, &mention); at = list->len - rest.len)
        if (mention.at > after) little_store(list->at + at, mention.at + by, 2);
}

/* The chat's own host is not in a backup, so a link counts if its path has a room and a message of
 * that room. The catalog lacks deleted rooms, and all rooms of a chat without accounts. */
static uint64_t move_to_new_history(struct import *import, struct slice room, uint64_t number)
{
    struct event event;
    LOCAL_BUF(bytes, EVENT_BYTES_MAX);
    if (number == 0 || number > import->past.copied || !past_get(import, number, &event, &bytes) ||
        !is_message(&event))
        return number;
    const struct room_card *card = catalog_find(import->past.chat.catalog, room);
    struct slice key = card != NULL ? card->key : room;
    return slice_equal(key, event.room) ? past_new_number(&import->past, number) : number;
}

void renumber_links(struct import *import, struct slice text, struct buf *out, struct buf *mentions)
{
    struct slice rest = text, digits;
    uint64_t number;
    while (rest.len > 0) {
        LOCAL_BUF(room, ROOM_MAX);
        rest = slice_skip(rest, slice_search(rest, slice_of("://")) + 3);
        if (!read_link(rest, &room, &digits) || !slice_to_u64(digits, &number)) continue;
        uint64_t moved = move_to_new_history(import, buf_slice(&room), number);
        if (moved == number) continue;
        buf_add(out, slice_first(text, (size_t)(digits.at - text.at)));
        size_t start = out->len;
        buf_add_u64(out, moved);
        if (mentions != NULL) move_mentions(mentions, start, out->len - start - digits.len);
        text = rest = slice_skip(text, (size_t)(digits.at - text.at) + digits.len);
    }
    buf_add(out, text);
}

/* ---- events ---- */

/* Adds nothing if the body names no event. */
static void add_account_body(const struct past *past, const struct event *event, struct buf *out)
{
    struct account_body body;
    bool has_event = false;
    if (!account_body_read(&body, event->kind, event->body)) return;
    FOR_FIELDS(field, body_form(event->kind, &body)) {
        uint64_t number = field->type == BODY_EVENT ? member_number(&body, field->value) : 0;
        if (number == 0) continue;
        member_set_number(&body, field->value, past_new_number(past, number));
        has_event = true;
    }
    if (has_event) account_body_add(out, event->kind, &body);
}

/* Returns false if the body stays as it is. */
static bool add_body(struct import *import, const struct event *event, struct buf *out,
                     struct buf *mentions)
{
    const struct past *past = &import->past;
    const struct past_row *about = &past->rows[event->about];
    enum body_reference reference = event_kinds[event->kind].body->reference;
    struct slice word = slice_first(event->body, slice_find(event->body, ' '));
    uint64_t number = 0;
    if (is_account_kind(event->kind)) {
        add_account_body(past, event, out);
    } else if (reference == REFERS_BY_LINKS) {
        if (!slice_contains(event->body, "://")) return false;
        renumber_links(import, event->body, out, mentions);
        /* A text that would get too long keeps its links. */
        return chat_check_body(event->kind, buf_slice(out), event->about, event->seq) ==
               CHAT_ACCEPTED;
    } else if (reference == REFERS_BY_DIGEST) {
        buf_add_hex(out, &about->digest, sizeof about->digest);
    } else if (reference != REFERS_TO_NONE && slice_to_u64(word, &number)) {
        buf_add_u64(out, reference == REFERS_BY_SEQ ? about->seq : past_new_number(past, number));
        buf_add(out, slice_skip(event->body, word.len));
    }
    return out->len > 0;
}

void renumber_event(struct import *import, struct event *event, struct buf *body,
                    struct buf *mentions)
{
    const struct past_row *rows = import->past.rows;
    buf_add(mentions, event->mentions);
    if (!event->is_erased && add_body(import, event, body, mentions)) {
        event->body = buf_slice(body);
        event->mentions = buf_slice(mentions);
    }
    if (is_change(event)) event->seq = rows[event->about].seq;
    event->about = rows[event->about].number;
    event->thread = rows[event->thread].number;
}
