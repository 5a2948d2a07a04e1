/* The history of a running node as text: a JSON object a line (chat/event_json.h). Every line but
 * the last has "more":true, so `livetea import` notices a file that was cut.
 */
#include "chat/event_json.h"
#include "cli/history.h"
#include "cli/new_file.h"

enum { LINE_BYTES_MAX = 1024 * 1024 };

static const struct option_spec export_options[] = {HISTORY_OPTION_ROWS};

struct export
{
    struct history history;
    struct new_file file;
    struct buf line;
};

static int on_event(void *owner, const struct event *event, struct slice framed)
{
    struct export *export = owner;
    (void)framed;
    buf_reset(&export->line);
    event_json_add_line(&export->line, event, NULL);
    if (event->number < export->history.head.number) event_json_add_more(&export->line);
    return new_file_write(&export->file, buf_slice(&export->line));
}

static int copy_all(struct export *export)
{
    int code = history_begin(&export->history);
    if (code != 0) return code;
    buf_init(&export->line, LINE_BYTES_MAX);
    code = history_read_events(&export->history, on_event, export);
    buf_close(&export->line);
    return code;
}

static int run_export(const struct args *args)
{
    const struct cli *cli = args->cli;
    struct export export = {0};
    struct new_file *file = &export.file;
    int code = history_open(&export.history, args);
    if (code != 0) return code;
    *file = (struct new_file){.cli = cli,
                              .command = "export",
                              .path = export.history.path,
                              .way_out = "give another FILE"};
    code = new_file_open(file);
    if (code != 0) return cli_finish(cli, code);
    code = history_close(&export.history, file, copy_all(&export));
    if (code == 0)
        history_tell(&export.history, file->bytes, new_file_is_stream(file) ? cli->err : cli->out);
    return cli_finish(cli, code);
}

const struct cli_command export_command = {
    .name = "export",
    .arguments = "FILE [--files DIR] [--prune] [--stale]",
    .summary = "writes the whole history of a running node as NDJSON",
    .help =
        "A JSON object a line, one for each event, as GET /api/events?kinds=all gives them. The\n"
        "file has every message that was acknowledged before the export began. Every line but the\n"
        "last has \"more\":true, so 'livetea import' notices a file that was cut. FILE may be -, "
        "for\n"
        "standard output. With --stale it may lack messages that only other nodes have.\n"
        "Uploaded files go to FILE.files or to --files, each named ID.DIGEST as in its line.\n"
        "Exit: 0 done, 1 refused or not written, 2 bad option, 4 no node could be reached.",
    .options = export_options,
    .options_count = sizeof export_options / sizeof *export_options,
    .words_max = 1,
    .run = run_export};
