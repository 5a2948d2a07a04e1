/* The members replace the id of a node that has lost its data: whom they admit, and when. */
#include <stdio.h>
#include <string.h>

#include "nodes.h"

enum { CHANCE_MS = 15 * 1000 }; /* for something that must not happen */

static void begin(unsigned count)
{
    nodes_begin_healing(count, 16, 0);
    nodes_write_many(0, 60, "before");
    nodes_agree();
}

static unsigned leader(void)
{
    WAIT_FOR(nodes_leader() != NULL);
    return nodes_leader()->place;
}

static uint64_t id_of(unsigned place)
{
    return cluster.computers[place].dir.raft_id;
}

static void empty(unsigned place)
{
    cluster.computers[place].joins = true;
    nodes_boot_empty(place);
}

static void start_damaged(unsigned place)
{
    cluster.computers[place].disk.log.is_damaged = true;
    nodes_start(place);
}

static bool is_ready(unsigned place)
{
    struct cluster_status status;
    const struct computer *computer = &cluster.computers[place];
    if (!computer->process.is_running)
        fail_msg("%s ended: %s", computer->name, computer->last_words);
    return computer_status(&cluster.computers[place], &status) && status.is_ready;
}

static bool says(unsigned place, const char *words)
{
    struct cluster_status status;
    return computer_status(&cluster.computers[place], &status) &&
           strstr(status.joining_note, words) != NULL;
}

static bool lists(unsigned place, uint64_t id)
{
    return node_server(&nodes_raft(place)->configuration, id) != NULL;
}

struct change {
    struct change_request request; /* first */
    bool has_response, is_done;
};

static void on_changed(struct change_request *request, const struct change_response *response)
{
    struct change *change = (struct change *)request;
    change->has_response = true;
    change->is_done = response->result == CHANGE_DONE;
}

static bool try_change(enum change_kind kind, unsigned about)
{
    static struct change change; /* may outlive a test that fails */
    const struct computer *member = &cluster.computers[about];
    change = (struct change){.request = {.kind = kind, .on_changed = on_changed}};
    snprintf(change.request.name, sizeof change.request.name, "%s", member->name);
    snprintf(change.request.address, sizeof change.request.address, "%s", member->address);
    nodes_change(&cluster.computers[leader()], &change.request);
    WAIT_FOR(change.has_response);
    return change.is_done;
}

/* It has all events, and the cluster works with no vote to spare. */
static void assert_votes(unsigned place)
{
    WAIT_FOR(is_ready(place) && nodes_are_ready());
    assert_int_equal(nodes_raft(place)->configuration.n, cluster.count);
    assert_int_equal(nodes_status(place).voters, cluster.count);
    for (unsigned i = 0; i < cluster.count / 2; i++) {
        unsigned other = leader() == place ? nodes_follower() : leader();
        computer_kill(&cluster.computers[other], false);
    }
    assert_true(nodes_write_many(place, 1, "after") > 60);
    nodes_agree();
}

/* ---- who heals ---- */

static void an_emptied_leader_votes_again_under_a_new_id(void **state)
{
    begin(3);
    unsigned place = leader();
    uint64_t old = id_of(place);
    empty(place);
    assert_votes(place);
    assert_false(lists(place, old));
}

static void an_emptied_founder_heals_with_its_peers_line(void **state)
{
    begin(3);
    nodes_boot_empty(2);
    assert_votes(2);
}

static void a_stand_by_stays_one(void **state)
{
    begin(3);
    unsigned place = nodes_add("tea-4");
    nodes_start(place);
    WAIT_FOR(try_change(CHANGE_ADD, place));
    WAIT_FOR(is_ready(place));
    empty(place);
    WAIT_FOR(is_ready(place));
    simulation_run(&cluster, 3000);
    assert_int_equal(nodes_status(place).voters, 3);
    assert_int_equal(nodes_status(place).members_count, 4);
}

static void two_of_five_heal(void **state)
{
    begin(5);
    unsigned one = leader(), other = nodes_follower();
    empty(one);
    empty(other);
    WAIT_FOR(is_ready(other));
    assert_votes(one);
}

static void two_of_three_wait_for_a_person(void **state)
{
    begin(3);
    unsigned kept = leader(), one = (kept + 1) % 3, other = (kept + 2) % 3;
    empty(one);
    empty(other);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(says(one, "livetea recover") && says(other, "livetea recover"));
    assert_null(nodes_leader());
}

static void a_disk_that_keeps_nothing_is_delayed(void **state)
{
    begin(3);
    unsigned place = nodes_follower();
    empty(place);
    WAIT_FOR(is_ready(place));
    simulation_run(&cluster, 500);
    empty(place);
    WAIT_FOR(says(place, "lost its data 2 times"));
    WAIT_FOR(cluster.computers[place].healing_steps[HEALING_EMPTY] == HEALING_DELAYED);
    WAIT_FOR(is_ready(place));
    nodes_stop(place);
    start_damaged(place);
    WAIT_FOR(says(place, "lost its data 3 times"));
    assert_votes(place);
}

static void another_machine_cannot_take_a_silent_members_name(void **state)
{
    begin(3);
    unsigned silent = nodes_follower(), place = nodes_add(cluster.computers[silent].name);
    nodes_stop(silent);
    nodes_start(place);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(says(place, "There already is a member"));
}

static void members_that_must_not_heal_advise_commands(void **state)
{
    nodes_begin(3, 16);
    unsigned place = nodes_follower();
    cluster.may_heal = true;
    empty(place);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(says(place, "members remove"));
}

/* ---- interruptions ---- */

enum moment { ASKED, APPENDED, COMMITTED, ADMITTED, HAS_LOG, MOMENTS };
enum blow { KILL_LEADER, KILL_NEWCOMER, KILL_ALL, EMPTY_AGAIN, BLOWS };

static void heal_until(unsigned place, enum moment moment)
{
    const struct computer *computer = &cluster.computers[place];
    unsigned head = leader();
    uint64_t old = id_of(place);
    empty(place);
    WAIT_FOR(says(place, "The members"));
    WAIT_FOR(moment < APPENDED || !lists(head, old));
    WAIT_FOR(moment < COMMITTED || nodes_raft(head)->configuration_uncommitted_index == 0);
    WAIT_FOR(moment < ADMITTED || computer->dir.state == DATA_DIR_FORMED);
    WAIT_FOR(moment < HAS_LOG || computer->dir.has_begun);
}

static void strike(unsigned place, enum blow blow)
{
    if (blow == KILL_LEADER) nodes_boot(leader());
    if (blow == KILL_NEWCOMER) nodes_boot(place);
    if (blow == EMPTY_AGAIN) empty(place);
    for (unsigned i = 0; blow == KILL_ALL && i < cluster.count; i++)
        nodes_boot(i);
}

static void healing_survives_a_power_loss_at_each_step(void **state)
{
    for (unsigned i = 0; i < MOMENTS * BLOWS; i++) {
        if (i > 0) nodes_end(NULL);
        begin(3);
        unsigned place = nodes_follower();
        heal_until(place, (enum moment)(i / BLOWS));
        strike(place, (enum blow)(i % BLOWS));
        assert_votes(place);
    }
}

/* The leader and the new id would be a majority of the new list, but not of the old one. */
static void the_new_id_does_not_help_to_commit_its_own_admission(void **state)
{
    begin(3);
    unsigned head = leader(), place = (head + 1) % 3, third = (head + 2) % 3;
    raft_index acknowledged;
    heal_until(place, APPENDED);
    assert_int_equal(raft_match_index(nodes_raft(head), id_of(place), &acknowledged), 0);
    assert_int_equal(acknowledged, 0);
    computer_kill(&cluster.computers[third], true);
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(nodes_status(place).availability, JOINING);
    nodes_start(third);
    assert_votes(place);
}

static void booted_members_do_not_wait_for_a_former_id(void **state)
{
    begin(3);
    cluster.boot_wait_ms = UINT32_MAX;
    nodes_boot(0);
    nodes_boot(1);
    empty(2);
    assert_votes(2);
}

static void a_follower_takes_over_if_the_leader_does_not_replace(void **state)
{
    begin(3);
    unsigned head = leader(), place = nodes_follower();
    network_cut(&cluster.network, place, head, true);
    empty(place);
    WAIT_FOR(is_ready(place));
}

/* Its log ends before the list that has its new id. */
static void a_node_votes_with_a_part_of_the_log(void **state)
{
    nodes_begin_healing(3, 8192, 0);
    nodes_write_many(0, 3, "before");
    unsigned head = leader(), place = nodes_follower();
    heal_until(place, ADMITTED);
    WAIT_FOR(cluster.computers[place].disk.log.count > 0);
    computer_kill(&cluster.computers[head], true);
    computer_kill(&cluster.computers[place], false);
    nodes_start(place);
    assert_false(lists(place, id_of(place)));
    WAIT_FOR(is_ready(place));
    assert_int_equal(nodes_write_many(place, 1, "after"), 4);
}

/* An emptied founder responds with its peers line, which has the former id. */
static void a_peers_line_does_not_undo_an_admission(void **state)
{
    begin(3);
    unsigned head = leader(), place = (head + 1) % 3, third = (head + 2) % 3;
    heal_until(place, ADMITTED);
    uint64_t admitted = id_of(place);
    computer_kill(&cluster.computers[head], true);
    nodes_boot_empty(third);
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(id_of(place), admitted);
}

/* ---- removed nodes ---- */

static void a_node_without_a_log_finds_members_that_have_moved(void **state)
{
    nodes_begin_healing(3, 16, UINT32_MAX);
    unsigned victim = nodes_follower();
    struct computer *computer = &cluster.computers[victim];
    nodes_boot_empty(victim);
    WAIT_FOR(computer->dir.rejoin.step == REJOIN_FETCHES);
    computer_kill(computer, false);
    assert_int_equal(computer->disk.log.count, 0);
    nodes_boot_moved((victim + 1) % 3);
    simulation_run(&cluster, CHANCE_MS);
    nodes_boot_moved((victim + 2) % 3);
    nodes_start(victim);
    WAIT_FOR(nodes_are_ready());
}

static void a_healed_node_remembers_where_a_member_has_moved(void **state)
{
    nodes_begin_healing(3, 16, 0);
    nodes_boot_moved(0);
    WAIT_FOR(nodes_are_ready());
    nodes_boot_empty(1);
    WAIT_FOR(nodes_are_level() && nodes_are_ready());
    for (unsigned i = 0; i < 3; i++)
        nodes_stop(i);
    nodes_start(1);
    simulation_run(&cluster, 1000);
    const struct neighbour *moved =
        heartbeats_named(&cluster.computers[1].node->heartbeats, "tea-1");
    assert_string_equal(moved->address, cluster.computers[0].address);
}

static void a_node_that_is_emptied_after_its_removal_waits(void **state)
{
    begin(3);
    unsigned place = nodes_follower();
    WAIT_FOR(try_change(CHANGE_REMOVE, place));
    empty(place);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(says(place, "members add"));
    assert_int_equal(nodes_status(leader()).members_count, 2);
}

/* MOMENTS stands for the end of the healing. */
static void remove_at(enum moment moment)
{
    begin(3);
    unsigned place = nodes_follower();
    heal_until(place, moment);
    WAIT_FOR(moment < MOMENTS || cluster.computers[place].dir.rejoin.step == REJOIN_NONE);
    WAIT_FOR(try_change(CHANGE_REMOVE, place));
    simulation_run(&cluster, CHANCE_MS);
    assert_int_equal(nodes_status(leader()).members_count, 2);
    /* A node that still asks to join goes on asking. One that was admitted ends. */
    if (!says(place, "was removed")) assert_int_equal(nodes_exit(place), 0);
}

static void a_node_that_is_removed_halfway_stays_out(void **state)
{
    for (unsigned moment = ASKED; moment <= MOMENTS; moment++) {
        if (moment > ASKED) nodes_end(NULL);
        remove_at((enum moment)moment);
    }
}

static void a_node_that_is_damaged_after_its_removal_keeps_its_data(void **state)
{
    begin(3);
    unsigned place = nodes_follower();
    nodes_stop(place);
    WAIT_FOR(try_change(CHANGE_REMOVE, place));
    start_damaged(place);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(says(place, "was removed"));
    nodes_stop(place);
    nodes_verify(place, 60);
}

/* ---- former lives ---- */

static void an_image_from_before_a_healing_heals_again(void **state)
{
    begin(3);
    unsigned place = nodes_follower();
    nodes_take_image(place);
    empty(place);
    WAIT_FOR(is_ready(place));
    nodes_boot_image(place);
    assert_votes(place);
}

/* After a boot, the others do not know whether the list with the new id is committed. */
static void booted_members_do_not_wait_for_an_id_that_an_image_has_undone(void **state)
{
    for (unsigned moment = APPENDED; moment < MOMENTS; moment++) {
        if (moment > APPENDED) nodes_end(NULL);
        begin(3);
        cluster.boot_wait_ms = UINT32_MAX;
        unsigned head = leader(), place = nodes_follower();
        nodes_take_image(place);
        heal_until(place, (enum moment)moment);
        WAIT_FOR(nodes_raft(head)->last_stored == raft_last_index(nodes_raft(head)));
        nodes_boot((place + 1) % 3);
        nodes_boot((place + 2) % 3);
        nodes_boot_image(place);
        assert_votes(place);
    }
}

/* Only the former leader has the list with the new id, and its store has not recorded the commit.
 * The image would wait for the former id forever. */
static void a_new_id_proves_that_its_list_is_committed(void **state)
{
    begin(3);
    cluster.boot_wait_ms = UINT32_MAX;
    unsigned head = leader(), place = (head + 1) % 3, third = (head + 2) % 3;
    nodes_take_image(third);
    cluster.computers[head].is_store_stuck = true;
    heal_until(place, ADMITTED);
    computer_kill(&cluster.computers[head], false);
    cluster.computers[head].is_store_stuck = false;
    nodes_boot(place);
    nodes_boot_image(third);
    nodes_start(head);
    assert_votes(place);
}

/* The replacement was never committed, and the former id came back. Only it has the message. */
static void booted_members_wait_if_a_former_id_has_a_newer_log(void **state)
{
    begin(3);
    unsigned head = leader(), place = (head + 1) % 3, third = (head + 2) % 3;
    nodes_take_image(place);
    nodes_take_image(third);
    heal_until(place, APPENDED);
    computer_kill(&cluster.computers[third], true);
    WAIT_FOR(nodes_raft(head)->last_stored == raft_last_index(nodes_raft(head)));
    computer_kill(&cluster.computers[head], true);
    nodes_boot_image(place);
    nodes_start(third);
    nodes_write_many(leader(), 1, "acknowledged");
    cluster.boot_wait_ms = UINT32_MAX;
    nodes_boot_image(third);
    nodes_boot(place);
    nodes_start(head);
    simulation_run(&cluster, CHANCE_MS);
    assert_true(node_is_in_doubt(cluster.computers[head].node));
}

/* The image has the new id, which has acknowledged a message since. Only the leader knows that. */
static void an_image_from_before_raft_began_waits_after_a_boot(void **state)
{
    for (unsigned heals = 0; heals < 2; heals++) {
        if (heals) nodes_end(NULL);
        nodes_begin_healing(2 + heals, 16, UINT32_MAX);
        unsigned head = leader(), away = nodes_follower();
        unsigned place = heals ? 3 - head - away : nodes_add("tea-3");
        empty(place);
        WAIT_FOR(heals ? cluster.computers[place].dir.state == DATA_DIR_FORMED
                       : says(place, "members add"));
        nodes_take_image(place);
        WAIT_FOR(heals || try_change(CHANGE_ADD, place));
        WAIT_FOR(heals || try_change(CHANGE_PROMOTE, place));
        simulation_run(&cluster, 3000);
        computer_kill(&cluster.computers[away], false);
        nodes_write_many(head, 1, "acknowledged");
        computer_kill(&cluster.computers[head], false);
        nodes_boot_image(place);
        nodes_start(away);
        simulation_run(&cluster, CHANCE_MS);
        assert_null(nodes_leader());
        assert_true(cluster.computers[place].node->doubt.file.booted_ms != 0);
        nodes_start(head);
        nodes_reach(1);
    }
}

static void a_node_heals_again_if_all_others_forget_its_admission(void **state)
{
    begin(3);
    cluster.boot_wait_ms = UINT32_MAX;
    unsigned place = nodes_follower();
    nodes_take_image((place + 1) % 3);
    nodes_take_image((place + 2) % 3);
    heal_until(place, ADMITTED);
    nodes_take_image(place);
    for (unsigned i = 0; i < 3; i++)
        nodes_boot_image(i);
    assert_votes(place);
}

/* Two machines go back to their images and write `others` messages. The third is off. */
static void fork_history(unsigned others)
{
    begin(3);
    nodes_take_image(0);
    nodes_take_image(1);
    nodes_reach(nodes_write_many(2, 10, "only the third keeps this"));
    nodes_stop(2);
    nodes_boot_image(0);
    nodes_boot_image(1);
    nodes_write_many(leader(), others, "another history");
}

/* The members find the fork, because the node only knows that its log is damaged. */
static void assert_comes_back(unsigned others)
{
    fork_history(others);
    start_damaged(2);
    WAIT_FOR(cluster.computers[0].applied == 70 + others);
    WAIT_FOR(cluster.computers[2].node->healings.of[HEALING_FORK].step == HEALING_DONE);
}

static void a_history_that_is_ahead_comes_back(void **state)
{
    assert_comes_back(0);
}

static void a_command_admits_a_history_that_is_ahead_only_when_it_is_saved(void **state)
{
    fork_history(0);
    WAIT_FOR(try_change(CHANGE_REMOVE, 2));
    start_damaged(2);
    WAIT_FOR(try_change(CHANGE_ADD, 2));
    WAIT_FOR(cluster.computers[0].applied == 70);
}

static void a_history_that_differs_comes_back(void **state)
{
    assert_comes_back(20);
}

static void the_history_of_another_cluster_is_kept(void **state)
{
    begin(3);
    for (unsigned i = 0; i < 3; i++)
        nodes_stop(i);
    computer_empty(&cluster.computers[0]);
    nodes_fill(0, 5);
    nodes_start(0);
    start_damaged(2);
    assert_int_equal(nodes_exit(2), 3);
    assert_non_null(strstr(cluster.computers[2].last_words, "It belongs to another cluster"));
    nodes_verify(2, 60);
}

int main(int argc, char **argv)
{
#define TEST(name) cmocka_unit_test_teardown(name, nodes_end)
    const struct CMUnitTest tests[] = {
        TEST(an_emptied_leader_votes_again_under_a_new_id),
        TEST(an_emptied_founder_heals_with_its_peers_line),
        TEST(a_stand_by_stays_one),
        TEST(two_of_five_heal),
        TEST(two_of_three_wait_for_a_person),
        TEST(a_disk_that_keeps_nothing_is_delayed),
        TEST(another_machine_cannot_take_a_silent_members_name),
        TEST(members_that_must_not_heal_advise_commands),
        TEST(healing_survives_a_power_loss_at_each_step),
        TEST(the_new_id_does_not_help_to_commit_its_own_admission),
        TEST(booted_members_do_not_wait_for_a_former_id),
        TEST(a_follower_takes_over_if_the_leader_does_not_replace),
        TEST(a_node_votes_with_a_part_of_the_log),
        TEST(a_peers_line_does_not_undo_an_admission),
        TEST(a_node_without_a_log_finds_members_that_have_moved),
        TEST(a_healed_node_remembers_where_a_member_has_moved),
        TEST(a_node_that_is_emptied_after_its_removal_waits),
        TEST(a_node_that_is_removed_halfway_stays_out),
        TEST(a_node_that_is_damaged_after_its_removal_keeps_its_data),
        TEST(an_image_from_before_a_healing_heals_again),
        TEST(booted_members_do_not_wait_for_an_id_that_an_image_has_undone),
        TEST(a_new_id_proves_that_its_list_is_committed),
        TEST(booted_members_wait_if_a_former_id_has_a_newer_log),
        TEST(an_image_from_before_raft_began_waits_after_a_boot),
        TEST(a_node_heals_again_if_all_others_forget_its_admission),
        TEST(a_command_admits_a_history_that_is_ahead_only_when_it_is_saved),
        TEST(a_history_that_is_ahead_comes_back),
        TEST(a_history_that_differs_comes_back),
        TEST(the_history_of_another_cluster_is_kept),
    };
    if (argc > 1) cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
