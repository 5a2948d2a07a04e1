#include "offline/data_commands.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/platform.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/command.h"
#include "config/config.h"
#include "config/settings.h"

enum { ERRORS_MAX = 4096 };

const char *data_problem(const char *section, const char *key, const char *value)
{
    int place = settings_find(slice_from(section), slice_from(key));
    const struct setting *setting = &settings[place];
    if (*value == '\0') return "it is empty";
    if (strlen(value) >= setting->size) return "it is too long";
    return setting->check == NULL ? NULL : setting->check(slice_from(value));
}

/* Checks an option like the setting that it stands for. */
static int check_as(const struct args *args, const char *option, const char *section,
                    const char *key)
{
    const char *value = args_text(args, option);
    const char *problem = value == NULL ? NULL : data_problem(section, key, value);
    return problem == NULL ? 0 : args_error(args, "--%s '%s': %s", option, value, problem);
}

/* The setting's own default is not taken: it depends on where and how the node is started. */
static void take_own_dir(struct data_options *options)
{
    struct config_input input = {.environment = options->args->cli->environment};
    struct config *config = mem_new(sizeof *config);
    LOCAL_BUF(errors, ERRORS_MAX); /* those in other settings do not matter here */
    (void)config_load(config, &input, &errors, &errors);
    bool is_invalid = slice_contains(buf_slice(&errors), "[node] data_dir") ||
                      slice_contains(buf_slice(&errors), "LIVETEA_NODE_DATA_DIR");
    if (!is_invalid && config_source_of(config, "node.data_dir") != CONFIG_DEFAULT) {
        snprintf(options->own_dir, sizeof options->own_dir, "%s", config->node.data_dir);
        options->data_dir = options->own_dir;
        if (config_source_of(config, "node.name") != CONFIG_DEFAULT)
            snprintf(options->own_name, sizeof options->own_name, "%s", config->node.name);
    }
    mem_free(config);
}

int data_options_read(const struct args *args, const char *file, struct data_options *options)
{
    *options = (struct data_options){.args = args,
                                     .file = file,
                                     .data_dir = args_text(args, "data-dir"),
                                     .node_name = args_text(args, "node-name"),
                                     .files = args_text(args, "files"),
                                     .files_dir = args_text(args, "files-dir"),
                                     .people = args_text(args, "people"),
                                     .backup = args_text(args, "backup"),
                                     .incomplete = args_has(args, "incomplete"),
                                     .without_files = args_has(args, "without-files"),
                                     .dry_run = args_has(args, "dry-run")};
    if (args->cli->keep_reserves != NULL) args->cli->keep_reserves(args->cli->environment, NULL);
    if (options->data_dir == NULL && !options->dry_run) take_own_dir(options);
    if (options->data_dir == NULL)
        return options->dry_run ? 0
                                : args_error(args, "which directory? Name it with --data-dir DIR");
    int code = check_as(args, "data-dir", "node", "data_dir");
    if (code == 0) code = check_as(args, "files-dir", "files", "dir");
    return code != 0 ? code : check_as(args, "node-name", "node", "name");
}

int data_options_name_node(struct data_options *options, char name[NODE_NAME_MAX + 1])
{
    const char *said = cli_environment(options->args->cli, "LIVETEA_NODE_NAME");
    if (options->node_name == NULL && said != NULL) {
        const char *problem = data_problem("node", "name", said);
        if (problem != NULL)
            return args_error(options->args, "LIVETEA_NODE_NAME '%s': %s", said, problem);
        options->node_name = said;
    }
    if (options->node_name == NULL && config_host_name(name)) options->node_name = name;
    if (options->node_name == NULL)
        return args_error(options->args,
                          "this host's name cannot be a node's: use --node-name NAME");
    return 0;
}

int data_failed(const struct args *args, int rv, const struct errmsg *errmsg)
{
    int code = rv == ERR_CONFIG ? CLI_USAGE : CLI_REJECTED;
    if (rv == ERR_DATA || rv == ERR_FORMAT || rv == ERR_TOO_LARGE) code = DATA_NOT_USABLE;
    return cli_report(args->cli, args->command->name, code, "%s.", errmsg->text);
}

FILE *data_open_input(const struct data_options *options, const char **name)
{
    const struct args *args = options->args;
    bool is_stream = strcmp(options->file, "-") == 0;
    *name = is_stream ? "standard input" : options->file;
    FILE *file = is_stream ? args->cli->in : fopen(options->file, "rbe");
    if (file == NULL)
        cli_report(args->cli, args->command->name, 0, "cannot open %s: %s.", *name,
                   platform_explain(&(struct errmsg){{0}}, *name));
    return file;
}

int data_open(struct data_dir *dir, const char *path, struct errmsg *errmsg)
{
    char version[512];
    bool is_there = false, has_version = false;
    snprintf(version, sizeof version, "%s/VERSION", path);
    int rv = file_exists(path, &is_there, errmsg);
    if (rv == 0) rv = file_exists(version, &has_version, errmsg);
    if (rv != 0) return rv;
    if (!has_version)
        return errmsg_fail(
            errmsg, ERR_DATA,
            is_there ? "%s has no VERSION: it is not a data directory" : "%s does not exist", path);
    rv = data_dir_open(dir, path, NULL, errmsg);
    if (rv == ERR_BUSY) errmsg_set(errmsg, "%s is in use: stop its node first", path);
    return rv;
}

void data_tell_lost_bots(const struct cli *cli, uint32_t file_format)
{
    if (file_format != FORMAT_BOTS) return;
    fputs("A file of data format 2 has no tokens. Add each bot again: livetea bots add NAME\n",
          cli->out);
}

bool data_is_service_dir(const char *path)
{
    struct stat dir, service;
    return platform_has_service() && stat(path, &dir) == 0 &&
           stat("/var/lib/livetea", &service) == 0 && service.st_dev == dir.st_dev &&
           service.st_ino == dir.st_ino;
}

void data_warn_of_undone(const struct args *args, const char *what)
{
    cli_report(args->cli, args->command->name, 0,
               "%s\nBefore you let people in, search a node's log for 'access changed', and repeat "
               "each one:\n/-/help/backups#repeat-later-changes-from-the-log",
               what);
}

void data_warn_of_deletions(const struct args *args)
{
    data_warn_of_undone(args, "later changes are undone: erased accounts, purged messages and\n"
                              "deleted rooms are back, and so is all access that was taken away.");
}

struct config *data_peek_config(const struct cli *cli)
{
    struct config *config = mem_new(sizeof *config);
    struct errmsg ignored;
    (void)config_peek(config, &(struct config_input){.environment = cli->environment}, &ignored);
    return config;
}

bool data_may_admit_guests(const struct cli *cli, const struct accounts *accounts, bool is_set_up)
{
    struct config *config = data_peek_config(cli);
    is_set_up |= config->http.user_header[0] != '\0' || config->accounts.oidc_issuer[0] != '\0';
    mem_free(config);
    for (size_t i = 0; i < accounts_count(accounts) && !is_set_up; i++) {
        const struct account *account = accounts_at(accounts, i);
        is_set_up = account_is_person(account) && account->signed_in_ms != 0 &&
                    !account_has_password(account);
    }
    return is_set_up && accounts_enabled(accounts) && !accounts_expect_guests(accounts);
}

void data_warn_of_guests(const struct args *args)
{
    cli_report(args->cli, args->command->name, 0,
               "guests who were invited later have no account.\n"
               "A proxy's login or `oidc_allow everybody` can make them members. To prevent that,\n"
               "run `livetea config set accounts.newcomers guest` before you let people in.");
}

static void tell_service(const struct cli *cli, const char *node)
{
    struct config *config = data_peek_config(cli);
    fputs("    systemctl start livetea\n", cli->out);
    if (strcmp(config->node.name, node) != 0) {
        fprintf(cli->out,
                "Unless the host is called %s, /etc/livetea/livetea.conf needs: name = %s\n"
                "On a new machine, `livetea setup NAME` does both, and adds TLS.\n",
                node, node);
    }
    mem_free(config);
}

/* The node must run as the directory's owner: see data_dir_check_user. */
void data_tell_start(const struct cli *cli, const char *data_dir, const char *node)
{
    struct stat dir;
    fprintf(cli->out, "It is a new cluster of one node, %s. Start that node:\n", node);
    if (data_is_service_dir(data_dir)) {
        tell_service(cli, node);
        return;
    }
    fputs("    ", cli->out);
    if (stat(data_dir, &dir) == 0 && dir.st_uid != geteuid()) {
        fprintf(cli->out, "setpriv --reuid %u --regid %u --clear-groups ", (unsigned)dir.st_uid,
                (unsigned)dir.st_gid);
    }
    fprintf(cli->out, "livetea serve --node-name %s --node-data-dir %s\n", node,
            platform_quote(data_dir).text);
    fputs("Add your usual options, such as --node-secret-file. A node without a secret makes a\n"
          "new one in its data directory, and refuses commands that use the old one.\n",
          cli->out);
}

void data_tell_others(const struct cli *cli, const char *data_dir, bool keeps_rescue)
{
    fputs("Then add each other node with a token from `livetea members invite`", cli->out);
    if (data_is_service_dir(data_dir))
        fputs(":\n    livetea setup --join TOKEN --replace\n", cli->out);
    else
        fprintf(cli->out, ".\nFirst move its old data aside%s.\n",
                keeps_rescue ? ", apart from a file RESCUE" : "");
}
