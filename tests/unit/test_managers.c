/* Tests the rules for managing a room and removing its guests, on the leader and in chat_apply. */
#include "account_fixture.h"
#include "chat/rooms/room_rules.h"

#define EXPECT(rejection, room, by, kind, body) \
    assert_int_equal(act_in(fixture, room, by, kind, body), rejection)
#define SET(rejection, room, by, sign, person) \
    EXPECT(rejection, room, by, EVENT_MANAGER_SET, manager_body(sign, person))
#define ONLY(person) people_body(1u << (person))

enum { GUS = LISA + 1, BOT };

/* OLA has created "news" and a private room. All but the administrator KARI are in both. */
static struct fixture *begin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_GUESTS;
    add_person(fixture, PER, "member", "per");
    add_person(fixture, LISA, "member", "lisa");
    must_act(fixture, KARI, EVENT_GUEST_CREATED, GUS, "guest");
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, BOT, "bot 1 alarm");
    for (int i = 0; i < 2; i++) {
        const char *room = i == 0 ? "news" : PRIVATE_KEY;
        must_act_in(fixture, room, OLA, EVENT_ROOM_CREATED, "");
        must_act_in(fixture, room, OLA, EVENT_MEMBERS_ADDED,
                    people_body(1u << PER | 1u << LISA | 1u << GUS | 1u << BOT));
    }
    team_format = FORMAT_MANAGERS;
    return fixture;
}

static bool manages(struct fixture *fixture, const char *room, unsigned person)
{
    return act_in(fixture, room, person, EVENT_ROOM_ANNOUNCEMENT_SET, "yes") == CHAT_ACCEPTED;
}

static void an_appointed_manager_has_all_rights_in_that_room(void **state)
{
    struct fixture *fixture = begin(state);
    SET(CHAT_NOT_MANAGER, "news", PER, '+', PER);
    SET(CHAT_NOT_MANAGER, "news", GUS, '+', PER);
    SET(CHAT_ACCEPTED, "news", OLA, '+', PER);
    assert_true(manages(fixture, "news", PER));
    assert_false(manages(fixture, PRIVATE_KEY, PER));
    must_act_in(fixture, "news", PER, EVENT_MESSAGE_SENT, "We move");
    must_act_in(fixture, "news", PER, EVENT_MEMBER_REMOVED, ONLY(GUS));
    must_act_in(fixture, "news", PER, EVENT_MEMBERS_ADDED, ONLY(GUS));
    SET(CHAT_ACCEPTED, "news", PER, '+', LISA);
    SET(CHAT_ACCEPTED, "news", LISA, '-', PER);
    EXPECT(CHAT_ANNOUNCEMENT_ONLY, "news", PER, EVENT_MESSAGE_SENT, "We stay");
    must_act_in(fixture, "news", LISA, EVENT_ROOM_ARCHIVED, "yes");
    SET(CHAT_ARCHIVED, "news", LISA, '+', PER);
    must_act_in(fixture, "news", LISA, EVENT_ROOM_ARCHIVED, "no");
    assert_true(manages(fixture, "news", OLA));
}

static void only_active_members_of_a_room_are_appointed(void **state)
{
    struct fixture *fixture = begin(state);
    const unsigned two = 1u << OLA | 1u << PER;
    SET(CHAT_NOT_MEMBER, "news", OLA, '+', KARI);
    SET(CHAT_ACCEPTED, "news", KARI, '+', LISA);
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, LISA, "");
    SET(CHAT_ACCEPTED, "news", OLA, '-', LISA);
    for (unsigned person = LISA; person <= BOT; person++)
        SET(CHAT_MANAGER_INVALID, "news", OLA, '+', person);
    must_act_in(fixture, direct_key(two), OLA, EVENT_ROOM_CREATED, people_body(two));
    SET(CHAT_IS_DIRECT, direct_key(two), OLA, '+', PER);
    SET(CHAT_TEXT_INVALID, "news", OLA, '=', PER);
    EXPECT(CHAT_TEXT_INVALID, "news", OLA, EVENT_MANAGER_SET, "+");
    EXPECT(CHAT_TEXT_INVALID, "news", PER, EVENT_ROOM_MARKED, "+manager");
}

static void leaving_or_becoming_a_guest_ends_an_appointment(void **state)
{
    struct fixture *fixture = begin(state);
    SET(CHAT_ACCEPTED, "news", OLA, '+', PER);
    must_act_in(fixture, "news", PER, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, "news", PER, EVENT_MEMBERS_ADDED, ONLY(PER));
    assert_false(manages(fixture, "news", PER));
    SET(CHAT_ACCEPTED, "news", OLA, '+', PER);
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, PER, "guest");
    must_act(fixture, KARI, EVENT_ROLE_SET, PER, "member");
    assert_false(manages(fixture, "news", PER));
}

static void all_members_manage_only_a_private_room_without_managers(void **state)
{
    struct fixture *fixture = begin(state);
    SET(CHAT_ACCEPTED, PRIVATE_KEY, OLA, '+', PER);
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(OLA));
    assert_false(manages(fixture, PRIVATE_KEY, LISA));
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, PER, "");
    assert_true(manages(fixture, PRIVATE_KEY, LISA));
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, PER, "");
    assert_false(manages(fixture, PRIVATE_KEY, LISA));
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, PER, "guest");
    assert_true(manages(fixture, PRIVATE_KEY, LISA));
}

static void an_administrator_removes_only_guests_from_outside(void **state)
{
    struct fixture *fixture = begin(state);
    const unsigned two = 1u << OLA | 1u << GUS;
    team_format = FORMAT_GUESTS;
    EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, ONLY(GUS));
    team_format = FORMAT_GUEST_REMOVAL;
    must_act_in(fixture, direct_key(two), OLA, EVENT_ROOM_CREATED, people_body(two));
    must_act_in(fixture, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(LISA));
    EXPECT(CHAT_NO_ROOM, direct_key(two), KARI, EVENT_MEMBER_REMOVED, ONLY(GUS));
    EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, LISA, EVENT_MEMBER_REMOVED, ONLY(GUS));
    EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, ONLY(GUS));
    EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, ONLY(GUS));
    EXPECT(CHAT_NO_ROOM, PRIVATE_KEY, KARI, EVENT_MEMBERS_ADDED, ONLY(GUS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(an_appointed_manager_has_all_rights_in_that_room),
        STORE_TEST(only_active_members_of_a_room_are_appointed),
        STORE_TEST(leaving_or_becoming_a_guest_ends_an_appointment),
        STORE_TEST(all_members_manage_only_a_private_room_without_managers),
        STORE_TEST(an_administrator_removes_only_guests_from_outside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
