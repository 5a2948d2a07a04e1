/* The reserve: free space that only the chat's own messages may use.
 *
 * A process first registers the disks that hold a node's data. Everything else that writes much
 * calls a check before each write: backups, exports, restores, imports, repairs and the log. A
 * check measures anew, because others write too. Writes to any other disk always pass.
 *
 * A path need not exist yet. Register before threads start; after that, any thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct reserve {
    uint64_t disk; /* the file system's id; the same in all processes and containers of a machine */
    uint64_t bytes;
};

/* Returns 0 if the disk cannot be found. */
uint64_t reserve_disk_of(const char *path);
/* Returns `bytes`, or a quarter of the disk if that is less. */
uint64_t reserve_scaled(const char *path, uint64_t bytes);
/* Registers a disk. If it has a reserve already, the larger one counts. */
void reserve_keep(struct reserve reserve);
void reserve_clear(void);
/* The same for a disk with a history. Its reserve is at least DISK_FREE_LOW. */
void reserve_keep_for_history(const char *path, uint64_t bytes);
/* Returns the registered disks one by one, and then NULL. */
const struct reserve *reserve_at(size_t place);
/* Returns 0 for a disk that is not registered. */
uint64_t reserve_on(const char *path);

/* Returns how much the disk lacks for `bytes` and its reserve, also if it has no reserve. */
uint64_t reserve_lack(const char *path, uint64_t bytes);
/* Would `bytes` more leave the reserve? Returns 0, or ERR_FULL with advice. */
int reserve_check(const char *path, uint64_t bytes, struct errmsg *errmsg);
/* The same for an open file. Pipes and terminals pass. */
int reserve_check_file(int fd, uint64_t bytes, struct errmsg *errmsg);
/* Is the file on a registered disk that is down to the last DISK_FREE_LOW of its reserve? */
bool reserve_is_low(int fd);
