/* Moves a stopped node's data aside for `restore --replace` and `setup --join --replace`.
 *
 * The data goes into a new folder before-DATE in backup.dir. If that is on another file system, or
 * cannot be written, the folder is made inside the data directory. So files are only renamed, which
 * needs no space, and the data directory may be a mount point. Blocks.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>

#include "base/err.h"

/* Has a node used this directory? No other directory is emptied. */
bool old_data_exists(const char *data_dir);
/* Sets `aside` to the new folder. Returns 0, ERR_BUSY if the node runs, or another error of
 * data_dir_lock. After an error the data is where it was. */
int old_data_move(char aside[PATH_MAX], const char *data_dir, const char *backup_dir,
                  struct errmsg *errmsg);
/* The same, but RESCUE stays, so that the node can send its lost messages after it has joined. */
int old_data_move_for_join(char aside[PATH_MAX], const char *data_dir, const char *backup_dir,
                           struct errmsg *errmsg);
/* Undoes old_data_move. Returns 0 or ERR_IO. */
int old_data_put_back(const char *aside, const char *data_dir, struct errmsg *errmsg);
