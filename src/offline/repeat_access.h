/* Repeats in a restored history what a later backup has taken from people's access, with the
 * planner of rescues (chat/rescue/rescue.h). Prints a line for each change. One thread.
 */
#pragma once
#include "offline/fresh_dir.h"
#include "offline/later_backups.h"

/* `fork` is the number of the last restored event. Returns 0, or an error of the store. */
int repeat_access(const struct cli *cli, struct fresh_dir *dir, uint64_t fork,
                  const struct later_backup *later, struct errmsg *errmsg);
