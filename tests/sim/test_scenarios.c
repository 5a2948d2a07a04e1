/* Known failures of such systems, step by step, and the mistakes that cause them. */
#include <stdio.h>

#include "faults.h"
#include "nodes.h"
#include "operator.h"
#include "users.h"

enum { PATIENCE_MS = 20 * 1000, KEEP = 8, MANY = 1000000 };

static struct users *users;
static unsigned a, b, c; /* the leader at first, and two others */

static raft_index last_of(unsigned place)
{
    return raft_last_index(nodes_raft(place));
}

static void begin(unsigned count, unsigned keep_log)
{
    simulation_init(&cluster, 7, count, false);
    cluster.keep_log = keep_log;
    users = users_new(&cluster, &(struct users_options){.clients = 1, .pages = 8, .pause_ms = 1});
    for (unsigned i = 0; i < count; i++)
        computer_start(&cluster.computers[i]);
    simulation_run(&cluster, 5000);
    users_start(users);
    simulation_run(&cluster, 1000);
    a = simulation_leader(&cluster);
    assert_true(a < count);
    b = (a + 1) % count;
    c = (a + 2) % count;
}

/* Also loses what is on its way. */
static void cut(unsigned place, bool is_cut)
{
    simulation_isolate(&cluster, place, is_cut);
    for (unsigned i = 0; is_cut && i < cluster.count; i++)
        network_break(&cluster.network, place, i);
}

static void cut_both_ways(unsigned i, unsigned k, bool is_cut)
{
    network_cut(&cluster.network, i, k, is_cut);
    network_cut(&cluster.network, k, i, is_cut);
}

/* Runs until another node than `not_this` leads. */
static unsigned run_until_leads(unsigned not_this)
{
    for (unsigned i = 0; i < PATIENCE_MS; i++) {
        unsigned leader = simulation_leader(&cluster);
        if (leader < cluster.count && leader != not_this) return leader;
        simulation_run(&cluster, 1);
    }
    fail_msg("nobody leads");
    return 0;
}

static void write_some(unsigned node, unsigned who, unsigned count)
{
    for (unsigned n = 1; n <= count; n++) {
        users_send(users, who, n, node);
        simulation_run(&cluster, 60);
    }
}

static struct checker_report finish(void)
{
    struct checker_report report;
    faults_repair(&cluster);
    simulation_run(&cluster, 12000); /* beyond every deadline */
    users_finish(users);
    for (unsigned i = 0; i < 100; i++) {
        if (users_are_done(users) && simulation_is_level(&cluster)) break;
        simulation_run(&cluster, 250);
    }
    for (unsigned i = 0; i < cluster.count; i++)
        if (cluster.computers[i].is_member) computer_tell_history(&cluster.computers[i]);
    checker_run(cluster.checker, &report);
    if (cluster.complaint[0] != '\0' && report.first == CHECKER_ERRORS) {
        report.first = CHECKER_NO_FINAL;
        snprintf(report.words, sizeof report.words, "%.150s", cluster.complaint);
    }
    simulation_close(&cluster);
    users_free(users);
    return report;
}

static void assert_good(void)
{
    struct checker_report report = finish();
    if (report.first != CHECKER_ERRORS)
        fail_msg("%s: %s", checker_name(report.first), report.words);
}

/* ---- elections ---- */

/* A has the longest log and an old term. C's vote alone makes no majority, so C needs A's, and A
 * must learn C's term before it can win. */
static void a_majority_elects_a_leader_whatever_its_terms_are(void **state)
{
    begin(3, MANY);
    write_some(a, 1, 1);
    cut(a, true);
    users_send(users, 2, 1, a);
    simulation_run(&cluster, 50);
    raft_term term = nodes_raft(a)->current_term;
    unsigned second = a, third = a;
    while (third == a || nodes_raft(third)->current_term < term + 2) {
        second = run_until_leads(a);
        third = 3 - a - second;
        cut(second, true); /* before anybody gets an entry of its term */
        simulation_run(&cluster, 5000);
        if (nodes_raft(third)->current_term < term + 2) cut_both_ways(second, third, false);
    }
    assert_true(last_of(a) > last_of(third));
    cut_both_ways(a, third, false);
    simulation_run(&cluster, 10 * 1000);
    assert_true(simulation_leader(&cluster) < 3);
    assert_good();
}

/* ---- Figure 8 of the Raft paper ---- */

/* The mistake that it warns of: a leader commits entries of old terms by counting copies. */
static bool counts_old_terms;

static bool most_have(struct raft *raft, raft_index index)
{
    unsigned have = 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        raft_index match = raft->last_stored;
        raft_id id = raft->configuration.servers[i].id;
        if (id != raft->id && raft_match_index(raft, id, &match) != 0) match = 0;
        have += match >= index;
    }
    return have > raft->configuration.n / 2;
}

static void commit_old_terms(struct raft *raft, const struct disk_log *log)
{
    if (raft->last_applied != raft->commit_index) return;
    for (raft_index index = raft->commit_index + 1; index <= raft->last_stored; index++) {
        if (!most_have(raft, index) || index < log->first) return;
        const struct disk_entry *entry = &log->entries[index - log->first];
        struct raft_buffer buffer = {.base = entry->bytes, .len = entry->len};
        void *result;
        raft->commit_index = index;
        if (entry->type == RAFT_COMMAND) raft->fsm->apply(raft->fsm, &buffer, &result);
        raft->last_applied = index;
    }
}

WRAP(void, guard_send_commit, struct guard *guard);

void __wrap_guard_send_commit(struct guard *guard)
{
    __real_guard_send_commit(guard);
    if (counts_old_terms)
        commit_old_terms(guard->raft, &((struct computer *)process_now())->disk.log);
}

WRAP(void, raft_set_max_inflight_entries, struct raft *raft, unsigned count);

/* An old entry that arrives together with one of the new term may be committed. */
void __wrap_raft_set_max_inflight_entries(struct raft *raft, unsigned count)
{
    __real_raft_set_max_inflight_entries(raft, counts_old_terms ? 1 : count);
}

/* A has an entry of term 2 that nobody else got, and B has one of term 3 in its place. A leads
 * again, gives its entry to C, and ends before anybody gets an entry of its new term. Then B may
 * lead, and replace the entry. */
static struct checker_report figure_8(bool has_mistake)
{
    begin(3, MANY);
    counts_old_terms = has_mistake;
    write_some(a, 1, 1);
    cut(a, true);
    users_send(users, 2, 1, a);
    simulation_run(&cluster, 50);
    unsigned second = run_until_leads(a);
    unsigned third = 3 - a - second;
    cut(second, true);
    assert_int_equal(cluster.computers[third].applied, 1);

    cut_both_ways(a, third, false);
    raft_term term = nodes_raft(second)->current_term;
    WAIT_FOR(nodes_raft(a)->state == RAFT_LEADER && nodes_raft(a)->current_term > term);
    WAIT_FOR(cluster.computers[a].applied >= 2);
    cut(a, true); /* also what is on its way */
    computer_kill(&cluster.computers[a], false);
    simulation_run(&cluster, 10); /* the answer has left already */
    cut_both_ways(second, third, false);
    simulation_run(&cluster, 5000);
    write_some(third, 3, 2);
    counts_old_terms = false;
    return finish();
}

static void an_entry_of_an_old_term_is_not_committed_by_counting(void **state)
{
    struct checker_report report = figure_8(false);
    assert_string_equal(checker_name(report.first), "none");
    report = figure_8(true);
    assert_true(report.first != CHECKER_ERRORS);
}

/* ---- a snapshot ---- */

/* C was killed before it wrote a snapshot. When it starts, it applies two changes of members and
 * enough entries for a snapshot in one step. The snapshot must not contain the members from in
 * between, because the next start would believe them. */
static void a_snapshot_has_the_members_of_its_index(void **state)
{
    begin(3, 4 * KEEP);
    cluster.computers[c].is_store_stuck = true;
    operator_grow(&cluster);
    assert_int_equal(operator_count(&cluster), 4);
    write_some(a, 1, 4 * KEEP);
    assert_int_equal(nodes_raft(c)->trail.snapshot.index, 0);
    for (unsigned starts = 0; starts < 2; starts++) {
        computer_kill(&cluster.computers[c], false);
        cluster.computers[c].is_store_stuck = false;
        computer_start(&cluster.computers[c]);
        simulation_run(&cluster, 4000);
        assert_true(nodes_raft(c)->trail.snapshot.index > 0);
    }
    assert_int_equal(nodes_raft(c)->configuration_uncommitted_index, 0);
    assert_true(simulation_is_level(&cluster));
    assert_good();
}

/* ---- an entry that comes again ---- */

/* A has an entry that only B has besides, and needs `write_ms` to write it. C, elected by D and E,
 * puts another in its place at A, and ends. Then B, elected by D and E, sends the first one again.
 * All this takes less time than TCP needs to give up a connection. */
static struct checker_report an_entry_again(unsigned write_ms)
{
    begin(5, MANY);
    write_some(b, 1, 3);
    simulation_run(&cluster, 1000);
    for (unsigned i = 0; i < 5; i++) {
        if (i == a || i == b) continue;
        network_cut(&cluster.network, a, i, true);
        cut_both_ways(b, i, true);
    }
    cluster.computers[a].disk.latency_ms = write_ms;
    users_send(users, 2, 1, a);
    simulation_run(&cluster, 40);
    cluster.computers[a].disk.latency_ms = 1;
    raft_index index = last_of(a);
    raft_term term = guard_term_at(nodes_raft(a), index);
    assert_int_equal(last_of(b), index);

    c = run_until_leads(a);
    for (unsigned i = 0; i < 5; i++)
        if (i != a && i != c) cut_both_ways(c, i, true);
    WAIT_FOR(guard_term_at(nodes_raft(a), index) > term);
    computer_kill(&cluster.computers[c], false);

    for (unsigned i = 0; i < 5; i++)
        if (i != a && i != b && i != c) cut_both_ways(b, i, false);
    assert_int_equal(run_until_leads(c), b);
    WAIT_FOR(guard_term_at(nodes_raft(a), index) == term);
    users_send(users, 3, 1, b);
    simulation_run(&cluster, 2 * LOG_STILL_MAX_MS); /* A's links to D and E still work one way */
    assert_true(cluster.computers[a].process.is_running);
    assert_int_equal(nodes_raft(a)->last_stored, last_of(b));
    return finish();
}

static void an_entry_that_was_cut_may_come_again(void **state)
{
    const unsigned writes_ms[] = {1, 20 * 1000};
    for (size_t i = 0; i < sizeof writes_ms / sizeof *writes_ms; i++) {
        struct checker_report report = an_entry_again(writes_ms[i]);
        assert_string_equal(checker_name(report.first), "none");
        assert_int_equal(report.length, 5);
    }
}

/* ---- a log that stands still ---- */

static void end_and_come_back(unsigned keep_log)
{
    begin(3, keep_log);
    struct computer *node = &cluster.computers[b];
    write_some(a, 1, 3);
    raft_disk_stick(&node->disk, true);
    write_some(a, 2, 3);
    cut(b, true);
    write_some(a, 3, 40);
    cut(b, false);
    simulation_run(&cluster, 3000);
    assert_int_equal(nodes_raft(node->place)->snapshot.installing, keep_log < MANY);
    simulation_run(&cluster, LOG_STILL_MAX_MS - 6000);
    assert_int_equal(cluster.exits, 0);
    assert_true(raft_disk_waiting(&node->disk) > 0);
    assert_int_equal(simulation_leader(&cluster), a);
    simulation_run(&cluster, 8000);
    assert_int_equal(cluster.exits, 1);
    assert_false(node->process.is_running);
    assert_good();
}

/* Also if a snapshot has arrived meanwhile, and waits for the same write. */
static void a_follower_whose_append_never_ends_ends_and_comes_back(void **state)
{
    end_and_come_back(MANY);
    end_and_come_back(2 * KEEP);
}

/* A disk that hangs for most of that time, a pause of an hour, a slow disk, a full one, and a node
 * that hears nobody. */
static void what_passes_ends_nobody(void **state)
{
    begin(3, MANY);
    struct raft_disk *disk = &cluster.computers[b].disk;

    raft_disk_stick(disk, true);
    write_some(a, 1, 3);
    simulation_run(&cluster, LOG_STILL_MAX_MS / 2);
    process_pause(&cluster.computers[b].process);
    simulation_run(&cluster, 3600 * 1000);
    process_resume(&cluster.computers[b].process);
    simulation_run(&cluster, LOG_STILL_MAX_MS / 3);
    cut(b, true);
    simulation_run(&cluster, 2 * LOG_STILL_MAX_MS);
    cut(b, false);
    computer_fill_disk(&cluster.computers[b], true);
    simulation_run(&cluster, 2 * LOG_STILL_MAX_MS);
    computer_fill_disk(&cluster.computers[b], false);
    assert_true(raft_disk_waiting(disk) > 0);
    simulation_run(&cluster, LOG_STILL_MAX_MS / 2);
    raft_disk_stick(disk, false);
    simulation_run(&cluster, 5000);

    disk->latency_ms = 2500;
    write_some(simulation_leader(&cluster), 2, 2 * LOG_STILL_MAX_MS / 60);
    assert_int_equal(cluster.exits, 0);
    assert_good();
}

/* Returns B, which is cut off and will need a snapshot. */
static struct computer *begin_with_one_behind(void)
{
    begin(3, KEEP);
    write_some(a, 1, 3);
    cut(b, true);
    write_some(a, 2, 40);
    return &cluster.computers[b];
}

/* The node reports the commit index at once, and applies entries only when the snapshot is on
 * disk. */
static void an_installation_that_takes_long_ends_nobody(void **state)
{
    struct computer *node = begin_with_one_behind();
    raft_disk_stick(&node->disk, true);
    cut(b, false);
    simulation_run(&cluster, LOG_STILL_MAX_MS - 5000);
    assert_true(nodes_raft(node->place)->snapshot.installing);
    /* The leader has sent it again. raft would never free the second one. */
    assert_true(node->node->guard.dropped > 0);
    computer_fill_disk(&cluster.computers[b], true);
    simulation_run(&cluster, 2 * LOG_STILL_MAX_MS);
    computer_fill_disk(&cluster.computers[b], false);
    raft_disk_stick(&node->disk, false);
    assert_good();
}

/* raft would try to write the snapshot for ever, and could apply no later entry. */
static void a_full_disk_is_given_no_snapshot(void **state)
{
    struct computer *node = begin_with_one_behind();
    raft_index before = last_of(b);
    computer_fill_disk(&cluster.computers[b], true);
    cut(b, false);
    for (unsigned ms = 0; ms < 5000; ms += 10) {
        simulation_run(&cluster, 10);
        assert_false(nodes_raft(node->place)->snapshot.installing);
    }
    assert_int_equal(last_of(b), before);
    assert_int_equal(nodes_raft(node->place)->state, RAFT_FOLLOWER);
    assert_int_equal(simulation_leader(&cluster), a);
    computer_fill_disk(&cluster.computers[b], false);
    simulation_run(&cluster, 5000);
    assert_true(simulation_is_level(&cluster));
    assert_true(cluster.gaps > 0); /* by a snapshot */
    assert_good();
}

/* ---- a leader that nobody elects ---- */

/* A is the only voter, and B is a stand-by. */
static void begin_with_stand_by(void)
{
    begin(1, MANY);
    b = simulation_add(&cluster);
    computer_start(&cluster.computers[b]);
    assert_true(operator_change(&cluster, CHANGE_ADD, b, PATIENCE_MS));
    simulation_run(&cluster, 1000);
    write_some(a, 1, 3);
}

/* A sends B an entry and ends before its own disk has it. Then A leads without an election. Its
 * next entry must not look like the one that B has. Returns whether A had lost the entry. */
static bool only_voter(unsigned wait_ms)
{
    begin_with_stand_by();
    cluster.computers[a].disk.latency_ms = 20 * 1000;
    raft_index before = last_of(a);
    users_send(users, 2, 1, a);
    WAIT_FOR(last_of(b) > before);
    assert_int_equal(last_of(b), before + 1);
    simulation_run(&cluster, 30 + wait_ms);
    computer_kill(&cluster.computers[a], false);
    cluster.computers[a].disk.latency_ms = 1;
    bool is_lost = cluster.computers[a].disk.log.count == before;
    computer_start(&cluster.computers[a]);
    users_send(users, 3, 1, a);
    simulation_run(&cluster, 3000);
    assert_true(operator_change(&cluster, CHANGE_PROMOTE, b, PATIENCE_MS));
    assert_good();
    return is_lost;
}

static void what_an_only_voter_lost_is_lost_at_its_stand_by_too(void **state)
{
    enum { ROUNDS = 24 };
    unsigned lost = 0;
    for (unsigned round = 0; round < ROUNDS; round++)
        lost += only_voter(50 * round);
    assert_true(lost > 1 && lost < ROUNDS); /* otherwise this shows only half of it */
}

/* The change that makes B a voter is in A's log alone when they are cut off. A asks B for its
 * vote, and B does not know that it has one. */
static void who_does_not_know_that_it_has_a_vote_votes(void **state)
{
    for (unsigned killed = 0; killed < 2; killed++) {
        begin_with_stand_by();
        simulation_run(&cluster, 1000);
        raft_index before = last_of(a);
        assert_int_equal(last_of(b), before);
        assert_true(operator_ask(&cluster, CHANGE_PROMOTE, b));
        WAIT_FOR(last_of(a) > before);
        cut(b, true);
        simulation_run(&cluster, 5000);
        assert_int_equal(last_of(b), before);
        assert_true(simulation_leader(&cluster) >= cluster.count);
        if (killed) {
            computer_kill(&cluster.computers[a], false);
            computer_start(&cluster.computers[a]);
        }
        cut(b, false);
        simulation_run(&cluster, 5000);
        assert_int_equal(simulation_leader(&cluster), a);
        assert_true(last_of(b) > before);
        write_some(b, 2, 3);
        assert_good();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE("P1", an_entry_that_was_cut_may_come_again),
        PROMISE("P10", a_majority_elects_a_leader_whatever_its_terms_are),
        PROMISE("P1 P7", an_entry_of_an_old_term_is_not_committed_by_counting),
        cmocka_unit_test(a_snapshot_has_the_members_of_its_index),
        PROMISE("P1 P2 P7", what_an_only_voter_lost_is_lost_at_its_stand_by_too),
        PROMISE("P10", who_does_not_know_that_it_has_a_vote_votes),
        PROMISE("P12", a_follower_whose_append_never_ends_ends_and_comes_back),
        PROMISE("P12", what_passes_ends_nobody),
        PROMISE("P12", an_installation_that_takes_long_ends_nobody),
        PROMISE("P12", a_full_disk_is_given_no_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
