/* Fast elections after a leader's death, and handovers around broken links and frozen nodes. */
#include "nodes.h"
#include "operator.h"

enum { FAST_MS = ELECTION_MS / 10 };

static unsigned old, one, other; /* the leader at first, and two followers; `one` has a lower id */
static raft_term term;           /* at first */

static struct computer *at(unsigned place)
{
    return &cluster.computers[place];
}

static void begin(unsigned count)
{
    nodes_begin(count, 8192);
    old = nodes_leader()->place;
    one = (old + 1) % count;
    other = (old + 2) % count;
    if (at(one)->node->id > at(other)->node->id) {
        other = one;
        one = (old + 2) % count;
    }
    nodes_write(old, "hello");
    simulation_run(&cluster, ELECTION_MS);
    term = nodes_raft(old)->current_term;
}

static void cut(unsigned from, unsigned to, bool is_cut)
{
    network_cut(&cluster.network, from, to, is_cut);
    network_cut(&cluster.network, to, from, is_cut);
}

static void delay_all_links(unsigned latency_ms)
{
    for (unsigned from = 0; from < cluster.count; from++)
        for (unsigned to = 0; to < cluster.count; to++)
            cluster.network.lines[from][to].latency_ms = latency_ms;
}

/* Returns the simulated time until another node is ready to lead. It must have the next term. */
static uint64_t wait_for_successor(void)
{
    uint64_t since_ms = cluster.schedule.now_ms;
    WAIT_FOR(nodes_others_lead(at(old)));
    assert_int_equal(nodes_raft(nodes_leader()->place)->current_term, term + 1);
    return cluster.schedule.now_ms - since_ms;
}

/* ---- a dead leader ---- */

static void a_killed_leader_is_replaced_at_once(void **state)
{
    for (unsigned count = 3; count <= 5; count++) {
        if (count > 3) nodes_end(NULL);
        begin(count);
        for (unsigned round = 0; round < 4; round++, term++) {
            computer_kill(at(old), false);
            assert_in_range(wait_for_successor(), 0, FAST_MS);
            nodes_start_all();
            simulation_run(&cluster, ELECTION_MS);
            old = nodes_leader()->place;
        }
    }
}

/* Each follower asks before the other's request arrives. Only the ranking prevents a split vote. */
static void on_slow_links_one_term_is_enough(void **state)
{
    for (unsigned count = 3; count <= 5; count += 2) {
        if (count > 3) nodes_end(NULL);
        begin(count);
        delay_all_links(40);
        computer_kill(at(old), false);
        assert_in_range(wait_for_successor(), 0, ELECTION_MS - 1);
    }
}

static void the_longer_log_outranks_the_lower_id(void **state)
{
    begin(3);
    network_cut(&cluster.network, old, one, true);
    nodes_write(old, "only for the other");
    network_break(&cluster.network, old, one);
    network_cut(&cluster.network, old, one, false);
    computer_kill(at(old), false);
    assert_true(raft_last_index(nodes_raft(one)) < raft_last_index(nodes_raft(other)));
    assert_in_range(wait_for_successor(), 0, FAST_MS);
    assert_ptr_equal(nodes_leader(), at(other));
}

static void a_node_with_a_full_disk_outranks_nobody(void **state)
{
    begin(3);
    nodes_disk(at(one), 0);
    simulation_run(&cluster, ELECTION_MS);
    assert_true(guard_is_unfit(&at(one)->node->guard));
    computer_kill(at(old), false);
    WAIT_FOR(nodes_raft(one)->state != RAFT_FOLLOWER || nodes_raft(other)->state != RAFT_FOLLOWER);
    simulation_run(&cluster, FAST_MS);
    assert_int_equal(nodes_raft(other)->state, RAFT_LEADER);
}

static void a_candidate_waits_for_its_write_but_not_for_a_timeout(void **state)
{
    struct message message;
    begin(3);
    at(one)->disk.latency_ms = at(other)->disk.latency_ms = FAST_MS;
    message_init(&message, "on its way to the disks");
    nodes_send(at(old), &message.request);
    WAIT_FOR(nodes_raft(one)->last_stored < raft_last_index(nodes_raft(one)) &&
             nodes_raft(other)->last_stored < raft_last_index(nodes_raft(other)));
    at(one)->disk.latency_ms = at(other)->disk.latency_ms = 1;
    computer_kill(at(old), false);
    assert_in_range(wait_for_successor(), 0, 2 * FAST_MS);
}

static void a_failover_takes_about_six_flushes(void **state)
{
    enum { FLUSH_MS = ELECTION_MS / 10 };
    begin(3);
    for (unsigned place = 0; place < 3; place++) {
        at(place)->disk.latency_ms = FLUSH_MS;
        at(place)->disk.vote_ms = FLUSH_MS;
    }
    computer_kill(at(old), false);
    uint64_t since_ms = cluster.schedule.now_ms;
    wait_for_successor();
    nodes_write_many(one, 1, "after the failover");
    assert_in_range(cluster.schedule.now_ms - since_ms, 5 * FLUSH_MS, 7 * FLUSH_MS);
}

/* ---- a leader that may be alive ---- */

static void silence_gets_the_whole_timeout(void **state)
{
    begin(3);
    process_pause(&at(old)->process);
    simulation_run(&cluster, ELECTION_MS - 2 * HEARTBEAT_MS);
    assert_int_equal(nodes_raft(one)->state, RAFT_FOLLOWER);
    assert_int_equal(nodes_raft(other)->state, RAFT_FOLLOWER);
    process_resume(&at(old)->process);
    simulation_run(&cluster, 3 * ELECTION_MS);
    assert_int_equal(nodes_raft(old)->current_term, term);
}

static void links_that_are_reset_cause_no_election(void **state)
{
    begin(3);
    for (unsigned round = 0; round < 10; round++) {
        network_break(&cluster.network, old, one);
        network_break(&cluster.network, old, other);
        for (unsigned ms = 0; ms < 300; ms++) {
            simulation_run(&cluster, 1);
            assert_int_equal(at(one)->node->leadership.leader, at(old)->node->id);
        }
    }
    assert_int_equal(nodes_raft(old)->current_term, term);
}

static void suspect_the_leader(void *node_as_argument)
{
    struct node *node = node_as_argument;
    assert_true(guard_forget_leader(&node->guard, at(old)->node->id));
    assert_true(guard_hurry(&node->guard));
    assert_int_equal(node->raft.state, RAFT_CANDIDATE);
}

/* As behind a firewall that rejects its connections. */
static void a_follower_that_is_wrong_deposes_nobody(void **state)
{
    begin(3);
    network_cut(&cluster.network, old, one, true);
    computer_run(at(one), suspect_the_leader, at(one)->node);
    simulation_run(&cluster, ELECTION_MS);
    network_cut(&cluster.network, old, one, false);
    WAIT_FOR(nodes_raft(one)->state == RAFT_FOLLOWER);
    assert_int_equal(nodes_raft(one)->current_term, term);
    assert_ptr_equal(nodes_leader(), at(old));
}

static void forget_the_leader(void *node_as_argument)
{
    struct node *node = node_as_argument;
    (void)guard_forget_leader(&node->guard, at(old)->node->id);
}

/* The responses have the term that it proposed, and arrive when it is a follower again. */
static void late_pre_votes_begin_no_term(void **state)
{
    begin(3);
    cluster.network.lines[other][one].latency_ms = 3 * HEARTBEAT_MS;
    computer_run(at(one), suspect_the_leader, at(one)->node);
    for (unsigned ms = 0; ms < ELECTION_MS / 2; ms++) {
        simulation_run(&cluster, 1);
        computer_run(at(one), forget_the_leader, at(one)->node);
    }
    simulation_run(&cluster, 3 * ELECTION_MS);
    assert_int_equal(nodes_raft(old)->current_term, term);
}

/* ---- broken links ---- */

static void the_node_that_reaches_all_takes_over_and_stays(void **state)
{
    begin(3);
    cut(old, one, true);
    assert_in_range(wait_for_successor(), DEAF_MS, DEAF_MS + 2 * HEARTBEAT_AWAY_MS);
    assert_ptr_equal(nodes_leader(), at(other));
    assert_int_equal(nodes_write_many(one, 1, "through the middle"), 2);
    simulation_run(&cluster, 60 * 1000);
    cut(old, one, false);
    simulation_run(&cluster, 60 * 1000);
    assert_int_equal(nodes_raft(other)->current_term, term + 1);
}

static void a_node_that_nobody_reaches_causes_no_handover(void **state)
{
    begin(3);
    simulation_isolate(&cluster, one, true);
    simulation_run(&cluster, 20 * 1000);
    simulation_isolate(&cluster, one, false);
    simulation_run(&cluster, 20 * 1000);
    computer_kill(at(other), true);
    simulation_run(&cluster, 20 * 1000);
    nodes_start_all();
    assert_int_equal(nodes_raft(old)->current_term, term);
}

/* In a ring each node lacks two links, so no leader would be better. */
static void leadership_does_not_go_round_a_ring(void **state)
{
    begin(5);
    for (unsigned place = 0; place < 5; place++)
        cut(place, (place + 2) % 5, true);
    simulation_run(&cluster, 60 * 1000);
    assert_int_equal(nodes_raft(old)->current_term, term);
}

static void leadership_that_comes_back_is_kept_for_longer(void **state)
{
    begin(3);
    cut(old, one, true);
    for (unsigned round = 0; round < 3; round++, term += 2) {
        assert_true(wait_for_successor() >= ((uint64_t)DEAF_MS << round) - HEARTBEAT_MS);
        assert_true(operator_ask(&cluster, CHANGE_TRANSFER, old));
        WAIT_FOR(nodes_leader() == at(old));
    }
}

/* ---- handovers ---- */

static void a_successor_that_lags_takes_over_once_it_has_caught_up(void **state)
{
    begin(3);
    at(one)->disk.latency_ms = FAST_MS / 2;
    nodes_write_many(old, 3, "on its way");
    assert_true(nodes_raft(one)->last_stored + 1 < raft_last_index(nodes_raft(old)));
    assert_true(operator_ask(&cluster, CHANGE_TRANSFER, one));
    assert_in_range(wait_for_successor(), 0, ELECTION_MS / 2);
}

static void a_leader_that_stops_passes_over_a_frozen_node(void **state)
{
    for (unsigned round = 0; round < 2; round++) {
        if (round > 0) nodes_end(NULL);
        begin(3);
        unsigned frozen = round == 0 ? one : other, awake = round == 0 ? other : one;
        process_pause(&at(frozen)->process);
        nodes_stop(old);
        process_resume(&at(frozen)->process);
        assert_string_equal(at(old)->heir, at(awake)->name);
    }
}

/* ---- the pause that the nodes report ---- */

enum { OUTAGE_MS = 15000 };

/* Call it when the faults that began OUTAGE_MS ago are mended. It starts killed nodes only after
 * the others have connected again. Otherwise the leader might hand over to a node that reaches more
 * members, and the nodes would report that change. */
static void assert_whole_pause_is_reported(void)
{
    uint64_t since_ms = cluster.schedule.now_ms - OUTAGE_MS;
    nodes_write_many(other, 1, "after the outage");
    uint64_t took_ms = cluster.schedule.now_ms - since_ms;
    simulation_run(&cluster, 3 * (uint64_t)ELECTION_MS);
    for (unsigned i = 0; i < cluster.count; i++)
        if (!at(i)->process.is_running) nodes_start(i);
    simulation_run(&cluster, ELECTION_MS);
    for (unsigned i = 0; i < cluster.count; i++) {
        uint32_t reported_ms = nodes_status(i).failover.written_ms;
        assert_in_range(reported_ms, took_ms - took_ms / 20, took_ms + took_ms / 20);
    }
}

/* The old leader's last messages wait in the cut link, and arrive when it is mended. */
static void a_pause_counts_from_the_loss_of_the_quorum(void **state)
{
    begin(3);
    computer_kill(at(one), false);
    simulation_run(&cluster, ELECTION_MS);
    cut(old, other, true);
    simulation_run(&cluster, OUTAGE_MS);
    cut(old, other, false);
    assert_whole_pause_is_reported();
}

/* When the frozen node goes on, it reads what its leader sent before that stepped down. */
static void a_frozen_follower_does_not_shorten_the_pause(void **state)
{
    begin(3);
    process_pause(&at(one)->process);
    process_pause(&at(other)->process);
    simulation_run(&cluster, OUTAGE_MS);
    process_resume(&at(one)->process);
    process_resume(&at(other)->process);
    assert_whole_pause_is_reported();
}

static void a_pause_without_an_election_is_reported(void **state)
{
    begin(1);
    process_pause(&at(old)->process);
    simulation_run(&cluster, OUTAGE_MS);
    process_resume(&at(old)->process);
    assert_whole_pause_is_reported();
    assert_int_equal(nodes_raft(old)->current_term, term);
}

#define TEST(name) PROMISE_WITH("P10", name, NULL, nodes_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_killed_leader_is_replaced_at_once),
        TEST(on_slow_links_one_term_is_enough),
        TEST(a_failover_takes_about_six_flushes),
        TEST(the_longer_log_outranks_the_lower_id),
        TEST(a_node_with_a_full_disk_outranks_nobody),
        TEST(a_candidate_waits_for_its_write_but_not_for_a_timeout),
        TEST(silence_gets_the_whole_timeout),
        TEST(links_that_are_reset_cause_no_election),
        TEST(a_follower_that_is_wrong_deposes_nobody),
        TEST(late_pre_votes_begin_no_term),
        TEST(the_node_that_reaches_all_takes_over_and_stays),
        TEST(a_node_that_nobody_reaches_causes_no_handover),
        TEST(leadership_does_not_go_round_a_ring),
        TEST(leadership_that_comes_back_is_kept_for_longer),
        TEST(a_successor_that_lags_takes_over_once_it_has_caught_up),
        TEST(a_leader_that_stops_passes_over_a_frozen_node),
        TEST(a_pause_counts_from_the_loss_of_the_quorum),
        TEST(a_frozen_follower_does_not_shorten_the_pause),
        TEST(a_pause_without_an_election_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
