#include "import/import_command.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "import/import.h"
#include "offline/fresh_dir.h"
#include "store/owners_file.h"

#define REPORT_NAME "slack-report.json"
#define PEOPLE_NAME "people.tsv"

static const struct option_spec import_options[] = {
    {.name = "data-dir",
     .argument = "DIR",
     .help = "The directory to create. It must be empty or missing."},
    {.name = "node-name",
     .argument = "NAME",
     .help = "The node's name. Default: LIVETEA_NODE_NAME, else the host's."},
    {.name = "incomplete",
     .help = "Import the complete lines of a file that was cut off. slack: skip damaged days and "
             "files, and folders with garbled names."},
    DATA_FILES_ROW(" Default: FILE.files, else files beside FILE. slack: the folder that 'livetea "
                   "fetch slack' has filled."),
    {.name = "without-files", .help = "Go on without the files that are missing or damaged."},
    DATA_FILES_DIR_ROW,
    {.name = "dry-run",
     .help = "slack: only write " REPORT_NAME " and " PEOPLE_NAME ", into this folder."},
    {.name = "people",
     .argument = "FILE",
     .help = "slack: logins and roles, as in the " PEOPLE_NAME " of a dry run."}};

/* ---- the steps ---- */

static int read_lists(struct import *import)
{
    const struct data_options *options = import->options;
    struct stat found;
    errno = ENOTDIR;
    if (options->files != NULL && (stat(options->files, &found) != 0 || !S_ISDIR(found.st_mode)))
        return errmsg_fail(&import->errmsg, ERR_IO, "cannot open %s: %s", options->files,
                           strerror(errno));
    int rv = export_open(&import->source, options->file, &import->errmsg);
    if (rv == 0) rv = people_read(import);
    if (rv == 0 && options->people != NULL) rv = people_file_read(import, options->people);
    if (rv != 0) return rv;
    people_name_all(import, true);
    return rooms_read_lists(import);
}

static int fill(struct import *import, const char *spool_dir)
{
    struct spool *spool = &import->spool;
    import->chat->limits.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX;
    import->failure = spool_open(spool, spool_dir, &import->errmsg);
    if (import->failure == 0) import->failure = gather_messages(import);
    if (import->failure == 0) {
        people_name_all(import, false);
        spool_sort(spool);
        import->at_ms = import->now_ms;
        if (spool->count > 0 && spool->items[0].at_us / 1000 < import->now_ms)
            import->at_ms = spool->items[0].at_us / 1000;
        team_begin(import);
        replay_messages(import);
        uploads_report_unused(import);
        import->at_ms = import->now_ms;
        team_end(import);
    }
    spool_close(spool);
    return import->failure;
}

/* The warnings come last, so that a long report does not push them off the screen. */
static void print_report(const struct import *import)
{
    report_print(&import->report, import->cli->out);
    (void)fflush(import->cli->out);
    if (import->warnings.len > 0)
        fprintf(import->cli->err, "%.*s\n", (int)import->warnings.len, import->warnings.at);
}

static int run_dry(struct import *import)
{
    static const struct chat_limits no_limits;
    const char *temporary = cli_environment(import->cli, "TMPDIR");
    FILE *out = import->cli->out;
    import->chat = mem_new(sizeof *import->chat);
    chat_init(import->chat, &no_limits);
    int rv = fill(import, temporary == NULL ? "/tmp" : temporary);
    chat_close(import->chat);
    mem_free(import->chat);
    if (rv != 0) return rv;
    print_report(import);
    rv = report_write(&import->report, REPORT_NAME, &import->errmsg);
    if (rv != 0) return rv;
    fputs("This was a dry run. " REPORT_NAME " lists what would be skipped.\n", out);
    if (import->options->people != NULL) return 0;
    rv = people_file_write(import, PEOPLE_NAME);
    if (rv == ERR_BUSY) fputs(PEOPLE_NAME " exists, and was neither read nor replaced.\n", out);
    if (rv == 0)
        fputs("Check the logins and roles in " PEOPLE_NAME ", and import with --people " PEOPLE_NAME
              ".\n",
              out);
    return rv == ERR_BUSY ? 0 : rv;
}

static int run_real(struct import *import)
{
    const struct data_options *options = import->options;
    const struct cli *cli = import->cli;
    char path[PATH_MAX];
    int rv = fresh_dir_begin(&import->dir, options->data_dir, options->node_name, &import->errmsg);
    if (rv != 0) return rv;
    import->chat = fresh_dir_chat(import->dir);
    data_files_init(&import->files, options);
    rv = fill(import, options->data_dir);
    rv = data_files_end(&import->files, import->dir, rv, &import->errmsg);
    data_files_close(&import->files);
    if (rv != 0) return rv;
    print_report(import);
    fprintf(cli->out, "Imported into %s.\n", options->data_dir);
    snprintf(path, sizeof path, "%s/" REPORT_NAME, options->data_dir);
    if (report_write(&import->report, path, &import->errmsg) == 0)
        fprintf(cli->out, "%s lists what was skipped.\n", path);
    else
        fprintf(cli->err, "livetea import: %s. The import is complete.\n", import->errmsg.text);
    snprintf(path, sizeof path, "%s/" OWNERS_FILE_NAME, options->data_dir);
    if (people_file_write_owners(import, path) != 0)
        fprintf(cli->err, "livetea import: %s. The import is complete.\n", import->errmsg.text);
    data_tell_start(cli, options->data_dir, options->node_name);
    fputs("Nobody has a password yet. Make a link for each person:\n    livetea accounts invite "
          "--imported\n",
          cli->out);
    return 0;
}

static int import_slack(const struct args *args, const struct data_options *options)
{
    const struct cli *cli = args->cli;
    if (options->without_files)
        return args_error(args,
                          "--without-files is not for Slack: missing files are always skipped");
    struct import import = {.cli = cli, .options = options, .now_ms = clock_wall_ms()};
    report_init(&import.report);
    buf_init(&import.warnings, SIZE_MAX / 2);
    int rv = read_lists(&import);
    if (rv == 0) rv = options->dry_run ? run_dry(&import) : run_real(&import);
    export_close(import.source);
    report_close(&import.report);
    people_close(&import);
    rooms_close(&import);
    table_clear(&import.copies);
    table_clear(&import.files_seen);
    buf_close(&import.warnings);
    mem_free(import.visits);
    if (rv != 0) return data_failed(args, rv, &import.errmsg);
    return cli_finish(cli, CLI_DONE);
}

/* ---- which import? ---- */

static int run_import(const struct args *args)
{
    struct data_options options;
    char name[NODE_NAME_MAX + 1];
    /* Without a second word, "slack" may name a file. */
    bool is_slack = slice_is(slice_from(args->words[0]), "slack") &&
                    (args->words_count > 1 || access("slack", F_OK) != 0);
    const char **words = args->words + is_slack;
    if (!is_slack && args_has(args, "dry-run"))
        return args_error(args, "unknown option '--dry-run'");
    if (!is_slack && args_has(args, "people")) return args_error(args, "unknown option '--people'");
    if (words[0] == NULL) return args_error(args, "which file?");
    if (words[1] != NULL) return args_error(args, "unexpected argument '%s'", words[1]);
    int code = data_options_read(args, words[0], &options);
    if (code == 0 && !options.dry_run) code = data_options_name_node(&options, name);
    if (code != 0) return code;
    return is_slack ? import_slack(args, &options) : import_ndjson(&options);
}

const struct cli_command import_any_command = {
    .name = "import",
    .arguments = "FILE | slack EXPORT --data-dir DIR [options]",
    .summary = "creates the data directory of a new cluster from NDJSON or Slack",
    .help =
        "FILE has one event a line, from number 1 on, as 'livetea export' writes them; - is\n"
        "standard input. Messages keep their numbers, times and digests. A file with a gap, a\n"
        "repetition or a changed word is refused, and so is one that was cut off.\n"
        "Each uploaded file is checked against its digest.\n"
        "EXPORT is Slack's zip file, or the folder that it was unpacked into. People, rooms,\n"
        "messages, threads, reactions and files keep their times. A report counts what is "
        "skipped.\n"
        "Exit: 0 done, 1 failed or refused, 2 invalid option, 3 the file cannot be used. After an\n"
        "error nothing stays on disk.",
    COMMAND_OPTIONS(import_options),
    .words_max = SIZE_MAX,
    .run = run_import};
