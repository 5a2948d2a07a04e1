/* `livetea nightly-backup`, which livetea-backup.service or a container runs.
 * nightly.c makes one round: a backup, and then backup.command. schedule.c starts the rounds. */
#pragma once
#include "cli/cli.h"

extern const struct cli_command nightly_command;

/* Returns an exit code. */
int nightly_round(const struct args *args, bool is_scheduled);
/* Runs rounds until SIGTERM or SIGINT. Returns an exit code. */
int schedule_repeat(const struct args *args);
/* Returns false after it has reported an error. */
bool schedule_set_timer(const struct cli *cli, uint32_t every_ms);
