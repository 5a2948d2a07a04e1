/* Nodes without healing whose data directory was copied, or that do not know yet what others
 * remember of them. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "copy.h"

static void replace_by_a_copy(const struct computer *one)
{
    char command[1024];
    snprintf(command, sizeof command,
             "set -e; set -- '%s'; cp -r \"$1\" \"$1.copy\"; rm -r \"$1\"; mv \"$1.copy\" \"$1\"",
             one->path);
    assert_int_equal(system(command), 0);
}

/* Only the third node knows whether the copy lacks anything. */
static void a_copy_does_not_vote_after_a_restart_either(void **state)
{
    copy = &cluster.computers[0];
    WAIT_FOR(members_are_written());
    nodes_stop(0);
    replace_by_a_copy(copy);
    write_some(1);
    nodes_stop(2);
    WAIT_FOR(nodes_leader() == NULL);
    nodes_start(0);
    assert_true(copy->node->doubt.is_copied);
    WAIT_FOR(members_are_written());
    nodes_stop(0);
    nodes_start(0);
    assert_true(copy->node->doubt.is_copied);
    nodes_start(2);
    WAIT_FOR(nodes_are_ready());
    WAIT_FOR(!copy->node->doubt.is_copied);
}

static void without_healing_go_on_ends_the_wait(void **state)
{
    copy = &cluster.computers[nodes_follower()];
    WAIT_FOR(members_are_written());
    computer_save(copy, false);
    write_some(3);
    simulation_run(&cluster, 1000);
    nodes_boot_image(copy->place);
    assert_int_equal(nodes_exit(copy->place), 3);
    simulation_isolate(&cluster, copy->place, true);
    nodes_start(copy->place);
    simulation_run(&cluster, WAIT_MS);
    assert_true(node_is_waiting(copy->node));
    assert_int_equal(go_on(copy).result, CHANGE_DONE);
    WAIT_FOR(nodes_status(copy->place).availability == AVAILABLE);
}

/* Less than a beat is missing in it, and only the leader knows that. */
static void a_copy_that_is_a_moment_old_is_refused(void **state)
{
    copy = &cluster.computers[nodes_leader() == &cluster.computers[0] ? 1 : 0];
    computer_save(copy, true);
    write_some(1);
    simulation_run(&cluster, 10);
    computer_kill(copy, false);
    computer_put_back(copy);
    computer_start(copy);
    assert_int_equal(nodes_exit(copy->place), 3);
    copy->exit_code = 0;
}

/* Only one node has the last message. The one that was away would vote for either. */
static void an_older_copy_of_a_leader_does_not_lead(void **state)
{
    for (unsigned round = 0; round < 60; round++) {
        nodes_begin(3, 8192);
        unsigned away = nodes_follower();
        nodes_stop(away);
        copy = nodes_leader();
        computer_save(copy, false);
        write_some(1);
        computer_kill(copy, false);
        computer_put_back(copy);
        computer_start(copy);
        simulation_run(&cluster, 5000 + 17 * round);
        nodes_start(away);
        WAIT_FOR(nodes_are_level());
        assert_int_equal(copy->applied, 1);
        nodes_end(NULL);
    }
}

/* Only the old leader has the last message. It restarts before it has heard that the copy had it
 * too, and no longer knows that the message is committed. The third node lacks it, and may have a
 * longer log from an earlier term. */
static void a_copy_helps_to_elect_only_the_newest_log(void **state)
{
    for (unsigned round = 0; round < 16; round++) {
        nodes_begin(3, 8192);
        unsigned away = nodes_leader()->place;
        simulation_isolate(&cluster, away, true);
        struct message doomed[20];
        for (unsigned i = 0; i < 20 * (round % 2); i++) {
            message_init(&doomed[i], "never committed");
            nodes_send(&cluster.computers[away], &doomed[i].request);
        }
        simulation_run(&cluster, 100);
        computer_kill(&cluster.computers[away], false);
        simulation_isolate(&cluster, away, false);
        WAIT_FOR(nodes_leader() != NULL);
        unsigned witness = nodes_leader()->place;
        copy = &cluster.computers[nodes_follower()];
        simulation_run(&cluster, 1000);
        computer_save(copy, false);
        write_some(1);
        computer_kill(copy, false);
        computer_kill(&cluster.computers[witness], false);
        computer_put_back(copy);
        nodes_start(copy->place);
        assert_true(copy->node->doubt.is_copied);
        nodes_start(away);
        simulation_run(&cluster, 5000 + 131 * round);
        nodes_start(witness);
        WAIT_FOR(nodes_are_level());
        assert_int_equal(copy->applied, 1);
        nodes_end(NULL);
    }
}

/* Only one node has the last message, and knows that the image is old. It says so once, and then
 * it is away. */
static void an_image_that_was_refused_does_not_vote_after_a_restart(void **state)
{
    simulation_run(&cluster, 11 * 1000); /* so that the third node would vouch for the image */
    unsigned away = nodes_follower();
    nodes_stop(away);
    unsigned witness = nodes_leader()->place;
    copy = &cluster.computers[nodes_follower()];
    computer_save(copy, true);
    write_some(1);
    simulation_run(&cluster, 1000); /* a beat tells the witness how far the log is */
    computer_kill(copy, false);
    computer_put_back(copy);
    computer_start(copy);
    assert_int_equal(nodes_exit(copy->place), 3);
    nodes_stop(witness);
    nodes_start(copy->place);
    nodes_start(away);
    simulation_run(&cluster, 30 * 1000);
    assert_null(nodes_leader());
    nodes_start(witness);
    assert_int_equal(nodes_exit(copy->place), 3);
    operator_rejoin(&cluster, copy->place);
    WAIT_FOR(nodes_are_level());
    assert_int_equal(copy->applied, 1);
}

/* One member hears the original all the time. The other restarts, and may meet either first. */
static void a_second_machine_with_the_same_directory_is_left_alone(void **state)
{
    const struct computer *first = &cluster.computers[0];
    simulation_run(&cluster, 1000);
    copy = &cluster.computers[simulation_clone(&cluster, first->place)];
    raft_index last = disk_log_last(&copy->disk.log);
    raft_term term = copy->disk.log.term;
    nodes_start(copy->place);
    for (unsigned round = 0; round < 6; round++) {
        computer_kill(&cluster.computers[1], false);
        write_some(1);
        nodes_start(1);
        simulation_run(&cluster, 300 * round);
    }
    assert_int_equal(nodes_exit(copy->place), 3);
    assert_int_equal(disk_log_last(&copy->disk.log), last);
    assert_int_equal(copy->disk.log.term, term);
    WAIT_FOR(nodes_are_level());
    assert_int_equal(first->applied, 6);
}

/* ---- a cluster that has forgotten messages ---- */

static void start(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        nodes_start(i);
    WAIT_FOR(nodes_leader() != NULL);
}

/* The first two nodes lose their last messages and write others. The third one is off, or cut
 * off. */
static void replace_messages(unsigned restarts, bool is_off)
{
    copy = &cluster.computers[2];
    WAIT_FOR(nodes_are_ready());
    write_some(3);
    simulation_run(&cluster, 2000); /* until they can vouch for each other */
    stop(3);
    for (unsigned i = 0; i < 2; i++)
        computer_save(&cluster.computers[i], true);
    start(3);
    write_some(5);
    WAIT_FOR(nodes_are_ready());
    raft_term known = nodes_raft(2)->current_term;
    simulation_isolate(&cluster, 2, true);
    stop(is_off ? 3 : 2);
    for (unsigned i = 0; i < 2; i++)
        computer_put_back(&cluster.computers[i]);
    for (; restarts > 0; restarts--) { /* each begins a term */
        start(2);
        stop(2);
    }
    start(2);
    while (nodes_raft(0)->current_term < known) { /* or the third node would expose the copies */
        stop(2);
        start(2);
    }
    write_some(40);
    simulation_isolate(&cluster, 2, false);
}

static void must_be_refused(void)
{
    computer_start(copy);
    assert_int_equal(nodes_exit(copy->place), 3);
    assert_non_null(
        strstr(copy->last_words, "livetea members remove tea-3. If the others have no"));
}

static void whose_messages_the_cluster_has_replaced_is_refused_until_it_rejoins(void **state)
{
    for (unsigned round = 0; round < 8; round++) {
        if (round > 0) {
            nodes_end(NULL);
            nodes_three(NULL);
        }
        cluster.keep_log = round % 2 == 0 ? 8192 : 8; /* from the next start on */
        replace_messages(round / 2 % 2, round < 4);
        must_be_refused();
        must_be_refused(); /* whoever starts it again learns the same */
        operator_rejoin(&cluster, 2);
        WAIT_FOR(nodes_are_level());
    }
}

/* The logs are equal, so only the digests show it. The wrong time stands for a bug. */
static void who_makes_another_event_of_the_same_entry_ends(void **state)
{
    copy = &cluster.computers[nodes_follower()];
    write_some(1);
    WAIT_FOR(nodes_are_level());
    copy->chat.at_ms += 60 * 1000;
    write_some(1);
    assert_int_equal(nodes_exit(copy->place), 3);
    assert_non_null(strstr(copy->last_words, "event 2 is a different one on tea-"));
}

static bool takes(struct node *node, enum raft_message_type type, uint64_t waited_ms)
{
    const struct raft_message message = {.type = type, .server_id = 7};
    heartbeats_find(&node->heartbeats, 7)->first_raft_ms = clock_ms() - waited_ms;
    return node_may_receive(node, &message);
}

/* A link for beats may take one dial that hangs, a pause, and another dial. */
static void a_vote_waits_for_the_first_beat_longer_than_entries_do(void **state)
{
    struct node *node = mem_new(sizeof *node); /* zeros */
    heartbeats_add(&node->heartbeats, 7, "tea-7", "127.0.0.1:7", clock_ms());
    assert_false(takes(node, RAFT_APPEND_ENTRIES, 0));
    assert_true(takes(node, RAFT_APPEND_ENTRIES, HEARTBEAT_AWAY_MS));
    assert_false(takes(node, RAFT_REQUEST_VOTE, 2 * LINK_DEADLINE_MS));
    assert_false(takes(node, RAFT_REQUEST_VOTE_RESULT, 2 * LINK_DEADLINE_MS));
    assert_true(takes(node, RAFT_REQUEST_VOTE, 4 * LINK_DEADLINE_MS));
    heartbeats_find(&node->heartbeats, 7)->is_known = true;
    assert_true(takes(node, RAFT_REQUEST_VOTE, 0));
    mem_free(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P1", a_copy_does_not_vote_after_a_restart_either, nodes_three, nodes_end),
        PROMISE_WITH("P1", a_copy_that_is_a_moment_old_is_refused, nodes_three, nodes_end),
        PROMISE("P1", an_older_copy_of_a_leader_does_not_lead),
        PROMISE("P1", a_copy_helps_to_elect_only_the_newest_log),
        PROMISE_WITH("P1", an_image_that_was_refused_does_not_vote_after_a_restart, nodes_three,
                     nodes_end),
        PROMISE_WITH("P1", a_second_machine_with_the_same_directory_is_left_alone, nodes_three,
                     nodes_end),
        PROMISE_WITH("P2", whose_messages_the_cluster_has_replaced_is_refused_until_it_rejoins,
                     nodes_three, nodes_end),
        PROMISE_WITH("P2", who_makes_another_event_of_the_same_entry_ends, nodes_three, nodes_end),
        cmocka_unit_test(a_vote_waits_for_the_first_beat_longer_than_entries_do),
        cmocka_unit_test_setup_teardown(without_healing_go_on_ends_the_wait, nodes_three,
                                        nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
