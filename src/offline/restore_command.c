/* livetea restore: creates a data directory from a backup file. The file is read only once, so it
 * may come through a pipe. Nothing stays on disk unless all of it is valid.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/little_endian.h"
#include "offline/data_commands.h"
#include "offline/data_files.h"
#include "offline/fresh_dir.h"
#include "offline/progress.h"
#include "store/backup.h"
#include "store/read_markers.h"

static const struct option_spec restore_options[] = {
    {.name = "data-dir",
     .argument = "DIR",
     .help = "The directory to create. It must be empty or missing."},
    {.name = "node-name",
     .argument = "NAME",
     .help = "The node's name. Default: as in the backup."},
    DATA_FILES_ROW(" Default: FILE.files, else files beside FILE."),
    {.name = "without-files", .help = "Go on without the files that are missing or damaged."},
    DATA_FILES_DIR_ROW};

struct restore {
    const struct cli *cli;
    const char *name; /* of the file */
    FILE *file;
    struct backup_head head;
    struct fresh_dir *dir;
    struct data_files files;
    bool has_accounts;
    struct progress progress;
    struct errmsg errmsg;
};

/* Reads `len` bytes, or fewer at the end of the file. */
static int read_bytes(struct restore *restore, char *into, size_t len, size_t *got)
{
    *got = fread(into, 1, len, restore->file);
    if (*got == len || !ferror(restore->file)) return 0;
    return errmsg_fail(&restore->errmsg, ERR_IO, "cannot read %s: %s", restore->name,
                       strerror(errno));
}

static int read_head(struct restore *restore)
{
    static char bytes[BACKUP_HEAD_MAX];
    size_t got, more;
    struct errmsg why;
    int rv = read_bytes(restore, bytes, BACKUP_HEAD_FIXED, &got);
    if (rv != 0) return rv;
    size_t len = backup_head_size(slice_make(bytes, got), &why);
    if (len == 0) goto fail;
    rv = read_bytes(restore, bytes + got, len - got, &more);
    if (rv != 0) return rv;
    if (backup_head_decode(&restore->head, slice_make(bytes, got + more), &why) != 0) goto fail;
    if (data_problem("node", "name", restore->head.node) == NULL &&
        data_problem("cluster", "name", restore->head.cluster_name) == NULL)
        return 0;
    errmsg_set(&why, "no backup of Live Tea: the name of its node or cluster is invalid");

fail:
    errmsg_set(&restore->errmsg, "%s: %s", restore->name, why.text);
    return ERR_FORMAT;
}

static int bad(struct restore *restore, const char *why)
{
    return errmsg_fail(&restore->errmsg, ERR_FORMAT, "%s is damaged after event %" PRIu64 ": %s",
                       restore->name, fresh_dir_chat(restore->dir)->number, why);
}

static int read_exactly(struct restore *restore, char *into, size_t len)
{
    size_t got;
    int rv = read_bytes(restore, into, len, &got);
    return rv == 0 && got < len ? bad(restore, "it is cut off") : rv;
}

static int read_end(struct restore *restore, const char length[4])
{
    char end[BACKUP_END_SIZE + 1];
    size_t got;
    struct errmsg why;
    const struct chat *chat = fresh_dir_chat(restore->dir);
    memcpy(end, length, 4);
    int rv = read_bytes(restore, end + 4, sizeof end - 4, &got);
    if (rv != 0) return rv;
    if (got > BACKUP_END_SIZE - 4) return bad(restore, "there are bytes after its end");
    rv = backup_end_check(&restore->head, slice_make(end, 4 + got), &why);
    if (rv != 0) return bad(restore, why.text);
    if (chat->number != restore->head.number) return bad(restore, "events are missing");
    if (memcmp(&chat->digest, &restore->head.digest, sizeof chat->digest) != 0)
        return bad(restore, "the last event is not the one in its head");
    return 0;
}

static int check_event(struct restore *restore, struct slice bytes)
{
    struct event event;
    struct errmsg why;
    int rv = event_decode(&event, bytes, &why);
    if (rv == ERR_TOO_LARGE)
        return errmsg_fail(&restore->errmsg, rv, "a newer Live Tea has made %s: %s", restore->name,
                           why.text);
    if (rv == 0) rv = chat_take(fresh_dir_chat(restore->dir), &event, &why);
    return rv == 0 ? 0 : bad(restore, why.text);
}

static int take_event(struct restore *restore, size_t len)
{
    if (len > EVENT_BYTES_MAX) return bad(restore, "the next event is too long");
    struct shared *bytes = shared_new(len);
    int rv = read_exactly(restore, bytes->bytes, len);
    if (rv == 0) rv = check_event(restore, shared_slice(bytes));
    if (rv == 0) rv = fresh_dir_add(restore->dir, bytes, &restore->errmsg);
    shared_unref(bytes);
    return rv;
}

static int take_marker(struct restore *restore)
{
    char record[READ_RECORD_SIZE];
    int rv = read_exactly(restore, record, sizeof record);
    if (rv != 0) return rv;
    size_t damaged =
        markers_merge(fresh_dir_markers(restore->dir), slice_make(record, sizeof record));
    return damaged == 0 ? 0 : bad(restore, "a read marker is invalid");
}

static int read_events(struct restore *restore)
{
    char length[4];
    for (;;) {
        int rv = read_exactly(restore, length, sizeof length);
        if (rv != 0) return rv;
        uint32_t len = little_load_u32(length);
        if (len == BACKUP_END) return read_end(restore, length);
        bool is_marker = len == BACKUP_MARKER && restore->head.version >= BACKUP_MARKERS_VERSION;
        rv = is_marker ? take_marker(restore) : take_event(restore, len);
        if (rv != 0) return rv;
        progress_tell(&restore->progress, fresh_dir_chat(restore->dir)->number,
                      restore->head.number);
    }
}

static int fill(struct restore *restore, const struct data_options *options, const char *node)
{
    int rv = fresh_dir_begin(&restore->dir, options->data_dir, node, &restore->errmsg);
    if (rv != 0) return rv;
    progress_begin(&restore->progress, restore->cli, "restoring");
    rv = read_events(restore);
    progress_end(&restore->progress);
    restore->has_accounts = accounts_enabled(fresh_dir_chat(restore->dir)->accounts);
    return data_files_finish(&restore->files, restore->dir, rv, &restore->errmsg);
}

static void tell(const struct restore *restore, const struct data_options *options,
                 const char *node)
{
    char count[GROUPED_SIZE];
    LOCAL_BUF(text, 256);
    clock_add_rfc3339(&text, restore->head.at_ms, 0);
    buf_add(&text, slice_of(", digest "));
    buf_add_hex(&text, restore->head.digest.bytes, sizeof restore->head.digest.bytes);
    fprintf(restore->cli->out,
            "Restored %s events into %s.\nThe backup was made by %s of cluster %s at %.*s.\n",
            progress_grouped(count, restore->head.number), options->data_dir, restore->head.node,
            restore->head.cluster_name, (int)text.len, text.at);
    data_files_tell(&restore->files);
    data_tell_access(restore->cli, restore->has_accounts);
    fputs("A backup has the settings of `livetea config set`, but nothing from /etc/livetea: no\n"
          "livetea.conf, and neither the file hooks nor oidc-secret.\n",
          restore->cli->out);
    data_tell_format(restore->cli, restore->head.version);
    data_tell_start(restore->cli, options->data_dir, node);
}

static int run_restore(const struct args *args)
{
    const struct cli *cli = args->cli;
    struct data_options options;
    struct restore restore = {.cli = cli};
    int code = data_options_read(args, args->words[0], &options);
    if (code != 0) return code;
    restore.file = data_open_input(&options, &restore.name);
    if (restore.file == NULL) return CLI_REJECTED;
    int rv = read_head(&restore);
    const char *node = options.node_name == NULL ? restore.head.node : options.node_name;
    data_files_init(&restore.files, &options);
    if (rv == 0) rv = fill(&restore, &options, node);
    data_files_close(&restore.files);
    if (restore.file != cli->in) fclose(restore.file);
    if (rv != 0) return data_failed(args, rv, &restore.errmsg);
    tell(&restore, &options, node);
    return cli_finish(cli, CLI_DONE);
}

const struct cli_command restore_command = {
    .name = "restore",
    .arguments = "FILE --data-dir DIR [--node-name NAME] [--files DIR] [--without-files]",
    .summary = "creates the data directory of a new one-node cluster from a backup",
    .help =
        "FILE is a file of `livetea backup`; - is standard input. The whole file is checked.\n"
        "Messages keep their numbers, times and digests. The cluster gets a new id, so members\n"
        "of the old one cannot connect to it. Each uploaded file is checked against its digest.\n"
        "Exit: 0 done, 1 failed or refused, 2 invalid option, 3 the file cannot be used. After an\n"
        "error nothing stays on disk.",
    COMMAND_OPTIONS(restore_options),
    .words_max = 1,
    .without_words = "which file?",
    .run = run_restore};
