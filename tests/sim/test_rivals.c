/* Two clusters with the same history, after `livetea recover` or `restore` (node_split_brain.h). */
#include <stdio.h>

#include "cluster/health/quorum.h"
#include "nodes.h"
#include "restoring.h"

static void begin(unsigned count)
{
    nodes_begin(count, 8192);
    nodes_write_many(0, 3, "before");
    simulation_run(&cluster, 2000); /* until they can vouch for each other */
    WAIT_FOR(nodes_are_level());
}

static void lose_power(void)
{
    for (unsigned i = 0; i < cluster.count; i++)
        computer_kill(&cluster.computers[i], true);
}

static void start_restored(unsigned place)
{
    assert_true(restore_in_place(&cluster.computers[place]));
    nodes_start(place);
}

/* The new cluster begins while it cannot reach the old one. */
static void recover(unsigned place)
{
    simulation_isolate(&cluster, place, true);
    start_restored(place);
    WAIT_FOR(nodes_status(place).is_ready);
    simulation_isolate(&cluster, place, false);
}

static bool is_superseded(unsigned place)
{
    return nodes_status(place).superseded_by[0] != '\0';
}

static bool accepts(unsigned place)
{
    struct message message;
    message_init(&message, "after");
    message_send(&message, place);
    return message.response.kind == RESPONSE_ACCEPTED;
}

static void old_members_that_come_back_accept_nothing(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    begin(3);
    lose_power();
    recover(2);
    nodes_start(0);
    nodes_start(1);
    simulation_run(&cluster, 10 * ELECTION_MS);
    assert_true(!accepts(0) && !accepts(1) && accepts(2));
    struct cluster_status old = nodes_status(0), new = nodes_status(2);
    assert_string_equal(old.superseded_by, "tea-3");
    assert_true(!old.is_ready && !quorum_of(&old).goes_on);
    assert_int_equal(cluster.computers[0].applied, 3);
    quorum_causes(causes, &new);
    assert_true(quorum_of(&new).has_warning && strstr(causes, "tea-1") && strstr(causes, "tea-2"));

    nodes_stop(2); /* a restart of the new cluster gives the old one no chance */
    simulation_run(&cluster, 10 * ELECTION_MS);
    assert_true(!accepts(0) && !accepts(1));
    nodes_start(2);
    WAIT_FOR(nodes_status(2).rivals_count == 2);
    nodes_stop(0);
    nodes_stop(1);
    WAIT_FOR(!nodes_status(2).members[0].has_rival);
}

static void old_members_that_start_first_stop_when_the_new_cluster_starts(void **state)
{
    begin(3);
    lose_power();
    nodes_start(0);
    nodes_start(1);
    nodes_write_many(0, 1, "only here");
    recover(2);
    WAIT_FOR(is_superseded(0) && is_superseded(1));
    assert_true(!accepts(0) && !accepts(1) && accepts(2));
    assert_int_equal(cluster.computers[0].applied, 4);
}

static void the_old_cluster_goes_on_when_its_member_is_back(void **state)
{
    begin(3);
    lose_power();
    computer_save(&cluster.computers[2], true);
    recover(2);
    nodes_start(0);
    nodes_start(1);
    WAIT_FOR(is_superseded(0) && is_superseded(1));
    nodes_stop(2);
    computer_put_back(&cluster.computers[2]);
    nodes_start(2);
    WAIT_FOR(nodes_are_ready());
    assert_true(accepts(0));
}

static void a_trial_does_not_stop_a_cluster_that_was_never_lost(void **state)
{
    begin(3);
    nodes_stop(2);
    recover(2);
    WAIT_FOR(nodes_status(0).members[2].is_elsewhere && nodes_status(2).rivals_count == 2);
    simulation_run(&cluster, 10 * ELECTION_MS);
    assert_true(accepts(0) && accepts(1));
}

static void a_cluster_with_another_history_replaces_nobody(void **state)
{
    begin(3);
    lose_power();
    computer_empty(&cluster.computers[2]);
    nodes_fill(2, 5);
    nodes_start(2);
    WAIT_FOR(nodes_leader() != NULL);
    nodes_start(0);
    nodes_start(1);
    WAIT_FOR(nodes_status(0).members[2].is_elsewhere && nodes_status(2).rivals_count == 2);
    nodes_write_many(0, 1, "after");
    assert_true(!is_superseded(0) && !is_superseded(1));
}

static void a_recovered_node_claims_no_old_member(void **state)
{
    nodes_begin_healing(3, 8192, 0);
    nodes_write_many(0, 3, "before");
    WAIT_FOR(nodes_are_level());
    nodes_stop(2);
    recover(2);
    WAIT_FOR(nodes_status(0).members[2].is_elsewhere && nodes_status(2).rivals_count == 2);
    simulation_run(&cluster, ELECTION_MS);
    assert_int_equal(nodes_status(0).rivals_count + nodes_status(1).rivals_count, 0);
}

static void an_emptied_node_that_began_alone_claims_no_member(void **state)
{
    nodes_begin_healing(3, 8192, 0);
    nodes_write_many(0, 3, "before");
    WAIT_FOR(nodes_are_level());
    lose_power();
    computer_empty(&cluster.computers[2]);
    nodes_fill(2, 0);
    nodes_start(2);
    WAIT_FOR(nodes_leader() != NULL);
    nodes_start(0);
    nodes_start(1);
    WAIT_FOR(cluster.computers[2].applied == 3);
    assert_int_equal(nodes_status(0).rivals_count + nodes_status(1).rivals_count, 0);
}

static void begin_healing(void)
{
    nodes_begin_healing(3, 8192, 60000);
    nodes_write_many(0, 3, "before");
    WAIT_FOR(nodes_are_level());
}

static void assert_refused(unsigned place)
{
    assert_int_equal(nodes_exit(place), 3);
    assert_non_null(strstr(cluster.computers[place].last_words, "would begin a second chat"));
    nodes_verify(place, 3);
}

static void a_restored_node_exits_beside_a_majority_and_heals_once_emptied(void **state)
{
    begin_healing();
    nodes_stop(2);
    start_restored(2);
    assert_refused(2);
    assert_true(accepts(0));
    nodes_boot_empty(2);
    WAIT_FOR(nodes_are_level());
}

static void a_restored_first_server_begins_only_when_the_majority_has_stopped(void **state)
{
    struct computer *first = &cluster.computers[0];
    begin_healing();
    nodes_stop(0);
    simulation_run(&cluster, 10000);
    snprintf(first->peers, sizeof first->peers, "tea-1=10.0.0.1:7000");
    start_restored(0);
    assert_refused(0);
    nodes_stop(1);
    nodes_start(0);
    WAIT_FOR(nodes_status(0).is_ready);
    assert_true(accepts(0));
}

static void the_old_cluster_goes_on_when_its_rival_is_emptied(void **state)
{
    begin_healing();
    for (unsigned i = 0; i < 3; i++)
        nodes_stop(i);
    recover(2);
    nodes_start(0);
    nodes_start(1);
    WAIT_FOR(is_superseded(0) && is_superseded(1));
    nodes_boot_empty(2);
    WAIT_FOR(nodes_are_level());
    assert_true(accepts(2));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, nodes_end)
    const struct CMUnitTest tests[] = {
        TEST(old_members_that_come_back_accept_nothing),
        TEST(old_members_that_start_first_stop_when_the_new_cluster_starts),
        TEST(the_old_cluster_goes_on_when_its_member_is_back),
        TEST(a_trial_does_not_stop_a_cluster_that_was_never_lost),
        TEST(a_cluster_with_another_history_replaces_nobody),
        TEST(a_recovered_node_claims_no_old_member),
        TEST(an_emptied_node_that_began_alone_claims_no_member),
        TEST(a_restored_node_exits_beside_a_majority_and_heals_once_emptied),
        TEST(a_restored_first_server_begins_only_when_the_majority_has_stopped),
        TEST(the_old_cluster_goes_on_when_its_rival_is_emptied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
