/* Old disk images in a cluster of one or two voters, where a stand-by may know more than they. */
#include "cluster/health/quorum.h"
#include "copy.h"

static void an_only_voter_ends_if_a_stand_by_has_more(void **state)
{
    begin(1, 8192, FOREVER);
    nodes_start(nodes_add("tea-2"));
    assert_true(operator_change(&cluster, CHANGE_ADD, 1, 30 * 1000));
    write_some(1);
    nodes_reach(1);
    nodes_take_image(0);
    nodes_take_image(1);
    write_some(1);
    simulation_run(&cluster, 1000);
    nodes_boot_image(1);
    assert_all_have(2);
    nodes_boot_image(0);
    assert_int_equal(nodes_exit(0), 3);
    assert_int_equal(cluster.computers[1].applied, 2);
    assert_non_null(strstr(copy->last_words, "run livetea recover on tea-2"));
    assert_null(strstr(copy->last_words, "members remove"));
    simulation_run(&cluster, 2 * HEARTBEAT_AWAY_MS);
    char causes[QUORUM_CAUSES_MAX];
    struct cluster_status status = nodes_status(1);
    quorum_causes(causes, &status);
    assert_non_null(strstr(causes, "run livetea recover on tea-2"));
}

/* After its kill, the stand-by does not remember how far the voter's log was. */
static void an_only_voter_heeds_what_a_stand_by_has_committed(void **state)
{
    for (unsigned is_promoted = 0; is_promoted < 2; is_promoted++) {
        begin(1, 8192, FOREVER);
        nodes_start(nodes_add("tea-2"));
        assert_true(operator_change(&cluster, CHANGE_ADD, 1, 30 * 1000));
        simulation_run(&cluster, 11 * 1000);
        nodes_take_image(0);
        if (is_promoted) assert_true(operator_change(&cluster, CHANGE_PROMOTE, 1, 30 * 1000));
        write_some(1);
        WAIT_FOR(cluster.computers[1].durable == 1);
        uint64_t id = cluster.computers[1].dir.raft_id;
        computer_kill(&cluster.computers[1], false);
        nodes_boot_image(0);
        nodes_start(1);
        if (is_promoted)
            assert_all_have(1);
        else
            assert_int_equal(nodes_exit(0), 3);
        assert_int_equal(cluster.computers[1].dir.raft_id, id); /* it did not have to heal */
        assert_int_equal(cluster.computers[1].applied, 1);
        nodes_end(NULL);
    }
}

/* The stores have not recorded the promotions as committed. But the second proves the first. */
static void an_only_voter_heeds_a_newer_list(void **state)
{
    begin(1, 8192, FOREVER);
    for (unsigned place = 1; place < 3; place++) {
        nodes_start(nodes_add(place == 1 ? "tea-2" : "tea-3"));
        assert_true(operator_change(&cluster, CHANGE_ADD, place, 30 * 1000));
    }
    simulation_run(&cluster, 11 * 1000);
    nodes_take_image(0);
    for (unsigned place = 1; place < 3; place++)
        cluster.computers[place].is_store_stuck = true;
    for (unsigned place = 1; place < 3; place++)
        assert_true(operator_change(&cluster, CHANGE_PROMOTE, place, 30 * 1000));
    write_some(1);
    for (unsigned place = 1; place < 3; place++) {
        computer_kill(&cluster.computers[place], false);
        cluster.computers[place].is_store_stuck = false;
    }
    nodes_boot_image(0);
    nodes_start(1);
    nodes_start(2);
    assert_all_have(1);
}

/* Two voters and a stand-by, at place 2. `copy` leads and has an image; the other is cut off. */
static unsigned begin_with_stand_by(void)
{
    begin(1, 8192, FOREVER);
    grow();
    nodes_start(nodes_add("tea-3"));
    assert_true(operator_change(&cluster, CHANGE_ADD, 2, 30 * 1000));
    simulation_run(&cluster, 2000);
    copy = nodes_leader();
    nodes_take_image(copy->place);
    simulation_isolate(&cluster, 1 - copy->place, true);
    return 1 - copy->place;
}

static void promote_and_write(unsigned away)
{
    cluster.computers[away].is_member = false; /* so that the operator asks the leader */
    assert_true(operator_ask(&cluster, CHANGE_PROMOTE, 2));
    WAIT_FOR(node_votes(copy->node, cluster.computers[2].dir.raft_id));
    write_some(1);
}

/* The stand-by stays off. The kills also drop what is on its way to the other voter. */
static void restart_voters_with_image(unsigned away)
{
    computer_kill(&cluster.computers[2], false);
    computer_kill(&cluster.computers[away], false);
    nodes_boot_image(copy->place);
    simulation_isolate(&cluster, away, false);
    nodes_start(away);
}

/* The leader and the promoted stand-by commit a message. Neither the image nor the other voter
 * knows that they could. */
static void an_image_of_one_of_two_voters_waits_for_the_stand_by(void **state)
{
    unsigned away = begin_with_stand_by();
    promote_and_write(away);
    restart_voters_with_image(away);
    simulation_run(&cluster, 20 * 1000);
    assert_null(nodes_leader());
    assert_waits(HEALING_BOOT, 2);
    nodes_start(2);
    assert_all_have(1);
}

/* The image does not know the stand-by, and the other voter dies before its store has recorded the
 * addition as committed. But an addition takes two entries, so its log proves the first. */
static void an_image_from_before_the_stand_by_waits_for_it_too(void **state)
{
    begin(1, 8192, FOREVER);
    grow();
    copy = nodes_leader();
    unsigned away = 1 - copy->place;
    nodes_take_image(copy->place);
    cluster.computers[away].is_store_stuck = true;
    nodes_start(nodes_add("tea-3"));
    assert_true(operator_change(&cluster, CHANGE_ADD, 2, 30 * 1000));
    simulation_run(&cluster, 2000);
    simulation_isolate(&cluster, away, true);
    promote_and_write(away);
    computer_kill(&cluster.computers[away], false);
    cluster.computers[away].is_store_stuck = false;
    restart_voters_with_image(away);
    simulation_run(&cluster, 20 * 1000);
    assert_null(nodes_leader());
    nodes_start(2);
    assert_all_have(1);
}

static void go_on_ends_the_wait_for_a_dead_stand_by(void **state)
{
    simulation_isolate(&cluster, begin_with_stand_by(), false);
    computer_kill(&cluster.computers[2], false);
    nodes_boot_moved(copy->place);
    simulation_run(&cluster, 20 * 1000);
    assert_waits(HEALING_MOVE, 2);
    assert_int_equal(go_on(copy).result, CHANGE_DONE);
    write_some(1);
}

static void an_entry_that_only_a_stand_by_has_blocks_no_election(void **state)
{
    unsigned away = begin_with_stand_by();
    uint64_t before = raft_last_index(&copy->node->raft);
    struct message doomed;
    message_init(&doomed, "never committed");
    nodes_send(copy, &doomed.request);
    WAIT_FOR(cluster.computers[2].node->raft.last_stored > before);
    restart_voters_with_image(away);
    nodes_start(2);
    write_some(1);
    assert_all_have(1);
}

/* The new node is in the log, but only a leader can let it in. */
static void nobody_waits_for_a_stand_by_that_has_no_data_yet(void **state)
{
    begin(1, 8192, FOREVER);
    grow();
    nodes_start(nodes_add("tea-3"));
    simulation_run(&cluster, 2000);
    copy = nodes_leader();
    unsigned away = 1 - copy->place;
    uint64_t before = raft_last_index(&copy->node->raft);
    simulation_isolate(&cluster, away, true);
    cluster.computers[away].is_member = false; /* so that the operator asks the leader */
    assert_true(operator_ask(&cluster, CHANGE_ADD, 2));
    WAIT_FOR(copy->node->raft.last_stored > before);
    nodes_boot_moved(copy->place);
    simulation_isolate(&cluster, away, false);
    WAIT_FOR(nodes_leader() != NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P1", an_only_voter_ends_if_a_stand_by_has_more, NULL, nodes_end),
        PROMISE("P1", an_only_voter_heeds_what_a_stand_by_has_committed),
        PROMISE_WITH("P1", an_only_voter_heeds_a_newer_list, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_of_one_of_two_voters_waits_for_the_stand_by, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_from_before_the_stand_by_waits_for_it_too, NULL, nodes_end),
        cmocka_unit_test_teardown(go_on_ends_the_wait_for_a_dead_stand_by, nodes_end),
        cmocka_unit_test_teardown(an_entry_that_only_a_stand_by_has_blocks_no_election, nodes_end),
        cmocka_unit_test_teardown(nobody_waits_for_a_stand_by_that_has_no_data_yet, nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
