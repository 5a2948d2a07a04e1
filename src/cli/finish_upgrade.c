/* The command `finish-upgrade`: switches the cluster to the newest data format. */
#include "cli/admin.h"

static const struct option_spec finish_options[] = {ADMIN_OPTION_ROWS};

static int run_finish_upgrade(const struct args *args)
{
    struct admin admin = admin_of(args);
    int code = admin_open(&admin);
    if (code != 0) return code;
    const struct admin_change change = {
        .method = "POST",
        .path = slice_of("/api/cluster/finish-upgrade"),
        .body = slice_of("{}"),
        .done = "The cluster uses the newest data format that all nodes read."};
    return cli_finish(args->cli, admin_change(&admin, &change));
}

const struct cli_command finish_upgrade_command = {
    .name = "finish-upgrade",
    .arguments = "",
    .summary = "finishes an upgrade now, after which older releases cannot read the data",
    .help =
        "It switches the cluster to the newest data format, which every member must be able to\n"
        "read. Until then, every node can go back to the previous release. Without this command,\n"
        "an upgrade finishes after three days and a backup. `livetea status` says when.\n"
        "Exit: 0 the format is in use, 1 refused, 2 bad option, 4 no node could be reached,\n"
        "5 result unknown.",
    COMMAND_OPTIONS(finish_options),
    .run = run_finish_upgrade};
