#include "setup/schedule.h"

#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "chat/accounts/account.h"
#include "setup/setup.h"

#define TIMER_DIR  "/etc/systemd/system/livetea-backup.timer.d"
#define TIMER_FILE TIMER_DIR "/backup-every.conf"

enum { READY_WAIT_S = 30, RETRY_MS = 5000, STOP_MS = 5000 };

bool schedule_set_timer(const struct cli *cli, uint32_t every_ms)
{
    static struct setup setup;
    setup.cli = cli;
    if (every_ms == DAY_IN_MS)
        return unlink(TIMER_FILE) != 0 || setup_systemctl(&setup, "daemon-reload");
    LOCAL_BUF(text, SETUP_FILE_MAX);
    buf_printf(&text,
               "# livetea-backup.service writes this file from backup.every.\n[Timer]\n"
               "OnActiveSec=%ums\nOnUnitActiveSec=%ums\nRandomizedDelaySec=0\nAccuracySec=1s\n",
               every_ms, every_ms);
    if (mkdir(TIMER_DIR, 0755) == 0) (void)chmod(TIMER_DIR, 0755); /* despite the umask */
    return setup_put(&setup, TIMER_FILE, buf_slice(&text), READ_BY_ALL) &&
           (setup.changes == 0 || setup_systemctl(&setup, "daemon-reload"));
}

/* A round has its own process group, so that one signal reaches all of backup.command. */
static pid_t start_round(const struct args *args, schedule_round_fn *run, const sigset_t *signals,
                         bool is_scheduled)
{
    pid_t pid = fork();
    if (pid >= 0) (void)setpgid(pid, pid);
    if (pid != 0) return pid;
    char ready[] = "--ready", *const argv[] = {ready};
    (void)signal(SIGINT, SIG_DFL);
    sigprocmask(SIG_UNBLOCK, signals, NULL);
    for (int i = 0; i < READY_WAIT_S && cli_call(args->cli, &status_command, 1, argv) != 0; i++)
        sleep(1);
    _exit(run(args, is_scheduled));
}

/* At SIGINT, every version of restic removes its lock. */
static void stop_round(pid_t group)
{
    kill(-group, SIGINT);
    for (uint64_t end_ms = clock_ms() + STOP_MS; clock_ms() < end_ms; usleep(10000)) {
        (void)waitpid(-1, NULL, WNOHANG);
        if (kill(-group, 0) != 0) return;
    }
    kill(-group, SIGKILL);
}

int schedule_repeat(const struct args *args, schedule_round_fn *run)
{
    uint64_t every_ms = args_number(args, "every", 0), retry_ms = RETRY_MS, due_ms = 0;
    pid_t round = 0;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    do {
        int status;
        for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (pid != round) continue; /* PID 1 inherits orphans */
            round = 0;
            if (status != 0 && clock_ms() + retry_ms < due_ms) due_ms = clock_ms() + retry_ms;
            if (status == 0 || retry_ms < every_ms)
                retry_ms = status == 0 ? RETRY_MS : 2 * retry_ms;
        }
        if (round <= 0 && clock_ms() >= due_ms) {
            round = start_round(args, run, &signals, due_ms != 0);
            due_ms = clock_ms() + (round < 0 ? RETRY_MS : every_ms);
        }
    } while (sigtimedwait(&signals, NULL, &(struct timespec){.tv_sec = 1}) < 0);
    if (round > 0) stop_round(round);
    return CLI_DONE;
}
