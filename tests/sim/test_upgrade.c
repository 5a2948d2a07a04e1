/* Switching the data format. In format 3, the list of bots becomes accounts, and the log keeps the
 * webhooks' cursors. */
#include <stdio.h>

#include "base/wire.h"
#include "chat/all_accounts.h"
#include "cluster/formats.h"
#include "nodes.h"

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

/* Each byte of the digest of a bot's token is the bot's number. */
static void ask(enum change_kind kind, unsigned bot)
{
    change = (struct change_request){.kind = kind, .on_changed = on_changed};
    if (kind != CHANGE_FORMAT) snprintf(change.name, sizeof change.name, "bot-%u", bot);
    for (size_t i = 0; kind == CHANGE_BOT_ADD && i < SHA256_SIZE; i++)
        snprintf(change.address + 2 * i, 3, "%02x", (unsigned char)bot);
    outcome = WAITING;
    nodes_change(leader(), &change);
}

static void make_change(enum change_kind kind, unsigned bot)
{
    ask(kind, bot);
    WAIT_FOR(outcome != WAITING);
    assert_int_equal(outcome, DONE);
}

static void ignore_result(struct node *node, bool is_committed)
{
    (void)node;
    (void)is_committed;
}

/* As release 0.2.0 does. */
static void switch_to_format_2(void *node)
{
    char entry[FORMAT_SWITCH_SIZE];
    format_switch_encode(entry, 2);
    assert_true(node_append_change(node, slice_make(entry, sizeof entry), ignore_result));
}

static void begin_with_bots(unsigned bots)
{
    nodes_prepare(NODES, SHORT_LOG);
    cluster.keeps_format_1 = true;
    nodes_start_all();
    computer_run(leader(), switch_to_format_2, leader()->node);
    WAIT_FOR(leader()->dir.format == 2);
    for (unsigned bot = 1; bot <= bots; bot++)
        make_change(CHANGE_BOT_ADD, bot);
    cluster.keeps_format_1 = false;
    simulation_run(&cluster, 2000);
    assert_int_equal(leader()->dir.format, 2); /* bots keep it from switching by itself */
}

/* Every node has two events for each bot, and these messages. */
static void assert_converted(unsigned bots, uint64_t messages)
{
    nodes_reach(2 * bots + messages);
    nodes_agree();
    for (unsigned i = 0; i < NODES; i++) {
        const struct chat *chat = &cluster.computers[i].chat;
        assert_int_equal(cluster.computers[i].dir.format, DATA_FORMAT_NEWEST);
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

static void finish_upgrade_converts_as_many_bots_as_there_can_be(void **state)
{
    (void)state;
    begin_with_bots(BOTS_MAX);
    make_change(CHANGE_FORMAT, 0);
    assert_int_equal(leader()->chat.number, 2 * BOTS_MAX); /* before it reports success */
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
    nodes_write_many(0, 1, "hello");
    make_change(CHANGE_BOT_REMOVE, 1);
    make_change(CHANGE_FORMAT, 0);
    nodes_write_many(0, 1, "hello");
    assert_converted(0, 2);
}

static void wait_for_switch(const struct computer *computer)
{
    WAIT_FOR(computer->dir.format == DATA_FORMAT_NEWEST);
}

static void wait_for_next_leader(const struct computer *last)
{
    WAIT_FOR(nodes_others_lead(last));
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
        struct computer *first = leader();
        ask(CHANGE_FORMAT, 0);
        wait_for_switch(first);
        if (after_ms == 0) simulation_isolate(&cluster, first->place, true);
        simulation_run(&cluster, after_ms);
        is_done = outcome != WAITING;
        computer_kill(first, true);
        wait_for_next_leader(first);
        converted_later += leader()->chat.number == 0;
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
    unsigned away = nodes_follower();
    nodes_stop(away);
    make_change(CHANGE_FORMAT, 0);
    nodes_write_many(leader()->place, 5 * SHORT_LOG, "hello");
    nodes_start(away);
    assert_converted(BOTS, 5 * SHORT_LOG);
    assert_true(cluster.gaps > 0);
    restart_all();
    assert_converted(BOTS, 5 * SHORT_LOG);
}

/* ---- founders of different releases ---- */

static void assert_format(uint32_t format)
{
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(cluster.computers[i].dir.format, format);
}

/* The earlier release would choose the same, so it does not matter which founder leads. */
static void a_new_cluster_uses_the_newest_format_that_all_founders_read(void **state)
{
    (void)state;
    for (uint32_t format = 1; format < DATA_FORMAT_NEWEST; format++) {
        if (format > 1) nodes_end(NULL);
        nodes_prepare(NODES, SHORT_LOG);
        cluster.oldest_reads = format;
        nodes_start_all();
        nodes_write_many(0, 1, "hello");
        nodes_agree();
        assert_format(format);

        cluster.oldest_reads = 0;
        simulation_run(&cluster, 2000);
        assert_format(format); /* the message keeps it from switching by itself */
        make_change(CHANGE_FORMAT, 0);
        nodes_write_many(0, 1, "hello");
        assert_converted(0, 2);
    }
}

/* ---- commands that are too new ---- */

/* It bypasses the first node's checks, so the leader alone must reject the command. */
static void assert_not_yet(enum event_kind kind, bool has_file, bool has_thread, unsigned place)
{
    struct message message;
    struct command *command = &message.request.command;
    struct file_info file = {.size = 1, .name = slice_of("tea.txt")};
    LOCAL_BUF(files, FILE_LIST_MAX);
    if (has_file) file_list_add(&files, &file);
    message_init(&message, "yes");
    command->kind = kind;
    command->files = buf_slice(&files);
    command->thread = has_thread ? 1 : 0;
    message_send(&message, place);
    if (message.response.kind != RESPONSE_REJECTED || message.response.rejection != CHAT_NOT_YET)
        fail_msg("%s in format %u, file %d, thread %d: %s", event_kinds[kind].type.at,
                 (unsigned)leader()->dir.format, has_file, has_thread,
                 chat_rejection_code(message.response.rejection));
}

static void send_too_early(enum event_kind kind, uint32_t format)
{
    for (unsigned parts = 0; parts < 4; parts++) {
        bool has_file = (parts & 1) != 0, has_thread = (parts & 2) != 0;
        bool is_too_new = format < event_kinds[kind].format ||
                          (has_file && format < FORMAT_FILES) ||
                          (has_thread && format < FORMAT_THREADS);
        if (!is_too_new) continue;
        assert_not_yet(kind, has_file, has_thread, leader()->place);
        bool can_be_forwarded = is_thread_lawful(kind, has_thread ? 1 : 0, false);
        if (can_be_forwarded) assert_not_yet(kind, has_file, has_thread, nodes_follower());
    }
}

static void no_kind_reaches_the_log_of_an_older_format(void **state)
{
    (void)state;
    for (uint32_t format = 1; format < DATA_FORMAT_NEWEST; format++) {
        if (format > 1) nodes_end(NULL);
        nodes_prepare(NODES, SHORT_LOG);
        cluster.oldest_reads = format;
        nodes_start_all();
        nodes_write_many(0, 1, "hello");
        nodes_agree();
        assert_format(format);
        uint64_t index = leader()->chat.index;
        for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
            send_too_early(kind, format);
        assert_int_equal(leader()->chat.index, index);
        assert_int_equal(nodes_write_many(0, 1, "hello"), 2);
        nodes_agree();
    }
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

/* Release 0.2.0 would take such an entry for a damaged one. */
static void format_2_has_no_cursors_in_the_log(void **state)
{
    (void)state;
    uint64_t next = 7;
    begin_with_bots(1);
    computer_run(leader(), save_cursor, &next);
    nodes_write_many(0, 1, "hello");
    assert_true(all_have_cursor(0));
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
        cmocka_unit_test_teardown(finish_upgrade_converts_as_many_bots_as_there_can_be, nodes_end),
        cmocka_unit_test_teardown(a_list_without_bots_makes_no_event, nodes_end),
        cmocka_unit_test_teardown(the_next_leader_converts_the_bots_once, nodes_end),
        cmocka_unit_test_teardown(a_node_that_missed_the_upgrade_gets_the_accounts, nodes_end),
        cmocka_unit_test_teardown(a_new_cluster_uses_the_newest_format_that_all_founders_read,
                                  nodes_end),
        cmocka_unit_test_teardown(format_2_has_no_cursors_in_the_log, nodes_end),
        cmocka_unit_test_teardown(no_kind_reaches_the_log_of_an_older_format, nodes_end),
        cmocka_unit_test_teardown(a_forwarded_kind_of_a_newer_release_harms_no_other_command,
                                  nodes_end),
        cmocka_unit_test_teardown(cursors_survive_snapshots_and_a_restart_of_all_nodes, nodes_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
