/* Elections: what the guard adds to libraft's. */
#include "nodes.h"
#include "operator.h"

/* ---- nodes that should not lead ---- */

static unsigned first, second; /* followers */

static void with_a_gap_a_node_leads_only_if_nobody_else_can(void **state)
{
    struct computer *old = nodes_leader();
    first = (old->place + 1) % 3;
    second = (old->place + 2) % 3;
    raft_term term = nodes_raft(old->place)->current_term;
    assert_true(operator_ask(&cluster, CHANGE_TRANSFER, first));
    guard_gap(&cluster.computers[first].node->guard, true, 0); /* as the machine does */
    simulation_run(&cluster, 3 * ELECTION_MS);
    assert_ptr_equal(nodes_leader(), old);
    assert_int_equal(nodes_raft(old->place)->current_term, term); /* nobody was a candidate */

    guard_gap(&cluster.computers[second].node->guard, true, 0);
    uint64_t since_ms = cluster.schedule.now_ms;
    computer_kill(old, false);
    WAIT_FOR(nodes_raft(first)->state == RAFT_LEADER || nodes_raft(second)->state == RAFT_LEADER);
    assert_true(cluster.schedule.now_ms - since_ms > 4 * ELECTION_MS);
    simulation_run(&cluster, ELECTION_MS);
    struct guard *guard = &cluster.computers[simulation_leader(&cluster)].node->guard;
    assert_false(guard->view.takes_commands);
    guard_gap(guard, false, 0);
    assert_true(guard->view.takes_commands);
}

/* ---- random timeouts ---- */

/* libraft gives all simulated nodes the same seed (raft_disk.c). With it, they would campaign at
 * the same moment in every round. */
static void nodes_that_start_together_draw_different_timeouts(void **state)
{
    nodes_begin(3, 8192);
    for (unsigned i = 0; i < 3; i++)
        nodes_stop(i);
    unsigned states[3];
    for (unsigned i = 0; i < 3; i++) { /* each alone, so that equal seeds give equal states */
        nodes_start(i);
        simulation_run(&cluster, 3 * ELECTION_MS);
        states[i] = nodes_raft(i)->random;
        nodes_stop(i);
    }
    for (unsigned i = 0; i < 3; i++)
        assert_int_not_equal(states[i], states[(i + 1) % 3]);
}

/* ---- the only voter ---- */

/* It leads without an election, here after a removed node has made it step down. */
static void the_only_voter_leads_in_a_term_of_its_own(void **state)
{
    nodes_begin(1, 8192);
    raft_term term = nodes_raft(0)->current_term;
    struct raft_message message = {.type = RAFT_APPEND_ENTRIES_RESULT,
                                   .append_entries_result = {.term = term + 1}};
    nodes_hear(0, 7, &message);
    assert_int_not_equal(nodes_raft(0)->state, RAFT_LEADER);
    WAIT_FOR(nodes_raft(0)->state == RAFT_LEADER);
    assert_int_equal(nodes_raft(0)->current_term, term + 2);
    assert_int_equal(cluster.computers[0].disk.log.term, term + 2);
    assert_int_equal(cluster.computers[0].disk.log.vote, cluster.computers[0].node->id);
}

/* ---- a leader that is elected without room ---- */

/* For raft, room is the part of its files that is allocated and not written yet. */
static void set_room(unsigned short kib)
{
    for (unsigned i = 0; i < 3; i++)
        if (cluster.computers[i].process.is_running) cluster.computers[i].disk.io->capacity = kib;
}

static int barrier_status;

static void on_barrier(struct raft_barrier *barrier, int status)
{
    barrier_status = status;
}

static void ask_for_a_barrier(void *raft)
{
    static struct raft_barrier barrier;
    assert_int_equal(raft_barrier(raft, &barrier, on_barrier), 0);
}

/* If an entry of the old term is not committed, raft itself appends the first one of the new term,
 * in the step in which it becomes leader. Without room it would give up that step, and later not
 * report what is lost. */
static void lead_without_room(bool has_old_entry)
{
    struct message message;
    struct computer *old = nodes_leader();
    nodes_write(old->place, "hello");
    WAIT_FOR(nodes_are_level());
    for (unsigned i = 0; i < 3; i++)
        if (i != old->place) network_cut(&cluster.network, i, old->place, true);
    message_init(&message, "hello again");
    if (has_old_entry) nodes_send(old, &message.request);
    simulation_run(&cluster, 50);
    computer_kill(old, false);
    set_room(0);
    WAIT_FOR(nodes_leader() != NULL);
    struct computer *leader = nodes_leader();
    struct raft *raft = nodes_raft(leader->place);
    assert_int_equal(leader->applied, 1 + has_old_entry);
    assert_int_equal(guard_term_at(raft, raft_last_index(raft)), raft->current_term);

    set_room(60000);
    simulation_run(&cluster, 3 * HEARTBEAT_MS);
    simulation_isolate(&cluster, leader->place, true);
    barrier_status = 0;
    computer_run(leader, ask_for_a_barrier, raft);
    simulation_run(&cluster, 5 * ELECTION_MS);
    assert_int_not_equal(raft->state, RAFT_LEADER);
    assert_int_equal(barrier_status, RAFT_LEADERSHIPLOST);
}

static void a_new_leader_first_applies_the_old_terms_even_without_room(void **state)
{
    lead_without_room(true);
    nodes_end(NULL);
    nodes_three(NULL);
    lead_without_room(false);
}

/* ---- messages without a heartbeat in between ---- */

/* Whenever it is sent: heartbeats are 100 ms apart. */
static void a_lone_message_waits_for_no_heartbeat(void **state)
{
    for (unsigned number = 1; number <= 12; number++) {
        simulation_run(&cluster, 500 + 17 * number);
        uint64_t since_ms = cluster.schedule.now_ms;
        nodes_write(nodes_leader()->place, "hello");
        nodes_reach(number);
        assert_true(cluster.schedule.now_ms - since_ms < HEARTBEAT_MS / 3);
    }
}

static bool has_begun_a_term(unsigned place)
{
    const struct raft *raft = nodes_raft(place);
    return raft->state == RAFT_CANDIDATE && !raft->candidate_state.in_pre_vote;
}

/* The network fails between the pre-vote and the vote, so the candidate begins term after term. */
static void an_outage_during_an_election_does_not_slow_down_the_next(void **state)
{
    computer_kill(nodes_leader(), true);
    unsigned one = nodes_follower(), other = 0;
    while (other == one || !cluster.computers[other].process.is_running)
        other++;
    WAIT_FOR(has_begun_a_term(one) || has_begun_a_term(other));
    simulation_isolate(&cluster, one, true);
    simulation_run(&cluster, 120 * 1000);
    assert_int_equal(nodes_raft(one)->election_timeout, ELECTION_MS);
    assert_int_equal(nodes_raft(other)->election_timeout, ELECTION_MS);
    simulation_isolate(&cluster, one, false);
    simulation_run(&cluster, 10 * 1000);
    assert_non_null(nodes_leader());
}

/* A candidate whose log is too short begins term after term, and only the other node can win. */
static void a_node_that_refuses_its_vote_keeps_its_timeout(void **state)
{
    unsigned leader = nodes_leader()->place, behind = nodes_follower();
    unsigned ahead = 3 - leader - behind;
    raft_id candidate = nodes_raft(behind)->id;
    nodes_stop(behind);
    nodes_write_many(leader, 1, "hello");
    computer_kill(&cluster.computers[leader], false);
    WAIT_FOR(nodes_raft(ahead)->state == RAFT_CANDIDATE);
    for (unsigned round = 0; round < 6; round++) {
        struct raft_message message = {.type = RAFT_REQUEST_VOTE,
                                       .request_vote = {.version = 2,
                                                        .term = nodes_raft(ahead)->current_term + 1,
                                                        .candidate_id = candidate,
                                                        .last_log_index = 1,
                                                        .last_log_term = 1,
                                                        .disrupt_leader = true}};
        nodes_hear(ahead, candidate, &message);
        assert_int_equal(nodes_raft(ahead)->current_term, message.request_vote.term);
    }
    assert_int_equal(nodes_raft(ahead)->election_timeout, ELECTION_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P12", with_a_gap_a_node_leads_only_if_nobody_else_can, nodes_three,
                     nodes_end),
        PROMISE_WITH("P10", nodes_that_start_together_draw_different_timeouts, NULL, nodes_end),
        PROMISE_WITH("P1 P2", the_only_voter_leads_in_a_term_of_its_own, NULL, nodes_end),
        PROMISE_WITH("P3 P6 P10", a_new_leader_first_applies_the_old_terms_even_without_room,
                     nodes_three, nodes_end),
        PROMISE_WITH("P10", an_outage_during_an_election_does_not_slow_down_the_next, nodes_three,
                     nodes_end),
        PROMISE_WITH("P10", a_node_that_refuses_its_vote_keeps_its_timeout, nodes_three, nodes_end),
        cmocka_unit_test_setup_teardown(a_lone_message_waits_for_no_heartbeat, nodes_three,
                                        nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
