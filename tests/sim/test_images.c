/* Nodes that wait after a boot or a move, and heal if they are an old disk image. */
#include <stdio.h>
#include <unistd.h>

#include "copy.h"

static void an_old_image_or_directory_catches_up(void **state)
{
    static const unsigned voters[] = {2, 3, 5};
    for (unsigned round = 0; round < 12; round++) {
        begin(voters[round % 3], round % 2 == 0 ? 8192 : 8, round < 8 ? FOREVER : 0);
        if (round >= 6) copy = nodes_leader();
        computer_save(copy, round % 4 < 2);
        write_some(30);
        simulation_run(&cluster, 500);
        nodes_boot_image(copy->place);
        WAIT_FOR(nodes_status(copy->place).availability == UNVERIFIED);
        WAIT_FOR(nodes_status(copy->place).availability == AVAILABLE ||
                 nodes_status(copy->place).availability == BACKFILLING);
        assert_int_equal(copy->applied, 30);
        for (unsigned i = 1; 2 * i < cluster.count; i++) /* the rest need its vote */
            computer_kill(&cluster.computers[(copy->place + i) % cluster.count], false);
        write_some(1);
        assert_int_equal(cluster.exits, 0);
        nodes_end(NULL);
    }
}

static void three_restored_machines_go_on_from_the_newest(void **state)
{
    for (unsigned round = 0; round < 6; round++) {
        begin(3, 8192, FOREVER);
        for (unsigned i = 0; i < 3; i++) {
            write_some(5);
            simulation_run(&cluster, round < 3 ? 11 * 1000 : 100); /* remembered, or not */
            nodes_take_image((round + i) % 3);
        }
        stop(3);
        for (unsigned i = 0; i < 3; i++) {
            nodes_boot_image(i);
            simulation_run(&cluster, 4000);
        }
        assert_all_have(15);
        nodes_end(NULL);
    }
}

/* A witness that was killed does not remember the image's last entries, but it has them. */
static void an_image_waits_for_the_only_witness(void **state)
{
    for (unsigned round = 0; round < 4; round++) {
        begin(3, 8192, round < 2 ? FOREVER : WAIT_MS);
        unsigned witness = nodes_leader()->place, away = third();
        nodes_take_image(copy->place);
        simulation_isolate(&cluster, away, true);
        write_some(3);
        simulation_isolate(&cluster, away, false);
        simulation_isolate(&cluster, witness, true);
        if (round % 2 == 0) computer_kill(&cluster.computers[witness], false);
        nodes_boot_image(copy->place);
        simulation_run(&cluster, round < 2 ? 90 * 1000 : WAIT_MS / 2);
        assert_null(nodes_leader());
        assert_waits(HEALING_BOOT, witness);
        simulation_isolate(&cluster, witness, false);
        if (round % 2 == 0) nodes_start(witness);
        assert_all_have(3);
        nodes_end(NULL);
    }
}

/* The witness does not remember the image's last entries, and gets no votes for a while. The third
 * node comes back just after the wait. */
static void an_image_heeds_a_witness_after_the_wait_too(void **state)
{
    begin(3, 8192, WAIT_MS);
    unsigned witness = nodes_leader()->place, away = third();
    nodes_take_image(copy->place);
    computer_kill(&cluster.computers[away], false);
    write_some(1);
    computer_kill(&cluster.computers[witness], false);
    nodes_boot_image(copy->place);
    nodes_start(witness);
    simulation_run(&cluster, WAIT_MS - 100);
    network_cut(&cluster.network, copy->place, witness, true);
    network_cut(&cluster.network, away, witness, true);
    simulation_run(&cluster, 200);
    nodes_start(away);
    simulation_run(&cluster, 3000);
    assert_null(nodes_leader());
    simulation_isolate(&cluster, witness, false);
    assert_all_have(1);
}

static void a_restart_begins_no_wait_and_ends_or_prolongs_none(void **state)
{
    begin(3, 8192, WAIT_MS);
    nodes_stop(third());
    restart();
    assert_true(nobody_doubts());
    nodes_boot(copy->place);
    simulation_run(&cluster, WAIT_MS / 2);
    restart();
    simulation_run(&cluster, WAIT_MS / 2 - 500);
    assert_null(nodes_leader());
    simulation_run(&cluster, 1000);
    assert_true(nobody_doubts());
    restart();
    assert_true(nobody_doubts());
    write_some(1);
}

static void one_of_five_may_boot_while_another_is_dead(void **state)
{
    begin(5, 8192, FOREVER);
    nodes_stop((copy->place + 1) % 5);
    nodes_boot(copy->place);
    WAIT_FOR(nobody_doubts());
}

static void a_damaged_boot_file_begins_a_wait_and_go_on_ends_any_once(void **state)
{
    char path[512];
    begin(3, 8192, FOREVER);
    unsigned dead = third();
    nodes_stop(dead);
    snprintf(path, sizeof path, "%s/BOOT", copy->path);
    for (enum healing_cause cause = HEALING_BOOT; cause <= HEALING_COPY; cause++) {
        if (cause == HEALING_BOOT) assert_int_equal(truncate(path, 30), 0);
        if (cause == HEALING_MOVE) nodes_boot_moved(copy->place);
        if (cause == HEALING_COPY) {
            nodes_stop(copy->place);
            computer_save(copy, false);
            computer_put_back(copy);
        }
        restart();
        simulation_run(&cluster, 10 * 1000);
        assert_waits(cause, dead);
        assert_int_equal(go_on(copy).result, CHANGE_DONE);
        write_some(1);
        simulation_run(&cluster, 1000);
        restart();
        assert_true(nobody_doubts());
    }
}

static void a_clone_gets_no_vote_and_leaves(void **state)
{
    begin(3, 8192, WAIT_MS);
    struct computer *original = copy;
    unsigned leader = nodes_leader()->place, away = third();
    copy = &cluster.computers[simulation_clone(&cluster, original->place)];
    simulation_isolate(&cluster, away, true);
    simulation_isolate(&cluster, copy->place, true);
    network_cut(&cluster.network, away, copy->place, false);
    network_cut(&cluster.network, copy->place, away, false);
    nodes_start(copy->place);
    write_some(3);
    simulation_run(&cluster, 2 * WAIT_MS);
    assert_string_equal(nodes_status(away).leader, "");
    assert_waits(HEALING_MOVE, leader);
    simulation_isolate(&cluster, away, false);
    simulation_isolate(&cluster, copy->place, false);
    assert_int_equal(nodes_exit(copy->place), 3);
    assert_non_null(strstr(copy->last_words, "a member that still runs"));
    copy = original;
    assert_all_have(3);
}

/* Until a member hears the clone, it would also accept the original. */
static void a_clone_waits_until_the_members_hear_it(void **state)
{
    begin(3, 8192, WAIT_MS);
    struct computer *members[] = {nodes_leader(), &cluster.computers[third()]};
    uint64_t id = copy->dir.raft_id;
    stop(3);
    copy = &cluster.computers[simulation_clone(&cluster, copy->place)];
    nodes_start(copy->place);
    simulation_run(&cluster, 5000);
    for (size_t i = 0; i < 2; i++)
        nodes_start(members[i]->place);
    WAIT_FOR(!node_is_in_doubt(copy->node));
    for (size_t i = 0; i < 2; i++)
        assert_true(neighbour_is_up(heartbeats_know(&members[i]->node->heartbeats, id)));
}

static void an_original_whose_clone_has_its_place_ends(void **state)
{
    begin(3, 8192, WAIT_MS);
    struct computer *original = copy;
    computer_kill(original, false);
    copy = &cluster.computers[simulation_clone(&cluster, original->place)];
    nodes_start(copy->place);
    assert_all_have(0);
    original->is_odd = true;
    nodes_start(original->place);
    assert_int_equal(nodes_exit(original->place), 3);
    assert_non_null(strstr(original->last_words, copy->address));
    write_some(1);
    assert_all_have(1);
}

static void link_both_ways(unsigned one, unsigned other)
{
    network_cut(&cluster.network, one, other, false);
    network_cut(&cluster.network, other, one, false);
}

/* One member has met the clone during a partition. The other, which could refuse it, then dies or
 * is removed. */
static void a_waiting_clone_gives_way_to_an_original_that_has_gone_on(void **state)
{
    for (unsigned is_removed = 0; is_removed < 2; is_removed++) {
        begin(3, 8192, WAIT_MS);
        unsigned leader = nodes_leader()->place, away = third();
        unsigned clone = simulation_clone(&cluster, copy->place);
        simulation_isolate(&cluster, away, true);
        simulation_isolate(&cluster, clone, true);
        link_both_ways(away, clone);
        nodes_start(clone);
        write_some(3);
        WAIT_FOR(
            strcmp(heartbeats_named(&cluster.computers[away].node->heartbeats, copy->name)->address,
                   cluster.computers[clone].address) == 0);
        if (!is_removed) computer_kill(&cluster.computers[leader], true);
        simulation_isolate(&cluster, away, false);
        if (is_removed) assert_true(operator_change(&cluster, CHANGE_REMOVE, leader, WAIT_MS));
        assert_int_equal(nodes_exit(clone), 3);
        assert_non_null(strstr(cluster.computers[clone].last_words, "a member that still runs"));
        assert_int_equal(nodes_write_many(copy->place, 1, "after"), 4);
        nodes_end(NULL);
    }
}

static void hear_question_of_clone(void *node)
{
    char self[SELF_SIZE];
    snprintf(self, sizeof self, "%s=10.0.9.9:7000", copy->name);
    node_met(node, copy->dir.raft_id, self);
}

/* The clone only asks, and then exits. The original's connections outlast its silence. */
static void an_original_returns_after_its_clone_has_taken_its_address(void **state)
{
    begin(3, 8192, WAIT_MS);
    simulation_isolate(&cluster, copy->place, true);
    simulation_run(&cluster, HEARTBEAT_AWAY_MS + 200);
    computer_run(nodes_leader(), hear_question_of_clone, nodes_leader()->node);
    simulation_isolate(&cluster, copy->place, false);
    write_some(1);
    assert_all_have(1);
}

/* The member that has met the clone answers first. */
static void an_emptied_original_heals_although_one_member_lists_its_clone(void **state)
{
    begin(3, 8192, WAIT_MS);
    write_some(1);
    unsigned misled = third(), clone = simulation_clone(&cluster, copy->place);
    simulation_isolate(&cluster, misled, true);
    simulation_isolate(&cluster, clone, true);
    link_both_ways(misled, clone);
    nodes_start(clone);
    simulation_run(&cluster, 3 * HEARTBEAT_AWAY_MS);
    simulation_isolate(&cluster, copy->place, true);
    link_both_ways(misled, copy->place);
    nodes_boot_empty(copy->place);
    simulation_run(&cluster, 2000);
    assert_true(copy->process.is_running);
    computer_kill(&cluster.computers[clone], true);
    simulation_isolate(&cluster, misled, false);
    simulation_isolate(&cluster, copy->place, false);
    WAIT_FOR(copy->applied == 1 && !node_is_rejoining(copy->node));
}

/* The only member that could have refused the clone has forgotten the original. */
static void an_emptied_member_does_not_vouch_for_a_clone(void **state)
{
    begin(3, 8192, WAIT_MS);
    unsigned original = copy->place, leader = nodes_leader()->place;
    copy = &cluster.computers[simulation_clone(&cluster, original)];
    simulation_isolate(&cluster, original, true);
    nodes_boot_empty(leader);
    nodes_start(copy->place);
    simulation_run(&cluster, 2 * WAIT_MS);
    assert_waits(HEALING_MOVE, leader);
}

static void a_machine_may_move_but_not_with_old_data(void **state)
{
    for (unsigned round = 0; round < 2; round++) {
        begin(3, 8192, round * WAIT_MS);
        nodes_boot_moved(copy->place);
        write_some(1);
        assert_all_have(1);
        nodes_take_image(copy->place);
        write_some(1);
        simulation_run(&cluster, 1000);
        computer_move(copy);
        computer_put_back(copy);
        for (unsigned starts = 0; starts < 2; starts++) {
            nodes_start(copy->place);
            assert_int_equal(nodes_exit(copy->place), 3);
        }
        nodes_end(NULL);
    }
}

static void an_image_of_a_single_server_waits_to_be_asked(void **state)
{
    for (unsigned round = 0; round < 4; round++) {
        begin(1, round < 2 ? 8192 : 8, WAIT_MS);
        write_some(1);
        nodes_take_image(0);
        for (unsigned i = 0; i <= round % 2; i++)
            grow();
        write_some(30);
        nodes_boot_image(0);
        struct message message;
        message_init(&message, "at once");
        nodes_send(copy, &message.request);
        message_settle(&message, 0);
        assert_all_have(32);
        nodes_end(NULL);
    }
}

static void an_old_directory_of_a_single_server_waits_to_be_asked(void **state)
{
    struct message message;
    begin(1, 8192, WAIT_MS);
    write_some(1);
    computer_save(copy, false);
    grow();
    grow();
    write_some(3);
    nodes_stop(0);
    computer_put_back(copy);
    nodes_start(0);
    message_init(&message, "at once");
    nodes_send(copy, &message.request);
    message_settle(&message, 0);
    assert_all_have(5);
}

/* It joins again under a new id, and sends the message that it has accepted. */
static void an_image_that_has_led_alone_loses_no_message(void **state)
{
    for (unsigned own = 0; own < 2; own++) {
        begin(1, 8192, WAIT_MS);
        write_some(1);
        nodes_take_image(0);
        grow();
        grow();
        write_some(3);
        simulation_isolate(&cluster, 0, true);
        nodes_boot_image(0);
        simulation_run(&cluster, 5000);
        nodes_write_many(0, own, "only here");
        simulation_isolate(&cluster, 0, false);
        WAIT_FOR(copy->applied == 4 + own && nodes_are_level());
        nodes_end(NULL);
    }
}

static void nobody_waits_for_a_member_that_has_lost_its_data(void **state)
{
    begin(3, 8192, FOREVER);
    write_some(1);
    stop(3);
    nodes_boot(0);
    nodes_boot(1);
    nodes_boot_empty(2);
    WAIT_FOR(nodes_leader() != NULL && cluster.computers[2].applied == 1);
}

/* The two voters that the image knows lack the message, and make a majority with it. */
static void an_image_also_waits_for_voters_that_came_later(void **state)
{
    begin(3, 8192, FOREVER);
    copy = &cluster.computers[2];
    nodes_take_image(2);
    grow();
    grow();
    stop(2);
    write_some(1);
    for (unsigned i = 2; i < 5; i++)
        computer_kill(&cluster.computers[i], false);
    nodes_boot_image(2);
    nodes_start(0);
    nodes_start(1);
    simulation_run(&cluster, 20 * 1000);
    assert_null(nodes_leader());
    nodes_start(3);
    nodes_start(4);
    assert_all_have(1);
}

static void an_image_that_knows_only_former_voters_catches_up(void **state)
{
    begin(3, 8192, FOREVER);
    copy = &cluster.computers[2];
    nodes_take_image(2);
    for (unsigned i = 0; i < 2; i++) {
        grow();
        assert_true(operator_change(&cluster, CHANGE_REMOVE, i, 30 * 1000));
        cluster.computers[i].is_wanted = false;
        computer_kill(&cluster.computers[i], false);
        write_some(1);
        operator_look(&cluster);
    }
    nodes_boot_image(2);
    assert_all_have(2);
}

/* After a restart, raft does not know that the removal is committed. */
static void an_image_does_not_wait_for_a_removed_voter(void **state)
{
    begin(3, 8192, FOREVER);
    unsigned leader = nodes_leader()->place, removed = third();
    nodes_take_image(copy->place);
    nodes_stop(removed);
    assert_true(operator_change(&cluster, CHANGE_REMOVE, removed, 30 * 1000));
    write_some(1);
    simulation_run(&cluster, 2000);
    nodes_boot(leader);
    nodes_boot_image(copy->place);
    assert_all_have(1);
}

static void hear_other_entry(void *index)
{
    struct raft_message heartbeat = {.type = RAFT_APPEND_ENTRIES,
                                     .server_id = 7,
                                     .server_address = "10.0.0.7:7000",
                                     .append_entries = {.term = 99,
                                                        .prev_log_index = *(raft_index *)index,
                                                        .prev_log_term = 99}};
    copy->node->messages.take(&copy->node->io, &heartbeat);
}

/* Raft's messages may come before any status heartbeat has shown that the histories differ. */
static void a_restart_does_not_let_a_leader_cut_committed_entries(void **state)
{
    begin(3, 8192, 0);
    raft_index index = nodes_write(copy->place, "hello").index;
    simulation_run(&cluster, 2000);
    stop(3);
    nodes_start(copy->place);
    computer_run(copy, hear_other_entry, &index);
    assert_int_equal(copy->dir.rejoin.fork, FORK_IN_LOG);
    computer_kill(copy, false);
    nodes_verify(copy->place, 1);
}

/* The new chat has a leader in a later term when the old volume comes back. */
static void an_empty_chat_does_not_cut_the_log_of_an_earlier_founding(void **state)
{
    begin(3, 8192, 0);
    write_some(10);
    WAIT_FOR(nodes_are_level());
    stop(3);
    nodes_take_image(copy->place);
    raft_index last = disk_log_last(&copy->disk.log);
    raft_term term = copy->disk.log.term;
    for (unsigned i = 0; i < 3; i++)
        computer_empty(&cluster.computers[i]);
    while (copy->disk.log.term <= term) {
        nodes_start_all();
        stop(3);
    }
    nodes_start_all();
    nodes_stop(copy->place);
    WAIT_FOR(nodes_leader() != NULL);
    computer_put_back(copy);
    nodes_start(copy->place);
    assert_int_equal(nodes_exit(copy->place), 3);
    assert_int_equal(disk_log_last(&copy->disk.log), last);
    nodes_verify(copy->place, 10);
}

static void a_repair_without_a_leader_is_reported_as_a_wait(void **state)
{
    for (enum healing_cause cause = HEALING_OLD; cause <= HEALING_EMPTY; cause++) {
        begin(3, 8192, WAIT_MS);
        nodes_take_image(copy->place);
        write_some(30);
        simulation_run(&cluster, 1000);
        if (cause == HEALING_OLD) nodes_boot_image(copy->place);
        if (cause == HEALING_EMPTY) nodes_boot_empty(copy->place);
        WAIT_FOR(cause == HEALING_OLD ? copy->node->doubt.has_heard
                                      : copy->dir.rejoin.step == REJOIN_FETCHES);
        simulation_isolate(&cluster, copy->place, true);
        simulation_run(&cluster, 10 * 1000);
        assert_int_equal(copy->node->healings.of[cause].step, HEALING_WAITS);
        const char *awaited = cause == HEALING_OLD ? "waits for tea-" : "waits for a leader";
        assert_non_null(strstr(copy->node->healings.of[cause].detail, awaited));
        simulation_isolate(&cluster, copy->place, false);
        WAIT_FOR(copy->node->healings.of[cause].step == HEALING_DONE);
        nodes_end(NULL);
    }
}

/* Each of the two knows the other only at an address that it has left. */
static void a_member_is_found_at_its_first_address_again(void **state)
{
    begin(1, 8192, FOREVER);
    grow();
    copy = &cluster.computers[1];
    char first[sizeof copy->address];
    memcpy(first, copy->address, sizeof first);
    nodes_boot_moved(copy->place);
    write_some(1);
    assert_all_have(1);
    computer_kill(copy, true);
    cluster.network.moves[copy->place] = 0;
    memcpy(copy->address, first, sizeof first);
    /* A start writes the listed nodes' present addresses into the join line. That must not help. */
    cluster.computers[0].joins = cluster.computers[0].is_listed = false;
    nodes_boot_moved(0);
    nodes_start(copy->place);
    write_some(1);
    assert_all_have(2);
}

/* The leader has no link to the node any more, but its committed list has the old address. */
static void a_node_that_moves_during_its_removal_is_not_a_clone(void **state)
{
    begin(3, 8192, FOREVER);
    struct computer *leader = nodes_leader();
    struct computer *away = &cluster.computers[third()];
    computer_kill(away, true);
    copy->is_member = false; /* so that the operator asks the leader */
    simulation_isolate(&cluster, copy->place, true);
    assert_true(operator_ask(&cluster, CHANGE_REMOVE, copy->place));
    WAIT_FOR(!node_has_member(leader->node, copy->dir.raft_id));
    WAIT_FOR(leader->node->raft.last_stored == raft_last_index(&leader->node->raft));
    nodes_boot(leader->place);
    nodes_boot_moved(copy->place);
    simulation_isolate(&cluster, copy->place, false);
    simulation_run(&cluster, WAIT_MS);
    assert_true(copy->process.is_running);
    assert_waits(HEALING_MOVE, away->place);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE("P1", an_old_image_or_directory_catches_up),
        PROMISE("P1", three_restored_machines_go_on_from_the_newest),
        PROMISE("P1", an_image_waits_for_the_only_witness),
        PROMISE_WITH("P1", a_restart_begins_no_wait_and_ends_or_prolongs_none, NULL, nodes_end),
        PROMISE_WITH("P1", one_of_five_may_boot_while_another_is_dead, NULL, nodes_end),
        PROMISE_WITH("P1", a_damaged_boot_file_begins_a_wait_and_go_on_ends_any_once, NULL,
                     nodes_end),
        PROMISE_WITH("P1", a_clone_gets_no_vote_and_leaves, NULL, nodes_end),
        PROMISE_WITH("P1", a_clone_waits_until_the_members_hear_it, NULL, nodes_end),
        cmocka_unit_test_teardown(an_original_returns_after_its_clone_has_taken_its_address,
                                  nodes_end),
        cmocka_unit_test_teardown(an_emptied_original_heals_although_one_member_lists_its_clone,
                                  nodes_end),
        PROMISE("P10", a_waiting_clone_gives_way_to_an_original_that_has_gone_on),
        PROMISE_WITH("P12", an_original_whose_clone_has_its_place_ends, NULL, nodes_end),
        PROMISE("P1", a_machine_may_move_but_not_with_old_data),
        PROMISE("P1", an_image_of_a_single_server_waits_to_be_asked),
        PROMISE_WITH("P1", an_old_directory_of_a_single_server_waits_to_be_asked, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_also_waits_for_voters_that_came_later, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_that_knows_only_former_voters_catches_up, NULL, nodes_end),
        PROMISE("P2", an_image_that_has_led_alone_loses_no_message),
        cmocka_unit_test_teardown(nobody_waits_for_a_member_that_has_lost_its_data, nodes_end),
        PROMISE_WITH("P1", an_emptied_member_does_not_vouch_for_a_clone, NULL, nodes_end),
        cmocka_unit_test_teardown(an_image_does_not_wait_for_a_removed_voter, nodes_end),
        PROMISE_WITH("P1", an_image_heeds_a_witness_after_the_wait_too, NULL, nodes_end),
        PROMISE_WITH("P1", a_restart_does_not_let_a_leader_cut_committed_entries, NULL, nodes_end),
        PROMISE_WITH("P1", an_empty_chat_does_not_cut_the_log_of_an_earlier_founding, NULL,
                     nodes_end),
        cmocka_unit_test(a_repair_without_a_leader_is_reported_as_a_wait),
        cmocka_unit_test_teardown(a_member_is_found_at_its_first_address_again, nodes_end),
        cmocka_unit_test_teardown(a_node_that_moves_during_its_removal_is_not_a_clone, nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
