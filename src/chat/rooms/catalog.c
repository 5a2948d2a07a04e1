#include "chat/rooms/catalog.h"

#include <stdlib.h>

#include "base/crypto.h"
#include "base/mem.h"
#include "base/text.h"
#include "chat/id_search.h"
#include "chat/markup/url.h"
#include "chat/messages/fallback_names.h"
#include "chat/messages/streaming.h"
#include "chat/permissions.h"
#include "chat/rooms/all_rooms.h"

enum { INSERTS_MAX = 16 }; /* more new entries are sorted in instead */

struct entry {
    struct room_id id; /* of the room's key, or of an alias */
    struct shared *card;
    uint64_t version; /* of the catalog in which the card was new */
    /* So that a walk need not load the card: */
    uint32_t slack_hash; /* of its id in Slack, which may be empty */
    bool is_private;
};

struct catalog {
    atomic_uint references;
    uint64_t version;
    size_t count, size;
    struct entry *entries; /* sorted by id */
};

static const struct room_card *card_of(const struct shared *bytes)
{
    return (const struct room_card *)(const void *)bytes->bytes;
}

/* ---- cards ---- */

/* A preview recognises a forward only by its whole link, so a card keeps more of such a text. */
static struct slice kept_text(struct slice text)
{
    struct slice longer = text_beginning(text, 4 * CARD_TEXT_MAX);
    return slice_contains(longer, URL_FORWARD) ? longer : text_beginning(text, CARD_TEXT_MAX);
}

static struct wording last_wording_of(const struct chat_room *room, struct event *last,
                                      bool *is_last_line, uint64_t *finished, struct slice *files)
{
    struct changes changes;
    if (room->last == NULL || event_decode(last, shared_slice(room->last), NULL) != 0 ||
        !changes_read(&changes, shared_slice_or_empty(room->last_changes)))
        return (struct wording){.number = 0};
    *is_last_line = is_line(last, &changes);
    *finished = finished_by(last, &changes);
    struct wording wording = changes_wording(&changes, last);
    if (wording.text.len == 0 && !changes.is_removed) *files = last->files;
    wording.text = kept_text(wording.text);
    return wording;
}

static struct shared *card_new(const struct chat_room *room)
{
    struct event last = {.number = 0};
    struct slice files = slice_of("");
    struct slice key = chat_room_name(room), value = shared_slice_or_empty(room->state);
    bool last_is_line = false;
    uint64_t finished = 0;
    struct wording wording = last_wording_of(room, &last, &last_is_line, &finished, &files);
    struct room_state state = room_state_read(value);
    LOCAL_BUF(path, 3 * ROOM_MAX + 1);
    buf_add_char(&path, '/');
    text_escape_url(&path, room_is_private(key) ? key : room_state_name(&state, key));
    struct shared *bytes =
        shared_new(sizeof(struct room_card) + key.len + value.len + path.len + last.sender.len +
                   wording.text.len + wording.mentions.len + files.len);
    struct room_card *card = (void *)bytes->bytes;
    char *at = bytes->bytes + sizeof *card;
    *card = (struct room_card){.messages = room->seq,
                               .last_number = room->last_number,
                               .last_at_ms = last.number != 0 ? last.at_ms : room->last_at_ms,
                               .last_sender_id = room->last_sender_id,
                               .last_is_line = last_is_line,
                               .last_finished = finished};
    card->id = room_id_of(key);
    card->key = slice_keep(&at, key);
    card->state = room_state_read(slice_keep(&at, value));
    card->name = room_state_name(&card->state, card->key);
    card->path = slice_keep(&at, buf_slice(&path));
    card->last_sender = slice_keep(&at, last.sender);
    card->last = wording;
    card->last.text = slice_keep(&at, wording.text);
    card->last.mentions = slice_keep(&at, wording.mentions);
    card->last_files = slice_keep(&at, files);
    return bytes;
}

/* A right-to-left name would turn the whole list around, unless FSI and PDI isolate it. All such
 * scripts come after U+0580, whose first byte is d6. */
static void add_listed_name(struct buf *out, struct slice name)
{
    bool may_turn = false;
    for (size_t i = 0; i < name.len; i++)
        may_turn |= (unsigned char)name.at[i] >= 0xd6;
    if (may_turn) buf_append(out, (const unsigned char[]){0xe2, 0x81, 0xa8}, 3);
    buf_add(out, name);
    if (may_turn) buf_append(out, (const unsigned char[]){0xe2, 0x81, 0xa9}, 3);
}

bool card_hides_person(const struct room_card *card, const struct accounts *accounts,
                       const struct sender_id *reader, const struct sender_id *person)
{
    const struct account *account = accounts_find(accounts, person);
    return !reader_sees_person(accounts_find(accounts, reader), account) &&
           account_membership(account, &card->id) != NULL;
}

void card_add_title(struct buf *out, const struct room_card *card, const struct accounts *accounts,
                    const struct sender_id *reader, uint8_t language)
{
    size_t count = 0;
    struct slice people = card->state.people;
    bool is_alone = people.len == sizeof *reader;
    if (!room_is_private(card->key)) buf_add_char(out, '#');
    buf_add(out, card->name);
    for (size_t at = 0; at + sizeof *reader <= people.len; at += sizeof *reader) {
        const struct account *account = accounts_find(accounts, (const void *)(people.at + at));
        if (account == NULL || (sender_id_equal(&account->id, reader) && !is_alone)) continue;
        struct slice name = shown_name(account_name(account), language);
        if (card_hides_person(card, accounts, reader, &account->id))
            /* Translators: in place of the name of a guest who shares no room with the reader. */
            name = slice_from(tr(language, "Former contact"));
        if (count++ > 0) buf_add(out, slice_from(trc(language, "between names", ", ")));
        LOCAL_BUF(listed, 2 * NAME_MAX_BYTES);
        if (people.len == 2 * sizeof *reader)
            buf_add(out, name);
        else
            add_listed_name(is_alone ? &listed : out, name);
        /* Translators: the title of the conversation with oneself. %s is the reader's name. */
        if (is_alone) words_text(out, tr(language, "%s (you)"), WORD_TEXT(buf_slice(&listed)));
    }
}

/* A message that is no longer in memory may be removed, so it hides the same senders. */
struct author card_last_author(const struct room_card *card, const struct accounts *accounts,
                               const struct sender_id *reader)
{
    struct event last = {.kind = EVENT_MESSAGE_SENT,
                         .room = card->key,
                         .sender = card->last_sender,
                         .sender_id = card->last_sender_id,
                         .is_erased = card->last.text.len == 0 && card->last_files.len == 0};
    last = accounts_event_for(accounts, reader, &last);
    return accounts_author(accounts, &last);
}

/* ---- the table ---- */

struct catalog *catalog_ref(struct catalog *catalog)
{
    if (catalog != NULL) atomic_fetch_add(&catalog->references, 1);
    return catalog;
}

void catalog_unref(struct catalog *catalog)
{
    if (catalog == NULL || atomic_fetch_sub(&catalog->references, 1) > 1) return;
    for (size_t i = 0; i < catalog->count; i++)
        shared_unref(catalog->entries[i].card);
    mem_free(catalog->entries);
    mem_free(catalog);
}

/* Returns a table that nobody else has. Releases the given one. */
static struct catalog *make_writable(struct catalog *catalog)
{
    if (catalog != NULL && atomic_load(&catalog->references) == 1) return catalog;
    struct catalog *copy = mem_new(sizeof *copy);
    atomic_init(&copy->references, 1);
    copy->version = catalog_version(catalog);
    copy->count = catalog == NULL ? 0 : catalog->count;
    copy->size = copy->count + INSERTS_MAX;
    copy->entries = mem_new_array(copy->size, sizeof *copy->entries);
    for (size_t i = 0; i < copy->count; i++) {
        copy->entries[i] = catalog->entries[i];
        shared_ref(copy->entries[i].card);
    }
    catalog_unref(catalog);
    return copy;
}

/* Replaces one of the first `sorted` entries, or appends one. */
static void put(struct catalog *catalog, size_t sorted, const struct room_id *id,
                struct shared *card)
{
    struct entry *entry = bsearch(id, catalog->entries, sorted, sizeof *entry, id_compare);
    if (entry == NULL) {
        catalog->entries =
            mem_room(catalog->entries, catalog->count, &catalog->size, sizeof *entry);
        entry = &catalog->entries[catalog->count++];
    } else {
        shared_unref(entry->card);
    }
    *entry = (struct entry){.id = *id,
                            .card = shared_ref(card),
                            .version = catalog->version,
                            .slack_hash = (uint32_t)hash_fnv1a(card_of(card)->state.slack_id),
                            .is_private = room_is_private(card_of(card)->key)};
}

static void sort(struct catalog *catalog, size_t sorted)
{
    struct entry *entries = catalog->entries;
    if (catalog->count - sorted > INSERTS_MAX) {
        qsort(entries, catalog->count, sizeof *entries, id_compare);
        return;
    }
    for (; sorted < catalog->count; sorted++) {
        struct entry entry = entries[sorted];
        size_t place = sorted;
        for (; place > 0 && id_compare(&entries[place - 1].id, &entry.id) > 0; place--)
            entries[place] = entries[place - 1];
        entries[place] = entry;
    }
}

/* Drops the entries of a room's key and of its aliases. */
static void drop(struct catalog *catalog, struct slice key)
{
    const struct room_card *card = catalog_find(catalog, key);
    size_t kept = 0;
    if (card == NULL || !slice_equal(card->key, key)) return;
    for (size_t i = 0; i < catalog->count; i++) {
        if (card_of(catalog->entries[i].card) == card)
            shared_unref(catalog->entries[i].card);
        else
            catalog->entries[kept++] = catalog->entries[i];
    }
    catalog->count = kept;
}

void catalog_update(struct catalog **catalog, const struct chat_room *stale)
{
    struct catalog *table = *catalog = make_writable(*catalog);
    for (const struct chat_room *room = stale; room != NULL; room = room->next_stale)
        if (room->is_deleted) drop(table, chat_room_name(room));
    size_t sorted = table->count;
    table->version++;
    for (const struct chat_room *room = stale; room != NULL; room = room->next_stale) {
        if (room->is_deleted) continue;
        struct shared *bytes = card_new(room);
        const struct room_card *card = card_of(bytes);
        put(table, sorted, &card->id, bytes);
        for (struct slice names = card->state.names;
             names.len > 0 && !room_is_private(card->key);) {
            struct room_id alias = room_id_of(slice_cut(&names, ' '));
            if (id_compare(&alias, &card->id) != 0) put(table, sorted, &alias, bytes);
        }
        shared_unref(bytes);
    }
    sort(table, sorted);
}

/* ---- finding rooms ---- */

const struct room_card *catalog_find_id(const struct catalog *catalog, const struct room_id *id)
{
    if (catalog == NULL) return NULL;
    const struct entry *entry = id_find(id, catalog->entries, catalog->count, sizeof *entry);
    return entry == NULL ? NULL : card_of(entry->card);
}

uint64_t catalog_version(const struct catalog *catalog)
{
    return catalog == NULL ? 0 : catalog->version;
}

const struct room_card *catalog_find(const struct catalog *catalog, struct slice name)
{
    if (catalog == NULL) return NULL;
    struct room_id id = room_id_of(name);
    const struct room_card *card = catalog_find_id(catalog, &id);
    return card != NULL && room_is_private(card->key) == room_is_private(name) ? card : NULL;
}

struct slice catalog_link_name(const struct catalog *catalog, struct slice key)
{
    const struct room_card *card = room_is_private(key) ? NULL : catalog_find(catalog, key);
    return card == NULL ? key : card->name;
}

const struct room_card *catalog_next_after(const struct catalog *catalog, size_t *place,
                                           uint64_t version)
{
    while (catalog != NULL && *place < catalog->count) {
        const struct entry *entry = &catalog->entries[(*place)++];
        if (entry->version > version && id_compare(&entry->id, &card_of(entry->card)->id) == 0)
            return card_of(entry->card);
    }
    return NULL;
}

const struct room_card *catalog_next(const struct catalog *catalog, size_t *place)
{
    return catalog_next_after(catalog, place, 0);
}

const struct room_card *catalog_find_slack(const struct catalog *catalog, struct slice id)
{
    uint32_t hash = (uint32_t)hash_fnv1a(id);
    for (size_t i = 0; catalog != NULL && id.len > 0 && i < catalog->count; i++) {
        if (catalog->entries[i].slack_hash != hash) continue;
        const struct room_card *card = card_of(catalog->entries[i].card);
        if (slice_equal(card->state.slack_id, id)) return card;
    }
    return NULL;
}

/* ---- for one reader ---- */

static const struct room_card *if_seen(const struct account *reader, const struct room_card *card)
{
    bool is_seen = card != NULL && reader_sees_id(reader, &card->id, room_is_private(card->key));
    return is_seen ? card : NULL;
}

const struct room_card *catalog_find_for(const struct catalog *catalog,
                                         const struct account *reader, struct slice name)
{
    return if_seen(reader, catalog_find(catalog, name));
}

const struct room_card *catalog_find_slack_for(const struct catalog *catalog,
                                               const struct account *reader, struct slice id)
{
    return if_seen(reader, catalog_find_slack(catalog, id));
}

/* Most rooms are other people's conversations. So this takes the public rooms, and then the
 * reader's memberships. */
const struct room_card *catalog_next_for(const struct catalog *catalog,
                                         const struct account *reader, size_t *place)
{
    if (catalog == NULL || (reader != NULL && reader->role == ROLE_OPERATOR))
        return catalog_next(catalog, place);
    for (size_t i = *place; i < catalog->count; i++) {
        const struct entry *entry = &catalog->entries[i];
        if (entry->is_private) continue;
        const struct room_card *card = card_of(entry->card);
        *place = i + 1;
        if (id_compare(&entry->id, &card->id) == 0 && if_seen(reader, card) != NULL) return card;
    }
    if (*place < catalog->count) *place = catalog->count;
    while (reader != NULL && *place - catalog->count < reader->memberships_count) {
        const struct membership *membership = &reader->memberships[(*place)++ - catalog->count];
        const struct room_card *card = catalog_find_id(catalog, &membership->room);
        if (if_seen(reader, card) != NULL && room_is_private(card->key)) return card;
    }
    return NULL;
}

const struct room_card *catalog_find_typed(const struct catalog *catalog,
                                           const struct account *reader, struct slice typed,
                                           bool *is_ambiguous)
{
    return catalog_find_granted(catalog, reader, NULL, typed, is_ambiguous);
}

const struct room_card *catalog_find_granted(const struct catalog *catalog,
                                             const struct account *reader,
                                             const struct grant *grant, struct slice typed,
                                             bool *is_ambiguous)
{
    const struct room_card *found = NULL;
    LOCAL_BUF(wanted, ROOM_FOLDED_MAX);
    LOCAL_BUF(title, ROOM_FOLDED_MAX);
    slice_take(&typed, "#");
    if (room_name_add(&wanted, typed))
        found = catalog_find_for(catalog, reader, buf_slice(&wanted));
    if (found != NULL && !grant_opens(grant, &found->id)) found = NULL;
    size_t count = found != NULL;
    buf_reset(&wanted);
    room_name_fold(&wanted, typed);
    for (size_t i = 0; reader != NULL && i < reader->memberships_count; i++) {
        const struct room_card *card = catalog_find_id(catalog, &reader->memberships[i].room);
        if (card == NULL || card->name.len == 0 || !room_is_private(card->key)) continue;
        if (!grant_opens(grant, &card->id)) continue;
        buf_reset(&title);
        room_name_fold(&title, card->name);
        if (slice_equal(buf_slice(&title), buf_slice(&wanted)) && count++ == 0) found = card;
    }
    if (is_ambiguous != NULL) *is_ambiguous = count > 1;
    return found;
}
