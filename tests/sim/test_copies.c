/* Nodes whose data directory was copied, or that do not know yet what others remember of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "nodes.h"
#include "operator.h"

static struct computer *copy;

static bool members_are_written(void)
{
    return copy->node->history.written_ms != 0 && copy->node->history.write == NULL;
}

/* This also changes what the copy will remember of the others. */
static void write_some(unsigned count)
{
    WAIT_FOR(nodes_leader() != NULL);
    nodes_write_many(nodes_leader()->place, count, "hello");
}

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
    assert_true(copy->node->rollback.is_copied);
    WAIT_FOR(members_are_written());
    nodes_stop(0);
    nodes_start(0);
    assert_true(copy->node->rollback.is_copied);
    nodes_start(2);
    WAIT_FOR(nodes_are_ready());
    WAIT_FOR(!copy->node->rollback.is_copied);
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
        assert_true(copy->node->rollback.is_copied);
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

/* The others answer at the address that they know, so the second one gets neither entries nor
 * votes. */
static void a_second_machine_with_the_same_directory_is_left_alone(void **state)
{
    WAIT_FOR(nodes_are_ready());
    const struct computer *first = &cluster.computers[nodes_follower()];
    copy = &cluster.computers[nodes_add(first->name)];
    copy->joins = false;
    directory_save(&copy->copy, first->path, &first->disk.log, true);
    computer_put_back(copy);
    nodes_start(copy->place);
    for (unsigned round = 0; round < 6; round++) {
        write_some(1);
        unsigned leader = nodes_leader()->place;
        computer_kill(&cluster.computers[leader], false);
        WAIT_FOR(nodes_leader() != NULL);
        assert_ptr_not_equal(nodes_leader(), copy);
        write_some(1);
        nodes_start(leader);
    }
    assert_int_equal(copy->applied, 0);
    computer_kill(copy, false);
    WAIT_FOR(nodes_are_level());
    assert_int_equal(first->applied, 12);
}

/* ---- a cluster that has forgotten messages ---- */

static void start(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        nodes_start(i);
    WAIT_FOR(nodes_leader() != NULL);
}

static void stop(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        nodes_stop(i);
}

/* The first two nodes lose their last messages and write others. The third one is off, or cut
 * off. */
static void replace_messages(unsigned restarts, bool is_off)
{
    copy = &cluster.computers[2];
    WAIT_FOR(nodes_are_ready());
    write_some(3);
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
    assert_non_null(strstr(copy->last_words, "livetea members remove tea-3. Then empty "));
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

/* ---- nodes that heal, and wait after a boot or a move ---- */

enum { WAIT_MS = 20 * 1000 };
#define FOREVER UINT32_MAX

static bool nobody_doubts(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        if (one->process.is_running && one->node != NULL &&
            (node_is_in_doubt(one->node) || node_is_old(one->node)))
            return false;
    }
    return true;
}

static void assert_all_have(uint64_t count)
{
    WAIT_FOR(nodes_are_ready() && nobody_doubts());
    nodes_reach(count);
    assert_true(copy->process.is_running);
    assert_int_equal(copy->applied, count);
}

/* Sets `copy` to a follower whose MEMBERS is written. */
static void begin(unsigned count, unsigned keep_log, uint32_t boot_wait_ms)
{
    nodes_begin_healing(count, keep_log, boot_wait_ms);
    simulation_run(&cluster, 1000);
    copy = &cluster.computers[count == 1 ? 0 : nodes_follower()];
}

static unsigned third(void)
{
    return 3 - copy->place - nodes_leader()->place;
}

static void assert_waits(enum healing_cause cause, unsigned place)
{
    const struct healing *healing = &copy->node->healings.of[cause];
    assert_int_equal(healing->step, HEALING_WAITS);
    assert_non_null(strstr(healing->detail, cluster.computers[place].name));
}

static void grow(void)
{
    unsigned voters = operator_count(&cluster);
    operator_grow(&cluster);
    for (unsigned i = 0; i < 600 && operator_count(&cluster) == voters; i++) {
        simulation_run(&cluster, 100);
        operator_look(&cluster);
        operator_tend(&cluster);
    }
    assert_int_equal(operator_count(&cluster), voters + 1);
    simulation_run(&cluster, 1000);
}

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
        WAIT_FOR(nodes_status(copy->place).is_old);
        WAIT_FOR(!nodes_status(copy->place).is_old);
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

static void restart(void)
{
    computer_kill(copy, false);
    nodes_start(copy->place);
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

static void a_damaged_boot_file_begins_a_wait_and_deleting_it_ends_any(void **state)
{
    char path[512];
    begin(3, 8192, FOREVER);
    unsigned dead = third();
    nodes_stop(dead);
    snprintf(path, sizeof path, "%s/BOOT", copy->path);
    for (enum healing_cause cause = HEALING_BOOT; cause <= HEALING_MOVE; cause++) {
        if (cause == HEALING_BOOT) assert_int_equal(truncate(path, 30), 0);
        if (cause == HEALING_MOVE) nodes_boot_moved(copy->place);
        restart();
        simulation_run(&cluster, 10 * 1000);
        assert_waits(cause, dead);
        assert_int_equal(unlink(path), 0);
        restart();
        write_some(1);
        simulation_run(&cluster, 1000);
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

static void without_healing_deleting_members_ends_the_wait(void **state)
{
    char path[512];
    copy = &cluster.computers[nodes_follower()];
    WAIT_FOR(members_are_written());
    computer_save(copy, false);
    write_some(3);
    simulation_run(&cluster, 1000);
    nodes_boot_image(copy->place);
    assert_int_equal(nodes_exit(copy->place), 3);
    simulation_isolate(&cluster, copy->place, true);
    snprintf(path, sizeof path, "%s/MEMBERS", copy->path);
    assert_int_equal(unlink(path), 0);
    nodes_start(copy->place);
    assert_false(node_is_in_doubt(copy->node));
}

/* It joins again under a new id, unless it has accepted a message. */
static void an_image_that_has_led_alone_keeps_its_own_messages(void **state)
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
        if (own == 0) {
            WAIT_FOR(copy->applied == 4);
        } else {
            assert_int_equal(nodes_exit(0), 3);
            nodes_verify(0, 2);
        }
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
    cluster.computers[away].is_member = false; /* so that the operator asks the leader */
    assert_true(operator_ask(&cluster, CHANGE_PROMOTE, 2));
    WAIT_FOR(node_votes(copy->node, cluster.computers[2].dir.raft_id));
    write_some(1);
    restart_voters_with_image(away);
    simulation_run(&cluster, 20 * 1000);
    assert_null(nodes_leader());
    assert_waits(HEALING_BOOT, 2);
    nodes_start(2);
    assert_all_have(1);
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

/* The volume is there during the election, so entries reach it before a leader's heartbeat. */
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
    computer_put_back(copy);
    for (unsigned i = 0; i < 3; i++)
        nodes_start(i);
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
        WAIT_FOR(cause == HEALING_OLD ? copy->node->rollback.has_heard
                                      : copy->dir.rejoin.step == REJOIN_FETCHES);
        simulation_isolate(&cluster, copy->place, true);
        simulation_run(&cluster, 10 * 1000);
        assert_int_equal(copy->node->healings.of[cause].step, HEALING_WAITS);
        assert_non_null(strstr(copy->node->healings.of[cause].detail, "waits for a leader"));
        simulation_isolate(&cluster, copy->place, false);
        WAIT_FOR(copy->node->healings.of[cause].step == HEALING_DONE);
        nodes_end(NULL);
    }
}

static void a_restarted_node_knows_the_url_of_a_dead_member(void **state)
{
    begin(3, 8192, WAIT_MS);
    unsigned dead = third();
    nodes_stop(dead);
    restart();
    assert_string_equal(nodes_status(copy->place).members[dead].http, "http://tea.example");
}

static void assert_distrusts_days(const struct computer *computer, int64_t days)
{
    int64_t ahead_ms = nodes_status(computer->place).date.ahead_ms;
    assert_int_equal((ahead_ms + DAY_IN_MS / 2) / DAY_IN_MS, days);
}

/* As a leader, it would otherwise delete messages by that date. */
static void a_node_that_joins_under_a_wrong_date_distrusts_it(void **state)
{
    begin(3, 8192, WAIT_MS);
    write_some(1);
    grow();
    assert_distrusts_days(&cluster.computers[3], 0);
    for (unsigned i = 0; i < cluster.count; i++)
        cluster.computers[i].process.clock_wrong_ms += 400 * DAY_IN_MS;
    write_some(1);
    nodes_boot_empty(copy->place);
    assert_all_have(2);
    assert_distrusts_days(copy, 400);
    for (unsigned i = 0; i < cluster.count; i++)
        cluster.computers[i].process.clock_wrong_ms -= 400 * DAY_IN_MS;
    simulation_run(&cluster, 1000);
    assert_distrusts_days(copy, 0);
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
        PROMISE("P1", an_old_image_or_directory_catches_up),
        PROMISE("P1", three_restored_machines_go_on_from_the_newest),
        PROMISE("P1", an_image_waits_for_the_only_witness),
        PROMISE_WITH("P1", a_restart_begins_no_wait_and_ends_or_prolongs_none, NULL, nodes_end),
        PROMISE_WITH("P1", one_of_five_may_boot_while_another_is_dead, NULL, nodes_end),
        PROMISE_WITH("P1", a_damaged_boot_file_begins_a_wait_and_deleting_it_ends_any, NULL,
                     nodes_end),
        PROMISE_WITH("P1", a_clone_gets_no_vote_and_leaves, NULL, nodes_end),
        cmocka_unit_test_teardown(an_original_returns_after_its_clone_has_taken_its_address,
                                  nodes_end),
        PROMISE("P1", a_machine_may_move_but_not_with_old_data),
        PROMISE("P1", an_image_of_a_single_server_waits_to_be_asked),
        PROMISE_WITH("P1", an_old_directory_of_a_single_server_waits_to_be_asked, NULL, nodes_end),
        cmocka_unit_test_setup_teardown(without_healing_deleting_members_ends_the_wait, nodes_three,
                                        nodes_end),
        PROMISE_WITH("P1", an_only_voter_ends_if_a_stand_by_has_more, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_also_waits_for_voters_that_came_later, NULL, nodes_end),
        PROMISE_WITH("P1", an_image_of_one_of_two_voters_waits_for_the_stand_by, NULL, nodes_end),
        cmocka_unit_test_teardown(an_entry_that_only_a_stand_by_has_blocks_no_election, nodes_end),
        cmocka_unit_test_teardown(nobody_waits_for_a_stand_by_that_has_no_data_yet, nodes_end),
        PROMISE_WITH("P1", an_image_that_knows_only_former_voters_catches_up, NULL, nodes_end),
        PROMISE("P2", an_image_that_has_led_alone_keeps_its_own_messages),
        cmocka_unit_test_teardown(nobody_waits_for_a_member_that_has_lost_its_data, nodes_end),
        PROMISE_WITH("P1", an_emptied_member_does_not_vouch_for_a_clone, NULL, nodes_end),
        cmocka_unit_test_teardown(an_image_does_not_wait_for_a_removed_voter, nodes_end),
        PROMISE_WITH("P1", an_image_heeds_a_witness_after_the_wait_too, NULL, nodes_end),
        PROMISE_WITH("P1", an_empty_chat_does_not_cut_the_log_of_an_earlier_founding, NULL,
                     nodes_end),
        cmocka_unit_test_teardown(a_restarted_node_knows_the_url_of_a_dead_member, nodes_end),
        cmocka_unit_test_teardown(a_node_that_joins_under_a_wrong_date_distrusts_it, nodes_end),
        cmocka_unit_test(a_repair_without_a_leader_is_reported_as_a_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
