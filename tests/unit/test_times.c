/* The event time_set_back: when a history may be ahead, and what becomes of credentials. */
#include <inttypes.h>

#include "account_fixture.h"
#include "damaged_store.h"
#include "store/mend.h"
#include "store/times.h"

#define DAY(number) (DAY_IN_MS * 2 + DAY_IN_MS * (number))

static void begin(struct fixture *fixture)
{
    begin_team(fixture);
    team_format = FORMAT_SET_BACK;
}

static uint64_t say_on(struct fixture *fixture, int day)
{
    team_ms = DAY(day);
    return must_act(fixture, KARI, EVENT_MESSAGE_SENT, KARI, "tea");
}

static enum chat_rejection set_back(struct fixture *fixture, unsigned by, int day, int since)
{
    team_ms = DAY(day);
    return act_in(fixture, "", by, EVENT_TIME_SET_BACK, body_of("%" PRId64, DAY(since)));
}

static struct event_reader *read_all(struct fixture *fixture)
{
    append(fixture, 1, fixture->count);
    return begin_reading(fixture);
}

static void only_a_jump_can_be_undone(void **state)
{
    struct fixture *fixture = *state;
    int64_t since_ms;
    begin(fixture);
    for (int day = 0; day <= 20; day++)
        say_on(fixture, day);
    say_on(fixture, 400);
    say_on(fixture, 404);
    say_on(fixture, 800);
    struct event_reader *reader = read_all(fixture);
    assert_false(times_may_be_ahead(reader, 1, &since_ms));
    assert_false(times_may_be_ahead(reader, DAY(10), &since_ms));
    assert_false(times_may_be_ahead(reader, DAY(22), &since_ms)); /* four days have passed */
    assert_true(times_may_be_ahead(reader, DAY(25), &since_ms));
    assert_int_equal(since_ms, DAY(20));
    event_reader_close(reader);
}

static void a_search_covers_each_stretch_that_has_its_dates(void **state)
{
    static const int days[] = {0, 5, 400, 401, 10, 20, 200, 100, 30, 40, 500};
    enum { COUNT = sizeof days / sizeof *days };
    struct fixture *fixture = *state;
    begin(fixture);
    uint64_t base = say_on(fixture, 0);
    for (size_t i = 1; i < COUNT; i++) {
        if (days[i] > days[i - 1])
            say_on(fixture, days[i]);
        else
            assert_int_equal(set_back(fixture, OPERATOR, days[i], 5), CHAT_ACCEPTED);
    }
    struct event_reader *reader = read_all(fixture);
    for (int day = 0; day < 502; day++) {
        size_t first = 0, end = COUNT;
        while (first < COUNT && days[first] < day)
            first++;
        while (end > 0 && days[end - 1] >= day)
            end--;
        assert_int_equal(times_first_from(reader, DAY(day)), base + first);
        assert_int_equal(times_end_before(reader, DAY(day)), base + end);
    }
    int steady = 0; /* the day plus all days that were set back */
    for (size_t i = 1; i < COUNT; i++) {
        if (days[i] < days[i - 1]) continue;
        assert_int_equal(times_first_from_steady(reader, DAY(steady) + 1), base + i);
        steady += days[i] - days[i - 1];
        assert_int_equal(times_first_from_steady(reader, DAY(steady)), base + i);
    }
    assert_int_equal(set_backs_total_ms(event_reader_set_backs(reader)), fixture->chat.set_back_ms);
    event_reader_close(reader);
}

static void what_was_made_under_the_wrong_date_counts_from_before_it(void **state)
{
    struct fixture *fixture = *state;
    begin(fixture);
    say_on(fixture, 400);
    uint64_t proof = account_of_person(&fixture->chat, OLA)->proof_number;
    must_act(fixture, OLA, EVENT_FACTOR_SET, OLA,
             body_of("%" PRIu64 " %" PRId64 " %040d", proof, team_ms / CODE_STEP_MS, 0));
    uint64_t link = must_act(fixture, KARI, EVENT_INVITATION_MADE, KARI,
                             invitation_body(fixture, DAY(407), 1, "member"));
    sign_in(fixture, KARI, "Firefox");
    team_ms++;
    must_act(fixture, OPERATOR, EVENT_RESET_LINK_MADE, KARI, reset_body(fixture, DAY(401)));
    assert_int_equal(set_back(fixture, KARI, 3, 1), CHAT_FORBIDDEN);
    assert_int_equal(set_back(fixture, OPERATOR, 3, 4), CHAT_FORBIDDEN);
    assert_int_equal(set_back(fixture, OPERATOR, 3, 1), CHAT_ACCEPTED);

    const struct account *kari = account_of_person(&fixture->chat, KARI);
    struct directory directory = directory_of(&fixture->chat);
    assert_int_equal(kari->signed_in_ms, DAY(1));
    assert_int_equal(account_credential(kari, link)->ends_ms, DAY(8));
    /* The reset has ended the invitation, and its own link has really expired. */
    for (size_t i = 0; i < kari->credentials_count; i++)
        assert_false(directory_accepts(&directory, kari, &kari->credentials[i]));
    assert_int_equal(account_of_person(&fixture->chat, OLA)->code_step, DAY(1) / CODE_STEP_MS + 1);
}

/* Otherwise the history would not lead to its time_set_back any more. */
static void the_placeholder_of_a_reply_keeps_the_time_that_was_set_back(void **state)
{
    struct fixture *fixture = *state;
    begin(fixture);
    uint64_t first = say_on(fixture, 0);
    struct command reply = {.id = id_of(first + 1),
                            .room = slice_of("tea"),
                            .sender_id = id_of_person(KARI),
                            .text = slice_of("reply"),
                            .thread = first,
                            .at_ms = DAY(400),
                            .unseen_up_to = first,
                            .format = team_format,
                            .salt.is_set = true};
    apply(fixture, &reply, first + 1);
    assert_int_equal(set_back(fixture, OPERATOR, 1, 0), CHAT_ACCEPTED);
    append(fixture, 1, fixture->count);
    event_store_close(fixture->store);
    fixture->events[first]->bytes[fixture->events[first]->len - 1] ^= 1;
    change_event(fixture, first + 1, shared_slice(fixture->events[first]));
    struct event_store_options options = {.dir = fixture->store_dir, .may_heal = true};
    assert_int_equal(event_store_open(&fixture->store, &options, NULL), 0);
    event_store_find_flaws(fixture->store);
    struct mending mending = {.flaw = {.number = first + 1, .last = fixture->count}};
    assert_int_equal(event_store_mend(fixture->store, &mending, NULL), 0);
    check_sound(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(only_a_jump_can_be_undone),
        STORE_TEST(a_search_covers_each_stretch_that_has_its_dates),
        STORE_TEST(what_was_made_under_the_wrong_date_counts_from_before_it),
        STORE_TEST(the_placeholder_of_a_reply_keeps_the_time_that_was_set_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
