/* `livetea nightly-backup`, which livetea-backup.service or a container runs.
 * One round makes a backup, and then runs backup.command. The unit describes its three steps. */
#pragma once
#include "cli/cli.h"

extern const struct cli_command nightly_command;
