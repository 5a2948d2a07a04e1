/* Nodes that are up and should not lead: without disk space, with a store or a log that stands
 * still, or while events are missing. */
#include "cluster/health/quorum.h"
#include "nodes.h"

static void a_leader_with_a_gap_hands_over(void **state)
{
    struct computer *unfit = nodes_leader();
    guard_gap(&unfit->node->guard, true, 0); /* as the machine does */
    WAIT_FOR(nodes_others_lead(unfit));
    guard_gap(&unfit->node->guard, false, 0);
    WAIT_FOR(nodes_are_ready());
}

/* ---- disks ---- */

static void a_leader_whose_disk_is_full_hands_over_and_comes_back(void **state)
{
    struct computer *unfit = nodes_leader();
    unsigned place = unfit->place;
    nodes_disk(unfit, DISK_FREE_MIN - 1);
    assert_true(nodes_status(place).is_disk_full && !nodes_status(place).is_ready);
    assert_int_equal(unfit->told[CLUSTER_DISK_FULL], 1);
    WAIT_FOR(nodes_others_lead(unfit));
    nodes_write_many((place + 1) % 3, 10, "without it");
    assert_int_equal(unfit->applied, 0);
    nodes_disk(unfit, DISK_FREE_MIN + 1); /* too little, because it would soon be full again */
    assert_true(nodes_status(place).is_disk_full);
    nodes_disk(unfit, DISK_FREE_AGAIN);
    assert_int_equal(unfit->told[CLUSTER_DISK_FREE], 1);
    WAIT_FOR(nodes_are_level());
    assert_int_equal(unfit->applied, 10);
}

/* The leader would take the command, but this node would never see the result. */
static void a_follower_whose_disk_is_full_refuses_what_it_is_asked(void **state)
{
    struct message message;
    unsigned place = nodes_leader()->place;
    struct computer *unfit = &cluster.computers[(place + 1) % 3];
    nodes_disk(unfit, DISK_FREE_MIN - 1);
    nodes_write_many(place, 5, "without it");
    message_init(&message, "hello");
    message_send(&message, unfit->place);
    assert_int_equal(message.response.kind, RESPONSE_REJECTED);
    assert_int_equal(message.response.rejection, CHAT_NO_LEADER);
    assert_int_equal(unfit->applied, 0);
    nodes_disk(unfit, DISK_FREE_AGAIN);
    WAIT_FOR(nodes_are_level());
    assert_int_equal(unfit->applied, 5);
}

/* raft already tries to hand leadership to a node that is away, and accepts no second transfer
 * meanwhile. */
static void a_leader_with_little_room_tries_again_until_somebody_takes_over(void **state)
{
    unsigned gone = (nodes_leader()->place + 1) % 3;
    uint64_t id = cluster.computers[gone].node->id;
    nodes_stop(gone);
    WAIT_FOR(nodes_leader() != NULL);
    struct computer *unfit = nodes_leader();
    assert_int_equal(node_hand_over(unfit->node, id, NULL), 0);
    nodes_disk(unfit, DISK_FREE_LOW - 1);
    WAIT_FOR(nodes_others_lead(unfit));
    nodes_start(gone);
    WAIT_FOR(nodes_are_ready());
}

/* Has a beat brought it to everybody? */
static bool all_know_that_it_is_full(const struct computer *full)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct neighbour *one =
            heartbeats_named(&cluster.computers[i].node->heartbeats, full->name);
        if (one != NULL && (one->last.flags & HEARTBEAT_DISK_FULL) == 0) return false;
    }
    return true;
}

/* raft would choose between the other two by their logs. */
static void a_leader_that_stops_passes_over_one_whose_disk_is_full(void **state)
{
    for (unsigned round = 0; round < 2; round++) {
        unsigned led = nodes_leader()->place;
        struct computer *unfit = &cluster.computers[(led + 1 + round) % 3];
        const struct computer *fit = &cluster.computers[(led + 2 - round) % 3];
        nodes_disk(unfit, 0);
        WAIT_FOR(all_know_that_it_is_full(unfit));
        nodes_stop(led);
        assert_string_equal(cluster.computers[led].heir, fit->name);
        nodes_disk(unfit, UINT64_MAX);
        nodes_start(led);
        WAIT_FOR(nodes_are_ready());
    }
}

/* ---- the event store's room ---- */

static void tell_store_use(void *use)
{
    node_store_use(((struct computer *)process_now())->node, use);
}

static void use_store(unsigned place, uint64_t mib, uint64_t map_mib, bool is_refusing)
{
    struct store_use use = {
        .bytes = mib << 20, .map_bytes = map_mib << 20, .is_refusing = is_refusing};
    computer_run(&cluster.computers[place], tell_store_use, &use);
}

static bool reports(unsigned place, const char *words)
{
    char causes[QUORUM_CAUSES_MAX];
    struct cluster_status status = nodes_status(place);
    quorum_causes(causes, &status);
    return quorum_of(&status).has_warning && strstr(causes, words) != NULL;
}

static void a_full_map_counts_as_a_full_disk_and_is_announced(void **state)
{
    struct computer *unfit = nodes_leader();
    unsigned place = unfit->place, other = (place + 1) % 3;
    use_store(place, 58, 64, false);
    WAIT_FOR(reports(other, "is close to store.map_size"));
    nodes_write_many(place, 1, "there is room");
    use_store(place, 61, 64, false);
    WAIT_FOR(reports(other, "has reached store.map_size") && nodes_others_lead(unfit));
    nodes_write_many(other, 5, "without it");
    assert_int_equal(unfit->applied, 1);
    use_store(place, 61, 128, false);
    WAIT_FOR(nodes_are_level() && !reports(other, ""));
}

static void a_commit_that_finds_no_room_counts_as_a_full_disk(void **state)
{
    use_store(0, 30, 64, true); /* a large commit */
    assert_true(reports(0, "has reached store.map_size") && !nodes_status(0).is_ready);
    use_store(0, 30, 65536, true); /* a quota */
    assert_true(reports(0, "has a full disk"));
    use_store(0, 30, 65536, false);
    WAIT_FOR(nodes_are_ready());
}

/* ---- slow disks ---- */

static void set_vote_ms(unsigned ms)
{
    for (unsigned i = 0; i < cluster.count; i++)
        cluster.computers[i].disk.vote_ms = ms;
}

/* The four writes of a round take four election timeouts. */
static void slow_disks_elect_a_leader_and_are_named(void **state)
{
    nodes_prepare(3, 8192);
    set_vote_ms(ELECTION_MS);
    nodes_start_all();
    nodes_write_many(0, 3, "slowly");
    assert_true(reports(0, "has a slow disk: use a faster one, or raise cluster.election_timeout"));

    struct computer *first = nodes_leader();
    computer_kill(first, true);
    WAIT_FOR(nodes_others_lead(first));
    nodes_start(first->place);

    set_vote_ms(0);
    nodes_write_many(0, 1, "quickly");
    WAIT_FOR(nodes_are_level() && !reports(0, ""));
    for (unsigned i = 0; i < cluster.count; i++) /* the next failover is as quick as ever */
        WAIT_FOR(nodes_raft(i)->election_timeout == ELECTION_MS);
}

static void an_outage_does_not_lengthen_the_election_timeout(void **state)
{
    nodes_stop(1);
    nodes_stop(2);
    simulation_run(&cluster, 20 * ELECTION_MS);
    assert_int_equal(nodes_raft(0)->election_timeout, ELECTION_MS);
}

/* ---- what stands still ---- */

static void set_room_of_others(const struct computer *not_this, uint64_t bytes)
{
    for (unsigned i = 0; i < cluster.count; i++)
        if (i != not_this->place) nodes_disk(&cluster.computers[i], bytes);
}

/* At first the others have full disks, and do not take over. */
static void a_leader_whose_store_hangs_tries_again_until_somebody_takes_over(void **state)
{
    struct computer *unfit = nodes_leader();
    struct guard *guard = &unfit->node->guard;
    set_room_of_others(unfit, 1);
    simulation_run(&cluster, 2000);
    unfit->is_store_stuck = true;
    guard_lag(guard, STORE_LAG_BYTES_MAX + 1);
    WAIT_FOR(unfit->node->fitness.store_handed_ms != 0);
    simulation_run(&cluster, 1000);
    assert_int_equal(simulation_leader(&cluster), unfit->place);
    set_room_of_others(unfit, UINT64_MAX);
    for (unsigned ms = 0; !nodes_others_lead(unfit); ms++) {
        assert_true(ms < 60 * 1000);
        guard_lag(guard, STORE_LAG_BYTES_MAX + 1); /* each entry corrects it */
        simulation_run(&cluster, 1);
    }
    guard_lag(guard, 0);
    unfit->is_store_stuck = false;
    computer_store(unfit);
    WAIT_FOR(nodes_are_ready());
}

static void a_leader_whose_log_stands_still_hands_over_then_ends(void **state)
{
    struct message message;
    struct computer *unfit = nodes_leader();
    unsigned other = (unfit->place + 1) % 3;
    raft_disk_stick(&unfit->disk, true);
    message_init(&message, "hello");
    nodes_send(&cluster.computers[other], &message.request);
    WAIT_FOR(nodes_others_lead(unfit));
    assert_true(unfit->process.is_running);
    nodes_write_many(other, 3, "without it");
    assert_int_equal(nodes_exit(unfit->place), 1);
    nodes_start(unfit->place);
    WAIT_FOR(nodes_are_level());
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, nodes_three, nodes_end)
    const struct CMUnitTest tests[] = {
        TEST(a_leader_with_a_gap_hands_over),
        TEST(a_leader_whose_disk_is_full_hands_over_and_comes_back),
        TEST(a_follower_whose_disk_is_full_refuses_what_it_is_asked),
        TEST(a_leader_with_little_room_tries_again_until_somebody_takes_over),
        TEST(a_leader_that_stops_passes_over_one_whose_disk_is_full),
        TEST(a_full_map_counts_as_a_full_disk_and_is_announced),
        TEST(a_commit_that_finds_no_room_counts_as_a_full_disk),
        cmocka_unit_test_teardown(slow_disks_elect_a_leader_and_are_named, nodes_end),
        TEST(an_outage_does_not_lengthen_the_election_timeout),
        PROMISE_WITH("P10", a_leader_whose_store_hangs_tries_again_until_somebody_takes_over,
                     nodes_three, nodes_end),
        PROMISE_WITH("P12", a_leader_whose_log_stands_still_hands_over_then_ends, nodes_three,
                     nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
