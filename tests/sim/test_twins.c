/* Copies with their original's address, and nodes that only look like one (node_clones.h). */
#include <stdio.h>

#include "nodes.h"
#include "operator.h"
#include "twins.h"

enum { CHANCE_MS = 15 * 1000 }; /* for something that must not happen */
enum addresses { NUMERIC, NAMED, BEHIND_NAT };

static void begin(unsigned count, enum addresses addresses)
{
    simulation_init(&cluster, 1, count, addresses == NAMED);
    cluster.has_twins = cluster.may_heal = true;
    cluster.boot_wait_ms = 60000;
    for (unsigned i = 0; i < count; i++)
        network_cut(&cluster.network, i, i, addresses == BEHIND_NAT);
    nodes_start_all();
    nodes_write_many(0, 3, "before");
    WAIT_FOR(nodes_are_level());
}

static void assert_exits(const struct computer *twin)
{
    WAIT_FOR(!twin->process.is_running);
    assert_string_equal(cluster.complaint, "");
    assert_int_equal(twin->exit_code, 3);
}

static void try_each_twin(void)
{
    uint64_t term = nodes_status(0).term;
    for (unsigned i = 0; i < cluster.count * TWIN_KINDS; i++) {
        struct computer *twin =
            twins_make(&cluster.computers[i / TWIN_KINDS], (enum twin_kind)(i % TWIN_KINDS));
        computer_start(twin);
        assert_exits(twin);
    }
    nodes_write_many(0, 1, "after");
    assert_int_equal(nodes_status(0).term, term);
    assert_int_equal(cluster.exits, 0);
}

static void twins_exit_and_cause_no_election(void **state)
{
    for (unsigned addresses = NUMERIC; addresses <= BEHIND_NAT; addresses++) {
        if (addresses > NUMERIC) nodes_end(NULL);
        begin(3, (enum addresses)addresses);
        try_each_twin();
    }
}

static void twins_of_a_single_server_exit(void **state)
{
    begin(1, NUMERIC);
    try_each_twin();
}

static void a_twin_does_not_replace_an_original_that_is_down(void **state)
{
    begin(3, NUMERIC);
    struct computer *original = &cluster.computers[0];
    uint64_t id = original->dir.raft_id;
    for (unsigned kind = TWIN_CLONE; kind <= TWIN_EMPTY; kind++) {
        struct computer *twin = twins_make(original, (enum twin_kind)kind);
        nodes_stop(0);
        computer_start(twin);
        simulation_run(&cluster, CHANCE_MS);
        assert_true(twin->process.is_running);
        nodes_start(0);
        assert_exits(twin);
        WAIT_FOR(nodes_are_ready());
        assert_int_equal(original->dir.raft_id, id);
    }
}

static void nodes_behind_nat_boot_heal_move_and_join(void **state)
{
    begin(3, BEHIND_NAT);
    for (unsigned i = 0; i < 3; i++)
        nodes_boot(i);
    WAIT_FOR(nodes_are_ready());
    nodes_boot_empty(0);
    WAIT_FOR(nodes_are_level() && nodes_are_ready());
    nodes_boot_moved(1);
    WAIT_FOR(nodes_are_ready());
    unsigned place = nodes_add("tea-4");
    network_cut(&cluster.network, place, place, true);
    nodes_start(place);
    assert_true(operator_change(&cluster, CHANGE_ADD, place, CHANCE_MS));
    WAIT_FOR(nodes_status(place).is_ready);
    assert_int_equal(cluster.exits, 0);
}

static void a_single_server_behind_nat_serves(void **state)
{
    begin(1, BEHIND_NAT);
    nodes_boot(0);
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(nodes_write_many(0, 1, "after"), 4);
}

static void move_after_letting_in(enum addresses addresses, bool does_newcomer_boot)
{
    begin(1, addresses);
    unsigned place = nodes_add("tea-2");
    struct computer *newcomer = &cluster.computers[place];
    nodes_start(place);
    assert_true(operator_change(&cluster, CHANGE_ADD, place, CHANCE_MS));
    WAIT_FOR(newcomer->dir.joined > 0);
    computer_move(&cluster.computers[0]);
    if (does_newcomer_boot) nodes_boot(place);
    simulation_run(&cluster, 1000);
    assert_int_equal(newcomer->disk.log.count, 0);
    nodes_start(0);
    WAIT_FOR(nodes_status(place).is_ready);
    assert_true(operator_change(&cluster, CHANGE_PROMOTE, place, CHANCE_MS));
    assert_int_equal(nodes_write_many(place, 1, "after"), 4);
    assert_int_equal(cluster.exits, 0);
}

static void a_single_server_moves_just_after_it_has_let_a_node_in(void **state)
{
    for (unsigned round = 0; round < 2 * (BEHIND_NAT + 1); round++) {
        if (round > 0) nodes_end(NULL);
        move_after_letting_in((enum addresses)(round / 2), round % 2 == 1);
    }
}

/* As with stale DNS, after another container has got this one's former IP address. */
static void a_node_whose_address_leads_to_another_member_runs_on(void **state)
{
    begin(3, NAMED);
    nodes_stop(0);
    snprintf(cluster.computers[0].address, sizeof cluster.computers[0].address,
             "tea-2.example:7000");
    simulation_run(&cluster, CHANCE_MS);
    nodes_start(0);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(cluster.computers[0].process.is_running);
}

int main(int argc, char **argv)
{
#define TEST(name) cmocka_unit_test_teardown(name, nodes_end)
    const struct CMUnitTest tests[] = {
        TEST(twins_exit_and_cause_no_election),
        TEST(twins_of_a_single_server_exit),
        TEST(a_twin_does_not_replace_an_original_that_is_down),
        TEST(nodes_behind_nat_boot_heal_move_and_join),
        TEST(a_single_server_behind_nat_serves),
        TEST(a_single_server_moves_just_after_it_has_let_a_node_in),
        TEST(a_node_whose_address_leads_to_another_member_runs_on),
    };
    if (argc > 1) cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
