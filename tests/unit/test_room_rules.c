/* The rules about rooms, as the leader and chat_apply check them. */
#include <stdio.h>

#include "account_fixture.h"
#include "chat/rooms/all_rooms.h"
#include "chat/rooms/room_access.h"
#include "chat/rooms/room_rules.h"

#define EXPECT(rejection, room, by, kind, body)                                     \
    assert_string_equal(chat_rejection_code(act_in(fixture, room, by, kind, body)), \
                        chat_rejection_code(rejection))
#define ONLY(person) people_body(1u << (person))

/* OLA has created a private room with PER. KARI, the administrator, and LISA are outside. */
static struct fixture *begin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    add_person(fixture, PER, "member", "per");
    add_person(fixture, LISA, "member", "lisa");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(PER));
    return fixture;
}

static bool may_read(const struct fixture *fixture, unsigned person, const char *room)
{
    struct principal principal = principal_of(account_of_person(&fixture->chat, person));
    struct room_access *access = room_access_new(fixture->chat.accounts, fixture->chat.catalog,
                                                 &principal, slice_from(room));
    room_access_unref(access);
    return access != NULL;
}

static const char *good_body(enum event_kind kind, unsigned person)
{
    if (kind == EVENT_ROOM_MARKED) return "+muted";
    if (kind == EVENT_MANAGER_SET) return manager_body('+', person);
    for (const struct room_switch *one = room_switches; one->name != NULL; one++)
        if (kind == one->kind) return "yes";
    return event_kinds[kind].subject == SUBJECT_MEMBERS ? ONLY(person) : "hello";
}

static void outsiders_get_the_answer_for_a_missing_room(void **state)
{
    struct fixture *fixture = begin(state);
    static const char missing[] = "~ffeeddccbbaa99887766554433221100";
    assert_true(may_read(fixture, PER, PRIVATE_KEY));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    for (unsigned person = KARI; person <= LISA; person++) {
        assert_int_equal(may_read(fixture, person, PRIVATE_KEY), person == OLA);
        assert_false(may_read(fixture, person, missing));
        for (enum event_kind kind = 0; person != OLA && kind < EVENT_KINDS; kind++) {
            bool is_tried = kind == EVENT_MESSAGE_SENT || kind == EVENT_ROOM_DESCRIBED ||
                            (is_management_kind(kind) && kind != EVENT_ROOM_CREATED &&
                             !kind_has(kind, KIND_ABOUT));
            if (!is_tried) continue;
            EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, person, kind, good_body(kind, person));
            EXPECT(CHAT_NO_ROOM, missing, person, kind, good_body(kind, person));
        }
    }
}

static void a_guest_sees_only_their_own_rooms(void **state)
{
    struct fixture *fixture = begin(state);
    const struct chat *chat = &fixture->chat;
    const struct principal stale = principal_of(account_of_person(chat, LISA));
    team_format = FORMAT_GUESTS;
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_RENAMED, "chai");
    for (int step = 0; step < 3; step++) {
        struct accounts *before = accounts_ref(chat->accounts);
        bool is_inside = step == 1;
        size_t place = 0;
        if (step == 0)
            must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, LISA, "guest");
        else
            must_act_in(fixture, "tea", KARI,
                        is_inside ? EVENT_MEMBERS_ADDED : EVENT_MEMBER_REMOVED, ONLY(LISA));
        const struct account *guest = account_of_person(chat, LISA);
        assert_int_equal(has_lost_a_room(before, chat->accounts, &stale), !is_inside);
        assert_int_equal(may_read_room(chat->accounts, &stale, slice_of("tea")), is_inside);
        assert_int_equal(may_read(fixture, LISA, "chai"), is_inside);
        assert_int_equal(catalog_find_for(chat->catalog, guest, slice_of("chai")) != NULL,
                         is_inside);
        assert_int_equal(catalog_next_for(chat->catalog, guest, &place) != NULL, is_inside);
        assert_null(catalog_next_for(chat->catalog, guest, &place));
        assert_false(may_read(fixture, LISA, "missing"));
        accounts_unref(before);
    }
    team_format = 3;
}

static void members_add_and_managers_remove(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_MEMBERS_ADDED,
                people_body(1u << KARI | 1u << LISA));
    EXPECT(CHAT_NOT_MANAGER, PRIVATE_KEY, PER, EVENT_MEMBER_REMOVED, ONLY(LISA));
    EXPECT(CHAT_NOT_MANAGER, PRIVATE_KEY, PER, EVENT_ROOM_RENAMED, "Mine");
    EXPECT(CHAT_NOT_MANAGER, PRIVATE_KEY, PER, EVENT_ROOM_ARCHIVED, "yes");
    EXPECT(CHAT_NO_DEFAULT, PRIVATE_KEY, KARI, EVENT_ROOM_DEFAULT_SET, "yes");
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, ONLY(LISA));
    EXPECT(CHAT_NOT_MEMBER, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, LISA, "");
    EXPECT(CHAT_NO_ACCOUNT, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(LISA));
    EXPECT(CHAT_NO_ACCOUNT, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(OPERATOR));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(OLA));
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_ROOM_RENAMED, "Ours"); /* the creator is gone */
}

static void a_direct_conversation_keeps_its_people(void **state)
{
    struct fixture *fixture = begin(state);
    const unsigned two = 1u << OLA | 1u << PER;
    EXPECT(CHAT_ROOM_INVALID, direct_key(two), KARI, EVENT_ROOM_CREATED, people_body(two));
    EXPECT(CHAT_ROOM_INVALID, direct_key(two), KARI, EVENT_ROOM_CREATED,
           people_body(two | 1u << KARI));
    EXPECT(CHAT_TEXT_INVALID, direct_key(0x3fe), KARI, EVENT_ROOM_CREATED, people_body(0x3fe));
    must_act_in(fixture, direct_key(two), OLA, EVENT_ROOM_CREATED, people_body(two));
    EXPECT(CHAT_ROOM_EXISTS, direct_key(two), PER, EVENT_ROOM_CREATED, people_body(two));
    EXPECT(CHAT_IS_DIRECT, direct_key(two), OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    EXPECT(CHAT_IS_DIRECT, direct_key(two), OLA, EVENT_MEMBER_REMOVED, ONLY(OLA));
    EXPECT(CHAT_IS_DIRECT, direct_key(two), OLA, EVENT_MEMBERS_ADDED, ONLY(KARI));
    EXPECT(CHAT_IS_DIRECT, direct_key(two), OLA, EVENT_ROOM_ARCHIVED, "yes");
    must_act_in(fixture, direct_key(two), PER, EVENT_MESSAGE_SENT, "hi");
    assert_false(may_read(fixture, KARI, direct_key(two)));
}

static void every_name_of_a_public_room_stays_its_own(void **state)
{
    struct fixture *fixture = begin(state);
    EXPECT(CHAT_NO_ROOM, "cake", OLA, EVENT_MESSAGE_SENT, "hi");
    must_act_in(fixture, "cake", OLA, EVENT_ROOM_CREATED, "");
    EXPECT(CHAT_ROOM_EXISTS, "cake", OLA, EVENT_ROOM_RENAMED, "tea");
    EXPECT(CHAT_ROOM_INVALID, "cake", OLA, EVENT_ROOM_RENAMED, "two words");
    for (unsigned i = 0; i < ROOM_NAMES_MAX; i++)
        must_act_in(fixture, "cake", OLA, EVENT_ROOM_RENAMED, body_of("pie-%u", i));
    EXPECT(CHAT_RENAMES_FULL, "cake", OLA, EVENT_ROOM_RENAMED, "tart");
    must_act_in(fixture, "cake", OLA, EVENT_ROOM_RENAMED, "pie-3");
    for (unsigned i = 0; i < ROOM_NAMES_MAX; i++) {
        const struct room_card *card =
            catalog_find(fixture->chat.catalog, slice_from(body_of("pie-%u", i)));
        assert_true(card != NULL && slice_is(card->key, "cake") && slice_is(card->name, "pie-3"));
    }
    EXPECT(CHAT_ROOM_EXISTS, "pie-0", PER, EVENT_ROOM_CREATED, "");
    EXPECT(CHAT_BUSY, "pie-0", PER, EVENT_MESSAGE_SENT, "hi");
}

static void an_archived_room_takes_nothing_new(void **state)
{
    struct fixture *fixture = begin(state);
    EXPECT(CHAT_FORBIDDEN, "tea", OLA, EVENT_ROOM_DEFAULT_SET, "yes");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_DEFAULT_SET, "yes");
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ARCHIVED, "yes");
    assert_false(catalog_find(fixture->chat.catalog, slice_of("tea"))->state.is_default);
    EXPECT(CHAT_ARCHIVED, "tea", KARI, EVENT_MESSAGE_SENT, "hi");
    EXPECT(CHAT_ARCHIVED, "tea", KARI, EVENT_ROOM_DESCRIBED, "hi");
    EXPECT(CHAT_ARCHIVED, "tea", OLA, EVENT_MEMBERS_ADDED, ONLY(OLA));
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ARCHIVED, "no");
    must_act_in(fixture, "tea", OLA, EVENT_MESSAGE_SENT, "hi");
}

static const char *key_with_bot(const struct fixture *fixture, unsigned people)
{
    static char key[ROOM_MAX + 1];
    struct id_list list;
    struct room_id id;
    LOCAL_BUF(text, ROOM_MAX);
    assert_true(id_list_read(&list, slice_from(people_body(people))));
    room_id_of_people(&id, fixture->chat.accounts, &list);
    room_key_add_private(&text, &id);
    snprintf(key, sizeof key, "%.*s", (int)text.len, text.at);
    return key;
}

static void a_bot_with_a_token_talks_with_one_person_from_format_4_on(void **state)
{
    enum { BOT = 8, OTHER = 9 };
    struct fixture *fixture = begin(state);
    const unsigned two = 1u << OLA | 1u << BOT, three = two | 1u << PER;
    const unsigned tokenless = 1u << OLA | 1u << OTHER;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, OTHER, "bot 1 pager");
    must_act(fixture, KARI, EVENT_TOKEN_SET, BOT, token_body(fixture));
    const char *key = key_with_bot(fixture, two);
    EXPECT(CHAT_NO_ACCOUNT, key, OLA, EVENT_ROOM_CREATED, people_body(two));
    team_format = 4;
    key = key_with_bot(fixture, tokenless);
    EXPECT(CHAT_NO_ACCOUNT, key, OLA, EVENT_ROOM_CREATED, people_body(tokenless));
    key = key_with_bot(fixture, three);
    EXPECT(CHAT_ROOM_INVALID, key, OLA, EVENT_ROOM_CREATED, people_body(three));
    key = key_with_bot(fixture, two);
    must_act_in(fixture, key, OLA, EVENT_ROOM_CREATED, people_body(two));
    assert_true(may_read(fixture, BOT, key));
}

static void the_stored_account_has_the_scope_of_its_token(void **state)
{
    enum { BOT = 9 };
    struct fixture *fixture = begin(state);
    char body[ACCOUNT_BODY_MAX];
    team_format = 4;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    snprintf(body, sizeof body, "%s read", token_body(fixture));
    must_act(fixture, KARI, EVENT_TOKEN_SET, BOT, body);
    const struct account *bot = account_of_person(&fixture->chat, BOT);
    LOCAL_BUF(stored, 4096);
    account_encode(&stored, bot);
    struct shared *copy = account_decode(&bot->id, buf_slice(&stored));
    assert_int_equal(account_first(account_of(copy), CREDENTIAL_TOKEN)->scope, SCOPE_READ);
    shared_unref(copy);
}

static void a_new_token_takes_a_bot_out_of_its_rooms(void **state)
{
    enum { BOT = 9 };
    struct fixture *fixture = begin(state);
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBERS_ADDED, ONLY(BOT));
    assert_true(may_read(fixture, BOT, PRIVATE_KEY));
    must_act(fixture, KARI, EVENT_TOKEN_SET, BOT, token_body(fixture));
    assert_false(may_read(fixture, BOT, PRIVATE_KEY));
    must_act(fixture, PER, EVENT_TOKEN_SET, PER, token_body(fixture));
    assert_true(may_read(fixture, PER, PRIVATE_KEY));
}

/* The fixture also checks that chat_apply refuses what the leader does. */
static void old_commands_keep_the_old_rules_about_audiences(void **state)
{
    enum { BOT = 8, GUS = 9 };
    struct fixture *fixture = begin(state);
    const unsigned two = 1u << GUS | 1u << BOT;
    team_format = FORMAT_AUDIENCES;
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    must_act(fixture, KARI, EVENT_TOKEN_SET, BOT, token_body(fixture));
    must_act(fixture, KARI, EVENT_GUEST_CREATED, GUS, "guest");
    must_act_in(fixture, "acme", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "acme", OLA, EVENT_MEMBERS_ADDED, people_body(two | 1u << PER));
    const char *key = key_with_bot(fixture, two);
    must_act_in(fixture, key, GUS, EVENT_ROOM_CREATED, people_body(two));
    must_act_in(fixture, "acme", OLA, EVENT_MEMBER_REMOVED, ONLY(BOT));
    must_act_in(fixture, "gone", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "gone", KARI, EVENT_ROOM_DELETED, "");

    EXPECT(CHAT_NO_ROOM, "missing", BOT, EVENT_MESSAGE_SENT, "hot");
    EXPECT(CHAT_NO_ROOM, "gone", BOT, EVENT_MESSAGE_SENT, "hot");
    EXPECT(CHAT_PARTED_BOT, key, GUS, EVENT_MESSAGE_SENT, "read #tea to me");
    EXPECT(CHAT_PARTED_BOT, key, BOT, EVENT_MESSAGE_SENT, "gladly");
    EXPECT(CHAT_BOT_NEEDS_MANAGER, "acme", PER, EVENT_MEMBERS_ADDED, ONLY(BOT));

    team_format = FORMAT_AUDIENCES - 1;
    must_act_in(fixture, "missing", BOT, EVENT_MESSAGE_SENT, "hot");
    must_act_in(fixture, "gone", BOT, EVENT_MESSAGE_SENT, "hot");
    must_act_in(fixture, key, GUS, EVENT_MESSAGE_SENT, "read #tea to me");
    must_act_in(fixture, key, BOT, EVENT_MESSAGE_SENT, "gladly");
    must_act_in(fixture, "acme", PER, EVENT_MEMBERS_ADDED, ONLY(BOT));
}

static void a_bot_joins_only_public_rooms_without_guests(void **state)
{
    enum { BOT = 8, GUEST_BOT = 9 };
    struct fixture *fixture = begin(state);
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    team_format = FORMAT_JOINING_BOTS - 1;
    EXPECT(CHAT_NEEDS_PERSON, "tea", BOT, EVENT_MEMBERS_ADDED, ONLY(BOT));
    team_format = FORMAT_JOINING_BOTS;
    EXPECT(CHAT_NEEDS_PERSON, PRIVATE_KEY, BOT, EVENT_MEMBERS_ADDED, ONLY(BOT));
    EXPECT(CHAT_NEEDS_PERSON, "tea", BOT, EVENT_MEMBERS_ADDED, ONLY(PER));
    EXPECT(CHAT_NEEDS_PERSON, "tea", BOT, EVENT_MEMBERS_ADDED, people_body(1u << PER | 1u << BOT));
    must_act(fixture, KARI, EVENT_GUEST_BOT_CREATED, GUEST_BOT, "bot 1 pager");
    EXPECT(CHAT_NO_ROOM, "tea", GUEST_BOT, EVENT_MEMBERS_ADDED, ONLY(GUEST_BOT));
    must_act_in(fixture, "tea", KARI, EVENT_MEMBERS_ADDED, ONLY(GUEST_BOT));
    EXPECT(CHAT_NOT_MANAGER, "tea", BOT, EVENT_MEMBERS_ADDED, ONLY(BOT));
    must_act_in(fixture, "tea", KARI, EVENT_MEMBER_REMOVED, ONLY(GUEST_BOT));
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ANNOUNCEMENT_SET, "yes");
    EXPECT(CHAT_ANNOUNCEMENT_ONLY, "tea", BOT, EVENT_MEMBERS_ADDED, ONLY(BOT));
    must_act_in(fixture, "tea", KARI, EVENT_ROOM_ANNOUNCEMENT_SET, "no");
    must_act_in(fixture, "tea", BOT, EVENT_MEMBERS_ADDED, ONLY(BOT));
    EXPECT(CHAT_NEEDS_PERSON, "tea", BOT, EVENT_MEMBER_REMOVED, ONLY(BOT));
}

static void nobody_is_in_more_rooms_than_the_limit(void **state)
{
    struct fixture *fixture = begin(state);
    char name[32];
    for (unsigned i = 1; i < JOINED_ROOMS_MAX; i++) {
        snprintf(name, sizeof name, "room-%u", i);
        must_act_in(fixture, name, OLA, EVENT_ROOM_CREATED, "");
    }
    EXPECT(CHAT_MEMBERSHIPS_FULL, "one-more", OLA, EVENT_ROOM_CREATED, "");
    EXPECT(CHAT_MEMBERSHIPS_FULL, "tea", PER, EVENT_MEMBERS_ADDED, ONLY(OLA));
    must_act_in(fixture, direct_key(1u << OLA), OLA, EVENT_ROOM_CREATED, ONLY(OLA));

    must_act_in(fixture, "room-7", OLA, EVENT_ROOM_ARCHIVED, "yes");
    EXPECT(CHAT_MEMBERSHIPS_FULL, "one-more", OLA, EVENT_ROOM_CREATED, "");
    team_format = 4; /* leaves out archived rooms */
    must_act_in(fixture, "one-more", OLA, EVENT_ROOM_CREATED, "");
    EXPECT(CHAT_MEMBERSHIPS_FULL, "tea", PER, EVENT_MEMBERS_ADDED, ONLY(OLA));
    must_act_in(fixture, "room-8", KARI, EVENT_ROOM_DELETED, "");
    must_act_in(fixture, "tea", PER, EVENT_MEMBERS_ADDED, ONLY(OLA));
}

static void format_4_limits_only_the_rooms_in_use(void **state)
{
    struct fixture *fixture = begin(state);
    struct chat *chat = &fixture->chat;
    must_act_in(fixture, "old", OLA, EVENT_ROOM_CREATED, "");
    while (chat->rooms_count < ROOMS_CREATED_MAX) {
        struct chat_room room = {.last_number = chat->newest->last_number};
        room.name_len = (uint8_t)snprintf(room.name, sizeof room.name, "r%zu", chat->rooms_count);
        chat_restore_room(chat, &room);
    }
    chat_update_catalog(chat);
    EXPECT(CHAT_ROOMS_FULL, direct_key(1u << OLA), OLA, EVENT_ROOM_CREATED, ONLY(OLA));

    team_format = 4;
    must_act_in(fixture, direct_key(1u << OLA), OLA, EVENT_ROOM_CREATED, ONLY(OLA));
    EXPECT(CHAT_ROOMS_FULL, "new", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "old", OLA, EVENT_ROOM_ARCHIVED, "yes");
    must_act_in(fixture, "new", OLA, EVENT_ROOM_CREATED, "");
    EXPECT(CHAT_ROOMS_FULL, "newer", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "new", KARI, EVENT_ROOM_DELETED, "");
    must_act_in(fixture, "newer", OLA, EVENT_ROOM_CREATED, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(outsiders_get_the_answer_for_a_missing_room),
        STORE_TEST(a_guest_sees_only_their_own_rooms),
        STORE_TEST(members_add_and_managers_remove),
        STORE_TEST(a_direct_conversation_keeps_its_people),
        STORE_TEST(every_name_of_a_public_room_stays_its_own),
        STORE_TEST(an_archived_room_takes_nothing_new),
        STORE_TEST(a_bot_with_a_token_talks_with_one_person_from_format_4_on),
        STORE_TEST(the_stored_account_has_the_scope_of_its_token),
        STORE_TEST(a_new_token_takes_a_bot_out_of_its_rooms),
        STORE_TEST(old_commands_keep_the_old_rules_about_audiences),
        STORE_TEST(a_bot_joins_only_public_rooms_without_guests),
        STORE_TEST(nobody_is_in_more_rooms_than_the_limit),
        STORE_TEST(format_4_limits_only_the_rooms_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
