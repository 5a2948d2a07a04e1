/* Starts rounds of backups: by systemd's timer, or in a loop that may be a container's PID 1. */
#pragma once
#include "cli/cli.h"

/* Runs one round. Returns an exit code. */
typedef int schedule_round_fn(const struct args *args, bool is_scheduled);

/* Runs rounds until SIGTERM or SIGINT. Returns an exit code. */
int schedule_repeat(const struct args *args, schedule_round_fn *run);
/* Returns false after it has reported an error. */
bool schedule_set_timer(const struct cli *cli, uint32_t every_ms);
