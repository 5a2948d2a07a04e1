/* Each scenario comes close to an exception of the ledger, and is judged like a random run: it
 * passes if the ledger excuses what goes wrong. So a bug from tests/mutations/excuses.txt fails its
 * scenario only as long as the exception is narrow enough. */
#include "bad_events.h"
#include "copy.h"

enum {
    BOOT_WAIT_MS = 12 * 1000,
    CHANCE_MS = 5000, /* for something that must not happen */
    SETTLE_MS = 60 * 1000,
    STEP_MS = 50
};

static struct ledger ledger;
static struct rescues rescues;

static void begin_with_ledger(unsigned count, uint32_t boot_wait_ms)
{
    nodes_prepare(count, 8192);
    ledger = (struct ledger){.committed = 0};
    cluster.ledger = &ledger;
    rescues = (struct rescues){.count = 0};
    cluster.rescues = &rescues;
    cluster.losses = 1; /* without a loss, the ledger excuses no stop */
    cluster.may_heal = true;
    cluster.boot_wait_ms = boot_wait_ms;
    nodes_start_all();
    write_some(5);
    simulation_run(&cluster, 1000);
    WAIT_FOR(nodes_are_level());
    operator_look(&cluster);
    copy = &cluster.computers[count == 1 ? 0 : nodes_follower()];
}

static int end(void **state)
{
    simulation_close(&cluster);
    ledger_close(&ledger);
    rescues_close(&rescues);
    return 0;
}

/* Lets the operator start all nodes. Returns the exception that the run needs to pass. */
static enum exception judge(void)
{
    for (unsigned ms = 0; ms < SETTLE_MS && !nodes_are_level(); ms += STEP_MS) {
        operator_tend(&cluster);
        simulation_run(&cluster, STEP_MS);
    }
    enum exception exception = ledger_judge(&cluster, nodes_are_level());
    struct errmsg errmsg;
    if (exception_needs_rescue(exception) && !rescues_follow(&cluster, &errmsg))
        fail_msg("%s", errmsg.text);
    if (exception != NO_EXCEPTION) return exception;
    assert_string_equal(cluster.complaint, "");
    assert_true(nodes_are_level());
    return NO_EXCEPTION;
}

/* Sends a message as soon as the computer knows a leader, if that happens in time. */
static void try_writing(struct computer *computer, unsigned for_ms)
{
    static struct message message;
    struct cluster_status status;
    bool is_sent = false;
    message_init(&message, "this may replace another");
    for (unsigned ms = 0; ms < for_ms; ms += STEP_MS) {
        simulation_run(&cluster, STEP_MS);
        if (is_sent || !computer_status(computer, &status) || status.leader[0] == '\0') continue;
        nodes_send(computer, &message.request);
        is_sent = true;
    }
}

/* ---- an only voter ---- */

static void put_first_image_back(bool is_isolated)
{
    begin_with_ledger(1, BOOT_WAIT_MS);
    nodes_take_image(0);
    grow();
    grow();
    write_some(3);
    simulation_run(&cluster, CHANCE_MS);
    simulation_isolate(&cluster, 0, is_isolated);
    nodes_boot_image(0);
    try_writing(copy, CHANCE_MS);
}

static void a_first_image_beside_witnesses(void **state)
{
    put_first_image_back(false);
    judge();
}

static void a_first_image_without_witnesses(void **state)
{
    put_first_image_back(true);
    assert_int_equal(judge(), ONLY_VOTER);
}

static void begin_with_stand_by(void)
{
    begin_with_ledger(1, BOOT_WAIT_MS);
    nodes_start(nodes_add("tea-2"));
    assert_true(operator_change(&cluster, CHANGE_ADD, 1, SETTLE_MS));
    nodes_reach(5);
    simulation_run(&cluster, 1000);
}

static void an_image_beside_a_stand_by_that_was_off(void **state)
{
    begin_with_stand_by();
    nodes_stop(1);
    nodes_take_image(0);
    write_some(1);
    nodes_boot_image(0);
    nodes_start(1);
    simulation_run(&cluster, CHANCE_MS);
    judge();
}

static void an_image_beside_a_stand_by_that_has_more(void **state)
{
    begin_with_stand_by();
    nodes_take_image(0);
    write_some(1);
    simulation_run(&cluster, 1000);
    nodes_boot_image(0);
    assert_int_equal(judge(), OLD_ONLY_VOTER);
}

static void an_emptied_only_voter_meets_its_stand_by(void **state)
{
    begin_with_stand_by();
    nodes_stop(1);
    nodes_boot_empty(0);
    WAIT_FOR(nodes_leader() != NULL);
    nodes_start(1);
    nodes_exit(0);
    judge();
}

/* ---- an image whose witness is away ---- */

/* If `is_warned`, the third node remembers that the image had more. */
static void hide_witness(uint32_t boot_wait_ms, bool is_warned, unsigned for_ms)
{
    begin_with_ledger(3, boot_wait_ms);
    struct computer *witness = nodes_leader(), *away = &cluster.computers[third()];
    nodes_take_image(copy->place);
    if (is_warned) write_some(1);
    simulation_run(&cluster, 1000);
    node_progress_rewrite(away->node); /* by the usual time, it would also recall a later pulse */
    simulation_run(&cluster, 1000);
    nodes_stop(away->place);
    write_some(1);
    computer_kill(witness, false);
    nodes_start(away->place);
    nodes_boot_image(copy->place);
    try_writing(away, for_ms);
}

static void a_witness_returns_in_time(void **state)
{
    hide_witness(BOOT_WAIT_MS, false, BOOT_WAIT_MS - 3000);
    judge();
}

static void a_witness_returns_too_late(void **state)
{
    hide_witness(BOOT_WAIT_MS, false, 2 * BOOT_WAIT_MS);
    assert_int_equal(judge(), LIKE_POWER_CUT);
    for (enum exception kept = 0; kept < EXCEPTIONS; kept++)
        assert_false(exception_keeps_messages(kept) && cluster.exceptions[kept]);
}

static void a_node_starts_with_a_bad_event_after_a_fork(void **state)
{
    hide_witness(BOOT_WAIT_MS, false, 2 * BOOT_WAIT_MS);
    struct computer *victim = copy;
    for (unsigned i = 0; i < cluster.count; i++)
        if (cluster.computers[i].process.is_running) victim = &cluster.computers[i];
    assert_true(bad_events_flip(victim, 2));
    computer_kill(victim, false);
    assert_int_equal(judge(), LIKE_POWER_CUT);
}

/* The third node has missed the time in which the image was taken. */
static void an_image_that_nobody_vouches_for(void **state)
{
    begin_with_ledger(3, 0);
    struct computer *witness = nodes_leader(), *away = &cluster.computers[third()];
    nodes_stop(away->place);
    simulation_run(&cluster, (PULSE_SLACK + 2) * PULSE_MS);
    nodes_take_image(copy->place);
    write_some(1);
    computer_kill(witness, false);
    nodes_start(away->place);
    nodes_boot_image(copy->place);
    try_writing(away, 2 * BOOT_WAIT_MS);
    judge();
}

static void a_warned_image_after_the_wait(void **state)
{
    hide_witness(BOOT_WAIT_MS, true, 2 * BOOT_WAIT_MS);
    assert_true(node_is_old(copy->node));
    judge();
}

/* Only the image hears the witness. With two others that lack the entry, it is a majority. */
static void go_on_beside_a_witness(void **state)
{
    begin_with_ledger(5, FOREVER);
    unsigned places[4], count = 0;
    for (unsigned i = 0; i < 5; i++)
        if (i != copy->place) places[count++] = i;
    struct computer *witness = &cluster.computers[places[0]];
    nodes_take_image(copy->place);
    nodes_stop(places[2]);
    nodes_stop(places[3]);
    write_some(1);
    WAIT_FOR(ledger_held(witness) == ledger.committed);
    for (unsigned i = 0; i < 4; i++)
        computer_kill(&cluster.computers[places[i]], true);
    nodes_boot_image(copy->place);
    for (unsigned i = 2; i < 4; i++) {
        network_cut(&cluster.network, places[0], places[i], true);
        network_cut(&cluster.network, places[i], places[0], true);
        nodes_start(places[i]);
    }
    nodes_start(witness->place);
    simulation_run(&cluster, 2 * CHANCE_MS);
    assert_true(operator_go_on(copy));
    for (unsigned i = 2; i < 4; i++)
        assert_true(operator_go_on(&cluster.computers[places[i]]));
    try_writing(copy, 4 * CHANCE_MS);
    simulation_isolate(&cluster, witness->place, false);
    assert_int_equal(judge(), NO_EXCEPTION);
}

static void go_on_without_a_witness(void **state)
{
    begin_with_ledger(3, FOREVER);
    struct computer *witness = nodes_leader(), *away = &cluster.computers[third()];
    nodes_stop(away->place);
    nodes_take_image(copy->place);
    write_some(1);
    computer_kill(witness, false);
    nodes_start(away->place);
    nodes_boot_image(copy->place);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(operator_go_on(copy));
    try_writing(away, 2 * CHANCE_MS);
    assert_int_equal(judge(), GONE_ON);
}

/* ---- lost data ---- */

static void a_leader_is_emptied_while_it_admits_a_node(void **state)
{
    begin_with_ledger(3, 0);
    struct computer *leader = nodes_leader(), *away = &cluster.computers[third()];
    uint64_t former_id = copy->dir.raft_id;
    nodes_boot_empty(copy->place);
    WAIT_FOR(!node_has_member(leader->node, former_id));
    computer_kill(away, true);
    computer_kill(copy, true);
    simulation_run(&cluster, CHANCE_MS);
    nodes_boot_empty(leader->place);
    assert_int_equal(judge(), MAJORITY_LOST);
}

static void damage_log(struct computer *computer)
{
    computer->disk.log.is_damaged = true;
    computer_lose_data(computer);
}

static void all_logs_are_damaged(void **state)
{
    begin_with_ledger(3, 0);
    stop(3);
    for (unsigned i = 0; i < 3; i++)
        damage_log(&cluster.computers[i]);
    assert_int_equal(judge(), MAJORITY_LOST);
}

static void a_node_boots_while_another_moves_with_a_bad_log(void **state)
{
    begin_with_ledger(3, BOOT_WAIT_MS);
    unsigned booted = third();
    computer_move(copy);
    damage_log(copy);
    nodes_boot(booted);
    judge();
}

/* ---- damaged events ---- */

static void each_node_has_another_bad_event(void **state)
{
    begin_with_ledger(3, 0);
    for (unsigned i = 0; i < 3; i++)
        assert_true(bad_events_flip(&cluster.computers[i], i + 2));
    simulation_run(&cluster, CHANCE_MS);
    judge();
}

static void all_nodes_have_the_same_bad_event(void **state)
{
    begin_with_ledger(3, 0);
    for (unsigned i = 0; i < 3; i++)
        assert_true(bad_events_flip(&cluster.computers[i], 2));
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(judge(), EVENT_DESTROYED);
}

static void a_moved_node_has_a_bad_event(void **state)
{
    begin_with_ledger(3, 0);
    nodes_boot_moved(copy->place);
    assert_true(bad_events_flip(copy, 2));
    simulation_run(&cluster, CHANCE_MS);
    judge();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_first_image_beside_witnesses, end),
        cmocka_unit_test_teardown(a_first_image_without_witnesses, end),
        cmocka_unit_test_teardown(an_image_beside_a_stand_by_that_was_off, end),
        cmocka_unit_test_teardown(an_image_beside_a_stand_by_that_has_more, end),
        cmocka_unit_test_teardown(an_emptied_only_voter_meets_its_stand_by, end),
        cmocka_unit_test_teardown(a_witness_returns_in_time, end),
        cmocka_unit_test_teardown(a_witness_returns_too_late, end),
        cmocka_unit_test_teardown(a_node_starts_with_a_bad_event_after_a_fork, end),
        cmocka_unit_test_teardown(an_image_that_nobody_vouches_for, end),
        cmocka_unit_test_teardown(a_warned_image_after_the_wait, end),
        cmocka_unit_test_teardown(go_on_beside_a_witness, end),
        cmocka_unit_test_teardown(go_on_without_a_witness, end),
        cmocka_unit_test_teardown(a_leader_is_emptied_while_it_admits_a_node, end),
        cmocka_unit_test_teardown(all_logs_are_damaged, end),
        cmocka_unit_test_teardown(a_node_boots_while_another_moves_with_a_bad_log, end),
        cmocka_unit_test_teardown(each_node_has_another_bad_event, end),
        cmocka_unit_test_teardown(all_nodes_have_the_same_bad_event, end),
        cmocka_unit_test_teardown(a_moved_node_has_a_bad_event, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
