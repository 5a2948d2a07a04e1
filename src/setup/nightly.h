/* `livetea nightly-backup`, which livetea-backup.service runs. */
#pragma once
#include "cli/cli.h"

extern const struct cli_command nightly_command;
