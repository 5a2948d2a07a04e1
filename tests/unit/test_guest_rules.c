/* The rules that keep guests in, as the leader and chat_apply check them. */
#include "account_fixture.h"
#include "chat/accounts/account_rules.h"
#include "chat/rooms/room_rules.h"

#define EXPECT(rejection, by, kind, subject, body) \
    assert_int_equal(act(fixture, by, kind, subject, body), rejection)
#define EXPECT_IN(rejection, room, by, kind, body) \
    assert_int_equal(act_in(fixture, room, by, kind, body), rejection)
#define ONLY(person) people_body(1u << (person))

enum { GUS = LISA + 1, NEWCOMER };

/* OLA has created "project" and a private room. PER and the guest GUS are in both. */
static struct fixture *begin(void **state)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = FORMAT_GUESTS;
    add_person(fixture, PER, "member", "per");
    add_person(fixture, LISA, "member", "lisa");
    must_act(fixture, KARI, EVENT_GUEST_CREATED, GUS, "guest");
    for (int i = 0; i < 2; i++) {
        const char *room = i == 0 ? "project" : PRIVATE_KEY;
        must_act_in(fixture, room, OLA, EVENT_ROOM_CREATED, "");
        must_act_in(fixture, room, OLA, EVENT_MEMBERS_ADDED, people_body(1u << PER | 1u << GUS));
    }
    return fixture;
}

static void only_the_new_kinds_give_the_role_and_they_give_no_other(void **state)
{
    struct fixture *fixture = begin(state);
    EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_ROLE_SET, OLA, "guest");
    EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_ACCOUNT_CREATED, NEWCOMER, "guest");
    EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_INVITATION_MADE, KARI,
           invitation_body(fixture, LATER_MS, 1, "guest"));
    for (enum role role = 0; role < ROLE_GUEST; role++) {
        EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_GUEST_ROLE_SET, OLA, role_names[role]);
        EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_GUEST_CREATED, NEWCOMER, role_names[role]);
        EXPECT(CHAT_TEXT_INVALID, KARI, EVENT_GUEST_INVITED, KARI,
               invitation_body(fixture, LATER_MS, 1, role_names[role]));
    }
}

static void an_invitation_for_a_guest_makes_one_guest(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t link = must_act(fixture, KARI, EVENT_GUEST_INVITED, KARI,
                             invitation_body(fixture, LATER_MS, 1, "guest"));
    EXPECT(CHAT_LINK_INVALID, NEWCOMER, EVENT_ACCOUNT_CREATED, NEWCOMER,
           joining_body("member", KARI, link));
    EXPECT(CHAT_FORBIDDEN, NEWCOMER, EVENT_GUEST_CREATED, NEWCOMER, "guest");
    must_act(fixture, NEWCOMER, EVENT_GUEST_CREATED, NEWCOMER, joining_body("guest", KARI, link));
    assert_true(account_is_guest(account_of_person(&fixture->chat, NEWCOMER)));
    EXPECT(CHAT_LINK_USED, NEWCOMER + 1, EVENT_GUEST_CREATED, NEWCOMER + 1,
           joining_body("guest", KARI, link));
}

static void an_unused_link_for_a_guest_outlasts_other_expired_invitations(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t link = must_act(fixture, KARI, EVENT_GUEST_INVITED, KARI,
                             invitation_body(fixture, team_ms + DAY_IN_MS, 1, "guest"));
    for (unsigned i = 0; i < INVITATIONS_MAX + 5; i++) {
        team_ms += DAY_IN_MS;
        must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                 invitation_body(fixture, team_ms + DAY_IN_MS, 1, "member"));
    }
    assert_non_null(account_credential(account_of_person(&fixture->chat, KARI), link));

    /* Such links count as open, and a used one makes room before any of them. */
    uint64_t last = 0;
    for (unsigned i = 1; i < INVITATIONS_MAX; i++) {
        team_ms += DAY_IN_MS;
        last = must_act(fixture, KARI, EVENT_GUEST_INVITED, KARI,
                        invitation_body(fixture, team_ms + DAY_IN_MS, 1, "guest"));
    }
    EXPECT(CHAT_INVITATIONS_FULL, KARI, EVENT_INVITATION_MADE, KARI,
           invitation_body(fixture, team_ms + DAY_IN_MS, 1, "member"));
    must_act(fixture, NEWCOMER, EVENT_GUEST_CREATED, NEWCOMER, joining_body("guest", KARI, last));
    must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
             invitation_body(fixture, team_ms + DAY_IN_MS, 1, "member"));
    const struct account *kari = account_of_person(&fixture->chat, KARI);
    assert_non_null(account_credential(kari, link));
    assert_int_equal(kari->credentials_count, INVITATIONS_MAX);
}

static void only_an_administrator_promotes_a_guest(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t link = must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                             invitation_body(fixture, LATER_MS, 1, "member"));
    EXPECT(CHAT_ACCOUNT_EXISTS, GUS, EVENT_ACCOUNT_CREATED, GUS,
           joining_body("member", KARI, link));
    EXPECT(CHAT_ACCOUNT_EXISTS, GUS, EVENT_ACCOUNT_CREATED, GUS, "member");
    EXPECT(CHAT_FORBIDDEN, GUS, EVENT_ROLE_SET, GUS, "member");
    EXPECT(CHAT_FORBIDDEN, OLA, EVENT_ROLE_SET, GUS, "member");
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, GUS, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_ACTIVATED, GUS, "");
    must_act(fixture, KARI, EVENT_RESET_LINK_MADE, GUS, reset_body(fixture, LATER_MS));
    EXPECT_IN(CHAT_NO_ROOM, "tea", GUS, EVENT_MESSAGE_SENT, "hi");
    must_act(fixture, KARI, EVENT_ROLE_SET, GUS, "member");
    must_act_in(fixture, "tea", GUS, EVENT_MESSAGE_SENT, "hi");
}

static void no_bot_operator_or_last_administrator_becomes_a_guest(void **state)
{
    struct fixture *fixture = begin(state);
    must_act(fixture, KARI, EVENT_ACCOUNT_CREATED, NEWCOMER, "bot 1 alarm");
    EXPECT(CHAT_NO_ACCOUNT, KARI, EVENT_GUEST_ROLE_SET, NEWCOMER, "guest");
    EXPECT(CHAT_NO_ACCOUNT, KARI, EVENT_GUEST_ROLE_SET, OPERATOR, "guest");
    EXPECT(CHAT_LAST_ADMIN, OPERATOR, EVENT_GUEST_ROLE_SET, KARI, "guest");
}

static void a_demotion_ends_invitations(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t link = must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                             invitation_body(fixture, LATER_MS, 1, "member"));
    must_act(fixture, KARI, EVENT_ROLE_SET, OLA, "admin");
    must_act(fixture, OLA, EVENT_GUEST_ROLE_SET, KARI, "guest");
    EXPECT(CHAT_LINK_INVALID, NEWCOMER, EVENT_ACCOUNT_CREATED, NEWCOMER,
           joining_body("member", KARI, link));
}

static void other_rooms_are_missing_for_a_guest(void **state)
{
    static const char *const rooms[] = {"tea", "missing", "old", "new"};
    struct fixture *fixture = begin(state);
    must_act_in(fixture, "old", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "old", OLA, EVENT_ROOM_RENAMED, "new");
    must_act_in(fixture, "old", OLA, EVENT_ROOM_ARCHIVED, "yes");
    for (size_t i = 0; i < sizeof rooms / sizeof *rooms; i++) {
        EXPECT_IN(CHAT_NO_ROOM, rooms[i], GUS, EVENT_MESSAGE_SENT, "hi");
        EXPECT_IN(CHAT_NO_ROOM, rooms[i], GUS, EVENT_MEMBERS_ADDED, ONLY(GUS));
        EXPECT_IN(CHAT_NO_ROOM, rooms[i], GUS, EVENT_ROOM_DESCRIBED, "mine");
        EXPECT_IN(CHAT_NOT_FOR_GUESTS, rooms[i], GUS, EVENT_ROOM_CREATED, "");
    }
}

static void a_guest_writes_and_leaves_and_only_a_manager_adds_one(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, "project", GUS, EVENT_MESSAGE_SENT, "hi");
    must_act_in(fixture, "project", GUS, EVENT_ROOM_MARKED, "+muted");
    EXPECT_IN(CHAT_NOT_FOR_GUESTS, "project", GUS, EVENT_ROOM_DESCRIBED, "mine");
    EXPECT_IN(CHAT_NOT_FOR_GUESTS, "project", GUS, EVENT_MEMBERS_ADDED, ONLY(LISA));
    must_act_in(fixture, "project", GUS, EVENT_MEMBER_REMOVED, ONLY(GUS));
    EXPECT_IN(CHAT_GUEST_NEEDS_MANAGER, "project", PER, EVENT_MEMBERS_ADDED,
              people_body(1u << LISA | 1u << GUS));
    must_act_in(fixture, "project", KARI, EVENT_MEMBERS_ADDED, ONLY(GUS));
}

static void a_guest_opens_conversations_only_with_people_in_their_rooms(void **state)
{
    struct fixture *fixture = begin(state);
    unsigned known = 1u << GUS | 1u << PER, mixed = known | 1u << LISA;
    EXPECT_IN(CHAT_NO_ACCOUNT, direct_key(mixed), GUS, EVENT_ROOM_CREATED, people_body(mixed));
    must_act_in(fixture, direct_key(known), GUS, EVENT_ROOM_CREATED, people_body(known));
    must_act_in(fixture, direct_key(mixed), LISA, EVENT_ROOM_CREATED, people_body(mixed));
}

static void a_demoted_creator_leaves_the_room_to_members_or_a_successor(void **state)
{
    struct fixture *fixture = begin(state);
    must_act_in(fixture, "project", OLA, EVENT_ROOM_ANNOUNCEMENT_SET, "yes");
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, OLA, "guest");
    EXPECT_IN(CHAT_ANNOUNCEMENT_ONLY, "project", OLA, EVENT_MESSAGE_SENT, "hi");
    EXPECT_IN(CHAT_NOT_FOR_GUESTS, PRIVATE_KEY, OLA, EVENT_ROOM_RENAMED, "Mine");
    EXPECT_IN(CHAT_NOT_MANAGER, PRIVATE_KEY, OLA, EVENT_MEMBER_REMOVED, ONLY(PER));
    EXPECT_IN(CHAT_NOT_MANAGER, PRIVATE_KEY, GUS, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_ROOM_RENAMED, "Ours");
    EXPECT_IN(CHAT_NO_ROOM, PRIVATE_KEY, OPERATOR, EVENT_MEMBERS_ADDED, ONLY(LISA));
    must_act_in(fixture, PRIVATE_KEY, PER, EVENT_MEMBER_REMOVED, ONLY(PER));
    must_act_in(fixture, PRIVATE_KEY, OPERATOR, EVENT_MEMBERS_ADDED, ONLY(LISA));
    must_act_in(fixture, PRIVATE_KEY, LISA, EVENT_MEMBER_REMOVED, ONLY(OLA));
}

static void each_way_to_a_guest_is_recorded_and_keeps_the_operators_links(void **state)
{
    struct fixture *fixture = begin(state);
    uint64_t link = must_act(fixture, OPERATOR, EVENT_GUEST_INVITED, OPERATOR,
                             invitation_body(fixture, LATER_MS, 2, "guest"));
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, PER, "guest");
    team_format = FORMAT_NEWCOMERS;
    must_act(fixture, KARI, EVENT_ROLE_SET, PER, "member");
    assert_int_equal(accounts_operator(fixture->chat.accounts)->guest_number, 0);

    uint64_t number = must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, PER, "guest");
    assert_int_equal(accounts_operator(fixture->chat.accounts)->guest_number, number);
    number = must_act(fixture, KARI, EVENT_GUEST_INVITED, KARI,
                      invitation_body(fixture, LATER_MS, 1, "guest"));
    assert_int_equal(accounts_operator(fixture->chat.accounts)->guest_number, number);
    number = must_act(fixture, NEWCOMER, EVENT_GUEST_CREATED, NEWCOMER,
                      joining_body("guest", OPERATOR, link));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, NEWCOMER, "");
    const struct account *of_operator = accounts_operator(fixture->chat.accounts);
    assert_int_equal(of_operator->guest_number, number);
    assert_int_equal(account_credential(of_operator, link)->uses_left, 1);
}

static void guests_and_their_links_from_format_5_count_too(void **state)
{
    struct fixture *fixture = begin(state);
    assert_true(accounts_expect_guests(fixture->chat.accounts));
    must_act(fixture, KARI, EVENT_ROLE_SET, GUS, "member");
    assert_false(accounts_expect_guests(fixture->chat.accounts));
    uint64_t link = must_act(fixture, KARI, EVENT_GUEST_INVITED, KARI,
                             invitation_body(fixture, LATER_MS, 1, "guest"));
    assert_true(accounts_expect_guests(fixture->chat.accounts));
    must_act(fixture, NEWCOMER, EVENT_GUEST_CREATED, NEWCOMER, joining_body("guest", KARI, link));
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, NEWCOMER, "");
    assert_true(accounts_expect_guests(fixture->chat.accounts));
}

static void an_uninvited_guest_waits_until_they_get_a_room_or_a_role(void **state)
{
    struct fixture *fixture = begin(state);
    team_format = FORMAT_NEWCOMERS;
    for (unsigned person = NEWCOMER; person <= NEWCOMER + 1; person++) {
        must_act(fixture, person, EVENT_GUEST_CREATED, person, "guest");
        assert_true(account_is_waiting(account_of_person(&fixture->chat, person)));
    }
    must_act_in(fixture, "project", OLA, EVENT_MEMBERS_ADDED, ONLY(NEWCOMER));
    must_act_in(fixture, "project", OLA, EVENT_MEMBER_REMOVED, ONLY(NEWCOMER));
    must_act(fixture, KARI, EVENT_ROLE_SET, NEWCOMER + 1, "member");
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, NEWCOMER + 1, "guest");
    must_act(fixture, KARI, EVENT_GUEST_CREATED, NEWCOMER + 2, "guest");
    for (unsigned person = NEWCOMER; person <= NEWCOMER + 2; person++)
        assert_false(account_is_waiting(account_of_person(&fixture->chat, person)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(only_the_new_kinds_give_the_role_and_they_give_no_other),
        STORE_TEST(an_invitation_for_a_guest_makes_one_guest),
        STORE_TEST(an_unused_link_for_a_guest_outlasts_other_expired_invitations),
        STORE_TEST(only_an_administrator_promotes_a_guest),
        STORE_TEST(no_bot_operator_or_last_administrator_becomes_a_guest),
        STORE_TEST(a_demotion_ends_invitations),
        STORE_TEST(each_way_to_a_guest_is_recorded_and_keeps_the_operators_links),
        STORE_TEST(guests_and_their_links_from_format_5_count_too),
        STORE_TEST(an_uninvited_guest_waits_until_they_get_a_room_or_a_role),
        STORE_TEST(other_rooms_are_missing_for_a_guest),
        STORE_TEST(a_guest_writes_and_leaves_and_only_a_manager_adds_one),
        STORE_TEST(a_guest_opens_conversations_only_with_people_in_their_rooms),
        STORE_TEST(a_demoted_creator_leaves_the_room_to_members_or_a_successor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
