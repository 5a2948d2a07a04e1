/* Registers the disks of a node with their reserve, files.min_free (base/reserve.h). */
#pragma once

struct config;

/* For the node that runs with these settings. */
void reserves_keep_own(const struct config *config);
/* For commands: for the node of this machine's settings, if it has data. `config_file` may be NULL.
 * Ignores errors in the settings. */
void reserves_keep_local(char *const *environment, const char *config_file);
