#include "setup/nightly.h"

#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "cluster/health/checks.h"
#include "setup/setup.h"
#include "store/trusted_date.h"

#define fail(cli, ...) cli_report(cli, "nightly-backup", CLI_REJECTED, __VA_ARGS__)

/* After a jump of the date, the weekday's file may be last night's backup. So this one is used. */
#define EXTRA_NAME "Extra"

/* With a NULL `secret_file`, `backup` takes it from the settings, which must have no error. */
static int make_backup(const struct cli *cli, char *dir, char *secret_file, bool has_jumped)
{
    char day[8], file[PATH_MAX], files[PATH_MAX];
    static char words[][16] = {"--quiet",    "--force", "--prune",
                               "--keep-for", "--files", "--secret-file"};
    time_t now = clock_wall_ms() / 1000;
    (void)strftime(day, sizeof day, "%a", localtime_r(&now, &(struct tm){0}));
    snprintf(file, sizeof file, "%s/%s.bak", dir, has_jumped ? EXTRA_NAME : day);
    snprintf(files, sizeof files, "%s/files", dir);
    (void)mkdir("/var/backups", 0755); /* not every system has it */
    /* Any other missing parent may be a disk that is not mounted. */
    if ((mkdir(dir, 0700) != 0 && errno != EEXIST) || chdir(dir) != 0)
        return fail(cli, "backup.dir %s: %s", dir, strerror(errno));
    char *const argv[] = {file, words[0], words[1], words[2], words[3],
                          dir,  words[4], files,    words[5], secret_file};
    int argc = (int)(sizeof argv / sizeof *argv) - (secret_file == NULL ? 2 : 0);
    int code = cli_call(cli, &backup_command, argc, argv);
    if (code == 0 && !has_jumped) (void)unlink(EXTRA_NAME ".bak");
    return code;
}

static int run_command(const struct cli *cli, char *command)
{
    /* With sh, `tar | ssh` would succeed although tar has failed. */
    char shell[] = "bash", options[] = "-ceo", pipefail[] = "pipefail";
    char *const argv[] = {shell, options, pipefail, command, NULL};
    pid_t pid;
    int status;
    int error = posix_spawnp(&pid, shell, NULL, NULL, argv, cli->environment);
    if (error != 0 || waitpid(pid, &status, 0) != pid)
        return fail(cli, "backup.command cannot be run: %s", strerror(error != 0 ? error : errno));
    if (!WIFEXITED(status)) return fail(cli, "backup.command got signal %d", WTERMSIG(status));
    return status == 0 ? 0 : fail(cli, "backup.command exited with %d", WEXITSTATUS(status));
}

static int run_nightly(const struct args *args)
{
    static char state[] = "STATE_DIRECTORY=" SETUP_DATA_DIR;
    static char *const environment[] = {state, NULL};
    const struct cli *cli = args->cli;
    struct config *config = mem_new(sizeof *config);
    const char *data_dir = config->node.data_dir;
    uint32_t failed = 0;
    uint64_t age_ms;
    LOCAL_BUF(errors, SETUP_FILE_MAX);
    LOCAL_BUF(warnings, SETUP_FILE_MAX);
    /* With an error in the settings, a backup is still better than none. But the error may be in
     * the folder or the command, so it counts as failed. */
    int code =
        config_load(config, &(struct config_input){.environment = environment}, &errors, &warnings);
    if (code != 0) fail(cli, "%.*s", (int)errors.len - 1, errors.at);
    /* If this run never ends, the node needs a file that grows old. */
    if (!checks_load(data_dir, CHECK_BACKUP_FILE, &failed, &age_ms))
        (void)checks_save(data_dir, CHECK_BACKUP_FILE, 0);

    char *secret_file = code == 0 ? NULL : config->node.secret_file;
    bool has_jumped = trusted_date_load(data_dir, 0).ahead_ms != 0;
    bool is_made = make_backup(cli, config->backup.dir, secret_file, has_jumped) == 0;
    bool has_command = is_made && config->backup.command[0] != '\0';
    failed = is_made && code == 0 ? 0 : CHECK_BIT(CHECK_BACKUP);
    if (has_command && has_jumped) {
        (void)cli_report(cli, "nightly-backup", CLI_DONE,
                         "the date has jumped ahead by more than a day. backup.command may delete "
                         "old copies, so it does not run until the new date has lasted a day");
    } else if (has_command && run_command(cli, config->backup.command) != 0) {
        failed |= CHECK_BIT(CHECK_COPY);
    }
    code = failed == 0 ? CLI_DONE : CLI_REJECTED;
    if (!checks_save(data_dir, CHECK_BACKUP_FILE, failed))
        code = fail(cli, "the result cannot be saved in %s: %s", data_dir, strerror(errno));
    mem_free(config);
    return code;
}

const struct cli_command nightly_command = {
    .name = "nightly-backup",
    .arguments = "",
    .summary = "makes today's backup in backup.dir, and runs backup.command",
    .help = "`systemctl start livetea-backup` runs it, and `livetea status` names a failure.\n"
            "There is one backup for each day of the week. They share the folder `files`.\n"
            "Exit: 0 done, 1 failed.",
    .run = run_nightly};
