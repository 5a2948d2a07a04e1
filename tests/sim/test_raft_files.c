/* One real node on the real raft_uv, for faults in the files of raft's log, which the simulation
 * does not have. Each run of the node has its own process. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/crypto.h"
#include "cluster/node.h"
#include "promise.h"
#include "scratch.h"

enum { KEEP = 64, MANY = 8 * KEEP, ALARM_S = 120 };

static char root[SCRATCH_MAX], path[SCRATCH_MAX + 8];

static struct {
    uv_loop_t loop;
    struct data_dir dir;
    struct chat chat;
    struct event_store *store;
    struct node *node;
    struct command_request request;
    struct command_response response;
    bool has_response;
    struct shared *events[MANY]; /* of one entry */
    size_t events_count;
    uint64_t stored;
} run;

/* ---- in the process of the node ---- */

static void on_fatal(void *owner, int exit_code, const char *error_message)
{
    fprintf(stderr, "exit %d: %s\n", exit_code, error_message);
    _exit(exit_code);
}

static void on_event(void *owner, const struct event *event, struct shared *bytes)
{
    run.events[run.events_count++] = shared_ref(bytes);
}

static void on_entry(void *owner, uint64_t index)
{
    struct errmsg errmsg;
    const struct event_append append = {.events = run.events,
                                        .events_count = run.events_count,
                                        .index = index,
                                        .raft_durable = run.node == NULL ? 0 : index - 1};
    if (event_store_append(run.store, &append, &errmsg) != 0) on_fatal(owner, 98, errmsg.text);
    run.stored += run.events_count;
    shared_unref_all(run.events, run.events_count);
    run.events_count = 0;
    if (run.node != NULL) node_durable(run.node, run.stored);
}

static void on_change(void *owner)
{
}

static void on_cluster_event(void *owner, const struct cluster_event *event)
{
}

static void on_stopped(void *owner)
{
    event_store_close(run.store);
    _exit(0);
}

static void on_response(struct command_request *request, const struct command_response *response)
{
    run.response = *response;
    run.has_response = true;
}

static void open_node(void)
{
    static char address[32];
    const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    struct errmsg errmsg = {.text = ""};
    struct event_meta meta;
    char history[SCRATCH_MAX + 16];
    snprintf(address, sizeof address, "127.0.0.1:%d", 20000 + getpid() % 10000);
    snprintf(history, sizeof history, "%s/history", path);
    uv_loop_init(&run.loop);
    chat_init(&run.chat, &limits);
    int rv = data_dir_open(&run.dir, path, "tea-1", &errmsg);
    const struct event_store_options store = {.dir = history};
    if (rv == 0) rv = event_store_open(&run.store, &store, &errmsg);
    if (rv == 0) rv = event_store_restore(run.store, &run.chat, &errmsg);
    if (rv != 0) on_fatal(NULL, 97, errmsg.text);
    event_store_meta(run.store, &meta);
    run.stored = meta.number;
    const struct node_options options = {.loop = &run.loop,
                                         .handler = {.on_event = on_event,
                                                     .on_entry = on_entry,
                                                     .on_change = on_change,
                                                     .on_cluster_event = on_cluster_event,
                                                     .on_fatal = on_fatal},
                                         .chat = &run.chat,
                                         .dir = &run.dir,
                                         .store = run.store,
                                         .markers = markers_new(),
                                         .meta = meta,
                                         .name = "tea-1",
                                         .cluster_name = "files",
                                         .listen = address,
                                         .advertise = address,
                                         .http_url = "http://127.0.0.1:1",
                                         .version = "0.2.0",
                                         .join = "",
                                         .secret = slice_of("a secret"),
                                         .keep_log = KEEP,
                                         .heartbeat_ms = 60,
                                         .election_timeout_ms = 600};
    if (node_start(&run.node, &options, &errmsg) != 0) on_fatal(NULL, 96, errmsg.text);
}

/* A refused command is sent again: there may be no room until raft has made its next file. */
static void write_one(void)
{
    run.request = (struct command_request){
        .on_response = on_response,
        .command = {.room = slice_of("tea"), .sender = slice_of("Ann"), .text = slice_of("hello")}};
    crypto_random(&run.request.command.id, sizeof run.request.command.id);
    do {
        run.has_response = false;
        node_send(run.node, &run.request);
        while (!run.has_response)
            uv_run(&run.loop, UV_RUN_ONCE);
    } while (run.response.kind == RESPONSE_REJECTED);
    if (run.response.kind != RESPONSE_ACCEPTED) _exit(95);
}

/* ---- in the test ---- */

static void shell(const char *words)
{
    char command[1024];
    snprintf(command, sizeof command, "set -e; cd '%s'; %s", path, words);
    assert_int_equal(system(command), 0);
}

/* Runs the node until it has written `messages` messages, and returns its exit code. `words` is a
 * shell command that runs once it has started, or NULL. */
static int run_node(unsigned messages, const char *words)
{
    int status = 0;
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        alarm(ALARM_S);
        open_node();
        write_one();
        if (words != NULL) shell(words);
        while (--messages > 0)
            write_one();
        node_stop(run.node, on_stopped, NULL);
        for (;;)
            uv_run(&run.loop, UV_RUN_ONCE);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static int setup(void **state)
{
    scratch_make(root, "raft-files");
    snprintf(path, sizeof path, "%s/data", root);
    return 0;
}

static int teardown(void **state)
{
    scratch_remove(root);
    return 0;
}

/* On a slow disk, snapshots come late. */
static void write_until_the_log_is_cut(void)
{
    char command[SCRATCH_MAX + 64];
    snprintf(command, sizeof command, "ls '%s/raft' | grep -q '^0*1-'", path);
    do
        assert_int_equal(run_node(5 * KEEP, NULL), 0);
    while (system(command) == 0);
}

static void a_log_without_its_snapshots_is_refused(void **state)
{
    write_until_the_log_is_cut();
    shell("cp -r . ../kept; rm raft/snapshot-*");
    assert_int_equal(run_node(1, NULL), 3);

    /* The highest byte of each manifest's time, which is always 0. raft would not notice. */
    shell("rm -r raft; cp -r ../kept/raft .; for f in $(ls raft/snapshot-* | grep -v meta); do "
          "printf x | dd of=$f bs=1 seek=55 conv=notrunc status=none; done");
    assert_int_equal(run_node(1, NULL), 3);

    shell("rm -r raft; cp -r ../kept/raft .");
    assert_int_equal(run_node(1, NULL), 0);
}

/* Such a file is left if the directory could not be synced. */
static void a_segment_left_half_made_is_made_again(void **state)
{
    assert_int_equal(run_node(MANY, "test ! -e raft/open-8; : >raft/open-8"), 0);
    shell("ls raft | grep -q '^0'");
}

/* raft_uv reports this only to its tracer. */
static void a_segment_that_cannot_be_closed_ends_the_process(void **state)
{
    assert_int_equal(run_node(MANY, "rm raft/open-1; mkdir raft/open-1"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PROMISE_WITH("P12", a_log_without_its_snapshots_is_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(a_segment_left_half_made_is_made_again, setup, teardown),
        PROMISE_WITH("P12", a_segment_that_cannot_be_closed_ends_the_process, setup, teardown),
    };
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
