#include "store_copies.h"

#include "base/json.h"
#include "chat/accounts/all_accounts.h"
#include "chat/event_json.h"
#include "chat/rooms/all_rooms.h"
#include "declared.h"
#include "room_lookup.h"
#include "store/read_all.h"

void store_the_rest(struct fixture *fixture)
{
    uint64_t last = last_number(fixture);
    if (last < fixture->count) append(fixture, last + 1, fixture->count - last);
}

/* ---- comparing ---- */

void has_same_accounts(struct fixture *fixture, const struct chat *other)
{
    const struct accounts *accounts = fixture->chat.accounts;
    assert_int_equal(accounts_count(other->accounts), accounts_count(accounts));
    for (size_t i = 0; i < accounts_count(accounts); i++)
        assert_true(account_equal(accounts_at(accounts, i), accounts_at(other->accounts, i)));
    for (const struct chat_room *room = fixture->chat.rooms; room != NULL; room = room->hh.next) {
        const struct room_card *card = catalog_find(fixture->chat.catalog, chat_room_name(room));
        assert_int_equal(known_room(other, chat_room_name(room))->is_deleted, room->is_deleted);
        if (room->is_deleted) continue;
        struct slice name = room_is_private(card->key) ? card->key : card->name;
        const struct room_card *same = catalog_find(other->catalog, name);
        assert_true(same != NULL && slice_equal(same->name, card->name) &&
                    slice_equal(same->key, card->key));
        assert_true(slice_equal(shared_slice_or_empty(known_room(other, card->key)->state),
                                shared_slice_or_empty(room->state)));
    }
}

static void has_same_accounts_without_secrets(const struct chat *chat, const struct chat *imported)
{
    assert_int_equal(accounts_count(imported->accounts), accounts_count(chat->accounts));
    for (size_t i = 0; i < accounts_count(chat->accounts); i++) {
        struct account expected;
        memcpy(&expected, accounts_at(chat->accounts, i), sizeof expected);
        declared_clear_secrets(&expected);
        expected.has_push_key = expected.has_factor = false;
        memset(expected.push_key, 0, sizeof expected.push_key);
        memset(expected.factor_seed, 0, sizeof expected.factor_seed);
        /* The secret factor_set has the first step. Without the seed, no code works anyway. */
        if (accounts_at(imported->accounts, i)->code_step == 0) expected.code_step = 0;
        expected.credentials_count = expected.grants_count = 0;
        if (!expected.has_identity) memset(expected.proof, 0, sizeof expected.proof);
        assert_true(account_equal(&expected, accounts_at(imported->accounts, i)));
    }
}

/* ---- copying a store ---- */

struct copies {
    const struct chat *original;
    struct fixture *fetched, *imported;
};

static void take(struct fixture *copy, const struct event *event)
{
    assert_int_equal(chat_take(&copy->chat, event, NULL), 0);
    copy->events[copy->count++] = event_encode(event);
}

static void check_erasure(const struct chat *chat, const struct event *event)
{
    const struct room_card *card = catalog_find(chat->catalog, event->room);
    const struct account *account = accounts_find(chat->accounts, &event->account);
    if (event->kind == EVENT_PUSH_SUBSCRIBED || event->kind == EVENT_NAMED_TOKEN_MADE)
        assert_int_equal(event->is_erased,
                         account->is_erased && event->version >= FORMAT_ERASED_TRACES);
    else if (is_account_kind(event->kind))
        assert_int_equal(event->is_erased, declared_is_replaced(account, event));
    if (event->kind == EVENT_ROOM_RENAMED && card != NULL && room_is_private(event->room))
        assert_int_equal(event->is_erased, card->state.title_number != event->number);
}

static bool copy_event(void *owner, const struct event *event, struct slice bytes)
{
    struct copies *copies = owner;
    struct event read;
    struct buf line;
    struct json *json;
    bool has_more;
    (void)bytes;
    check_erasure(copies->original, event);
    take(copies->fetched, event);
    buf_init(&line, 4096);
    event_json_add_line(&line, event, NULL);
    assert_int_equal(json_parse(&json, buf_slice(&line), NULL), 0);
    char list[FILE_LIST_MAX];
    struct buf files = {.at = list, .size = sizeof list, .max = sizeof list};
    assert_null(event_json_read(&read, &has_more, json, &files));
    assert_int_equal(read.is_erased, event->is_erased || is_secret_kind(event->kind));
    chat_place(&copies->imported->chat, &read);
    take(copies->imported, &read);
    json_free(json);
    buf_close(&line);
    return true;
}

void check_all_copies(struct fixture *fixture)
{
    struct copies copies = {.original = &fixture->chat};
    store_the_rest(fixture);
    check_through_restarts(fixture, has_same_accounts);
    assert_int_equal(store_setup((void **)&copies.fetched), 0);
    assert_int_equal(store_setup((void **)&copies.imported), 0);
    struct event_reader *reader = begin_reading(fixture);
    assert_int_equal(event_reader_from(reader, 1, SIZE_MAX, copy_event, &copies), 0);
    event_reader_close(reader);
    has_same_accounts(fixture, &copies.fetched->chat);
    has_same_accounts_without_secrets(&fixture->chat, &copies.imported->chat);
    struct fixture *both[] = {copies.fetched, copies.imported};
    for (size_t i = 0; i < 2; i++) {
        assert_memory_equal(&both[i]->chat.digest, &fixture->chat.digest, sizeof(struct digest));
        store_the_rest(both[i]);
        check_sound(both[i]);
        store_teardown((void **)&both[i]);
    }
}
