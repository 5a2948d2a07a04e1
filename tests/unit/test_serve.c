/* Signals while a node starts and stops, as an ordinary process and as process 1 of a container.
 * Each test runs serve() in a child, with a call that never returns in place of long work. */
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "app/serve.h"
#include "node/store_thread.h"
#include "node/worker/web_thread.h"

static bool hangs_at_start, hangs_at_stop; /* in the child */

static _Noreturn void hang(void)
{
    log_info("hanging", "%s", "");
    for (;;)
        pause();
}

bool __wrap_event_store_must_rebuild(const struct event_store *store);
bool __wrap_event_store_must_rebuild(const struct event_store *store)
{
    (void)store;
    if (hangs_at_start) hang();
    return false;
}

int __real_web_thread_run(struct web_thread *web, struct errmsg *errmsg);
int __wrap_web_thread_run(struct web_thread *web, struct errmsg *errmsg);
int __wrap_web_thread_run(struct web_thread *web, struct errmsg *errmsg)
{
    int rv = __real_web_thread_run(web, errmsg);
    if (hangs_at_stop) raise(SIGTERM);
    return rv;
}

/* The alarm comes at once. */
unsigned __wrap_alarm(unsigned seconds);
unsigned __wrap_alarm(unsigned seconds)
{
    assert_in_range(seconds, 1, 60);
    raise(SIGALRM);
    return 0;
}

struct child {
    char dir[64];
    pid_t pid;    /* of the node */
    pid_t waiter; /* the process to wait for; it ends as the node does */
    FILE *log;
};

static _Noreturn void run_node(const struct child *child, int log_fd)
{
    static struct config config;
    char data[96], *environment[] = {data, NULL};
    char name[] = "--node-name=tea-1", threads[] = "--http-threads=1", *argv[] = {name, threads};
    struct buf errors, warnings;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    snprintf(data, sizeof data, "STATE_DIRECTORY=%s/data", child->dir);
    buf_init(&errors, 4096);
    buf_init(&warnings, 4096);
    dup2(log_fd, STDERR_FILENO);
    if (config_load(&config,
                    &(struct config_input){.argc = 2, .argv = argv, .environment = environment},
                    &errors, &warnings) != 0)
        _exit(99);
    /* Any free port. */
    snprintf(config.http.listen, sizeof config.http.listen, "127.0.0.1:0");
    snprintf(config.cluster.listen, sizeof config.cluster.listen, "127.0.0.1:0");
    _exit(serve(&config));
}

/* Forks a process that makes a namespace of process ids and ends with its only child. */
static void start_as_first(struct child *child, int log_fd)
{
    int pids[2];
    assert_int_equal(pipe(pids), 0);
    child->waiter = fork();
    if (child->waiter == 0) {
        int status = 0;
        pid_t pid = -1;
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (unshare(CLONE_NEWPID) == 0 || unshare(CLONE_NEWUSER | CLONE_NEWPID) == 0) pid = fork();
        if (pid == 0) run_node(child, log_fd);
        if (write(pids[1], &pid, sizeof pid) != sizeof pid || pid < 0) _exit(99);
        waitpid(pid, &status, 0);
        _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 98);
    }
    assert_int_equal(read(pids[0], &child->pid, sizeof child->pid), sizeof child->pid);
    close(pids[0]);
    close(pids[1]);
}

static void start(struct child *child, bool is_first)
{
    int fds[2];
    snprintf(child->dir, sizeof child->dir, "/tmp/livetea-serve-XXXXXX");
    assert_non_null(mkdtemp(child->dir));
    assert_int_equal(pipe(fds), 0);
    if (is_first) {
        start_as_first(child, fds[1]);
    } else {
        child->waiter = child->pid = fork();
        if (child->pid == 0) run_node(child, fds[1]);
    }
    close(fds[1]);
    child->log = fdopen(fds[0], "r");
    assert_non_null(child->log);
}

static void await_line(const struct child *child, const char *words)
{
    char line[4096];
    while (fgets(line, sizeof line, child->log) != NULL) {
        if (strstr(line, words) != NULL) return;
    }
    fail_msg("the node ended without saying '%s'", words);
}

/* Returns the status of waitpid. */
static int end_of(struct child *child)
{
    char command[128];
    int status;
    assert_int_equal(waitpid(child->waiter, &status, 0), child->waiter);
    fclose(child->log);
    snprintf(command, sizeof command, "rm -r %s", child->dir);
    assert_int_equal(system(command), 0);
    return status;
}

static void signal_while_starting(bool is_first)
{
    struct child child;
    hangs_at_start = true;
    start(&child, is_first);
    hangs_at_start = false;
    if (child.pid < 0) {
        end_of(&child);
        skip(); /* no namespace is possible here */
    }
    await_line(&child, "hanging");
    assert_int_equal(kill(child.pid, SIGHUP), 0);
    await_line(&child, "read again");
    assert_int_equal(kill(child.pid, SIGUSR1), 0);
    await_line(&child, "opening data");
    assert_int_equal(kill(child.pid, SIGTERM), 0);
    await_line(&child, "stopping");
    int status = end_of(&child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
}

static void signals_work_while_tables_are_rebuilt(void **state)
{
    (void)state;
    signal_while_starting(false);
}

static void signals_work_for_process_1_while_tables_are_rebuilt(void **state)
{
    (void)state;
    signal_while_starting(true);
}

static void a_stop_that_hangs_ends_by_the_alarm(void **state)
{
    struct child child;
    (void)state;
    hangs_at_stop = true;
    start(&child, false);
    hangs_at_stop = false;
    await_line(&child, "stopping");
    int status = end_of(&child);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGALRM);
}

static void a_stop_of_process_1_that_hangs_ends_by_the_alarm(void **state)
{
    struct child child;
    (void)state;
    hangs_at_stop = true;
    start(&child, true);
    hangs_at_stop = false;
    if (child.pid < 0) {
        end_of(&child);
        skip();
    }
    await_line(&child, "stopping");
    int status = end_of(&child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 128 + SIGALRM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signals_work_while_tables_are_rebuilt),
        cmocka_unit_test(signals_work_for_process_1_while_tables_are_rebuilt),
        cmocka_unit_test(a_stop_that_hangs_ends_by_the_alarm),
        cmocka_unit_test(a_stop_of_process_1_that_hangs_ends_by_the_alarm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
