/* livetea export: the command line of both exports, and the steps of the one for Slack's layout. */
#include <inttypes.h>

#include "base/mem.h"
#include "cli/history.h"
#include "export/leaving.h"
#include "store/read_markers.h"

static const struct option_spec export_options[] = {
    HISTORY_OPTION_ROWS,
    {.name = "private", .help = "With slack: include private rooms and direct conversations."},
    {.name = "room",
     .argument = "ROOM",
     .help = "With slack: only this room, with its files and people. ROOM is a name, or a private "
             "room's title or key. May be repeated."},
    {.name = "person",
     .argument = "LOGIN",
     .help =
         "With slack: only this person's record, messages, reactions and files, from all rooms."}};

static void convert(struct leaving *leaving, const struct args *args)
{
    struct table *tables[] = {&leaving->rooms,    &leaving->descriptions, &leaving->purges,
                              &leaving->reactors, &leaving->names,        &leaving->listed,
                              &leaving->chosen,   &leaving->others,       &leaving->saved,
                              &leaving->followed, &leaving->last_read};
    chat_init(&leaving->chat, &(struct chat_limits){.rate = 0});
    leaving->backup.markers = markers_new();
    leaving->failure = spool_open(&leaving->spool, leaving->dir, &leaving->errmsg);
    progress_begin(&leaving->progress, args->cli, "reading the backup");
    if (leaving->failure == 0) leaving->failure = backup_read_head(&leaving->backup);
    if (leaving->failure == 0) leaving->failure = backup_read(&leaving->backup, &leaving->progress);
    if (leaving->failure == 0) leaving->failure = chosen_find(leaving, args);
    if (leaving->failure == 0 && leaving->login != NULL) leaving->failure = subject_find(leaving);
    leaving->progress.what = "writing messages";
    if (leaving->failure == 0) layout_write(leaving);
    progress_end(&leaving->progress);
    if (leaving->failure == 0)
        leaving->failure = data_files_judge(&leaving->files, &leaving->errmsg);
    for (size_t i = 0; i < sizeof tables / sizeof(struct table *); i++)
        table_clear(tables[i]);
    markers_free(leaving->backup.markers);
    mem_free(leaving->members);
    mem_free(leaving->rows);
    spool_close(&leaving->spool);
    chat_close(&leaving->chat);
}

static void tell(const struct leaving *leaving, FILE *out)
{
    fprintf(out, "Exported %s into %s.\n", leaving->backup.name, leaving->dir);
    fprintf(out, "Users: %zu. Rooms: %zu. Messages: %zu. Files: %" PRIu64 ".\n",
            leaving->users_count, leaving->rooms_count, leaving->messages_count,
            leaving->files.count);
    fprintf(out, "Deleted or expired messages, left out: %zu.\n",
            leaving->sent_count - leaving->messages_count);
    if (leaving->files.lacking > 0)
        fprintf(out, "Missing or damaged files, left out: %" PRIu64 ".\n", leaving->files.lacking);
    if (!leaving->takes_private && leaving->private_count > 0)
        fprintf(out,
                "Private rooms and direct conversations, left out: %zu. --private adds them.\n",
                leaving->private_count);
    if (chosen_is_whole_chat(leaving) && leaving->binned_count > 0)
        fprintf(out, "Rooms in the bin, left out: %zu. --room exports such a room.\n",
                leaving->binned_count);
    if (leaving->has_choice)
        fputs("Other rooms, their people, and all email addresses are left out.\n", out);
    if (leaving->login != NULL) {
        fputs("Other people, and all that they wrote, are left out. So are passwords, tokens,\n"
              "second factors, and the push addresses of devices.\n",
              out);
        return;
    }
    fputs("Also left out: passwords, tokens, settings, retention times, groups, profile pictures,\n"
          "the pictures of custom emoji, sections, saved and scheduled messages, reminders, and\n"
          "how far people have read.\n",
          out);
}

static int export_slack(const struct args *args)
{
    const struct cli *cli = args->cli;
    LOCAL_BUF(object, SIZE_MAX / 2);
    struct data_options options = {.args = args,
                                   .file = args->words[1],
                                   .files = args_text(args, "files"),
                                   .without_files = args_has(args, "without-files")};
    struct leaving leaving = {.dir = args->words[2],
                              .has_choice = args_has(args, "room"),
                              .login = args_text(args, "person")};
    if (leaving.login != NULL && (leaving.has_choice || args_nth(args, "person", 1) != NULL))
        return args_error(args, "--person takes one login, and no --room");
    leaving.takes_private =
        leaving.has_choice || leaving.login != NULL || args_has(args, "private");
    leaving.backup = (struct backup_reader){.errmsg = &leaving.errmsg,
                                            .chat = &leaving.chat,
                                            .on_event = leaving_take,
                                            .owner = &leaving};
    leaving.writer = (struct slack_writer){.out = &object,
                                           .style = SLACK_FOR_EXPORT,
                                           .is_for_outsiders = leaving.has_choice,
                                           .read = leaving_read,
                                           .owner = &leaving};
    if (data_choose_backup(&options) != 0) return CLI_REJECTED;
    leaving.backup.file = data_open_input(&options, &leaving.backup.name);
    if (leaving.backup.file == NULL) return CLI_REJECTED;
    if (cli->keep_reserves != NULL) cli->keep_reserves(cli->environment, NULL);
    data_files_init(&leaving.files, &options);
    buf_init(&leaving.candidates, SIZE_MAX / 2);
    folder_begin(&leaving);
    if (leaving.failure == 0) convert(&leaving, args);
    folder_end(&leaving);
    data_files_close(&leaving.files);
    if (leaving.backup.file != cli->in) fclose(leaving.backup.file);
    int code = leaving.failure == 0 ? 0 : data_failed(args, leaving.failure, &leaving.errmsg);
    if (leaving.candidates.len > 0)
        fprintf(cli->err, "%.*s", (int)leaving.candidates.len, leaving.candidates.at);
    buf_close(&leaving.candidates);
    if (code != 0) return code;
    tell(&leaving, cli->out);
    return cli_finish(cli, CLI_DONE);
}

static int run_export(const struct args *args)
{
    for (size_t i = 0; i < args->options_count; i++) {
        const char *name = args->options[i].spec->name;
        if (!slice_has_word(slice_of("private room person files without-files"), slice_from(name)))
            return args_error(args, "--%s is not for 'slack', which reads a backup", name);
    }
    return args_check_verb(args, "BACKUP DIR") != 0 ? CLI_USAGE : export_slack(args);
}

/* Without a second word, "slack" names a file. */
static const struct cli_command *choose(int argc, char *const *argv)
{
    struct options line = {.argc = argc, .argv = argv};
    struct errmsg ignored; /* the chosen command reports it */
    const char *word;
    for (bool has_slack = false; line.at < argc;) {
        if (options_next(&line, export_options, export_any_command.options_count, &word,
                         &ignored) != OPTIONS_WORD)
            continue;
        if (has_slack) return &export_any_command;
        if (strcmp(word, "slack") != 0) break;
        has_slack = true;
    }
    return &export_command;
}

const struct cli_command export_any_command = {
    .name = "export",
    .arguments = "FILE [--files DIR] [--prune] [--stale] | slack BACKUP DIR [options]",
    .summary = "writes a node's history as NDJSON, or a backup in Slack's layout",
    .help =
        "Each line is one event in JSON, as in GET /api/events?kinds=all. The export has every\n"
        "message that was acknowledged before it began. Every line but the last has\n"
        "\"more\":true, so an import notices a file that was cut off.\n\n"
        "FILE may be -, for standard output. Uploaded files go to FILE.files or to --files.\n"
        "Each is named ID.DIGEST, with the values from its event.\n\n"
        "With slack, the command needs no node. It writes the people, public rooms, messages and\n"
        "files of BACKUP into DIR, which must be empty or missing. BACKUP, --files and\n"
        "--without-files are as for 'livetea restore'. After an error nothing stays on disk.\n"
        "With --room, DIR has only those rooms, to hand them over or to read deleted ones.\n"
        "With --person, it has only what one person has written, for a request for their data.\n"
        "Exit: 0 done, 1 refused or not written, 2 bad option, 3 BACKUP cannot be used, 4 no node\n"
        "could be reached.",
    COMMAND_OPTIONS(export_options),
    .words_max = SIZE_MAX,
    .run = run_export,
    .choose = choose};
