/* After a boot, a node goes on without absent voters only by evidence (node_pulse.h). Most cases
 * run with three and with five voters. `copy` is a majority with either of two sides: `stays`,
 * which runs in the end, and `dies`, which is absent then. The last cases are about reads after a
 * mere restart. */
#include <stdio.h>
#include <unistd.h>

#include "cluster/health/quorum.h"
#include "copy.h"

enum {
    LONG_MS = (PULSE_SLACK + 2) * PULSE_MS,
    CHANCE_MS = 3 * WAIT_MS /* for something that must not happen */
};

static unsigned stays, dies; /* a bit for each place */
static struct computer *first_of(unsigned side)
{
    return &cluster.computers[__builtin_ctz(side)];
}

#define EACH(place, side)                                         \
    for (unsigned(place) = 0; (place) < cluster.count; (place)++) \
        if (((side) >> (place)&1) != 0)

/* The leader is on the side that stays, so that both sides must elect another. */
static void begin_sides(unsigned voters, unsigned keep_log)
{
    begin(voters, keep_log, WAIT_MS);
    stays = 1u << nodes_leader()->place;
    dies = 0;
    for (unsigned i = 0; i < voters; i++) {
        if (i == copy->place || i == nodes_leader()->place) continue;
        *(__builtin_popcount(dies) < (int)voters / 2 ? &dies : &stays) |= 1u << i;
    }
    write_some(1);
    simulation_run(&cluster, 1000);
}

static void with_three_and_five(void (*story)(void))
{
    for (unsigned voters = 3; voters <= 5; voters += 2) {
        begin_sides(voters, 8192);
        story();
        nodes_end(NULL);
    }
}

static void cut_power(unsigned side)
{
    EACH(place, side) computer_kill(&cluster.computers[place], true);
}

static void start_side(unsigned side)
{
    EACH(place, side) nodes_start(place);
}

static void stop_side(unsigned side)
{
    EACH(place, side) nodes_stop(place);
}

static bool says_left_out(unsigned place)
{
    char causes[QUORUM_CAUSES_MAX];
    struct cluster_status status = nodes_status(place);
    quorum_causes(causes, &status);
    return strstr(causes, "The chat went on without tea-") != NULL;
}

static void assert_goes_on(uint64_t number)
{
    WAIT_FOR(nodes_leader() != NULL && nobody_doubts());
    assert_int_equal(nodes_write_many(copy->place, 1, "after"), number);
    assert_true(nodes_raft(copy->place)->current_term > first_of(dies)->disk.log.term + 9000);
    WAIT_FOR(says_left_out(copy->place) && says_left_out(first_of(stays)->place));
}

static void assert_all_return(uint64_t count)
{
    start_side(dies);
    assert_all_have(count);
    simulation_run(&cluster, 2000);
    stop_side(dies);
    simulation_run(&cluster, 2000);
    assert_false(says_left_out(copy->place) || says_left_out(first_of(stays)->place));
    assert_int_equal(cluster.complaint[0], '\0');
}

static void assert_still_waits(void)
{
    simulation_run(&cluster, CHANCE_MS);
    assert_null(nodes_leader());
    assert_int_equal(nodes_status(copy->place).availability, UNVERIFIED);
    assert_waits(HEALING_BOOT, first_of(dies)->place);
    assert_non_null(strstr(copy->node->healings.of[HEALING_BOOT].detail, "livetea go-on"));
}

/* ---- without an image ---- */

static void power_cut(void)
{
    simulation_run(&cluster, LONG_MS);
    cut_power(~0u);
    start_side(~dies);
    simulation_run(&cluster, WAIT_MS - 500);
    assert_null(nodes_leader());
    assert_goes_on(2);
    restart(); /* the mark is on disk */
    assert_true(node_left_out_at(copy->node, first_of(dies)->dir.raft_id) != 0);
    assert_all_return(2);
}

static void the_chat_returns_from_a_power_cut_without_a_minority(void **state)
{
    with_three_and_five(power_cut);
}

/* The absent machines may have been switched on together with the late one. */
static void late_boot(void)
{
    simulation_run(&cluster, LONG_MS);
    cut_power(~0u);
    start_side(stays);
    simulation_run(&cluster, CHANCE_MS);
    nodes_start(copy->place);
    simulation_run(&cluster, WAIT_MS - 500);
    assert_null(nodes_leader());
    assert_goes_on(2);
    assert_all_return(2);
}

static void a_machine_that_boots_late_waits_as_long_as_the_others(void **state)
{
    with_three_and_five(late_boot);
}

static void shutdown_in_turn(void)
{
    stop_side(stays);
    simulation_run(&cluster, PULSE_SLACK * PULSE_MS - 5000);
    write_some(1);
    stop_side(~stays);
    cut_power(~0u);
    start_side(~dies);
    assert_goes_on(3);
    assert_all_return(3);
}

static void the_chat_returns_from_a_shutdown_in_turn(void **state)
{
    with_three_and_five(shutdown_in_turn);
}

static void assert_reboots_quickly(void)
{
    uint64_t booted_ms = cluster.schedule.now_ms;
    nodes_boot(copy->place);
    WAIT_FOR(nobody_doubts());
    write_some(1);
    assert_in_range(cluster.schedule.now_ms - booted_ms, 0, 10 * 1000);
}

static void reboot_beside_the_dead(void)
{
    cut_power(dies);
    simulation_run(&cluster, LONG_MS);
    assert_reboots_quickly();
    assert_goes_on(3);
    assert_all_return(3);
}

/* Pulses stand still during the first wait, so they cannot tell how long the dead are gone. */
static void reboot_after_a_power_cut(void)
{
    simulation_run(&cluster, LONG_MS);
    cut_power(~0u);
    start_side(~dies);
    assert_goes_on(2);
    simulation_run(&cluster, 2000);
    assert_reboots_quickly();
    assert_goes_on(4);
    assert_all_return(4);
}

static void a_reboot_does_not_wait_for_the_long_dead(void **state)
{
    with_three_and_five(reboot_beside_the_dead);
    with_three_and_five(reboot_after_a_power_cut);
}

static void two_failures(void)
{
    stop_side(stays);
    simulation_run(&cluster, LONG_MS);
    write_some(1);
    cut_power(~0u);
    start_side(~dies);
    assert_still_waits();
    char advice[64];
    snprintf(advice, sizeof advice, "run livetea go-on on %s.", copy->name);
    assert_non_null(strstr(first_of(stays)->node->healings.of[HEALING_BOOT].detail, advice));
    assert_string_equal(go_on(copy).error_code, "done");
    assert_goes_on(3);
    assert_string_equal(go_on(copy).error_code, "not_waiting");
    assert_all_return(3);
}

static void after_two_failures_the_chat_waits_for_the_operator(void **state)
{
    with_three_and_five(two_failures);
}

static void a_reboot_among_running_voters_leaves_nobody_out(void **state)
{
    for (unsigned voters = 3; voters <= 5; voters += 2) {
        begin(voters, 8192, 0);
        if (voters == 5) nodes_stop((copy->place + 1) % 5);
        simulation_run(&cluster, LONG_MS);
        nodes_boot(copy->place);
        simulation_run(&cluster, WAIT_MS);
        assert_true(nobody_doubts());
        assert_in_range(nodes_raft(copy->place)->current_term, 1, 100);
        nodes_end(NULL);
    }
}

static void a_stand_by_goes_on_after_the_voters(void **state)
{
    begin_sides(3, 8192);
    unsigned stand_by = nodes_add("tea-4");
    nodes_start(stand_by);
    assert_true(operator_change(&cluster, CHANGE_ADD, stand_by, WAIT_MS));
    simulation_run(&cluster, PULSE_MS);
    cut_power(~0u);
    nodes_start(stand_by);
    nodes_start(copy->place);
    assert_still_waits(); /* it does not vouch */
    start_side(stays);
    assert_goes_on(2);
    assert_true(says_left_out(stand_by));
}

static void a_lost_pulse_proves_nothing_and_condemns_nothing(void **state)
{
    char path[512];
    for (unsigned round = 0; round < 3; round++) {
        begin_sides(3, 8192);
        cut_power(~0u);
        EACH(place, (round != 0 ? stays : 0) | (round != 1 ? 1u << copy->place : 0))
        {
            snprintf(path, sizeof path, "%s/PULSE", cluster.computers[place].path);
            assert_int_equal(truncate(path, 30), 0);
        }
        start_side(~dies);
        assert_still_waits();
        assert_false(node_is_old(copy->node));
        assert_all_return(1);
        nodes_end(NULL);
    }
}

static void a_node_without_a_leader_shows_what_only_its_log_has(void **state)
{
    begin_sides(3, 8192);
    copy->is_store_stuck = true;
    write_some(20);
    nodes_reach(21);
    assert_true(event_store_mark_log(copy->store, node_raft_durable(copy->node)));
    EACH(place, ~0u) computer_kill(&cluster.computers[place], false);
    copy->is_store_stuck = false;
    nodes_verify(copy->place, 1);
    nodes_start(copy->place);
    assert_int_equal(copy->applied, 21);
}

static void a_single_server_has_no_pulse(void **state)
{
    char path[512];
    begin(1, 8192, WAIT_MS);
    simulation_run(&cluster, 2 * PULSE_MS);
    nodes_boot(0);
    write_some(1);
    snprintf(path, sizeof path, "%s/PULSE", copy->path);
    assert_int_not_equal(access(path, F_OK), 0);
}

/* ---- with an image ---- */

/* The other side takes a message with `copy`, and dies. `copy` starts from its image. */
static void forget_a_message(void)
{
    write_some(1);
    simulation_run(&cluster, 1000);
    cut_power(dies);
    nodes_boot_image(copy->place);
    start_side(stays);
}

/* The chat is idle meanwhile, so the image's log is as long as the others recall. */
static void image_from_before(void)
{
    nodes_take_image(copy->place);
    simulation_run(&cluster, 3 * PULSE_MS);
    cut_power(stays);
    forget_a_message();
    assert_still_waits();
    assert_all_return(2);
    /* It has passed its former pulse, so the next power cut is an ordinary one. */
    cut_power(~0u);
    start_side(~dies);
    assert_goes_on(3);
}

static void an_image_from_before_the_others_stopped_waits(void **state)
{
    with_three_and_five(image_from_before);
}

static void image_from_the_absence(void)
{
    stop_side(stays);
    simulation_run(&cluster, LONG_MS);
    nodes_take_image(copy->place);
    forget_a_message();
    assert_still_waits();
    nodes_boot(copy->place); /* its first boot has left no evidence */
    assert_still_waits();
    assert_all_return(2);
}

static void an_image_from_the_absence_of_the_others_waits(void **state)
{
    with_three_and_five(image_from_the_absence);
}

/* No rule can tell this from a power cut. Both sides then have a message 2. */
static void image_from_the_same_moment(void)
{
    nodes_take_image(copy->place);
    cut_power(stays);
    forget_a_message();
    assert_goes_on(2);
    start_side(dies);
    assert_all_have(3);
}

static void a_returning_node_brings_back_its_lost_messages(void **state)
{
    with_three_and_five(image_from_the_same_moment);
}

/* Plain messages reach the event store once a second, and the mark of the log much sooner. */
static void a_returning_node_keeps_what_only_its_log_has(void **state)
{
    for (unsigned keep_log = 8; keep_log <= 8192; keep_log *= 1024) {
        begin_sides(3, keep_log);
        struct computer *witness = first_of(dies);
        nodes_take_image(copy->place);
        cut_power(stays);
        witness->is_store_stuck = true;
        write_some(1);
        nodes_reach(2);
        assert_true(event_store_mark_log(witness->store, node_raft_durable(witness->node)));
        cut_power(dies);
        witness->is_store_stuck = false;
        nodes_verify(witness->place, 1);
        nodes_boot_image(copy->place);
        start_side(stays);
        assert_goes_on(2);
        write_some(40);
        uint64_t former_id = witness->dir.raft_id;
        nodes_start(witness->place);
        assert_all_have(43);
        assert_int_not_equal(witness->dir.raft_id, former_id); /* it had shown the message */
        nodes_end(NULL);
    }
}

/* The same image goes on twice from the same term, each time without the other's witness. */
static void two_jumps_from_one_term_differ(void **state)
{
    raft_term terms[2];
    begin_sides(3, 8192);
    cut_power(~0u);
    for (unsigned i = 0; i < 2; i++) {
        nodes_take_image(copy->place);
        nodes_start(copy->place);
        go_on(copy);
        terms[i] = nodes_raft(copy->place)->current_term;
        cut_power(~0u);
        computer_put_back(copy);
    }
    assert_true(terms[0] > TERM_JUMP && terms[1] > TERM_JUMP && terms[0] != terms[1]);
}

/* If its BOOT is damaged, only the list of members shows a clone that it has moved. */
static void nobody_vouches_for_a_clone(void **state)
{
    char path[512];
    for (unsigned has_boot = 0; has_boot < 2; has_boot++) {
        begin_sides(3, 8192);
        struct computer *clone = &cluster.computers[simulation_clone(&cluster, copy->place)];
        snprintf(path, sizeof path, "%s/BOOT", clone->path);
        if (!has_boot) assert_int_equal(truncate(path, 30), 0);
        cut_power(dies | 1u << copy->place);
        nodes_start(clone->place);
        simulation_run(&cluster, CHANCE_MS);
        assert_true(node_is_waiting(clone->node));
        assert_null(nodes_leader());
        nodes_end(NULL);
    }
}

/* The voter that runs has all that the image lacks, or misses the last message. */
static void go_on_lets_old_data_catch_up_from_newer(void **state)
{
    for (unsigned missed = 0; missed < 2; missed++) {
        begin_sides(3, 8192);
        nodes_take_image(copy->place);
        write_some(1);
        simulation_run(&cluster, 11 * 1000); /* until MEMBERS has it */
        if (missed > 0) {
            stop_side(stays);
            write_some(1);
            simulation_run(&cluster, 1000);
        }
        cut_power(dies);
        nodes_boot_image(copy->place);
        if (missed > 0) start_side(stays);
        simulation_run(&cluster, CHANCE_MS);
        assert_non_null(strstr(copy->node->healings.of[HEALING_OLD].detail, "livetea go-on"));
        assert_string_equal(go_on(copy).error_code, "done");
        WAIT_FOR(nodes_status(copy->place).availability == AVAILABLE);
        assert_int_equal(copy->applied, 2);
        assert_goes_on(3);
        start_side(dies);
        assert_all_have(3 + missed);
        nodes_end(NULL);
    }
}

/* The witness is heard, and gone again before anybody is elected. It has forgotten the image. */
static void an_image_waits_for_a_newer_log_that_it_has_heard_of(void **state)
{
    char path[512];
    begin_sides(3, 8192);
    nodes_take_image(copy->place);
    cut_power(stays);
    write_some(1);
    cut_power(dies);
    snprintf(path, sizeof path, "%s/MEMBERS", first_of(dies)->path);
    assert_int_equal(unlink(path), 0);
    nodes_boot_image(copy->place);
    start_side(dies);
    simulation_run(&cluster, 3000);
    cut_power(dies);
    start_side(stays);
    assert_still_waits();
    assert_all_return(2);
}

/* ---- reads after a restart, when the node may lack removals and revocations ---- */

static enum availability availability(void)
{
    return nodes_status(copy->place).availability;
}

/* The states in which a node trusts its tokens (node/availability.h). */
static bool serves(void)
{
    return availability() == AVAILABLE || availability() == BACKFILLING;
}

static void miss(unsigned count)
{
    write_some(1);
    WAIT_FOR(nodes_are_level());
    nodes_stop(copy->place);
    write_some(count);
}

static void a_restarted_node_serves_only_after_it_has_caught_up(void **state)
{
    for (unsigned keep_log = 8; keep_log <= 8192; keep_log *= 1024) {
        begin(3, keep_log, 0);
        miss(40);
        nodes_start(copy->place);
        WAIT_FOR(serves());
        assert_int_equal(copy->applied, 41);
        nodes_end(NULL);
    }
}

static void a_cut_stops_reads_only_after_a_restart(void **state)
{
    begin(3, 8192, 0);
    simulation_isolate(&cluster, copy->place, true);
    write_some(1);
    simulation_run(&cluster, WAIT_MS);
    assert_int_equal(availability(), AVAILABLE);
    restart();
    simulation_run(&cluster, WAIT_MS);
    assert_int_equal(availability(), UNVERIFIED);
    simulation_isolate(&cluster, copy->place, false);
    WAIT_FOR(serves());
    assert_int_equal(copy->applied, 1);
}

/* After a kill of all nodes, the first leader does not know at once what is committed. */
static void a_new_leaders_first_message_is_not_enough(void **state)
{
    begin(3, 8192, 0);
    miss(0);
    for (unsigned i = 0; i < 3; i++)
        cluster.computers[i].is_store_stuck = true;
    write_some(1);
    for (unsigned i = 0; i < 3; i++) {
        computer_kill(&cluster.computers[i], false);
        cluster.computers[i].is_store_stuck = false;
        cluster.computers[i].disk.latency_ms = 300;
    }
    for (unsigned i = 0; i < 3; i++)
        nodes_start(i);
    WAIT_FOR(serves());
    assert_int_equal(copy->applied, 2);
}

/* Its disk is sound, so it leaves nobody out, and keeps its term. */
static void go_on_lets_a_lone_node_serve_until_its_next_start(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    begin(3, 8192, 0);
    unsigned other = third();
    stop(3);
    for (unsigned starts = 0; starts < 2; starts++) {
        restart();
        simulation_run(&cluster, WAIT_MS);
        struct cluster_status status = nodes_status(copy->place);
        assert_int_equal(status.availability, UNVERIFIED);
        assert_true(status.members[other].is_awaited);
        quorum_causes(causes, &status);
        assert_non_null(strstr(causes, "livetea go-on"));
        assert_string_equal(go_on(copy).error_code, "done");
        status = nodes_status(copy->place);
        assert_int_equal(status.availability, AVAILABLE);
        assert_int_equal(status.members[other].left_out_at_ms, 0);
        assert_in_range(status.term, 1, 100);
        assert_string_equal(go_on(copy).error_code, "not_waiting");
    }
}

static void an_only_voter_serves_at_once_but_not_its_stand_by(void **state)
{
    begin(1, 8192, 0);
    nodes_start(nodes_add("tea-2"));
    assert_true(operator_change(&cluster, CHANGE_ADD, 1, WAIT_MS));
    WAIT_FOR(nodes_status(1).is_ready);
    stop(2);
    nodes_start(0);
    assert_int_equal(availability(), AVAILABLE);
    nodes_stop(0);
    nodes_start(1);
    simulation_run(&cluster, WAIT_MS);
    assert_int_equal(nodes_status(1).availability, UNVERIFIED);
}

static void a_full_node_serves_only_if_it_has_missed_nothing(void **state)
{
    for (unsigned missed = 0; missed < 2; missed++) {
        begin(3, 8192, 0);
        miss(missed);
        simulation_isolate(&cluster, copy->place, true);
        nodes_start(copy->place);
        nodes_disk(copy, 0);
        simulation_run(&cluster, WAIT_MS);
        assert_false(serves());
        simulation_isolate(&cluster, copy->place, false);
        simulation_run(&cluster, WAIT_MS);
        assert_true(nodes_status(copy->place).is_disk_full);
        assert_int_equal(serves(), missed == 0);
        nodes_end(NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE("P10", the_chat_returns_from_a_power_cut_without_a_minority),
        PROMISE("P10", the_chat_returns_from_a_shutdown_in_turn),
        cmocka_unit_test(a_machine_that_boots_late_waits_as_long_as_the_others),
        PROMISE("P10", a_reboot_does_not_wait_for_the_long_dead),
        cmocka_unit_test(after_two_failures_the_chat_waits_for_the_operator),
        cmocka_unit_test(a_reboot_among_running_voters_leaves_nobody_out),
        cmocka_unit_test_teardown(a_stand_by_goes_on_after_the_voters, nodes_end),
        PROMISE("P1", a_lost_pulse_proves_nothing_and_condemns_nothing),
        PROMISE_WITH("P9", a_node_without_a_leader_shows_what_only_its_log_has, NULL, nodes_end),
        cmocka_unit_test_teardown(a_single_server_has_no_pulse, nodes_end),
        PROMISE("P1", an_image_from_before_the_others_stopped_waits),
        PROMISE("P1", an_image_from_the_absence_of_the_others_waits),
        PROMISE("P2", a_returning_node_brings_back_its_lost_messages),
        PROMISE("P1", a_returning_node_keeps_what_only_its_log_has),
        PROMISE_WITH("P2", two_jumps_from_one_term_differ, NULL, nodes_end),
        PROMISE("P1", nobody_vouches_for_a_clone),
        PROMISE("P1", go_on_lets_old_data_catch_up_from_newer),
        PROMISE_WITH("P1", an_image_waits_for_a_newer_log_that_it_has_heard_of, NULL, nodes_end),
        cmocka_unit_test(a_restarted_node_serves_only_after_it_has_caught_up),
        cmocka_unit_test_teardown(a_cut_stops_reads_only_after_a_restart, nodes_end),
        cmocka_unit_test_teardown(a_new_leaders_first_message_is_not_enough, nodes_end),
        cmocka_unit_test_teardown(go_on_lets_a_lone_node_serve_until_its_next_start, nodes_end),
        cmocka_unit_test_teardown(an_only_voter_serves_at_once_but_not_its_stand_by, nodes_end),
        cmocka_unit_test(a_full_node_serves_only_if_it_has_missed_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
