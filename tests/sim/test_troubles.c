/* Nodes in trouble: what they answer, and what they say about themselves and each other. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/health/quorum.h"
#include "cluster/raft/raft_codec.h"
#include "nodes.h"

static const uint64_t little = 1024 * 1024, plenty = (uint64_t)1 << 40;

static struct change_response changed;

static bool all_is_well(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        struct cluster_status status = nodes_status(i);
        struct quorum quorum = quorum_of(&status);
        bool is_up = status.is_ready && status.voters_up == cluster.count && quorum.goes_on;
        if (!is_up || quorum.may_fail != quorum.designed) return false;
    }
    return nodes_leader() != NULL;
}

static void begin(unsigned count)
{
    nodes_begin(count, 8192);
    WAIT_FOR(all_is_well());
}

static void a_lone_node_with_a_full_disk_refuses_and_goes_on_when_there_is_room(void **state)
{
    begin(1);
    nodes_disk(&cluster.computers[0], little);
    struct command_response response = nodes_write(0, "hello");
    assert_int_equal(response.kind, RESPONSE_REJECTED); /* not: unknown */
    assert_int_equal(response.rejection, CHAT_BUSY);
    struct cluster_status status = nodes_status(0);
    assert_false(quorum_of(&status).goes_on);
    nodes_disk(&cluster.computers[0], plenty);
    assert_int_equal(nodes_write(0, "hello").kind, RESPONSE_ACCEPTED);
}

/* On btrfs a write may fail for lack of space while the node still believes that there is some. */
static void fail_to_store(void *argument)
{
    const struct guard_handler *guard = &((struct computer *)argument)->node->guard.handler;
    guard->on_fatal(guard->owner, "the term could not be stored", RAFT_IOERR);
}

static void a_node_that_ends_for_want_of_room_says_so(void **state)
{
    struct computer *computer = &cluster.computers[0];
    begin(1);
    computer->free_bytes = little;
    assert_false(computer_run(computer, fail_to_store, computer));
    assert_string_equal(computer->last_words, "the term could not be stored (its disk is full)");
    computer->free_bytes = plenty;
    nodes_start(0);
    assert_false(computer_run(computer, fail_to_store, computer));
    assert_string_equal(computer->last_words, "the term could not be stored (I/O error)");
}

static void a_clock_that_is_off_for_a_moment_leaves_no_trace_in_the_history(void **state)
{
    static const int64_t hour = (int64_t)3600 * 1000;
    begin(1);
    int64_t before_ms = nodes_write(0, "before").at_ms;
    cluster.computers[0].process.clock_wrong_ms = 5 * 365 * 24 * hour;
    struct command_response response = nodes_write(0, "meanwhile");
    cluster.computers[0].process.clock_wrong_ms = 0;
    assert_int_equal(response.kind, RESPONSE_ACCEPTED);
    assert_in_range(response.at_ms, before_ms, before_ms + hour);
    response = nodes_write(0, "after");
    assert_in_range(response.at_ms, before_ms, before_ms + hour);
}

static bool a_full_disk_is_known_everywhere(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        struct cluster_status status = nodes_status(i);
        struct quorum quorum = quorum_of(&status);
        if (!quorum.goes_on || quorum.may_fail != 0) return false;
    }
    return true;
}

static void with_one_full_disk_of_three_none_may_fail(void **state)
{
    char causes[QUORUM_CAUSES_MAX];
    begin(3);
    nodes_disk(&cluster.computers[1], little);
    WAIT_FOR(a_full_disk_is_known_everywhere());
    struct cluster_status status = nodes_status(2);
    quorum_causes(causes, &status);
    assert_string_equal(causes, "tea-2 has a full disk.");
    nodes_disk(&cluster.computers[1], plenty);
    WAIT_FOR(all_is_well());
}

/* Nothing reaches the second node, and the third one has never heard it. */
static void a_node_promises_nothing_for_one_that_it_does_not_hear(void **state)
{
    begin(3);
    network_cut(&cluster.network, 0, 1, true);
    network_cut(&cluster.network, 2, 1, true);
    computer_kill(&cluster.computers[2], false);
    nodes_start(2);
    for (unsigned ms = 0; ms < 15000; ms += 50) {
        simulation_run(&cluster, 50);
        struct cluster_status status = nodes_status(2);
        assert_int_equal(quorum_of(&status).may_fail, 0);
    }
}

/* Only tea-5 reaches all others: without it nobody has a majority. */
static void a_node_does_not_count_on_links_that_it_cannot_see(void **state)
{
    static const unsigned side[] = {0, 1, 2, 1};
    begin(5);
    for (unsigned i = 0; i < 4; i++) {
        for (unsigned k = 0; k < 4; k++)
            if (side[i] != side[k]) network_cut(&cluster.network, i, k, true);
    }
    simulation_run(&cluster, 5000);
    for (unsigned ms = 0; ms < 5000; ms += 50) {
        simulation_run(&cluster, 50);
        for (unsigned i = 0; i < 5; i++) {
            struct cluster_status status = nodes_status(i);
            assert_int_equal(quorum_of(&status).may_fail, 0);
        }
    }
}

static void on_changed(struct change_request *request, const struct change_response *given)
{
    changed = *given;
}

static void one_of_two_names_the_other_one_and_the_way_out(void **state)
{
    struct change_request request = {.kind = CHANGE_REMOVE, .on_changed = on_changed};
    begin(2);
    nodes_stop(1);
    WAIT_FOR(nodes_status(0).leader[0] == '\0' && nodes_status(0).voters_up == 1);
    snprintf(request.name, sizeof request.name, "tea-2");
    nodes_change(&cluster.computers[0], &request);
    assert_string_equal(changed.error_code, "no_leader");
    assert_non_null(strstr(changed.error_message, "Bring tea-2 back"));
    assert_non_null(strstr(changed.error_message, "livetea recover"));
}

/* An old member starts again after its neighbour was restored. */
static void a_neighbour_in_another_cluster_is_found_out(void **state)
{
    begin(2);
    nodes_stop(1);
    computer_empty(&cluster.computers[1]);
    nodes_fill(1, 1);
    nodes_start(1);
    WAIT_FOR(nodes_status(0).members[1].is_elsewhere);
}

/* ---- a follower that lacks large entries ---- */

static size_t largest_sent, all_sent; /* bytes of raft's messages */

WRAP(size_t, raft_codec_encode, struct buf *head, struct slice parts[RAFT_CODEC_PARTS_MAX],
     const struct raft_message *message);
size_t __wrap_raft_codec_encode(struct buf *head, struct slice parts[RAFT_CODEC_PARTS_MAX],
                                const struct raft_message *message)
{
    size_t size = 0, count = __real_raft_codec_encode(head, parts, message);
    for (size_t i = 0; i < count; i++)
        size += parts[i].len;
    if (size > largest_sent) largest_sent = size;
    all_sent += size;
    return count;
}

static unsigned committed;

static void on_appended(struct node *node, bool is_committed)
{
    if (is_committed) committed++;
}

static bool can_append(void)
{
    const struct computer *leader = nodes_leader();
    return leader != NULL && leader->node->in_flight[ENTRY_CHANGE] == NULL;
}

static void append_without_the_last(void)
{
    static char entry[BATCH_BYTES_MAX]; /* of an unknown kind */
    nodes_stop(2);
    for (committed = 0; committed < 3 * RAFT_SENT_MAX / (int)sizeof entry;) {
        WAIT_FOR(can_append());
        node_append_change(nodes_leader()->node, slice_make(entry, sizeof entry), on_appended);
    }
}

static bool last_one_is_level(void)
{
    const struct computer *leader = nodes_leader();
    return leader != NULL && raft_last_index(&cluster.computers[2].node->raft) ==
                                 raft_last_index(&leader->node->raft);
}

/* While a node copies and encrypts a message it does nothing else, and others wait for its
 * heartbeats. */
static void large_entries_go_out_in_small_messages(void **state)
{
    begin(3);
    append_without_the_last();
    largest_sent = 0;
    nodes_start(2);
    WAIT_FOR(last_one_is_level());
    assert_in_range(largest_sent, BATCH_BYTES_MAX, RAFT_OUT_MAX);

    append_without_the_last();
    nodes_stop(0);
    nodes_stop(1); /* the next leader has read them */
    largest_sent = 0;
    for (unsigned i = 0; i < 3; i++)
        nodes_start(i);
    WAIT_FOR(last_one_is_level());
    assert_in_range(largest_sent, BATCH_BYTES_MAX, RAFT_OUT_MAX);
}

static void a_follower_that_is_slow_to_answer_gets_no_copies(void **state)
{
    static char entry[BATCH_BYTES_MAX / 4];
    begin(3);
    WAIT_FOR(can_append());
    unsigned leader = (unsigned)(nodes_leader() - cluster.computers), slow = (leader + 1) % 3;
    uint64_t until_ms = cluster.schedule.now_ms + 1000;
    network_cut(&cluster.network, slow, leader, true);
    all_sent = 0;
    node_append_change(nodes_leader()->node, slice_make(entry, sizeof entry), on_appended);
    WAIT_FOR(cluster.schedule.now_ms >= until_ms);
    assert_in_range(all_sent, 2 * sizeof entry, 3 * sizeof entry - 1);
    network_cut(&cluster.network, slow, leader, false);

    /* An entry that was lost on its way is sent again. */
    WAIT_FOR(all_is_well() && can_append());
    leader = (unsigned)(nodes_leader() - cluster.computers);
    network_cut(&cluster.network, leader, (leader + 1) % 3, true);
    committed = 0;
    node_append_change(nodes_leader()->node, slice_make(entry, sizeof entry), on_appended);
    WAIT_FOR(committed == 1);
    network_break(&cluster.network, leader, (leader + 1) % 3);
    network_cut(&cluster.network, leader, (leader + 1) % 3, false);
    WAIT_FOR(raft_last_index(&cluster.computers[(leader + 1) % 3].node->raft) ==
             raft_last_index(&cluster.computers[leader].node->raft));
}

/* ---- a peer that finishes its handshake while this node stops ---- */

static struct transport_options port;
static unsigned late_peers;                /* that arrive when the next port is closed */
static struct cluster_status *late_status; /* is filled then */

WRAP(int, transport_open, struct transport **out, const struct transport_options *options,
     struct errmsg *errmsg);
int __wrap_transport_open(struct transport **out, const struct transport_options *options,
                          struct errmsg *errmsg)
{
    port = *options;
    return __real_transport_open(out, options, errmsg);
}

WRAP(void, transport_close, struct transport *transport, void (*on_closed)(void *owner),
     void *owner);
void __wrap_transport_close(struct transport *transport, void (*on_closed)(void *owner),
                            void *owner)
{
    for (; late_peers > 0; late_peers--) {
        enum link_kind kind = late_peers == 1 ? LINK_RPC : LINK_RAFT;
        port.on_link(port.owner, kind, 7, "tea-7=127.0.0.1:1", link_new(port.loop));
        port.on_ask(port.owner, link_new(port.loop));
    }
    if (late_status != NULL) node_status(owner, late_status);
    late_status = NULL;
    __real_transport_close(transport, on_closed, owner);
}

static void a_peer_may_come_until_the_port_is_closed(void **state)
{
    begin(1);
    late_peers = 2;
    nodes_stop(0);
    assert_int_equal(late_peers, 0);
}

/* raft has freed its lists of members by then. */
static void a_waiting_node_has_a_status_until_it_has_stopped(void **state)
{
    struct cluster_status status = {.members_count = 0};
    begin(3);
    nodes_stop(1);
    nodes_stop(2);
    nodes_boot(0);
    simulation_run(&cluster, 1000);
    assert_int_equal(nodes_status(0).availability, UNVERIFIED);
    late_status = &status;
    nodes_stop(0);
    assert_int_equal(status.members_count, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(
            a_lone_node_with_a_full_disk_refuses_and_goes_on_when_there_is_room, nodes_end),
        cmocka_unit_test_teardown(a_node_that_ends_for_want_of_room_says_so, nodes_end),
        cmocka_unit_test_teardown(a_clock_that_is_off_for_a_moment_leaves_no_trace_in_the_history,
                                  nodes_end),
        cmocka_unit_test_teardown(with_one_full_disk_of_three_none_may_fail, nodes_end),
        cmocka_unit_test_teardown(a_node_promises_nothing_for_one_that_it_does_not_hear, nodes_end),
        cmocka_unit_test_teardown(a_node_does_not_count_on_links_that_it_cannot_see, nodes_end),
        cmocka_unit_test_teardown(one_of_two_names_the_other_one_and_the_way_out, nodes_end),
        cmocka_unit_test_teardown(a_neighbour_in_another_cluster_is_found_out, nodes_end),
        cmocka_unit_test_teardown(large_entries_go_out_in_small_messages, nodes_end),
        cmocka_unit_test_teardown(a_follower_that_is_slow_to_answer_gets_no_copies, nodes_end),
        cmocka_unit_test_teardown(a_peer_may_come_until_the_port_is_closed, nodes_end),
        cmocka_unit_test_teardown(a_waiting_node_has_a_status_until_it_has_stopped, nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
