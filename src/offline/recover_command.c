/* livetea recover: makes a survivor's files the start of a new cluster, when the majority is lost
 * for good.
 *
 * It keeps the events in the store. Then it applies the later entries of the raft log, as if they
 * were committed: this node had acknowledged them, and probably the others had, too. The bots of
 * data format 2 are only in that log, so it converts them to events, as a migration would.
 *
 * The order makes sure that an interrupted `recover` can be repeated: first it writes the events,
 * then takes missing uploaded files from a backup, then moves the raft directory aside, then binds
 * the store to the new cluster, and writes VERSION last.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/crypto.h"
#include "base/file.h"
#include "base/mem.h"
#include "chat/accounts/account_rules.h"
#include "cluster/raft/log_check.h"
#include "cluster/raft/log_replay.h"
#include "cluster/upgrade/formats.h"
#include "cluster/upgrade/node_migrate.h"
#include "offline/bin.h"
#include "offline/data_commands.h"
#include "offline/data_files.h"
#include "offline/progress.h"
#include "projections/checkpoint.h"
#include "store/lmdb_file.h"
#include "store/markers_file.h"
#include "store/mend.h"
#include "store/renew.h"
#include "store/single_advice.h"

enum { PATH_SIZE = 512, BATCH_EVENTS = 16 * 1024, ASIDE_MAX = 1000 };

static const struct option_spec recover_options[] = {
    DATA_DIR_ROW("The data directory of the node that is left."),
    {.name = "yes", .help = "Do not ask for confirmation."},
    DATA_FILES_ROW(" They replace missing and damaged ones."),
    DATA_FILES_DIR_ROW};

struct recover {
    const struct args *args;
    const struct cli *cli;
    struct data_dir dir;
    char raft_path[PATH_SIZE];
    struct event_store *store;
    struct event_meta meta;
    struct chat chat;
    struct data_files files;
    struct log_check_found raft;
    bool is_raft_bad, is_single;
    uint64_t after;       /* the store has the events of all raft entries up to this one */
    uint64_t index, last; /* the raft entry that is being applied, and the last one that can be */
    uint64_t taken;       /* events from the raft log */
    uint64_t missing_to;  /* events that were never here end at this number; 0 = none are missing */
    struct shared **events;
    size_t count;
    struct errmsg errmsg;
};

/* ---- checking the files ---- */

static int open_store(struct recover *recover, const char *path)
{
    struct progress progress;
    struct event_store_damage damage;
    /* Without a file, the store begins empty, and the log may still have all events. */
    bool has_pages = data_dir_used_bytes(&recover->dir, "history/data.mdb") > 0;
    int rv = has_pages ? lmdb_file_check(path, NULL, NULL, &damage, &recover->errmsg) : 0;
    if (rv != 0) return rv;
    rv = event_store_open(
        &recover->store,
        &(struct event_store_options){.dir = path, .is_offline = true, .may_heal = true},
        &recover->errmsg);
    if (rv == 0) rv = event_store_salvage(recover->store, &recover->errmsg);
    if (rv != 0) return rv;
    progress_begin(&progress, recover->cli, "checking events");
    rv = event_store_verify(recover->store, progress_tell, &progress, &damage, &recover->errmsg);
    progress_end(&progress);
    if (rv == ERR_DATA && damage.is_derived) {
        checkpoint_forget(recover->dir.path);
        rv = event_store_rebuild(recover->store, NULL, NULL, &damage, &recover->errmsg);
    }
    return rv;
}

static int renew(struct recover *recover, const char *path)
{
    char advice[REJOIN_WORDS_MAX];
    struct renewal renewal = {.dir = path};
    struct errmsg reason;
    fprintf(recover->cli->err, "livetea recover: %s.\n", recover->errmsg.text);
    event_store_close(recover->store);
    recover->store = NULL;
    checkpoint_forget(recover->dir.path);
    int rv = event_store_renew(&renewal, &reason);
    if (rv == 0) {
        fprintf(recover->cli->err, "The history was copied without its bad pages.\n");
        return open_store(recover, path);
    }
    if (rv != ERR_DATA) return errmsg_fail(&recover->errmsg, rv, "%s", reason.text);
    single_advice(&recover->dir, renewal.needs_backup ? REMEDY_BACKUP : REMEDY_RESTORE, advice);
    return errmsg_fail(&recover->errmsg, rv, "%s. %s", reason.text, advice);
}

static int open_history(struct recover *recover)
{
    char path[PATH_SIZE];
    data_dir_path(&recover->dir, "history", path, sizeof path);
    bool is_there;
    int rv = file_exists(path, &is_there, &recover->errmsg);
    if (rv != 0) return rv;
    if (!is_there)
        return errmsg_fail(&recover->errmsg, ERR_DATA,
                           "%s is missing: there is no history to begin with", path);
    rv = open_store(recover, path);
    if (rv == ERR_DATA) rv = renew(recover, path);
    if (rv != 0) return rv;
    event_store_meta(recover->store, &recover->meta);
    return event_store_restore(recover->store, &recover->chat, &recover->errmsg);
}

/* A manifest in the log stands for events that this node would have fetched. Later entries
 * continue from those, and not from the events that are here. Returns ERR_CLOSED then. */
static int look_at_entry(void *owner, uint64_t index, struct slice bytes)
{
    struct recover *recover = owner;
    struct manifest manifest;
    int rv = formats_check_entry(index, bytes, &recover->errmsg);
    if (rv != 0) return rv;
    if (manifest_decode(&manifest, bytes, NULL) != 0) return 0;
    if (manifest.number <= recover->chat.number) return 0;
    recover->missing_to = manifest.number;
    return ERR_CLOSED;
}

static int look_at_raft(struct recover *recover)
{
    struct errmsg reason;
    data_dir_path(&recover->dir, "raft", recover->raft_path, sizeof recover->raft_path);
    int rv = log_check_raft_dir(&recover->raft, recover->raft_path, LOG_CHECK_ALL, &reason);
    if (rv == ERR_IO || rv == ERR_TOO_LARGE) {
        recover->errmsg = reason;
        return rv;
    }
    recover->is_raft_bad = rv != 0;
    if (rv != 0) fprintf(recover->cli->err, "livetea recover: %s.\n", reason.text);
    const struct manifest *manifest = &recover->raft.manifest;
    bool is_covered = recover->raft.has_snapshot && manifest->number <= recover->meta.number;
    recover->after = log_replay_start(&recover->raft, &recover->meta);
    rv = log_check_entries(recover->raft_path, recover->after, look_at_entry, recover,
                           &recover->last, &recover->errmsg);
    if (rv == ERR_CLOSED) {
        recover->last--; /* this entry cannot be used */
        return 0;
    }
    if (recover->raft.has_snapshot && !is_covered && recover->last < manifest->index)
        recover->missing_to = manifest->number;
    return rv;
}

/* ---- explaining and asking ---- */

static void tell_loss(const struct recover *recover)
{
    const struct log_check_found *raft = &recover->raft;
    const struct event_meta *meta = &recover->meta;
    uint64_t log_end = raft->segments > 0 ? raft->last : raft->snapshot_index;
    FILE *out = recover->cli->out;
    if (recover->missing_to > 0) {
        fprintf(out,
                "This node was catching up: events %" PRIu64 " to %" PRIu64
                " were never here, and later ones cannot be used without them. They are lost. "
                "%s may have more.\n",
                meta->number + 1, recover->missing_to,
                recover->is_single ? "A backup" : "Another survivor");
        return;
    }
    if (recover->is_raft_bad)
        fprintf(out, "The raft log is damaged. The events here are kept. Newer changes are lost if "
                     "they were only in the log, at or after the damage.\n");
    else if (log_end > recover->last)
        fprintf(out, "Entries %" PRIu64 " to %" PRIu64 " of the raft log cannot be used.\n",
                recover->last + 1, log_end);
    if (recover->is_single) return;
    fprintf(out, "May be lost: messages that the other nodes had accepted, but that had not "
                 "reached this one.\n");
}

static void tell(const struct recover *recover)
{
    char count[GROUPED_SIZE];
    LOCAL_BUF(text, 64);
    if (recover->meta.number > 0) clock_add_rfc3339(&text, recover->meta.at_ms, 0);
    FILE *out = recover->cli->out;
    fprintf(out, "This makes %s the start of a NEW cluster of one node, %s. %s.\n",
            recover->dir.path, recover->dir.node,
            recover->is_single
                ? "It keeps the history, and begins a new raft log"
                : "Do it only if most nodes of the old cluster are lost for good. Never start "
                  "its other members again, even if they come back");
    if (recover->dir.state == DATA_DIR_REMOVED)
        fprintf(out, "This node was REMOVED from the old cluster: it does not have later "
                     "messages.\n");
    fprintf(out, "Events here: %s", progress_grouped(count, recover->meta.number));
    if (text.len > 0) fprintf(out, ", the last of %.*s", (int)text.len, text.at);
    fprintf(out, ".\n");
    if (recover->last > recover->after) {
        fprintf(out,
                "Entries %" PRIu64 " to %" PRIu64
                " of the raft log are added: this node had accepted them.\n",
                recover->after + 1, recover->last);
    }
    tell_loss(recover);
    fflush(out);
    size_t unreadable = event_store_flaws(recover->store, &(struct flaw){.number = 0});
    if (unreadable > 0)
        fprintf(recover->cli->err,
                "Unreadable messages: %zu. `livetea verify --backup` takes them from a backup.\n",
                unreadable);
}

/* First names the files that would be lost. */
static int confirm(struct recover *recover)
{
    const struct cli *cli = recover->cli;
    int rv = data_files_glance(&recover->files, recover->store, &recover->errmsg);
    if (rv != 0) return data_failed(recover->args, rv, &recover->errmsg);
    if (recover->files.lacking > 0) {
        fprintf(cli->out,
                "Files that this node lacks: %" PRIu64 ". --files DIR takes them from a backup.\n",
                recover->files.lacking);
    }
    return cli_confirm(cli, "recover");
}

/* ---- recovering ---- */

static int flush(struct recover *recover)
{
    struct event_append append = {
        .events = recover->events, .events_count = recover->count, .index = recover->index};
    int rv = event_store_append(recover->store, &append, &recover->errmsg);
    shared_unref_all(recover->events, recover->count);
    recover->count = 0;
    return rv;
}

static void on_command(void *owner, const struct command *command)
{
    struct recover *recover = owner;
    struct event event = {.number = 0};
    if (chat_apply(&recover->chat, command, recover->index, &event) != CHAT_APPLIED) return;
    /* The node may have stopped before it applied the switch to this format. */
    uint32_t format = event_format(&event);
    if (format > recover->dir.format) recover->dir.format = format;
    struct shared *bytes = event_encode(&event);
    chat_remember(&recover->chat, &event, bytes);
    recover->events[recover->count++] = bytes;
}

/* Like fsm_apply, treats an invalid entry as one without commands. */
static int apply_entry(void *owner, uint64_t index, struct slice bytes)
{
    struct recover *recover = owner;
    int rv = look_at_entry(recover, index, bytes);
    if (rv != 0) return rv;
    recover->index = index;
    (void)batch_read(bytes, on_command, recover, NULL);
    return recover->count + BATCH_COMMANDS_MAX > BATCH_EVENTS ? flush(recover) : 0;
}

static int keep_bot_list(void *owner, uint64_t index, struct slice bytes)
{
    (void)index;
    if (bots_valid(bytes)) chat_set_bot_list(owner, bytes);
    return 0;
}

/* The newest list may be older than the store's last event, so this reads the whole log. */
static int convert_bots(struct recover *recover)
{
    uint64_t last;
    struct chat *chat = &recover->chat;
    const struct log_check_found *raft = &recover->raft;
    chat_set_bot_list(chat, slice_make(raft->bots, raft->bots_len));
    int rv = log_check_entries(recover->raft_path, raft->snapshot_index, keep_bot_list, chat, &last,
                               &recover->errmsg);
    if (rv != 0 || !chat_has_bot_list(chat)) return rv;
    LOCAL_BUF(batch, BATCH_BYTES_MAX);
    chat->format = DATA_FORMAT_OLDEST;
    /* A wrong date on this machine must not get into the history. */
    migrate_bots(chat, chat->number > 0 ? chat->at_ms : clock_wall_ms(), &batch);
    (void)batch_read(buf_slice(&batch), on_command, recover, NULL);
    return flush(recover);
}

static int add_event(void *owner, struct shared *bytes)
{
    struct recover *recover = owner;
    recover->events[recover->count++] = shared_ref(bytes);
    return flush(recover);
}

static int take_up(struct recover *recover)
{
    uint64_t last;
    recover->events = mem_new_array(BATCH_EVENTS, sizeof(struct shared *));
    recover->index = recover->after;
    int rv = log_check_entries(recover->raft_path, recover->after, apply_entry, recover, &last,
                               &recover->errmsg);
    if (rv == 0 || rv == ERR_CLOSED) rv = flush(recover);
    recover->taken = recover->chat.number - recover->meta.number;
    if (rv == 0) rv = convert_bots(recover);
    if (rv == 0)
        rv = bin_begin_again(&recover->chat, recover->index, recover->dir.format, add_event,
                             recover);
    shared_unref_all(recover->events, recover->count);
    mem_free(recover->events);
    return rv;
}

static int move_raft_aside(struct recover *recover, char aside[PATH_SIZE])
{
    aside[0] = '\0';
    bool is_there;
    int rv = file_exists(recover->raft_path, &is_there, &recover->errmsg);
    if (rv != 0 || !is_there) return rv;
    for (int i = 1; i <= ASIDE_MAX; i++) {
        char name[64];
        snprintf(name, sizeof name, "raft.before-recover-%d", i);
        data_dir_path(&recover->dir, name, aside, PATH_SIZE);
        if (access(aside, F_OK) != 0) break;
    }
    if (rename(recover->raft_path, aside) == 0 && file_sync_directory(recover->dir.path, NULL) == 0)
        return 0;
    return errmsg_fail(&recover->errmsg, ERR_IO, "cannot move %s aside: %s", recover->raft_path,
                       strerror(errno));
}

/* MEMBERS is about the old cluster. A node would ignore it with a warning. */
static void forget_members(const struct data_dir *dir)
{
    char path[PATH_SIZE];
    data_dir_path(dir, "MEMBERS", path, sizeof path);
    (void)unlink(path);
}

/* ---- read markers ---- */

/* Binds the read markers to the new cluster. If that fails, the node starts without them. */
static void keep_reads(const struct recover *recover, const uint8_t cluster[16])
{
    char path[PATH_SIZE];
    struct markers_file file;
    struct errmsg errmsg = {.text = ""};
    struct read_markers *markers = markers_new();
    data_dir_path(&recover->dir, "reads", path, sizeof path);
    int rv = markers_file_load(&file, path, recover->dir.cluster, markers, &errmsg);
    markers_fit(markers, &recover->chat);
    file.must_rewrite = file.size > 0;
    if (markers_file_begin(&file, markers, cluster)) rv = markers_file_write(&file, &errmsg);
    if (rv != 0) fprintf(recover->cli->err, "livetea recover: %s.\n", errmsg.text);
    markers_file_close(&file);
    markers_free(markers);
}

static int make_alone(struct recover *recover, char aside[PATH_SIZE])
{
    uint8_t cluster[16];
    crypto_random(cluster, sizeof cluster);
    int rv = take_up(recover);
    if (rv == 0) rv = data_files_check(&recover->files, recover->store, &recover->errmsg);
    if (rv == 0) rv = data_files_disown(&recover->files, &recover->errmsg);
    if (rv == 0) rv = move_raft_aside(recover, aside);
    if (rv == 0) rv = event_store_rebind(recover->store, cluster, &recover->errmsg);
    if (rv != 0) return rv;
    keep_reads(recover, cluster);
    memcpy(recover->dir.cluster, cluster, sizeof cluster);
    recover->dir.raft_id = peer_id(recover->dir.node);
    recover->dir.joined = 0;
    recover->dir.has_begun = false;
    forget_members(&recover->dir);
    return data_dir_mark(&recover->dir, DATA_DIR_ALONE, &recover->errmsg);
}

static int recover_dir(struct recover *recover, bool yes)
{
    char aside[PATH_SIZE], count[GROUPED_SIZE];
    const struct cli *cli = recover->cli;
    if (recover->dir.state == DATA_DIR_ALONE)
        return cli_report(cli, "recover", CLI_REJECTED, "%s is the start of a new cluster already.",
                          recover->dir.path);
    if (recover->dir.state == DATA_DIR_JOINING) {
        return cli_report(
            cli, "recover", CLI_REJECTED,
            "%s belongs to a node that has never joined a cluster: it has no history.",
            recover->dir.path);
    }
    recover->is_single = rejoin_is_single(&recover->dir);
    int rv = open_history(recover);
    if (rv == 0) rv = look_at_raft(recover);
    if (rv != 0) return data_failed(recover->args, rv, &recover->errmsg);
    tell(recover);
    int code = yes ? CLI_DONE : confirm(recover);
    if (code != CLI_DONE) return code;
    rv = make_alone(recover, aside);
    if (rv != 0) return data_failed(recover->args, rv, &recover->errmsg);
    fprintf(cli->out, "Recovered %s events", progress_grouped(count, recover->chat.number));
    fprintf(cli->out, ", %s of them from the raft log", progress_grouped(count, recover->taken));
    fprintf(cli->out, aside[0] == '\0' ? ".%s\n" : "; the log is kept in %s.\n", aside);
    data_files_tell(&recover->files);
    bool has_accounts = accounts_enabled(recover->chat.accounts);
    if (has_accounts) fputs(DATA_SIGN_IN_AGAIN, cli->out);
    data_tell_start(cli, recover->dir.path, recover->dir.node);
    if (!recover->is_single) data_tell_others(cli, recover->dir.path, true);
    if (has_accounts) data_warn_of_deletions(recover->args);
    if (data_may_admit_guests(cli, recover->chat.accounts, false))
        data_warn_of_guests(recover->args);
    return cli_finish(cli, CLI_DONE);
}

static int run_recover(const struct args *args)
{
    static const struct chat_limits no_limits;
    struct recover recover = {.args = args, .cli = args->cli};
    struct data_options options;
    int code = data_options_read(args, NULL, &options);
    if (code != 0) return code;
    int rv = data_open(&recover.dir, options.data_dir, &recover.errmsg);
    if (rv != 0) return data_failed(args, rv, &recover.errmsg);
    chat_init(&recover.chat, &no_limits);
    data_files_init(&recover.files, &options);
    code = recover_dir(&recover, args_has(args, "yes"));
    data_files_close(&recover.files);
    chat_close(&recover.chat);
    event_store_close(recover.store);
    data_dir_close(&recover.dir);
    return code;
}

const struct cli_command recover_command = {
    .name = "recover",
    .arguments = "[--data-dir DIR] [--files DIR] [--yes]",
    .summary = "starts a new cluster with the files of one node",
    .help =
        "The last resort, when the majority of a cluster is lost for good. Choose the survivor\n"
        "with the most events; `livetea verify` shows their number.\n\n"
        "The command first repairs a damaged history, without asking. Then it explains what may\n"
        "be lost, and asks before it starts the new cluster. It lists the uploaded files that\n"
        "the survivor lacks; --files takes them from a backup.\n\n"
        "Never start the other members again with their old data. Move that data aside, apart "
        "from\n"
        "a file RESCUE, and add them as new members.\n"
        "Exit: 0 done, 1 failed or refused, 2 invalid option, 3 the history cannot be used.",
    COMMAND_OPTIONS(recover_options),
    .run = run_recover};
