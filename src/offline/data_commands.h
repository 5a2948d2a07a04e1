/* Commands for the files of a stopped node: verify, restore, import and recover.
 *
 * They lock the data directory, so they cannot run beside its node. Exit codes: 0 done, 1 failed or
 * rejected (the disk, a running node, a directory that is not empty), 2 invalid option, 3 the data
 * cannot be used. Standard error says what is wrong and what to do.
 */
#pragma once
#include "base/limits.h"
#include "cli/cli.h"
#include "config/config.h"
#include "store/data_dir.h"

struct accounts;

extern const struct cli_command verify_command, restore_command, recover_command;

enum { DATA_NOT_USABLE = 3 };

#define DATA_SIGN_IN_AGAIN "Everybody must sign in again, and old links no longer work.\n"

#define DATA_DIR_ROW(text)                                    \
    {                                                         \
        .name = "data-dir", .argument = "DIR",                \
        .help = text " Default: node.data_dir, if it is set." \
    }

struct data_options {
    const struct args *args;
    const char *file; /* NULL = not given */
    const char *data_dir, *node_name;
    const char *files;     /* the folder with a backup's files */
    const char *files_dir; /* the node's own */
    const char *people, *backup;
    bool incomplete, without_files, dry_run;
    char own_dir[CONFIG_PATH_MAX + 1]; /* node.data_dir, which data_dir may point to */
    char own_name[NODE_NAME_MAX + 1];  /* with own_dir: node.name, if it is set */
};

/* Takes and checks the options; `file` is the word that names the input, or NULL. Returns 0, or
 * reports the error and returns CLI_USAGE. */
int data_options_read(const struct args *args, const char *file, struct data_options *options);
/* Sets the name of an imported node if no option has: from the environment, else the host's, which
 * goes into `name`. Returns like data_options_read. */
int data_options_name_node(struct data_options *options, char name[NODE_NAME_MAX + 1]);
/* Imports NDJSON. The command is in import/import_command.c, because it also imports from Slack. */
int import_ndjson(const struct data_options *options);
/* Returns why a setting cannot have this value, or NULL. */
const char *data_problem(const char *section, const char *key, const char *value);
/* Writes "livetea COMMAND: MESSAGE." to standard error, and returns the exit code for `rv`. */
int data_failed(const struct args *args, int rv, const struct errmsg *errmsg);
/* If options->file is a folder, puts its newest backup in its place. Returns 0 or an exit code,
 * reported. In restore_command.c. */
int data_choose_backup(struct data_options *options);
/* Opens options->file, or takes standard input for "-", and sets its name for messages. Returns
 * NULL after it has reported an error. */
FILE *data_open_input(const struct data_options *options, const char **name);
/* Opens and locks a stopped node's directory, for any node name. Returns the errors of
 * data_dir_open, and ERR_DATA if there is no VERSION. */
int data_open(struct data_dir *dir, const char *path, struct errmsg *errmsg);
/* Is it the directory of deploy/livetea.service, on a machine that runs systemd? */
bool data_is_service_dir(const char *path);
/* Reports it if a backup or an export has the data format that keeps bots only in raft's log. */
void data_tell_lost_bots(const struct cli *cli, uint32_t file_format);
/* Warns on standard error that an older state undoes later changes. `what` says which. */
void data_warn_of_undone(const struct args *args, const char *what);
/* The same for a chat with accounts, whose later changes to access are all lost. */
void data_warn_of_deletions(const struct args *args);
/* Returns this machine's settings, even if they have errors. The caller frees them. */
struct config *data_peek_config(const struct cli *cli);
/* Could a guest who was invited later join as a member? That needs a proxy or a provider: in this
 * machine's settings, in a backup's (`is_set_up`), or one through which somebody has signed in. */
bool data_may_admit_guests(const struct cli *cli, const struct accounts *accounts, bool is_set_up);
/* Warns of that on standard error. */
void data_warn_of_guests(const struct args *args);
/* Explains how to start a node with the directory that restore, import or recover has made. */
void data_tell_start(const struct cli *cli, const char *data_dir, const char *node);
/* Explains how the chat gets its other nodes back. After a restore, their RESCUE could undo it. */
void data_tell_others(const struct cli *cli, const char *data_dir, bool keeps_rescue);
