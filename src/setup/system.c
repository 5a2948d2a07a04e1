/* The output of `livetea setup`, the files that it writes, and the programs that it runs. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <spawn.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "setup/setup.h"

enum { WORDS_MAX = 16, OUTPUT_MAX = 8192, PROGRAM_MAX = 256 * 1024 * 1024 };

__attribute__((format(printf, 3, 0))) static void print(FILE *file, const char *before,
                                                        const char *format, va_list arguments)
{
    fputs(before, file);
    vfprintf(file, format, arguments);
    fputc('\n', file);
    fflush(file);
}

bool setup_step(const struct setup *setup, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (setup->is_dry_run)
        print(setup->cli->out, "would ", format, arguments);
    else
        print(setup->cli->err, "- ", format, arguments);
    va_end(arguments);
    return !setup->is_dry_run;
}

void setup_note(const struct setup *setup, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print(setup->cli->err, "", format, arguments);
    va_end(arguments);
}

bool setup_fail(const struct setup *setup, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    print(setup->cli->err, "livetea setup: ", format, arguments);
    va_end(arguments);
    return false;
}

/* ---- programs ---- */

static int spawn(pid_t *pid, const char *words, int output)
{
    char line[1024], *argv[WORDS_MAX + 1] = {NULL}, *rest = line;
    posix_spawn_file_actions_t actions;
    snprintf(line, sizeof line, "%s", words);
    for (size_t i = 0; i < WORDS_MAX && rest != NULL; i++)
        argv[i] = strsep(&rest, " ");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    int error = posix_spawnp(pid, line, &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

int setup_run(const char *words, struct buf *output)
{
    char block[4096];
    int ends[2], status = 0;
    pid_t pid;
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    bool is_started = spawn(&pid, words, ends[1]) == 0;
    close(ends[1]);
    for (size_t len; file_read(ends[0], block, sizeof block, &len) == 0 && len > 0;)
        if (output != NULL) buf_append(output, block, len);
    close(ends[0]);
    if (!is_started || waitpid(pid, &status, 0) != pid) return -1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

bool setup_fail_unit(const struct setup *setup, const char *unit, const char *problem)
{
    char line[256];
    snprintf(line, sizeof line, "journalctl --no-pager -q -o cat -n 8 -u %s", unit);
    LOCAL_BUF(log, OUTPUT_MAX);
    (void)setup_run(line, &log);
    setup_fail(setup, "%s. The end of `journalctl -u %s`:\n%.*s", problem, unit, (int)log.len,
               log.len == 0 ? "" : log.at);
    return false;
}

bool setup_systemctl(const struct setup *setup, const char *words)
{
    char line[256];
    snprintf(line, sizeof line, "systemctl %s", words);
    if (!setup_step(setup, "run %s", line)) return true;
    LOCAL_BUF(output, OUTPUT_MAX);
    bool is_done = setup_run(line, &output) == 0;
    if (!is_done && output.len > 0) fwrite(output.at, 1, output.len, setup->cli->err);
    return is_done || setup_fail_unit(setup, strrchr(line, ' ') + 1, "systemctl has failed");
}

/* ---- files ---- */

static int give(const char *path, enum file_readers readers)
{
    static const mode_t modes[] = {
        [READ_BY_ROOT] = 0600, [READ_BY_CADDY] = 0640, [READ_BY_ALL] = 0644, [RUN_BY_ALL] = 0755};
    const struct group *caddy = readers == READ_BY_CADDY ? getgrnam("caddy") : NULL;
    return chown(path, 0, caddy == NULL ? 0 : caddy->gr_gid) == 0 ? chmod(path, modes[readers])
                                                                  : -1;
}

/* The file gets its name last, because Caddy does not start if it cannot read one. */
bool setup_put(struct setup *setup, const char *path, struct slice text, enum file_readers readers)
{
    char other[PATH_MAX];
    LOCAL_BUF(old, text.len + 1);
    bool is_same = file_load(path, &old, NULL) == 0 && slice_equal(buf_slice(&old), text);
    if (is_same) return true;
    setup->changes++;
    if (!setup_step(setup, "write %s", path)) return true;
    snprintf(other, sizeof other, "%s.setup-%d", path, (int)getpid()); /* --follow writes, too */
    if (file_replace(other, text) == 0 && give(other, readers) == 0 && rename(other, path) == 0 &&
        file_sync_directory(dirname(other), NULL) == 0)
        return true;
    return setup_fail(setup, "%s cannot be written: %s.", path, strerror(errno));
}

struct slice setup_built_in(const char *name)
{
    const struct setup_file *file = setup_files;
    while (file->name != NULL && strcmp(file->name, name) != 0)
        file++;
    assert(file->name != NULL);
    return slice_from(file->text);
}

/* ---- a machine without the package ---- */

#define PROGRAM "/usr/local/bin/livetea"
#define UNITS   "/usr/local/lib/systemd/system"
#define USERS   "/usr/local/lib/sysusers.d"

static bool put_unit(struct setup *setup, const struct setup_file *unit)
{
    char path[PATH_MAX];
    LOCAL_BUF(text, SETUP_FILE_MAX);
    for (struct slice rest = slice_from(unit->text); rest.len > 0;) {
        size_t place = slice_search(rest, slice_of("/usr/bin/livetea"));
        buf_add(&text, slice_first(rest, place));
        rest = slice_skip(rest, place);
        if (slice_take(&rest, "/usr/bin/livetea")) buf_add(&text, slice_of(PROGRAM));
    }
    snprintf(path, sizeof path, UNITS "/%s", unit->name);
    return setup_put(setup, path, buf_slice(&text), READ_BY_ALL);
}

static bool must_run(const struct setup *setup, const char *words)
{
    LOCAL_BUF(output, OUTPUT_MAX);
    return setup->is_dry_run || setup_run(words, &output) == 0 ||
           setup_fail(setup, "`%s` has failed. %.*s", words, (int)output.len,
                      output.len == 0 ? "" : output.at);
}

bool setup_install(struct setup *setup)
{
    struct errmsg errmsg;
    LOCAL_BUF(program, PROGRAM_MAX);
    if (access("/usr/lib/systemd/system/livetea.service", F_OK) == 0) return true;
    bool needs_secret = access(UNITS "/livetea.service", F_OK) != 0 && !setup->is_dry_run;
    if (file_load("/proc/self/exe", &program, &errmsg) != 0 ||
        (needs_secret && secret_read_or_make(&setup->secret, SECRET_SHARED_FILE, &errmsg) != 0))
        return setup_fail(setup, "%s.", errmsg.text);
    bool is_done =
        must_run(setup, "install -d /usr/local/bin /var/backups " UNITS " " USERS) &&
        setup_put(setup, PROGRAM, buf_slice(&program), RUN_BY_ALL) &&
        setup_put(setup, PROGRAM "-restic", setup_built_in("livetea-restic"), RUN_BY_ALL) &&
        setup_put(setup, USERS "/livetea.conf", setup_built_in("livetea.sysusers"), READ_BY_ALL) &&
        must_run(setup, "systemd-sysusers " USERS "/livetea.conf");
    for (const struct setup_file *file = setup_files; is_done && file->name != NULL; file++)
        if (strstr(file->name, ".service") != NULL || strstr(file->name, ".timer") != NULL)
            is_done = put_unit(setup, file);
    return is_done && must_run(setup, "systemctl daemon-reload");
}
