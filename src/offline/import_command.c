/* livetea import: creates a data directory from NDJSON, as `livetea export` and GET /api/events
 * write it.
 *
 * A file is complete if its last line has no "more":true (chat/event_json.h). An incomplete one is
 * rejected, unless --incomplete is given.
 *
 * Number, seq and digest of each line must follow from the lines before it. So a history that was
 * edited or has a gap is rejected.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/encoding.h"
#include "base/json.h"
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/event_json.h"
#include "cluster/upgrade/formats.h"
#include "offline/data_commands.h"
#include "offline/data_files.h"
#include "offline/fresh_dir.h"
#include "offline/progress.h"

enum {
    LINE_MAX_BYTES = 8 * (CHAT_TEXT_MAX + 2 * FILE_LIST_MAX + ROOM_MAX + NAME_MAX_BYTES) +
                     2 * MENTION_LIST_MAX + 1024, /* every character may be written as \uXXXX */
    BLOCK = 256 * 1024
};

struct import {
    const char *name; /* of the file */
    FILE *file;
    struct buf text; /* lines that were read; the last one may be incomplete */
    size_t at;       /* offset of the next line in `text` */
    bool is_at_end;
    uint64_t line;
    bool is_unended;        /* the line has no newline at its end */
    bool may_be_incomplete; /* --incomplete */
    bool has_more;          /* the last line says that another one follows */
    bool has_marks;         /* some line did */
    uint32_t format;        /* the oldest data format that can hold the events so far */
    bool has_kind[EVENT_KINDS];
    struct fresh_dir *dir;
    struct data_files files;
    struct progress progress;
    struct errmsg errmsg;
};

__attribute__((format(printf, 2, 3))) static int bad(struct import *import, const char *format, ...)
{
    char why[300];
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof why, format, args);
    va_end(args);
    return errmsg_fail(&import->errmsg, ERR_FORMAT, "%s, line %" PRIu64 ": %s", import->name,
                       import->line, why);
}

/* ---- lines ---- */

/* Recognises other kinds of files by their beginning. Returns NULL, or what to do. */
static const char *find_other_kind(struct slice text)
{
    static const struct {
        struct slice start;
        const char *kind;
    } kinds[] = {
        {SLICE("\xff\xfe"), "it is UTF-16: save it as UTF-8"},
        {SLICE("\xfe\xff"), "it is UTF-16: save it as UTF-8"},
        {SLICE("{\0"), "it is UTF-16: save it as UTF-8"},
        {SLICE("\0{"), "it is UTF-16: save it as UTF-8"},
        {SLICE("\0\0"), "it is UTF-32: save it as UTF-8"},
        {SLICE("\x1f\x8b"), "it is compressed: unpack it with gunzip"},
        {SLICE("\x28\xb5\x2f\xfd"), "it is compressed: unpack it with unzstd"},
        {SLICE("LTEABAK"), "it is a backup: 'livetea restore' reads it"},
        {SLICE("["), "it is a JSON array: put each event on a line of its own"},
    };
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (slice_starts(text, kinds[i].start)) return kinds[i].kind;
    return NULL;
}

static int read_more(struct import *import)
{
    struct slice rest = slice_skip(buf_slice(&import->text), import->at);
    if (rest.len > 0) memmove(import->text.at, rest.at, rest.len);
    buf_truncate(&import->text, rest.len);
    import->at = 0;
    char *into = buf_extend(&import->text, BLOCK);
    if (into == NULL) return bad(import, "it is longer than any event can be");
    size_t got = fread(into, 1, BLOCK, import->file);
    buf_truncate(&import->text, rest.len + got);
    import->is_at_end = got < BLOCK;
    if (!ferror(import->file)) return 0;
    return errmsg_fail(&import->errmsg, ERR_IO, "cannot read %s: %s", import->name,
                       strerror(errno));
}

/* Skips a byte-order mark. */
static int read_beginning(struct import *import)
{
    int rv = read_more(import);
    if (rv != 0) return rv;
    import->at = import->text.len - encoding_skip_mark(buf_slice(&import->text)).len;
    const char *kind = find_other_kind(slice_skip(buf_slice(&import->text), import->at));
    if (kind == NULL) return 0;
    return errmsg_fail(&import->errmsg, ERR_FORMAT, "%s: %s", import->name, kind);
}

/* Sets `line`, which is valid until the next call. Returns ERR_NOT_FOUND at the end of the file. */
static int next_line(struct import *import, struct slice *line)
{
    import->line++;
    for (;;) {
        struct slice rest = slice_skip(buf_slice(&import->text), import->at);
        size_t len = slice_find(rest, '\n');
        if (len < rest.len || (import->is_at_end && rest.len > 0)) {
            *line = slice_first(rest, len);
            import->is_unended = len == rest.len;
            import->at += len < rest.len ? len + 1 : len;
            return 0;
        }
        if (import->is_at_end) return ERR_NOT_FOUND;
        int rv = read_more(import);
        if (rv != 0) return rv;
    }
}

/* ---- one event ---- */

static int apply(struct import *import, struct event *event)
{
    struct chat *chat = fresh_dir_chat(import->dir);
    uint64_t expected = chat->number + 1;
    if (event->number != expected)
        return bad(import, "number %" PRIu64 " where %" PRIu64 " belongs: %s", event->number,
                   expected, event->number > expected ? "a gap" : "a repetition");
    chat_place(chat, event);
    if (chat_take(chat, event, NULL) == 0) return 0;
    const char *reason = chat_why_not_next(chat, event);
    bool is_digest = strcmp(reason, CHAT_WRONG_DIGEST) == 0;
    return bad(import, "%s%s", reason,
               is_digest ? ". Somebody changed the file, or a newer Live Tea has written it" : "");
}

static int bad_member(struct import *import, const char *name)
{
    if (strcmp(name, "type") == 0)
        return bad(import, "its \"type\" is unknown: a newer Live Tea may have written it");
    return bad(import, "\"%s\" is missing or invalid", name);
}

/* Returns ERR_NOT_FOUND if this is an incomplete last line that --incomplete allows. */
static int bad_json(struct import *import, struct slice line, const struct errmsg *why)
{
    if (import->is_unended && line.at[0] == '{') {
        if (import->may_be_incomplete) return ERR_NOT_FOUND;
        return bad(import,
                   "the file is cut off in this line; --incomplete imports those before it");
    }
    return bad(import, "%s", text_valid(line) ? why->text : "it is not UTF-8: save it as UTF-8");
}

/* Lines may end with a carriage return and a newline. */
static bool is_blank(struct slice line)
{
    line = slice_trim(line);
    return line.len == 0 || slice_is(line, "\r");
}

static int take_line(struct import *import, struct slice line)
{
    struct json *json = NULL;
    struct event event;
    struct errmsg why;
    if (json_parse(&json, line, &why) != 0) return bad_json(import, line, &why);
    LOCAL_BUF(lists, FILE_LIST_MAX + MENTION_LIST_MAX);
    const char *wrong = event_json_read(&event, &import->has_more, json, &lists);
    int rv = wrong == NULL ? apply(import, &event) : bad_member(import, wrong);
    if (rv == 0) {
        import->has_kind[event.kind] = true;
        if (event.is_erased && import->format < FORMAT_SALTED) import->format = FORMAT_SALTED;
        if (event_format(&event) > import->format) import->format = event_format(&event);
        struct shared *bytes = event_encode(&event);
        rv = fresh_dir_add(import->dir, bytes, &import->errmsg);
        shared_unref(bytes);
    }
    import->has_marks |= import->has_more;
    json_free(json);
    return rv;
}

static int judge_end(struct import *import)
{
    uint64_t number = fresh_dir_chat(import->dir)->number;
    if (number > 0 && (!import->has_more || import->may_be_incomplete)) return 0;
    if (number == 0)
        return errmsg_fail(&import->errmsg, ERR_FORMAT, "%s has no events", import->name);
    return errmsg_fail(
        &import->errmsg, ERR_FORMAT,
        "%s is incomplete: more events followed number %" PRIu64
        ", its last. 'livetea export' writes all of them; --incomplete imports these",
        import->name, number);
}

static int read_lines(struct import *import)
{
    int rv = read_beginning(import);
    while (rv == 0) {
        struct slice line;
        rv = next_line(import, &line);
        if (rv == 0 && !is_blank(line)) rv = take_line(import, line);
        progress_tell(&import->progress, fresh_dir_chat(import->dir)->number, 0);
    }
    return rv == ERR_NOT_FOUND ? judge_end(import) : rv;
}

/* ---- the command ---- */

/* Names what people have set up in this chat, but only a backup has (KIND_SECRET). */
static void tell_lacking(const struct import *import, FILE *out)
{
    static const struct {
        enum event_kind kind;
        const char *words;
    } lacking[] = {{EVENT_SECTIONS_SET, "sections"},
                   {EVENT_SCHEDULE_SET, "scheduled messages and repeating reminders"},
                   {EVENT_EMAIL_SET, "email addresses"},
                   {EVENT_FACTOR_SET, "second factors"}};
    for (size_t i = 0; i < sizeof lacking / sizeof *lacking; i++) {
        if (import->has_kind[lacking[i].kind])
            fprintf(out, "An export has no %s. People must set theirs up again.\n",
                    lacking[i].words);
    }
}

static int fill(struct import *import, const struct data_options *options)
{
    const struct cli *cli = options->args->cli;
    char count[GROUPED_SIZE];
    int rv = fresh_dir_begin(&import->dir, options->data_dir, options->node_name, &import->errmsg);
    if (rv != 0) return rv;
    progress_begin(&import->progress, cli, "importing");
    rv = read_lines(import);
    progress_end(&import->progress);
    const struct chat *chat = fresh_dir_chat(import->dir);
    uint64_t number = chat->number;
    size_t bots = accounts_count_bots(chat->accounts);
    bool has_accounts = accounts_enabled(chat->accounts), has_settings = chat->last_settings != 0;
    bool may_admit_guests = data_may_admit_guests(cli, chat->accounts, false);
    LOCAL_BUF(text, 64);
    buf_add_hex(&text, chat->digest.bytes, sizeof chat->digest.bytes);
    rv = data_files_finish(&import->files, import->dir, rv, &import->errmsg);
    if (rv != 0) return rv;
    if (number > 1 && !import->has_marks && !import->may_be_incomplete) {
        cli_report(cli, "import", 0,
                   "%s does not say whether it is complete: check that event %" PRIu64
                   " was the last",
                   import->name, number);
    }
    fprintf(cli->out, "Imported %s events into %s, digest %.*s.\n", progress_grouped(count, number),
            options->data_dir, (int)text.len, text.at);
    data_files_tell(&import->files);
    if (bots > 0) {
        fprintf(cli->out,
                "An export has no tokens, so the tokens of %zu %s gone. Give each bot a new one: "
                "livetea bots add NAME\n",
                bots, bots == 1 ? "bot are" : "bots are");
    }
    if (has_settings)
        fprintf(cli->out, "An export has no shared settings. Set them again: livetea config set\n");
    tell_lacking(import, cli->out);
    if (has_accounts) {
        fprintf(cli->out, "An export has no passwords. Give each person a link to choose one: "
                          "livetea accounts reset LOGIN\n");
        data_warn_of_deletions(options->args);
        if (may_admit_guests) data_warn_of_guests(options->args);
    }
    return 0;
}

int import_ndjson(const struct data_options *options)
{
    const struct cli *cli = options->args->cli;
    struct import import = {.format = 1, .may_be_incomplete = options->incomplete};
    import.file = data_open_input(options, &import.name);
    if (import.file == NULL) return CLI_REJECTED;
    buf_init(&import.text, LINE_MAX_BYTES + BLOCK);
    data_files_init(&import.files, options);
    int rv = fill(&import, options);
    data_files_close(&import.files);
    buf_close(&import.text);
    if (import.file != cli->in) fclose(import.file);
    if (rv != 0) return data_failed(options->args, rv, &import.errmsg);
    data_tell_lost_bots(cli, import.format);
    data_tell_start(cli, options->data_dir, options->node_name);
    return cli_finish(cli, CLI_DONE);
}
