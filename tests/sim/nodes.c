#include "nodes.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto.h"

enum { PATIENCE_MS = 60 * 1000 };

struct simulation cluster;

void nodes_prepare(unsigned count, unsigned keep_log)
{
    simulation_init(&cluster, 1, count, false);
    cluster.keep_log = keep_log;
    cluster.rate = 0;
}

void nodes_start_all(void)
{
    for (unsigned i = 0; i < cluster.count; i++)
        nodes_start(i);
    WAIT_FOR(nodes_are_ready());
}

void nodes_begin(unsigned count, unsigned keep_log)
{
    nodes_prepare(count, keep_log);
    nodes_start_all();
}

int nodes_three(void **state)
{
    nodes_begin(3, 8192);
    return 0;
}

void nodes_begin_healing(unsigned count, unsigned keep_log, uint32_t boot_wait_ms)
{
    nodes_prepare(count, keep_log);
    cluster.may_heal = true;
    cluster.boot_wait_ms = boot_wait_ms;
    nodes_start_all();
}

unsigned nodes_add(const char *name)
{
    unsigned place = simulation_add(&cluster);
    struct computer *computer = &cluster.computers[place];
    snprintf(computer->name, sizeof computer->name, "%s", name);
    return place;
}

void nodes_start(unsigned place)
{
    struct computer *computer = &cluster.computers[place];
    if (!computer_start(computer)) fail_msg("%s: %s", computer->name, computer->last_words);
}

void nodes_stop(unsigned place)
{
    struct computer *computer = &cluster.computers[place];
    computer_stop(computer);
    if (nodes_exit(place) != 0) fail_msg("%s: %s", computer->name, computer->last_words);
}

int nodes_end(void **state)
{
    for (unsigned i = 0; i < cluster.count; i++)
        if (cluster.computers[i].process.is_running) nodes_stop(i);
    simulation_close(&cluster);
    return 0;
}

/* ---- what happens to machines ---- */

void nodes_take_image(unsigned place)
{
    computer_save(&cluster.computers[place], true);
}

void nodes_boot(unsigned place)
{
    computer_kill(&cluster.computers[place], true);
    nodes_start(place);
}

void nodes_boot_image(unsigned place)
{
    computer_kill(&cluster.computers[place], true);
    computer_put_back(&cluster.computers[place]);
    nodes_start(place);
}

void nodes_boot_empty(unsigned place)
{
    computer_kill(&cluster.computers[place], true);
    computer_empty(&cluster.computers[place]);
    nodes_start(place);
}

void nodes_boot_moved(unsigned place)
{
    computer_move(&cluster.computers[place]);
    nodes_start(place);
}

/* ---- what is so ---- */

struct cluster_status nodes_status(unsigned place)
{
    struct cluster_status status;
    assert_true(computer_status(&cluster.computers[place], &status));
    return status;
}

struct computer *nodes_leader(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        struct cluster_status status;
        if (!computer_status(&cluster.computers[i], &status)) continue;
        if (status.is_leader && status.is_ready) return &cluster.computers[i];
    }
    return NULL;
}

unsigned nodes_follower(void)
{
    const struct computer *leader = nodes_leader();
    for (unsigned i = 0; i < cluster.count; i++)
        if (cluster.computers[i].process.is_running && &cluster.computers[i] != leader) return i;
    fail_msg("no node follows");
    return 0;
}

bool nodes_others_lead(const struct computer *not_this)
{
    const struct computer *leader = nodes_leader();
    return leader != NULL && leader != not_this;
}

bool nodes_are_ready(void)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        struct cluster_status status;
        if (!computer_status(&cluster.computers[i], &status)) continue;
        if (!status.is_ready || status.voters_up != status.voters) return false;
    }
    return nodes_leader() != NULL;
}

bool nodes_are_level(void)
{
    return simulation_is_level(&cluster);
}

static void fail_with_a_picture(const char *condition)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        struct cluster_status status;
        if (!one->process.is_running) continue;
        node_status(one->node, &status);
        print_message("%s: leader %s term %d ready %d voters %zu/%zu members %zu events %d commit "
                      "%d\n",
                      one->name, status.leader, (int)status.term, status.is_ready, status.voters_up,
                      status.voters, status.members_count, (int)one->applied,
                      (int)status.commit_index);
    }
    fail_msg("not after a minute: %s", condition);
}

void nodes_turn(uint64_t begun_ms, const char *condition)
{
    if (cluster.schedule.now_ms - begun_ms >= PATIENCE_MS) fail_with_a_picture(condition);
    simulation_run(&cluster, 1);
}

int nodes_exit(unsigned place)
{
    WAIT_FOR(!cluster.computers[place].process.is_running);
    return cluster.computers[place].exit_code;
}

static bool all_have(uint64_t number)
{
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        if (one->process.is_running && one->applied < number) return false;
    }
    return true;
}

void nodes_reach(uint64_t number)
{
    WAIT_FOR(all_have(number));
}

void nodes_agree(void)
{
    const struct computer *first = NULL;
    uint64_t number = 0;
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        if (one->process.is_running && one->applied > number) number = one->applied;
    }
    nodes_reach(number);
    for (unsigned i = 0; i < cluster.count; i++) {
        const struct computer *one = &cluster.computers[i];
        if (!one->process.is_running) continue;
        if (first == NULL) first = one;
        assert_memory_equal(&one->chat.digest, &first->chat.digest, sizeof first->chat.digest);
    }
}

/* ---- messages ---- */

static void on_response(struct command_request *request, const struct command_response *response)
{
    struct message *message = (struct message *)request;
    message->has_response = true;
    message->response = *response;
}

void message_init(struct message *message, const char *text)
{
    *message = (struct message){.request = {.on_response = on_response}};
    message->request.command = (struct command){
        .room = slice_of("tea"), .sender = slice_of("Ann"), .text = slice_from(text)};
    crypto_random(&message->request.command.id, sizeof message->request.command.id);
}

void message_send(struct message *message, unsigned place)
{
    message->has_response = false;
    nodes_send(&cluster.computers[place], &message->request);
    WAIT_FOR(message->has_response);
}

/* Nobody took the message, or the result is unknown: the leader may have been lost. */
static bool passes(const struct command_response *response)
{
    bool is_rejected = response->kind == RESPONSE_REJECTED && response->rejection == CHAT_NO_LEADER;
    return is_rejected || response->kind == RESPONSE_UNKNOWN ||
           response->kind == RESPONSE_SEARCH_AGAIN;
}

void message_settle(struct message *message, unsigned place)
{
    uint64_t until_ms = cluster.schedule.now_ms + PATIENCE_MS;
    WAIT_FOR(message->has_response);
    while (passes(&message->response) && cluster.schedule.now_ms < until_ms) {
        if (message->response.kind != RESPONSE_REJECTED) message->request.command.retried = true;
        message_send(message, place);
    }
}

struct command_response nodes_write(unsigned place, const char *text)
{
    struct message message;
    message_init(&message, text);
    message_send(&message, place);
    message_settle(&message, place);
    return message.response;
}

uint64_t nodes_write_many(unsigned place, unsigned count, const char *text)
{
    struct command_response response = {.number = 0};
    for (; count > 0; count--) {
        response = nodes_write(place, text);
        assert_int_equal(response.kind, RESPONSE_ACCEPTED);
    }
    return response.number;
}

/* ---- calls to a node ---- */

struct call { /* one of them */
    struct node *node;
    struct command_request *command;
    struct barrier_request *barrier;
    struct change_request *change;
    const uint64_t *free_bytes;
};

static void do_call(void *argument)
{
    const struct call *call = argument;
    if (call->command != NULL) node_send(call->node, call->command);
    if (call->barrier != NULL) node_barrier(call->node, call->barrier);
    if (call->change != NULL) node_change(call->node, call->change);
    if (call->free_bytes != NULL) node_disk(call->node, *call->free_bytes);
}

void nodes_send(struct computer *computer, struct command_request *request)
{
    computer_run(computer, do_call, &(struct call){.node = computer->node, .command = request});
}

void nodes_ask_barrier(struct computer *computer, struct barrier_request *request)
{
    computer_run(computer, do_call, &(struct call){.node = computer->node, .barrier = request});
}

void nodes_change(struct computer *computer, struct change_request *request)
{
    computer_run(computer, do_call, &(struct call){.node = computer->node, .change = request});
}

void nodes_disk(struct computer *computer, uint64_t free_bytes)
{
    computer->free_bytes = free_bytes;
    computer_run(computer, do_call,
                 &(struct call){.node = computer->node, .free_bytes = &free_bytes});
}

/* ---- raft ---- */

struct raft *nodes_raft(unsigned place)
{
    return &cluster.computers[place].node->raft;
}

struct heard {
    struct node *node;
    struct raft_message *message;
};

static void do_hear(void *argument)
{
    const struct heard *heard = argument;
    heard->node->messages.take(&heard->node->io, heard->message);
}

void nodes_hear(unsigned place, uint64_t from, struct raft_message *message)
{
    struct computer *computer = &cluster.computers[place];
    message->server_id = from;
    message->server_address = "10.0.0.9:7000"; /* raft only prints it */
    struct heard heard = {.node = computer->node, .message = message};
    if (!computer_run(computer, do_hear, &heard)) fail_msg("%s", computer->last_words);
}

/* ---- stores ---- */

static struct event_store *open_store(const struct computer *computer, bool read_only)
{
    char path[256];
    struct event_store *store;
    struct errmsg errmsg = {.text = ""};
    snprintf(path, sizeof path, "%s/history", computer->path);
    const struct event_store_options options = {.dir = path, .read_only = read_only};
    if (event_store_open(&store, &options, &errmsg) != 0) fail_msg("%s", errmsg.text);
    return store;
}

static void add_event(struct event_store *store, struct chat *chat)
{
    struct event event;
    struct errmsg errmsg;
    struct command command = {.room = slice_of("tea"),
                              .sender = slice_of("Ann"),
                              .text = slice_of("long ago"),
                              .unseen_up_to = chat->number};
    memcpy(command.id.bytes, &chat->number, sizeof chat->number);
    assert_int_equal(chat_apply(chat, &command, 0, &event), CHAT_APPLIED);
    struct shared *bytes = event_encode(&event);
    const struct event_append append = {.events = &bytes, .events_count = 1};
    assert_int_equal(event_store_append(store, &append, &errmsg), 0);
    shared_unref(bytes);
}

void nodes_fill(unsigned place, uint64_t events)
{
    const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    const struct computer *computer = &cluster.computers[place];
    struct data_dir dir;
    struct errmsg errmsg;
    struct chat chat;
    assert_int_equal(data_dir_open(&dir, computer->path, computer->name, &errmsg), 0);
    dir.raft_id = peer_id(computer->name);
    dir.cluster[0] = 1;
    assert_int_equal(data_dir_mark(&dir, DATA_DIR_ALONE, &errmsg), 0);
    struct event_store *store = open_store(computer, false);
    assert_int_equal(event_store_bind(store, dir.cluster, &errmsg), 0);
    chat_init(&chat, &limits);
    while (chat.number < events)
        add_event(store, &chat);
    chat_close(&chat);
    event_store_close(store);
    data_dir_close(&dir);
}

void nodes_verify(unsigned place, uint64_t number)
{
    struct event_store_damage damage;
    struct event_meta meta;
    struct errmsg errmsg = {.text = ""};
    struct event_store *store = open_store(&cluster.computers[place], true);
    if (event_store_verify(store, NULL, NULL, &damage, &errmsg) != 0) fail_msg("%s", errmsg.text);
    event_store_meta(store, &meta);
    assert_int_equal(meta.number, number);
    event_store_close(store);
}
