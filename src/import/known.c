/* Finds the people and rooms of earlier imports in a backup, and notes later deletions. */
#include "base/text.h"
#include "chat/rooms/all_rooms.h"
#include "import/import.h"

/* ---- facts ---- */

uint64_t known_fact(const struct import *import, enum known_fact fact, struct slice about)
{
    return table_get(&import->facts[fact], about);
}

struct member_key {
    struct room_id room;
    struct sender_id account;
};

uint64_t known_member(const struct import *import, const struct room *room,
                      const struct person *person)
{
    struct member_key key = {room->id, person->id};
    return known_fact(import, FACT_MEMBER, slice_make(&key, sizeof key));
}

/* Release 0.3.0 did not mark what it imported. But nobody else acts for an unclaimed account. */
static bool is_imported(const struct import *import, const struct event *event)
{
    return event->is_imported ||
           account_is_unclaimed(accounts_find(import->chat->accounts, &event->sender_id));
}

static void note_members(struct import *import, const struct event *event)
{
    struct member_key key;
    struct id_list people;
    uint64_t origin = is_imported(import, event) ? ORIGIN_IMPORT : ORIGIN_CHAT;
    if (event->kind == EVENT_MEMBER_REMOVED)
        origin = event->is_imported ? ORIGIN_LEFT : ORIGIN_REMOVED;
    key.room = room_id_of(event->room);
    membership_subjects(&people, event);
    for (size_t i = 0; i < people.count; i++) {
        key.account = people.ids[i];
        *table_at(&import->facts[FACT_MEMBER], slice_make(&key, sizeof key)) = origin;
    }
}

void known_note(struct import *import, const struct event *event)
{
    struct slice account = slice_make(&event->account, sizeof event->account);
    struct sender_id sender;
    uint64_t seq;
    int64_t sent_ms = event->at_ms;
    switch ((int)event->kind) {
    case EVENT_MESSAGE_SENT:
        if (!is_imported(import, event)) {
            *table_at(&import->facts[FACT_WRITTEN], event->room) = 1;
            break;
        }
        import->imported_ms = event->at_ms;
        *table_at(&import->facts[FACT_IMPORTED], event->room) = (uint64_t)event->at_ms;
        if (!event->is_imported) *table_at(&import->facts[FACT_OLD_IMPORT], event->room) = 1;
        break;
    case EVENT_MESSAGE_EDITED:
        if (is_imported(import, event))
            *table_at(&import->facts[FACT_IMPORTED], event->room) = (uint64_t)event->at_ms;
        break;
    case EVENT_SLACK_CHANNEL_SET:
        *table_at(&import->facts[FACT_CHANNEL], event->body) = event->number;
        *table_at(&import->facts[FACT_OLD_IMPORT], event->room) = 0;
        break;
    case EVENT_ROOM_DELETED:
        *table_at(&import->facts[FACT_DELETED], event->room) = event->number;
        *table_at(&import->facts[FACT_CUT], event->room) = (uint64_t)event->at_ms;
        break;
    case EVENT_MESSAGES_EXPIRED:
        (void)expiry_read(event->body, &seq, &sent_ms);
        *table_at(&import->facts[FACT_CUT], event->room) = (uint64_t)sent_ms;
        break;
    case EVENT_PURGE_BEGAN:
        if (slice_to_bytes(event->body, &sender, sizeof sender))
            *table_at(&import->facts[FACT_PURGE], slice_make(&sender, sizeof sender)) =
                event->number;
        break;
    case EVENT_TOKEN_SET:
    case EVENT_ACCOUNT_DEACTIVATED: /* only an import deactivates a bot before its first token */
        if (known_fact(import, FACT_BOT, account) == 0)
            *table_at(&import->facts[FACT_BOT], account) =
                event->kind == EVENT_TOKEN_SET ? ORIGIN_CHAT : ORIGIN_IMPORT;
        break;
    case EVENT_ROOM_CREATED:
    case EVENT_MEMBERS_ADDED:
    case EVENT_MEMBER_REMOVED: note_members(import, event); break;
    default: break;
    }
}

void known_date_exports(struct import *import)
{
    size_t next = 0;
    for (struct turn *turn = import->turns; turn < import->turns + EXPORTS_MAX; turn++) {
        for (; next < turn->end; next++) {
            const struct spool_item *item = &import->spool.items[next];
            struct room *room = import->rooms[item->room];
            int64_t at_ms = item->at_us / 1000;
            if (at_ms > room->last_ms) room->last_ms = at_ms;
            if (at_ms > turn->last_ms) turn->last_ms = at_ms;
        }
        turn->is_current = turn->last_ms >= import->imported_ms;
    }
}

bool known_is_newer(const struct import *import, size_t turn)
{
    return import->later_ms != 0 && import->turns[turn].last_ms >= import->later_ms;
}

/* ---- people and rooms ---- */

bool known_take_account(struct person *person, const struct account *account)
{
    if (account == NULL) return false;
    person->is_known = true;
    person->id = account->id;
    if (account->role == ROLE_BOT) person->role = ROLE_BOT;
    text_copy(person->login, sizeof person->login,
              slice_from(account->login[0] == '\0' ? "former-member" : account->login));
    return true;
}

void known_take_room(struct import *import, struct room *room, struct slice key)
{
    const struct room_card *card = catalog_find(import->past.chat.catalog, key);
    room->is_known = true;
    text_copy(room->key, sizeof room->key, key);
    text_copy(room->name, sizeof room->name, card == NULL ? key : card->name);
    room->id = room_id_of(key);
    if (room_is_private(key))
        room->kind = card != NULL && card_is_direct(card) ? ROOM_DIRECT : ROOM_PRIVATE;
}

/* Slack may have made a channel private, or changed the people of a conversation. Its new messages
 * then need a new room. */
static bool has_same_readers(const struct room *room, struct slice key,
                             const struct room_card *card)
{
    if (!room_is_private(key)) return room->kind == ROOM_PUBLIC;
    if (card == NULL || !card_is_direct(card) || !room->has_member_list) return true;
    struct slice people = card->state.people;
    size_t size = sizeof(struct sender_id), count = 0;
    for (size_t i = 0; i < room->members_count; i++)
        count += slice_search(people, slice_make(&room->members[i]->id, size)) < people.len;
    return count == room->members_count && count == people.len / size;
}

/* Takes the room in which the backup has this event. */
static void take_room_of(struct import *import, struct room *room, uint64_t number)
{
    struct event event;
    LOCAL_BUF(bytes, EVENT_BYTES_MAX);
    if (number == 0 || !past_get(import, number, &event, &bytes)) return;
    room->is_certain = true;
    room->is_deleted = known_fact(import, FACT_DELETED, event.room) > number;
    *table_at(&import->facts[FACT_OLD_IMPORT], event.room) = 0;
    const struct room_card *card = catalog_find(import->past.chat.catalog, event.room);
    struct command forget = {.kind = EVENT_SLACK_CHANNEL_SET, .room = event.room};
    if (has_same_readers(room, event.room, card))
        known_take_room(import, room, event.room);
    else if (card != NULL && !card_is_direct(card) &&
             slice_is(card->state.slack_id, room->slack_id))
        (void)writer_send(import, NULL, &forget, NULL); /* or tools would write there by the id */
}

void known_find_room(struct import *import, struct room *room)
{
    take_room_of(import, room, known_fact(import, FACT_CHANNEL, slice_from(room->slack_id)));
}

int known_match_rooms(struct import *import)
{
    for (size_t i = 0; import->past.messages_count > 0 && i < import->spool.count; i++) {
        const struct spool_item *item = &import->spool.items[i];
        struct room *room = import->rooms[item->room];
        struct command_id id;
        if (room->is_certain) continue;
        command_id_of_slack(&id, slice_from(room->slack_id), item->at_us, 0, 0);
        take_room_of(import, room, past_find(&import->past, &id));
    }
    for (size_t i = 0; i < import->rooms_count; i++) {
        if (import->rooms[i]->is_known)
            *table_at(&import->facts[FACT_OLD_IMPORT], slice_from(import->rooms[i]->key)) = 0;
    }
    /* Such a room could come a second time, with the members and messages that it has lost here. */
    for (const struct chat_room *room = import->past.chat.rooms;
         room != NULL && !import->options->incomplete; room = room->hh.next) {
        struct slice key = chat_room_name(room);
        struct room_state state = room_state_read(shared_slice_or_empty(room->state));
        if (known_fact(import, FACT_OLD_IMPORT, key) == 0 || state.people.len > 0) continue;
        return errmsg_fail(&import->errmsg, ERR_DATA,
                           "release 0.3.0 has imported the room %.*s, and the exports have none of "
                           "its messages. Add the export of that import. If Slack no longer has "
                           "the room, use --incomplete",
                           (int)key.len, key.at);
    }
    return import->failure;
}
