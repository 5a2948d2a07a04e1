/* Conversations of guests who share no room: whom they show, and what the aggregate accepts. */
#include "account_fixture.h"
#include "chat/permissions.h"
#include "chat/rooms/guest_isolation.h"

enum { ANN = LISA + 1, BOB, CORA };
enum { PAIR = 1u << ANN | 1u << BOB, TRIO = PAIR | 1u << CORA, WITH_OLA = PAIR | 1u << OLA };

static enum chat_rejection open_direct(struct fixture *fixture, unsigned people)
{
    return act_in(fixture, direct_key(people), ANN, EVENT_ROOM_CREATED, people_body(people));
}

static enum chat_rejection write_to(struct fixture *fixture, unsigned people)
{
    return act_in(fixture, direct_key(people), ANN, EVENT_MESSAGE_SENT, "hi");
}

static bool is_open(struct fixture *fixture, unsigned person, unsigned people)
{
    const struct account *account = account_of_person(&fixture->chat, person);
    struct room_id room = room_id_of(slice_from(direct_key(people)));
    assert_true(reader_sees_id(account, &room, true));
    return !guest_isolation_closes(account, &room);
}

static bool ann_sees_bob(struct fixture *fixture)
{
    return reader_sees_person(account_of_person(&fixture->chat, ANN),
                              account_of_person(&fixture->chat, BOB));
}

static void move_bob(struct fixture *fixture, enum event_kind kind)
{
    must_act_in(fixture, "acme", OLA, kind, people_body(1u << BOB));
}

/* Three guests are in "acme", and two of them have a conversation. */
static struct fixture *begin(void **state, uint32_t format)
{
    struct fixture *fixture = *state;
    begin_team(fixture);
    team_format = format;
    for (unsigned guest = ANN; guest <= CORA; guest++)
        must_act(fixture, KARI, EVENT_GUEST_CREATED, guest, "guest");
    must_act_in(fixture, "acme", OLA, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, "acme", OLA, EVENT_MEMBERS_ADDED, people_body(TRIO));
    assert_int_equal(open_direct(fixture, PAIR), CHAT_ACCEPTED);
    return fixture;
}

static void parted_guests_cannot_write_until_they_share_a_room_again(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_PARTED_GUESTS);
    move_bob(fixture, EVENT_MEMBER_REMOVED);
    assert_false(ann_sees_bob(fixture));
    assert_int_equal(write_to(fixture, PAIR), CHAT_PARTED);
    assert_int_equal(open_direct(fixture, WITH_OLA), CHAT_NO_ACCOUNT);
    move_bob(fixture, EVENT_MEMBERS_ADDED);
    assert_int_equal(write_to(fixture, PAIR), CHAT_ACCEPTED);
}

static void format_5_ends_the_sight_but_decides_as_released(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_GUESTS);
    move_bob(fixture, EVENT_MEMBER_REMOVED);
    assert_int_equal(write_to(fixture, PAIR), CHAT_ACCEPTED);
    assert_int_equal(open_direct(fixture, TRIO), CHAT_ACCEPTED);
    assert_false(is_open(fixture, ANN, PAIR));
    assert_false(is_open(fixture, ANN, TRIO));
    assert_false(ann_sees_bob(fixture));
}

static void a_group_stays_only_while_it_has_a_member(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_PARTED_GUESTS);
    assert_int_equal(open_direct(fixture, TRIO), CHAT_ACCEPTED);
    move_bob(fixture, EVENT_MEMBER_REMOVED);
    assert_false(is_open(fixture, CORA, TRIO));
    must_act(fixture, KARI, EVENT_ROLE_SET, CORA, "member");
    assert_true(is_open(fixture, CORA, TRIO));
    assert_true(ann_sees_bob(fixture));
    assert_false(is_open(fixture, ANN, PAIR));
    must_act(fixture, KARI, EVENT_GUEST_ROLE_SET, CORA, "guest");
    assert_false(ann_sees_bob(fixture));
    must_act(fixture, KARI, EVENT_ACCOUNT_DEACTIVATED, BOB, "");
    must_act(fixture, KARI, EVENT_ACCOUNT_ERASED, BOB, "");
    assert_true(is_open(fixture, ANN, TRIO));
}

static void deleting_the_last_shared_room_parts_them(void **state)
{
    struct fixture *fixture = begin(state, FORMAT_PARTED_GUESTS);
    must_act_in(fixture, "acme", KARI, EVENT_ROOM_DELETED, "");
    assert_false(is_open(fixture, BOB, PAIR));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(parted_guests_cannot_write_until_they_share_a_room_again),
        STORE_TEST(format_5_ends_the_sight_but_decides_as_released),
        STORE_TEST(a_group_stays_only_while_it_has_a_member),
        STORE_TEST(deleting_the_last_shared_room_parts_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
