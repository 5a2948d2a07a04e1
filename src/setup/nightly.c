#include "setup/nightly.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <utime.h>

#include "base/checksum.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/little_endian.h"
#include "base/mem.h"
#include "base/platform.h"
#include "chat/accounts/account.h"
#include "chat/event.h"
#include "cli/backup_scan.h"
#include "cli/history.h"
#include "cli/new_file.h"
#include "cluster/health/checks.h"
#include "setup/schedule.h"
#include "setup/setup.h"
#include "store/trusted_date.h"

#define fail(cli, ...) cli_report(cli, "nightly-backup", CLI_REJECTED, __VA_ARGS__)
#define RUN_DIR        "/run/livetea-backup" /* exists while the service runs */
/* In the data directory: the CRC-32C of a backup.dir that has had a disk of its own. */
#define DISK_FILE   "backup-disk"
#define OLD_KEPT_MS (30 * DAY_IN_MS)

enum {
    SKIP_MAX_S = 3600, /* read markers change without an event */
    JITTER_MS = 3000   /* of the timer */
};

/* The state that one step passes to the next. A sandboxed step writes it, so it is not trusted: it
 * holds no path or command, and any bytes are valid. */
struct progress {
    uint8_t is_scheduled, is_misconfigured, is_skipped, is_made, may_prune;
    time_t started;
    char chat[2 * sizeof(struct digest)]; /* padded with zeros, but not terminated */
};

struct round {
    const struct cli *cli;
    struct config config;
    struct progress progress;
    struct trusted_date date;
    bool has_jumped; /* the date has just now, so the weekday's file may be last night's backup */
    bool is_daily;   /* no round has succeeded today, or the last one has failed */
    char file[PATH_MAX], extra[PATH_MAX]; /* this round's backup, and the one for has_jumped */
    char stamp[PATH_MAX];    /* an empty file, which exists if the last round has succeeded */
    char in_place[PATH_MAX]; /* the node's folder of files; empty: the files are copied */
};

/* Returns the command's environment, followed by `more`. `out` holds the list. */
static char *const *environment_with(struct buf *out, const struct cli *cli,
                                     const char *const *more, size_t size)
{
    for (char *const *each = cli->environment; *each != NULL; each++)
        buf_append(out, (const void *)each, sizeof *each);
    buf_append(out, (const void *)more, size);
    const void *list = out->at;
    return (char *const *)list;
}

static int make_backup(struct round *round)
{
    static char words[][16] = {"--quiet",    "--force",    "--files",       "--prune",
                               "--keep-for", "--in-place", "--secret-file", "--without-check"};
    char files[PATH_MAX], *argv[12] = {round->file, words[0], words[1], words[2], files};
    int argc = 5;
    snprintf(files, sizeof files, "%s/files", round->config.backup.dir);
    if (round->is_daily) {
        argv[argc++] = words[3];
        argv[argc++] = words[4];
        argv[argc++] = round->config.backup.dir;
    } else {
        argv[argc++] = words[7];
    }
    argv[argc++] = words[5];
    argv[argc++] = round->in_place;
    if (round->progress.is_misconfigured) { /* `backup` would not take it from such settings */
        argv[argc++] = words[6];
        argv[argc++] = round->config.node.secret_file;
    }
    int code = cli_call(round->cli, &backup_command, argc, argv);
    if (code == 0 && !round->has_jumped && !backup_has_lost_messages(round->extra, round->file))
        (void)unlink(round->extra);
    return code;
}

/* Names a backup's chat by the digest of its first event. A restore changes the cluster's id. */
static void add_chat(struct buf *out, const char *path)
{
    static char bytes[BACKUP_HEAD_MAX + 4 + EVENT_BYTES_MAX];
    struct event first;
    FILE *file = fopen(path, "rbe");
    if (file == NULL) return;
    struct slice start = slice_make(bytes, fread(bytes, 1, sizeof bytes, file));
    fclose(file);
    size_t head_size = backup_head_size(start, NULL);
    if (start.len < head_size + 4) return;
    uint32_t len = little_load_u32(bytes + head_size);
    struct slice event = slice_first(slice_skip(start, head_size + 4), len);
    if (len == BACKUP_END || len == BACKUP_MARKER)
        buf_add(out, slice_of("new"));
    else if (event_decode(&first, event, NULL) == 0 && !first.is_unreadable)
        buf_add_hex(out, first.digest.bytes, sizeof first.digest.bytes);
}

/* Is it a backup of this round's chat? One of another chat may be all that is left of that chat. */
static bool is_of_this_chat(const struct round *round, const char *path)
{
    LOCAL_BUF(chat, sizeof round->progress.chat);
    add_chat(&chat, path);
    return slice_equal(buf_slice(&chat),
                       slice_make(round->progress.chat, sizeof round->progress.chat));
}

/* Backups such as Mon.bak.old would otherwise keep deleted texts for ever. */
static int expire_if_old(void *owner, const char *name)
{
    const struct round *round = owner;
    char path[PATH_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/%s", round->config.backup.dir, name);
    if (!new_file_is_old_backup(name) || lstat(path, &about) != 0 || !S_ISREG(about.st_mode))
        return 0;
    if (trusted_date_now(round->date) - (int64_t)about.st_mtime * 1000 < OLD_KEPT_MS) return 0;
    if (!is_of_this_chat(round, path) || backup_has_lost_messages(path, round->file)) return 0;
    if (unlink(path) != 0) fail(round->cli, "%s cannot be deleted: %s", path, strerror(errno));
    return 0;
}

static int run_command(struct round *round)
{
    const struct cli *cli = round->cli;
    /* With sh, `tar | ssh` would succeed although tar has failed. */
    char shell[] = "bash", options[] = "-ceo", pipefail[] = "pipefail", files[PATH_MAX + 16];
    char chat[64];
    char *const argv[] = {shell, options, pipefail, round->config.backup.command, NULL};
    pid_t pid;
    int status;
    posix_spawn_file_actions_t actions;
    LOCAL_BUF(list, SIZE_MAX / 2);
    snprintf(files, sizeof files, "BACKUP_FILES=%s", round->in_place);
    const char *prune = round->progress.may_prune ? "BACKUP_PRUNE=yes" : "BACKUP_PRUNE=no";
    snprintf(chat, sizeof chat, "BACKUP_CHAT=%.32s", round->progress.chat);
    const char *const more[] = {files, prune, chat, NULL};
    char *const *environment = environment_with(&list, cli, more, sizeof more);
    posix_spawn_file_actions_init(&actions);
    int error = posix_spawn_file_actions_addchdir_np(&actions, round->config.backup.dir);
    if (error == 0) error = posix_spawnp(&pid, shell, &actions, NULL, argv, environment);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0 || waitpid(pid, &status, 0) != pid)
        return fail(cli, "backup.command cannot be run: %s", strerror(error != 0 ? error : errno));
    if (!WIFEXITED(status)) return fail(cli, "backup.command got signal %d", WTERMSIG(status));
    return status == 0 ? 0 : fail(cli, "backup.command exited with %d", WEXITSTATUS(status));
}

/* A command from before backup.files was set would succeed, although it copies no uploads. */
static int copy_away(struct round *round)
{
    char receipt[PATH_MAX];
    snprintf(receipt, sizeof receipt, "%s/files-copied", round->config.backup.dir);
    (void)unlink(receipt);
    int code = run_command(round);
    if (unlink(receipt) == 0 || code != 0 || round->in_place[0] == '\0') return code;
    return fail(round->cli, "with backup.files = in_place, backup.command must also copy "
                            "$BACKUP_FILES, and then run `touch files-copied`. "
                            "`livetea-restic round` does both");
}

/* Does today's backup have all events? */
static bool is_current(const struct round *round)
{
    struct backup_head old;
    struct history history = {.admin = {.cli = round->cli, .command = nightly_command.name}};
    return backup_load_head(&old, round->file) == 0 && admin_open(&history.admin) == 0 &&
           history_find(&history) == 0 &&
           memcmp(&old.digest, &history.head.digest, sizeof old.digest) == 0;
}

/* A round that somebody starts by hand leaves nothing out. */
static void back_up(struct round *round)
{
    struct progress *progress = &round->progress;
    char day[8];
    const char *dir = round->config.backup.dir;
    struct stat last;
    struct tm today;
    time_t now = progress->started = clock_wall_ms() / 1000;
    (void)strftime(day, sizeof day, "%a", localtime_r(&now, &today));
    round->date = trusted_date_load(round->config.node.data_dir, 0);
    round->has_jumped = trusted_date_is_unconfirmed(round->date);
    snprintf(round->file, PATH_MAX, "%s/%s.bak", dir, round->has_jumped ? "Extra" : day);
    snprintf(round->extra, PATH_MAX, "%s/Extra.bak", dir);
    round->is_daily = !progress->is_scheduled || stat(round->stamp, &last) != 0 ||
                      localtime_r(&last.st_mtime, &(struct tm){0})->tm_yday != today.tm_yday;
    progress->may_prune = round->is_daily && round->date.ahead_ms == 0;
    progress->is_skipped =
        !round->is_daily && llabs(now - last.st_mtime) < SKIP_MAX_S && is_current(round);
    if (progress->is_skipped) return;
    (void)unlink(round->stamp);
    progress->is_made = make_backup(round) == 0;
    LOCAL_BUF(chat, sizeof progress->chat);
    add_chat(&chat, round->file);
    if (chat.len > 0) memcpy(progress->chat, chat.at, chat.len);
    if (progress->is_made && round->is_daily) (void)file_list(dir, expire_if_old, round, NULL);
}

/* Returns the failed checks. */
static uint32_t end_round(struct round *round, const struct progress *progress)
{
    if (progress->is_skipped)
        return (uint32_t)cli_report(round->cli, "nightly-backup", 0, "skipped: nothing is new");
    if (!progress->is_made) return CHECK_BIT(CHECK_BACKUP);
    if (round->config.backup.command[0] != '\0' && copy_away(round) != 0)
        return CHECK_BIT(CHECK_COPY);
    /* A round that passes midnight must count for the day of its start. */
    if (file_replace(round->stamp, slice_of("")) == 0)
        (void)utime(round->stamp, &(struct utimbuf){progress->started, progress->started});
    return 0;
}

/* With an error in the settings, a backup is still better than none. But the error may be in the
 * folder or the command, so it counts as failed. */
static void load_settings(struct round *round)
{
    struct config *config = &round->config;
    char files[CONFIG_FILES_DIR_SIZE];
    LOCAL_BUF(errors, SETUP_FILE_MAX);
    LOCAL_BUF(warnings, SETUP_FILE_MAX);
    LOCAL_BUF(list, SIZE_MAX / 2);
    /* systemd names it only to the node. */
    const char *const more[] = {"STATE_DIRECTORY=" SETUP_DATA_DIR, NULL};
    struct config_input input = {.environment =
                                     environment_with(&list, round->cli, more, sizeof more)};
    (void)config_load(config, &input, &errors, &warnings);
    bool is_in_place = config->backup.files == BACKUP_FILES_IN_PLACE;
    if (is_in_place && config->backup.command[0] == '\0')
        buf_add(&errors, slice_of("backup.files = in_place needs a backup.command\n"));
    else if (is_in_place && realpath(config_files_dir(config, files), round->in_place) == NULL)
        round->in_place[0] = '\0';
    snprintf(round->stamp, PATH_MAX, "%s/.last-round", config->backup.dir);
    if (errors.len == 0 || round->progress.is_misconfigured) return;
    round->progress.is_misconfigured = true;
    fail(round->cli, "%.*s", (int)errors.len - 1, errors.at);
}

/* Is the folder, or else its parent, on another file system than the root and the data? */
static bool is_on_own_disk(const struct config *config)
{
    char path[PATH_MAX];
    struct stat folder;
    struct stat other;
    snprintf(path, sizeof path, "%s", config->backup.dir);
    if (stat(path, &folder) != 0 && stat(dirname(path), &folder) != 0) return false;
    if (stat("/", &other) == 0 && other.st_dev == folder.st_dev) return false;
    return stat(config->node.data_dir, &other) != 0 || other.st_dev != folder.st_dev;
}

/* Without its mount, a round would fill the disk below, and the mount would hide that backup.
 * Returns false, reported. */
static bool find_disk(const struct round *round)
{
    const struct config *config = &round->config;
    uint32_t name = crc32c(slice_from(config->backup.dir));
    uint32_t recorded;
    uint64_t age_ms;
    if (is_on_own_disk(config)) {
        (void)checks_save(config->node.data_dir, DISK_FILE, name);
        return true;
    }
    if (!checks_load(config->node.data_dir, DISK_FILE, &recorded, &age_ms) || recorded != name)
        return true;
    fail(round->cli,
         "the disk of backup.dir %s is not mounted. If it is gone for good, remove %s/" DISK_FILE,
         config->backup.dir, config->node.data_dir);
    return false;
}

/* Creates the folder, and waits for any other round. Returns a descriptor, or -1, reported. */
static int lock_folder(const struct cli *cli, const char *dir)
{
    (void)mkdir("/var/backups", 0755); /* not every system has it */
    /* Any other missing parent may be a disk that is not mounted. */
    int fd = mkdir(dir, 0700) == 0 || errno == EEXIST ? open(dir, O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0) fail(cli, "backup.dir %s: %s", dir, platform_explain(&(struct errmsg){{0}}, dir));
    if (fd >= 0) (void)flock(fd, LOCK_EX); /* not every file system has locks */
    return fd;
}

static void begin_round(struct round *round, const struct args *args)
{
    const char *data_dir = round->config.node.data_dir;
    uint32_t failed, last_every_ms;
    uint64_t age_ms;
    /* If this run never ends, the node needs a file that grows old. */
    if (!checks_load(data_dir, CHECK_BACKUP_FILE, &failed, &age_ms))
        (void)checks_save(data_dir, CHECK_BACKUP_FILE, 0);
    uint32_t every_ms = (uint32_t)args_number(args, "every", round->config.backup.every_ms);
    /* A start by hand comes before the timer is due. systemd's TRIGGER_UNIT is set for both. */
    if (!args_has(args, "every") &&
        checks_load(data_dir, CHECK_EVERY_FILE, &last_every_ms, &age_ms))
        round->progress.is_scheduled = age_ms + JITTER_MS >= last_every_ms;
    (void)checks_save(data_dir, CHECK_EVERY_FILE, every_ms);
    (void)checks_save(data_dir, CHECK_COPIES_FILE, round->config.backup.command[0] != '\0');
    if (args_has(args, "set-timer") && !round->progress.is_misconfigured)
        round->progress.is_misconfigured = !schedule_set_timer(round->cli, every_ms);
    if (!args_has(args, "step")) return;
    /* The unit's ReadWritePaths name these links. `files` may itself lead to another disk. */
    char files[PATH_MAX];
    if (symlink(round->config.backup.dir, RUN_DIR "/dir") != 0 ||
        (realpath(RUN_DIR "/dir/files", files) != NULL && symlink(files, RUN_DIR "/files") != 0))
        fail(round->cli, RUN_DIR ": %s", strerror(errno));
}

static bool has_step(const struct args *args, const char *step)
{
    return !args_has(args, "step") || strcmp(args_text(args, "step"), step) == 0;
}

static int run_round(const struct args *args, bool is_scheduled)
{
    const struct cli *cli = args->cli;
    struct round *round = mem_new(sizeof *round);
    struct progress *progress = &round->progress;
    const char *data_dir = round->config.node.data_dir;
    round->cli = cli;
    progress->is_scheduled = is_scheduled;
    LOCAL_BUF(saved, sizeof *progress);
    if (!has_step(args, "begin")) (void)file_load(RUN_DIR "/progress", &saved, NULL);
    if (saved.len == sizeof *progress) memcpy(progress, saved.at, saved.len);
    load_settings(round);
    if (has_step(args, "begin")) begin_round(round, args);

    bool has_disk = !has_step(args, "begin") || find_disk(round);
    int lock = has_disk ? lock_folder(cli, round->config.backup.dir) : -1;
    int code = CLI_DONE;
    if (lock >= 0 && has_step(args, "save")) back_up(round);
    if (lock < 0 || has_step(args, "end")) {
        uint32_t failed = lock < 0 ? CHECK_BIT(CHECK_BACKUP) : end_round(round, progress);
        if (progress->is_misconfigured) failed |= CHECK_BIT(CHECK_BACKUP);
        code = failed == 0 ? CLI_DONE : CLI_REJECTED;
        if (!checks_save(data_dir, CHECK_BACKUP_FILE, failed))
            code = fail(cli, "the result cannot be saved in %s: %s", data_dir, strerror(errno));
    } else if (file_replace(RUN_DIR "/progress", slice_make(progress, sizeof *progress)) != 0) {
        code = fail(cli, RUN_DIR ": %s", strerror(errno));
    }
    if (lock >= 0) close(lock);
    mem_free(round);
    return code;
}

static int run_nightly(const struct args *args)
{
    return args_has(args, "every") ? schedule_repeat(args, run_round) : run_round(args, false);
}

static const struct option_spec nightly_options[] = {
    TIME_OPTION_ROW("every", DAY_IN_MS, "Keep running, and back up this often. For containers."),
    {.name = "step",
     .argument = "begin|save|end",
     .type = VALUE_CHOICE,
     .help = "Run only this step. For the service."},
    {.name = "set-timer", .help = "Make systemd's timer follow backup.every. For the service."}};

const struct cli_command nightly_command = {
    .name = "nightly-backup",
    .arguments = "[--every TIME]",
    .summary = "makes today's backup in backup.dir, and runs backup.command",
    .help = "The service livetea-backup or a container runs it. `livetea status` names a failure.\n"
            "There is one backup for each day of the week. They share the folder `files`.\n"
            "As backup.command, `livetea-restic round [PATH...]` copies them with restic.\n"
            "Exit: 0 done, 1 failed.",
    COMMAND_OPTIONS(nightly_options),
    .run = run_nightly};
