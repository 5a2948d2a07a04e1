/* Switching the data format: the migration of old data, in which format 2's list of bots becomes
 * accounts, and finish-upgrade. Also the webhooks' cursors in the log. */
#include <stdio.h>

#include "base/wire.h"
#include "chat/accounts/all_accounts.h"
#include "old_data.h"

enum { NODES = 3, BOTS = 3, SHORT_LOG = 32 };

static struct change_request change;
static enum { WAITING, DONE, FAILED } outcome; /* of `change` */

static void on_changed(struct change_request *request, const struct change_response *response)
{
    (void)request;
    outcome = response->result == CHANGE_DONE ? DONE : FAILED;
}

static struct computer *leader(void)
{
    WAIT_FOR(nodes_leader() != NULL);
    return nodes_leader();
}

static void make_change(struct computer *computer, enum change_kind kind, const char *name)
{
    change = (struct change_request){.kind = kind, .on_changed = on_changed};
    snprintf(change.name, sizeof change.name, "%s", name);
    outcome = WAITING;
    nodes_change(computer, &change);
    WAIT_FOR(outcome != WAITING);
    assert_int_equal(outcome, DONE);
}

static void begin_with_bots(unsigned bots)
{
    nodes_prepare(NODES, SHORT_LOG);
    old_data_begin(FORMAT_BOTS);
    old_data_set_bots(bots);
    simulation_run(&cluster, 2000); /* all members report what they read */
}

static void assert_format(uint32_t format)
{
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(cluster.computers[i].dir.format, format);
}

/* Every node has two events for each bot, and these messages. */
static void assert_converted(unsigned bots, uint64_t messages)
{
    nodes_reach(2 * bots + messages);
    nodes_agree();
    for (unsigned i = 0; i < NODES; i++) {
        const struct chat *chat = &cluster.computers[i].chat;
        assert_int_equal(cluster.computers[i].dir.format, DATA_FORMAT_OLDEST);
        assert_int_equal(chat->number, 2 * bots + messages);
        assert_memory_equal(&chat->digest, &cluster.computers[0].chat.digest, sizeof chat->digest);
        assert_int_equal(accounts_count(chat->accounts), bots);
        for (unsigned bot = 1; bot <= bots; bot++) {
            uint8_t digest[SHA256_SIZE];
            memset(digest, (int)bot, sizeof digest);
            assert_non_null(accounts_find_bot(chat_accounts(chat), digest));
        }
    }
}

static void restart_all(void)
{
    for (unsigned i = 0; i < NODES; i++)
        nodes_stop(i);
    nodes_start_all();
}

static void a_migration_converts_as_many_bots_as_there_can_be(void **state)
{
    (void)state;
    begin_with_bots(BOTS_MAX);
    old_data_migrate();
    assert_int_equal(leader()->chat.number, 2 * BOTS_MAX); /* before it is ready */
    assert_converted(BOTS_MAX, 0);
    restart_all(); /* the log still has the list */
    assert_converted(BOTS_MAX, 0);
    nodes_stop(0);
    nodes_verify(0, 2 * BOTS_MAX);
}

static void a_list_without_bots_makes_no_event(void **state)
{
    (void)state;
    begin_with_bots(1);
    old_data_add_message();
    old_data_set_bots(0);
    old_data_migrate();
    nodes_write_many(0, 1, "hello");
    assert_converted(0, 2);
}

static void wait_for_switch(const struct computer *computer)
{
    WAIT_FOR(computer->dir.format == DATA_FORMAT_OLDEST);
}

/* The leader dies at each millisecond from the switch until the conversion is done. */
static void the_next_leader_converts_the_bots_once(void **state)
{
    (void)state;
    bool is_done = false;
    unsigned converted_later = 0;
    for (unsigned after_ms = 0; !is_done; after_ms++) {
        if (after_ms > 0) nodes_end(NULL);
        begin_with_bots(BOTS);
        struct computer *first = old_data_leader();
        old_data_migrate();
        wait_for_switch(first);
        if (after_ms == 0) simulation_isolate(&cluster, first->place, true);
        simulation_run(&cluster, after_ms);
        is_done = first->chat.number > 0;
        computer_kill(first, true);
        converted_later += old_data_leader()->chat.number == 0;
        nodes_write_many(leader()->place, 1, "hello");
        simulation_isolate(&cluster, first->place, false);
        nodes_start(first->place);
        assert_converted(BOTS, 1);
    }
    assert_true(converted_later > 0);
}

static void a_node_that_missed_the_upgrade_gets_the_accounts(void **state)
{
    (void)state;
    begin_with_bots(BOTS);
    unsigned away = (old_data_leader()->place + 1) % NODES;
    nodes_stop(away);
    old_data_migrate();
    nodes_write_many(leader()->place, 5 * SHORT_LOG, "hello");
    nodes_start(away);
    assert_converted(BOTS, 5 * SHORT_LOG);
    assert_true(cluster.gaps > 0);
    restart_all();
    assert_converted(BOTS, 5 * SHORT_LOG);
}

/* The message arrives during the migration, and must get the rules of the new format. */
static void old_data_takes_no_command_before_it_has_migrated(void **state)
{
    (void)state;
    for (uint32_t format = 1; format < DATA_FORMAT_OLDEST; format++) {
        struct message message;
        if (format > 1) nodes_end(NULL);
        nodes_prepare(NODES, SHORT_LOG);
        old_data_begin(format);
        old_data_add_message();
        message_init(&message, "hello");
        nodes_send(old_data_leader(), &message.request);
        simulation_run(&cluster, 2000);
        assert_false(message.has_response);
        assert_int_equal(nodes_status(0).availability, MIGRATING);

        old_data_migrate();
        WAIT_FOR(message.has_response);
        assert_converted(0, 2);
    }
}

/* Like a member that last ran an earlier release, this one has never reported what it reads. */
static unsigned lose_unheard_member(void)
{
    unsigned lost = (old_data_leader()->place + 1) % NODES;
    uint64_t id = cluster.computers[lost].node->id;
    nodes_stop(lost);
    simulation_run(&cluster, 1000); /* its last heartbeats arrive */
    for (unsigned i = 0; i < NODES; i++) {
        if (i == lost) continue;
        struct peer_progress *progress = &cluster.computers[i].node->progress.peers;
        for (size_t k = 0; k < progress->count; k++)
            if (progress->entries[k].id == id) progress->entries[k].formats_max = 0;
    }
    return lost;
}

static void a_migration_waits_for_a_lost_member_until_it_is_removed(void **state)
{
    (void)state;
    begin_with_bots(BOTS);
    const char *lost = cluster.computers[lose_unheard_member()].name;
    old_data_migrate();
    simulation_run(&cluster, 20000);
    struct cluster_status status = nodes_status(old_data_leader()->place);
    assert_int_equal(status.availability, MIGRATING);
    assert_string_equal(status.format_waits_for, lost);

    make_change(old_data_leader(), CHANGE_REMOVE, lost);
    assert_int_equal(leader()->chat.number, 2 * BOTS);
}

/* ---- new clusters ---- */

static void a_new_cluster_does_not_wait_for_a_lost_founder(void **state)
{
    (void)state;
    nodes_prepare(NODES, SHORT_LOG);
    old_data_begin(1);
    lose_unheard_member();
    old_data_migrate();
    assert_int_equal(leader()->dir.format, DATA_FORMAT_OLDEST);
    assert_int_equal(nodes_write_many(leader()->place, 1, "hello"), 1);
}

static void begin_beside_the_previous_release(void)
{
    nodes_prepare(NODES, SHORT_LOG);
    cluster.oldest_reads = DATA_FORMAT_OLDEST;
    nodes_start_all();
    nodes_write_many(0, 1, "hello");
    nodes_agree();
    assert_format(DATA_FORMAT_OLDEST);
}

/* The earlier release would choose the same, so it does not matter which founder leads. */
static void a_new_cluster_uses_the_newest_format_that_all_founders_read(void **state)
{
    (void)state;
    begin_beside_the_previous_release();
    cluster.oldest_reads = 0;
    simulation_run(&cluster, 2000);
    assert_format(DATA_FORMAT_OLDEST); /* the message keeps it from switching at once */
    make_change(leader(), CHANGE_FORMAT, "");
    nodes_write_many(0, 1, "hello");
    nodes_agree();
    assert_format(DATA_FORMAT_NEWEST);
}

/* ---- commands that are too new ---- */

/* It bypasses the first node's checks, so the leader alone must reject the command. */
static void assert_not_yet(enum event_kind kind, unsigned place)
{
    struct message message;
    message_init(&message, "yes");
    message.request.command.kind = kind;
    message_send(&message, place);
    if (message.response.kind != RESPONSE_REJECTED || message.response.rejection != CHAT_NOT_YET)
        fail_msg("%s: %s", event_kinds[kind].type.at,
                 chat_rejection_code(message.response.rejection));
}

static void no_kind_reaches_the_log_of_an_older_format(void **state)
{
    (void)state;
    begin_beside_the_previous_release();
    uint64_t index = leader()->chat.index;
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (event_kinds[kind].format < DATA_FORMAT_OLDEST) continue;
        leader()->chat.format = event_kinds[kind].format - 1;
        assert_not_yet(kind, leader()->place);
        assert_not_yet(kind, nodes_follower());
    }
    leader()->chat.format = DATA_FORMAT_OLDEST;
    assert_int_equal(leader()->chat.index, index);
    assert_int_equal(nodes_write_many(0, 1, "hello"), 2);
    nodes_agree();
    assert_format(DATA_FORMAT_OLDEST);
}

static void forward_unknown_kind_and_message(void *follower)
{
    struct node *node = follower;
    struct message message;
    LOCAL_BUF(frame, 1024);
    wire_put_u32(&frame, 2);
    message_init(&message, "yes");
    message.request.command.kind = EVENT_MESSAGE_PINNED;
    command_encode(&frame, &message.request.command);
    frame.at[frame.len - 4] = EVENT_KINDS; /* three zeros follow the kind */
    message_init(&message, "hello");
    command_encode(&frame, &message.request.command);
    for (int i = 0; i < 2 * 3; i++)
        wire_put_u64(&frame, 0); /* neither has a credential */
    rpc_send(node->links, node->leadership.leader, RPC_FORWARD, 1, buf_slice(&frame));
}

static void a_forwarded_kind_of_a_newer_release_harms_no_other_command(void **state)
{
    (void)state;
    nodes_begin(NODES, SHORT_LOG);
    nodes_write_many(0, 1, "hello");
    struct computer *follower = &cluster.computers[nodes_follower()];
    computer_run(follower, forward_unknown_kind_and_message, follower->node);
    nodes_reach(2);
    for (unsigned i = 0; i < NODES; i++)
        assert_true(cluster.computers[i].process.is_running);
}

/* ---- cursors ---- */

static void save_cursor(void *next)
{
    struct webhook_cursors cursors = {.count = 0};
    webhook_cursors_raise(&cursors, "alarm", *(uint64_t *)next);
    node_save_cursors(nodes_leader()->node, &cursors);
}

static bool all_have_cursor(uint64_t next)
{
    for (unsigned i = 0; i < NODES; i++) {
        const struct computer *computer = &cluster.computers[i];
        if (!computer->process.is_running) continue;
        if (webhook_cursor(node_cursors(computer->node), "alarm") != next) return false;
    }
    return true;
}

static void cursors_survive_snapshots_and_a_restart_of_all_nodes(void **state)
{
    (void)state;
    uint64_t next = 7;
    nodes_begin(NODES, SHORT_LOG);
    nodes_write_many(0, 1, "hello");
    unsigned away = nodes_follower();
    nodes_stop(away);
    computer_run(leader(), save_cursor, &next);
    WAIT_FOR(all_have_cursor(7));
    nodes_write_many(leader()->place, 5 * SHORT_LOG, "hello");
    nodes_start(away);
    WAIT_FOR(all_have_cursor(7)); /* by a snapshot */
    nodes_agree();
    assert_true(cluster.gaps > 0);
    restart_all();
    assert_true(all_have_cursor(7));

    next = 9;
    computer_run(leader(), save_cursor, &next);
    WAIT_FOR(all_have_cursor(9));
    restart_all();
    WAIT_FOR(all_have_cursor(9)); /* by the log */
    assert_int_equal(leader()->chat.number, 1 + 5 * SHORT_LOG);
    assert_int_equal(leader()->node->fsm.damaged, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_migration_converts_as_many_bots_as_there_can_be, nodes_end),
        cmocka_unit_test_teardown(a_list_without_bots_makes_no_event, nodes_end),
        cmocka_unit_test_teardown(the_next_leader_converts_the_bots_once, nodes_end),
        cmocka_unit_test_teardown(a_node_that_missed_the_upgrade_gets_the_accounts, nodes_end),
        cmocka_unit_test_teardown(a_new_cluster_uses_the_newest_format_that_all_founders_read,
                                  nodes_end),
        cmocka_unit_test_teardown(old_data_takes_no_command_before_it_has_migrated, nodes_end),
        cmocka_unit_test_teardown(a_migration_waits_for_a_lost_member_until_it_is_removed,
                                  nodes_end),
        cmocka_unit_test_teardown(a_new_cluster_does_not_wait_for_a_lost_founder, nodes_end),
        cmocka_unit_test_teardown(no_kind_reaches_the_log_of_an_older_format, nodes_end),
        cmocka_unit_test_teardown(a_forwarded_kind_of_a_newer_release_harms_no_other_command,
                                  nodes_end),
        cmocka_unit_test_teardown(cursors_survive_snapshots_and_a_restart_of_all_nodes, nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
