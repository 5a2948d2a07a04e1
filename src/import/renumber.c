/* Corrects the numbers, seqs and digests that an event of the past has of earlier events.
 *
 * All other state follows from the events, except read markers and webhook cursors (unread.c).
 * Files are stored under ids. A token has its event's number, but is found by its digest.
 */
#include "base/little_endian.h"
#include "base/text.h"
#include "chat/all_rooms.h"
#include "chat/body.h"
#include "import/import.h"

/* ---- links ---- */

/* Takes an address from after its "://" up to the end of a message's number. The chat's own host is
 * not in a backup, so a link counts if its path has a room and a message of that room. */
static bool take_link(struct import *import, struct slice *rest, struct slice *digits)
{
    static const char *const words[] = {"thread/", "threads/", "messages/", "files/"};
    struct slice path = slice_first(*rest, 256 + 3 * ROOM_MAX);
    struct event event;
    uint64_t number;
    LOCAL_BUF(name, ROOM_MAX);
    LOCAL_BUF(bytes, EVENT_BYTES_MAX);
    struct slice host = slice_cut(&path, '/');
    (void)slice_take(&path, "api/rooms/");
    if (slice_find(host, ' ') < host.len || !text_unescape_url(&name, slice_cut(&path, '/'), false))
        return false;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        (void)slice_take(&path, words[i]);
    *digits = slice_first(path, 0);
    while (digits->len < path.len && text_is_alnum(path.at[digits->len]))
        digits->len++;
    if (!slice_to_u64(*digits, &number) || number == 0 || number > import->past.copied ||
        !past_get(import, number, &event, &bytes) || !is_message(&event))
        return false;
    const struct room_card *card = catalog_find(import->past.chat.catalog, buf_slice(&name));
    *rest = slice_skip(*rest, (size_t)(digits->at - rest->at) + digits->len);
    const struct past_row *row = &import->past.rows[number];
    if (row->copy == 0) return card != NULL && slice_equal(card->key, event.room);
    /* The message has returned, perhaps to a chat without accounts, which has no catalog. */
    return slice_is(card != NULL ? card->key : buf_slice(&name),
                    import->rooms[row->returns_to - 1]->key);
}

static void move_mentions(struct buf *list, size_t after, size_t by)
{
    struct slice rest = buf_slice(list);
    struct mention mention;
    for (size_t at = 0; mentions_next(&rest, &mention); at = list->len - rest.len)
        if (mention.at > after) little_store(list->at + at, mention.at + by, 2);
}

void renumber_links(struct import *import, struct slice text, struct buf *out, struct buf *mentions)
{
    struct slice rest = text, digits;
    uint64_t number = 0;
    while (rest.len > 0) {
        rest = slice_skip(rest, slice_search(rest, slice_of("://")) + 3);
        if (!take_link(import, &rest, &digits)) continue;
        buf_add(out, slice_first(text, (size_t)(digits.at - text.at)));
        size_t start = out->len;
        (void)slice_to_u64(digits, &number);
        uint64_t copy = import->past.rows[number].copy;
        buf_add_u64(out, copy != 0 ? copy : past_new_number(&import->past, number));
        if (mentions != NULL) move_mentions(mentions, start, out->len - start - digits.len);
        text = rest;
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
