/* A web thread reads the store, which may be ahead of the thread's table of accounts. */
#include "account_fixture.h"
#include "node/worker/rooms.h"

static void a_text_from_after_a_removal_is_not_read_with_the_old_table(void **state)
{
    struct fixture *fixture = *state;
    static struct web_thread thread;
    struct message message;
    begin_team(fixture);
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_ROOM_CREATED, "");
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MEMBERS_ADDED, people_body(1u << OLA));
    uint64_t before = must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MESSAGE_SENT, "before");
    struct principal ola = principal_of(account_of_person(&fixture->chat, OLA));
    thread.accounts = accounts_ref(fixture->chat.accounts);
    thread.accounts_number = before;
    must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MEMBER_REMOVED, people_body(1u << OLA));
    uint64_t after = must_act_in(fixture, PRIVATE_KEY, KARI, EVENT_MESSAGE_SENT, "after");
    append(fixture, 1, fixture->count);

    assert_int_equal(event_reader_open(&thread.reader, fixture->store, NULL), 0);
    struct rooms *rooms = rooms_new(&thread, NULL);
    struct room_access *room = web_thread_room(&thread, &ola, slice_of(PRIVATE_KEY));
    assert_true(rooms_read(rooms, room, before, &message));
    message_drop(&message);
    assert_false(rooms_read(rooms, room, after, &message));
    room_access_unref(room);
    rooms_free(rooms);
    event_reader_close(thread.reader);
    accounts_unref(thread.accounts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(a_text_from_after_a_removal_is_not_read_with_the_old_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
