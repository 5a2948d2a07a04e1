/* forward.c and backlog.c before a leader that commits a fixed number of commands a second. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/mem.h"
#include "cluster/replicate/backlog.h"
#include "cluster/replicate/forward.h"

enum { ELECTION_MS = 400, STEP_MS = 10, RATE = 200, COMMANDS_MAX = 80 * 1000, TEXT_BYTES = 900 };
enum { FLOODER = 1, OTHER_PROGRAM, PERSON, CROWD };

struct asked {
    struct command_request request;
    uint64_t asked_ms, answered_ms;
    bool is_answered, is_sent;
    struct command_response response;
};

static struct world {
    struct chat chat;
    struct forward *forward;
    struct asked *asked;
    size_t *queue; /* the leader's: indexes of `asked` */
    size_t count, queued, committed, longest_queue;
    uint64_t now_ms, sending;
    bool is_paused, is_repeating;
    char text[TEXT_BYTES];
} world;

static void on_send(void *owner, const struct command *command, uint64_t sending)
{
    size_t index;
    (void)owner;
    memcpy(&index, command->id.bytes, sizeof index);
    world.sending = sending;
    if (world.asked[index].is_sent) return;
    world.asked[index].is_sent = true;
    world.queue[world.queued++] = index;
    if (world.queued - world.committed > world.longest_queue)
        world.longest_queue = world.queued - world.committed;
}

static void on_flush(void *owner)
{
    (void)owner;
}

static void on_response(struct command_request *request, const struct command_response *response)
{
    struct asked *asked = (struct asked *)request;
    assert_false(asked->is_answered);
    asked->is_answered = true;
    asked->answered_ms = world.now_ms;
    asked->response = *response;
}

static int setup(void **state)
{
    (void)state;
    world = (struct world){.asked = mem_new(COMMANDS_MAX * sizeof *world.asked),
                           .queue = mem_new(COMMANDS_MAX * sizeof *world.queue)};
    memset(world.text, 'x', sizeof world.text);
    chat_init(&world.chat, &(struct chat_limits){.text_code_points_max = 4000});
    world.forward = forward_new(&world.chat, ELECTION_MS, 0,
                                &(struct forward_handler){.send = on_send, .flush = on_flush});
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    forward_free(world.forward);
    chat_close(&world.chat);
    mem_free(world.asked);
    mem_free(world.queue);
    return 0;
}

static struct asked *ask_as(size_t client, bool is_from_person)
{
    assert_true(world.count < COMMANDS_MAX);
    struct asked *asked = &world.asked[world.count];
    *asked =
        (struct asked){.request = {.on_response = on_response, .is_from_person = is_from_person},
                       .asked_ms = world.now_ms};
    struct command *command = &asked->request.command;
    *command = (struct command){.room = slice_of("tea"),
                                .sender = slice_of("Ann"),
                                .text = slice_make(world.text, sizeof world.text),
                                .retried = world.is_repeating,
                                .at_ms = 1};
    memcpy(command->id.bytes, &world.count, sizeof world.count);
    memcpy(command->sender_id.bytes, &client, sizeof client);
    world.count++;
    forward_add(world.forward, &asked->request, world.now_ms);
    return asked;
}

static struct asked *ask(size_t client)
{
    return ask_as(client, client == PERSON);
}

static void commit_one(void)
{
    const struct command *command = &world.asked[world.queue[world.committed++]].request.command;
    struct event event;
    enum chat_outcome outcome = chat_apply(&world.chat, command, world.chat.index + 1, &event);
    forward_applied(world.forward, &command->id, outcome, &event);
}

static void step(void)
{
    world.now_ms += STEP_MS;
    forward_tick(world.forward, world.now_ms);
    forward_flush(world.forward, true, world.now_ms);
    for (int i = 0; i < RATE * STEP_MS / 1000; i++) {
        if (world.is_paused || world.committed == world.queued) return;
        commit_one();
    }
}

/* Sends five times what the leader can take. In the CROWD, each command has a sender of its own. */
static void flood(size_t client, int seconds)
{
    for (int steps = 0; steps < seconds * 1000 / STEP_MS; steps++) {
        for (int i = 0; i < 5 * RATE * STEP_MS / 1000; i++)
            ask(client == CROWD ? CROWD + world.count : client);
        step();
    }
}

static void finish(void)
{
    while (forward_waiting(world.forward) > 0)
        step();
}

static bool is_accepted(const struct asked *asked)
{
    return asked->is_answered && asked->response.kind == RESPONSE_ACCEPTED;
}

static void assert_full_speed_and_prompt_refusals(size_t client)
{
    flood(client, 60);
    assert_int_equal(world.committed, 60 * RATE);
    assert_in_range(world.longest_queue, 1, RATE * ELECTION_MS / 1000);
    finish();
    for (const struct asked *asked = world.asked; asked < world.asked + world.count; asked++) {
        assert_int_equal(asked->is_sent, is_accepted(asked));
        if (asked->is_sent) continue;
        assert_int_equal(asked->response.kind, RESPONSE_REJECTED);
        assert_int_equal(asked->response.rejection, CHAT_BUSY);
        assert_int_equal(asked->answered_ms, asked->asked_ms);
    }
}

static void a_flood_is_refused_at_once_and_the_rest_goes_at_full_speed(void **state)
{
    (void)state;
    assert_full_speed_and_prompt_refusals(FLOODER);
}

static void so_is_a_flood_from_many_clients(void **state)
{
    (void)state;
    assert_full_speed_and_prompt_refusals(CROWD);
}

static void a_flood_keeps_its_order_and_delays_no_other_client(void **state)
{
    (void)state;
    flood(FLOODER, 5);
    const struct asked *program = ask(OTHER_PROGRAM), *first = ask(PERSON), *second = ask(PERSON);
    flood(FLOODER, 1);
    assert_true(is_accepted(program) && is_accepted(first) && is_accepted(second));
    assert_true(first->response.number < second->response.number);
    finish();
    uint64_t last = 0;
    for (const struct asked *asked = world.asked; asked < world.asked + world.count; asked++) {
        if (asked->request.command.sender_id.bytes[0] != FLOODER || !is_accepted(asked)) continue;
        assert_true(asked->response.number > last);
        last = asked->response.number;
    }
}

static void a_person_passes_a_crowd_of_programs(void **state)
{
    (void)state;
    flood(CROWD, 5);
    const struct asked *person = ask(PERSON);
    flood(CROWD, 1);
    assert_true(is_accepted(person));
}

/* As when a program has a person's token, or their address in an open chat. */
static void a_person_passes_a_program_with_the_same_name(void **state)
{
    (void)state;
    flood(FLOODER, 5);
    const struct asked *person = ask_as(FLOODER, true);
    flood(FLOODER, 1);
    assert_true(is_accepted(person));
}

static void one_client_cannot_take_all_places(void **state)
{
    (void)state;
    world.is_paused = true;
    for (int i = 0; i < COMMANDS_WAITING_MAX; i++)
        ask(FLOODER);
    assert_int_equal(forward_waiting(world.forward), COMMANDS_WAITING_MAX - BACKLOG_RESERVED);
    for (int i = 0; i < BACKLOG_SHORT_LANE; i++)
        assert_false(ask(OTHER_PROGRAM)->is_answered);
    assert_true(ask(OTHER_PROGRAM)->is_answered);
}

static void many_clients_leave_places_for_a_new_one(void **state)
{
    (void)state;
    world.is_paused = true;
    for (size_t i = 0; i < COMMANDS_WAITING_MAX; i++)
        ask(CROWD + i % 200);
    assert_false(ask(PERSON)->is_answered);
}

static void nothing_is_refused_during_a_pause_or_after_it(void **state)
{
    (void)state;
    for (int steps = 0; steps < 20 * 1000 / STEP_MS; steps++) {
        world.is_paused = world.now_ms >= 3000 && world.now_ms < 8000;
        ask(OTHER_PROGRAM); /* half of the capacity */
        step();
    }
    finish();
    for (size_t i = 0; i < world.count; i++)
        assert_true(is_accepted(&world.asked[i]));
}

static void a_short_pause_within_a_burst_is_not_the_capacity(void **state)
{
    (void)state;
    for (int i = 0; i < RATE / 2; i++)
        ask(OTHER_PROGRAM);
    while (world.now_ms < 4000) {
        world.is_paused = world.now_ms >= 20 && world.now_ms < 970;
        ask(OTHER_PROGRAM);
        step();
    }
    finish();
    for (size_t i = 0; i < world.count; i++)
        assert_true(is_accepted(&world.asked[i]));
}

/* Quick responses to a few commands do not show how many the leader can take. */
static void a_burst_after_a_quiet_time_does_not_swamp_the_leader(void **state)
{
    (void)state;
    while (world.now_ms < 20 * 1000) {
        ask(OTHER_PROGRAM); /* half of the capacity */
        step();
    }
    for (int i = 0; i < 2 * RATE; i++)
        ask(FLOODER);
    finish();
    assert_in_range(world.longest_queue, 1, RATE * ELECTION_MS / 1000);
}

/* Each write takes all that has gathered during the one before. */
static void a_slow_disk_is_no_overload(void **state)
{
    enum { WRITE_MS = 250 };
    size_t being_written = 0;
    (void)state;
    world.is_paused = true;
    while (world.now_ms < 20 * 1000 || forward_waiting(world.forward) > 0) {
        if (world.now_ms < 20 * 1000) ask(OTHER_PROGRAM);
        step();
        if (world.now_ms % WRITE_MS != 0) continue;
        forward_set_write_time(world.forward, WRITE_MS);
        while (world.committed < being_written)
            commit_one();
        being_written = world.queued;
    }
    for (size_t i = 0; i < world.count; i++)
        assert_true(is_accepted(&world.asked[i]));
}

/* The leader's queue may still have the copy of an earlier request with the same id. */
static void a_held_command_is_not_sent_when_an_earlier_copy_is_dropped(void **state)
{
    (void)state;
    world.is_paused = true;
    flood(FLOODER, 1);
    const struct asked *held = ask(FLOODER);
    forward_dropped(world.forward, &held->request.command.id, false);
    finish();
    assert_int_equal(held->response.kind, RESPONSE_REJECTED);
    assert_false(held->is_sent);
}

static void a_held_repeat_is_not_sent_to_a_new_leader_and_ends_unknown(void **state)
{
    (void)state;
    world.is_paused = true;
    flood(FLOODER, 1);
    world.is_repeating = true;
    const struct asked *repeat = ask(FLOODER);
    forward_leader_changed(world.forward);
    finish();
    assert_int_equal(repeat->response.kind, RESPONSE_UNKNOWN);
    assert_false(repeat->is_sent);
}

static void a_held_command_waits_for_a_new_leader_as_long_as_a_sent_one(void **state)
{
    (void)state;
    world.is_paused = true;
    flood(FLOODER, 1);
    forward_flush(world.forward, false, world.now_ms);
    forward_tick(world.forward, NO_LEADER_WAIT_MAX_MS - 1);
    assert_int_equal(forward_waiting(world.forward), world.count);
    forward_tick(world.forward, NO_LEADER_WAIT_MAX_MS + 1000);
    assert_int_equal(world.asked[0].response.kind, RESPONSE_UNKNOWN);
    assert_int_equal(world.asked[world.count - 1].response.rejection, CHAT_NO_LEADER);
}

static void what_a_stuck_leader_never_got_is_busy_and_not_unknown(void **state)
{
    (void)state;
    world.is_paused = true;
    flood(FLOODER, 1);
    finish();
    for (const struct asked *asked = world.asked; asked < world.asked + world.count; asked++) {
        assert_int_equal(asked->response.kind,
                         asked->is_sent ? RESPONSE_UNKNOWN : RESPONSE_REJECTED);
        assert_true(asked->is_sent || asked->response.rejection == CHAT_BUSY);
    }
    assert_in_range(world.queued, 1, BACKLOG_WINDOW_MIN / TEXT_BYTES);
}

static void repeats_that_wait_for_the_rate_limit_hold_nobody_back(void **state)
{
    (void)state;
    world.is_paused = true;
    while (world.queued == world.count) {
        ask(FLOODER);
        step();
    }
    const struct asked *other = ask(OTHER_PROGRAM);
    forward_leader_changed(world.forward);
    step();
    assert_false(other->is_sent);
    for (size_t i = 0; i < world.queued; i++) {
        forward_rejected(world.forward, &world.asked[i].request.command.id, CHAT_TOO_FAST, 0,
                         world.sending);
    }
    step();
    assert_true(other->is_sent);
    assert_false(world.asked[0].is_answered);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_flood_is_refused_at_once_and_the_rest_goes_at_full_speed),
        TEST(so_is_a_flood_from_many_clients),
        TEST(a_flood_keeps_its_order_and_delays_no_other_client),
        TEST(a_person_passes_a_crowd_of_programs),
        TEST(a_person_passes_a_program_with_the_same_name),
        TEST(one_client_cannot_take_all_places),
        TEST(many_clients_leave_places_for_a_new_one),
        TEST(nothing_is_refused_during_a_pause_or_after_it),
        TEST(a_short_pause_within_a_burst_is_not_the_capacity),
        TEST(a_burst_after_a_quiet_time_does_not_swamp_the_leader),
        TEST(a_slow_disk_is_no_overload),
        TEST(a_held_command_is_not_sent_when_an_earlier_copy_is_dropped),
        TEST(a_held_repeat_is_not_sent_to_a_new_leader_and_ends_unknown),
        TEST(a_held_command_waits_for_a_new_leader_as_long_as_a_sent_one),
        TEST(what_a_stuck_leader_never_got_is_busy_and_not_unknown),
        TEST(repeats_that_wait_for_the_rate_limit_hold_nobody_back)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
