/* Loads the chat's state from the event store when the node starts. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "chat/accounts/bot_makers.h"
#include "chat/rooms/guest_isolation.h"
#include "store/event_store_internal.h"
#include "store/times.h"

struct room_list {
    struct chat_room *rooms;
    size_t count, size;
};

static bool keep_room(void *owner, const struct chat_room *room)
{
    struct room_list *list = owner;
    list->rooms = mem_room(list->rooms, list->count, &list->size, sizeof *list->rooms);
    struct chat_room *kept = &list->rooms[list->count++];
    *kept = *room;
    if (kept->state != NULL) shared_ref(kept->state);
    return true;
}

static int by_last_number(const void *left, const void *right)
{
    const struct chat_room *a = left;
    const struct chat_room *b = right;
    return (a->last_number > b->last_number) - (a->last_number < b->last_number);
}

static int restore_rooms(struct event_reader *reader, struct chat *chat, uint64_t number)
{
    struct room_list list = {.rooms = NULL};
    int rv = event_reader_rooms(reader, keep_room, &list);
    if (list.count > 0) qsort(list.rooms, list.count, sizeof *list.rooms, by_last_number);
    uint64_t before = 0;
    for (size_t i = 0; rv == 0 && i < list.count; i++) {
        const struct chat_room *room = &list.rooms[i];
        if ((room->last_number <= before && room->seq > 0) || room->last_number > number) {
            rv = ERR_DATA;
            break;
        }
        before = room->last_number;
        chat_restore_room(chat, room);
        list.rooms[i].state = NULL; /* the chat has it now */
    }
    for (size_t i = 0; i < list.count; i++)
        shared_unref(list.rooms[i].state);
    mem_free(list.rooms);
    return rv;
}

/* For the rooms that pages list. */
static int restore_last_messages(struct event_reader *reader, struct chat *chat)
{
    size_t count = 0;
    struct chat_room *room = chat->newest;
    for (; room != NULL && room->seq > 0 && count < LIST_ROOMS_MAX; room = room->older, count++) {
        struct event event = {.number = 0};
        struct slice bytes = {NULL, 0};
        int rv = event_reader_message(reader, room->last_number, &event, &bytes);
        if (rv == ERR_UNREADABLE) continue; /* the room is listed without a preview */
        if (rv != 0) return rv == ERR_NOT_FOUND ? ERR_DATA : rv;
        if (!slice_equal(event.room, chat_room_name(room)) || event.seq != room->seq)
            return ERR_DATA;
        struct shared *copy = shared_copy(bytes);
        chat_remember(chat, &event, copy);
        shared_unref(copy);
        if (event.changes.len == 0) continue;
        copy = shared_copy(event.changes);
        chat_remember_changes(room, copy);
        shared_unref(copy);
    }
    return 0;
}

static bool restore_event(void *owner, const struct event *event, struct slice bytes)
{
    (void)bytes;
    chat_restore_event(owner, event);
    return true;
}

static int restore_window(struct event_reader *reader, struct chat *chat, uint64_t number)
{
    size_t events_max = chat->window.events_max;
    uint64_t first = number > events_max ? number - events_max + 1 : 1;
    int rv = event_reader_from(reader, first, events_max, restore_event, chat);
    while (rv == ERR_UNREADABLE) { /* a placeholder has all that the chat needs of a message */
        struct event event;
        uint64_t flawed = chat->window.last < first ? first : chat->window.last + 1;
        rv = placeholder_make(reader->store, reader->txn, flawed, &event);
        if (rv != 0) return rv;
        chat_restore_event(chat, &event);
        rv = event_reader_from(reader, flawed + 1, events_max, restore_event, chat);
    }
    if (rv == 0 && number > 0 && chat->window.last != number) rv = ERR_DATA;
    return rv;
}

static int restore_accounts(struct event_store *store, struct chat *chat)
{
    MDB_txn *txn = NULL;
    int rv = code_of(mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn));
    if (rv != 0) return rv;
    rv = accounts_table_read(txn, &chat->accounts);
    int committed = code_of(mdb_txn_commit(txn)); /* keeps the table's handle */
    return rv == 0 ? committed : rv;
}

/* Only the event that made a bot's token says who made it. */
static int restore_makers(struct event_reader *reader, struct chat *chat)
{
    const struct account *bot;
    int rv = event_reader_begin(reader, NULL);
    if (rv != 0) return rv;
    for (size_t place = 0; (bot = accounts_next(chat->accounts, NULL, NULL, &place)) != NULL;) {
        const struct credential *token = account_first(bot, CREDENTIAL_TOKEN);
        struct event event;
        if (!account_is_bot(bot) || token == NULL) continue;
        bool is_read = event_reader_get(reader, token->number, &event, NULL) == 0;
        struct shared *bytes = account_copy(bot, (struct account_space){0});
        struct account *copy = (void *)bytes->bytes;
        copy->credentials[token - bot->credentials].maker =
            is_read ? event.sender_id : sender_id_unknown();
        accounts_put(&chat->accounts, bytes);
    }
    event_reader_end(reader);
    bot_makers_mark_all(&chat->accounts);
    return 0;
}

int event_store_restore(struct event_store *store, struct chat *chat, struct errmsg *errmsg)
{
    assert(chat->number == 0 && chat->rooms == NULL);
    struct event_reader *reader = NULL;
    struct event_meta marks;
    int rv = event_reader_open(&reader, store, errmsg);
    if (rv != 0) return rv;

    rv = event_reader_begin(reader, &marks);
    if (rv == 0) rv = restore_rooms(reader, chat, marks.number);
    if (rv == 0) rv = event_reader_deletions(reader, &chat->deletions);
    if (rv == 0) rv = event_reader_settings(reader, &chat->last_settings, &(struct slice){0});
    if (rv == 0) {
        chat->set_back_ms = set_backs_total_ms(event_reader_set_backs(reader));
        rv = restore_window(reader, chat, marks.number);
    }
    if (rv == 0) rv = restore_last_messages(reader, chat);
    if (rv == 0) chat_restore(chat, marks.number, marks.index, marks.at_ms, &marks.digest);
    event_reader_end(reader);
    if (rv == 0) rv = restore_accounts(store, chat);
    if (rv == 0) rv = restore_makers(reader, chat);
    event_reader_close(reader);
    if (rv == 0) {
        chat_update_catalog(chat);
        guest_isolation_mark_all(chat);
    }
    if (rv == ERR_UNREADABLE)
        return damaged(errmsg,
                       "an event cannot be read; livetea verify says which, and what to do");
    if (rv != 0) errmsg_set(errmsg, "event store: cannot load the chat: %s", err_words(rv));
    return rv;
}
