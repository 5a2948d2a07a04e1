/* Files and directories: complete reads and writes, and names that survive a power cut.
 *
 * libc's calls may read or write less than asked, or be interrupted. readdir reports an error like
 * the end of the listing. A new name is durable only after its directory is synced. Any thread.
 */
#pragma once
#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

/* Writes all of `bytes`. Returns 0, or -1 with errno. */
int file_write(int fd, struct slice bytes);

/* Reads up to `size` bytes, fewer only at the end of the file. Returns 0, or -1 with errno. */
int file_read(int fd, char *into, size_t size, size_t *len);

/* Reads the first byte, if there is one. A mount may still know a file's name when its server is
 * gone. Returns 0, or -1 with errno. */
int file_try_read(const char *path);

/* Appends a whole file. Returns 0, ERR_NOT_FOUND, ERR_TOO_LARGE if it does not fit, or ERR_IO. */
int file_load(const char *path, struct buf *out, struct errmsg *errmsg);

/* Opens a file, or creates it with mode 0600. Does not follow a symbolic link. Returns a
 * descriptor, or -1 with errno.
 *
 * Administrators run commands as root on the files of a node that runs as another user. So if root
 * opens a file that root owns, the file is given to the owner of its directory. */
int file_open_own(const char *path, int flags);
/* Replaces the content of `path`, completely or not at all: writes and syncs PATH.new and
 * renames it. Does not follow a link at either name. The caller syncs the directory. Returns 0,
 * or -1 with errno. */
int file_replace(const char *path, struct slice text);
/* Replaces DIR/NAME like that, and syncs the directory. Returns 0 or ERR_IO. */
int file_save(const char *dir, const char *name, struct slice bytes, struct errmsg *errmsg);
/* The same after it has appended a CRC-32C to `bytes`. */
int file_save_checked(const char *dir, const char *name, struct buf *bytes, struct errmsg *errmsg);
/* Fills an empty buffer with such a file, without the CRC. Returns like file_load, or ERR_DATA. */
int file_load_checked(const char *dir, const char *name, struct buf *out, struct errmsg *errmsg);
/* Creates a directory with mode 0700 and an owner by the same rule. Returns 0, or -1 with errno. */
int file_make_directory(const char *path);

/* Makes new, renamed and removed names in a directory durable. Returns 0 or ERR_IO. */
int file_sync_directory(const char *path, struct errmsg *errmsg);

/* Makes the name of this directory durable in its parent. Returns 0 or ERR_IO. */
int file_sync_parent(const char *path, struct errmsg *errmsg);

/* Checks whether a file of `bytes` bytes would fit into this directory: allocates one without a
 * name and releases it. Returns ENOSPC or EDQUOT if not, otherwise 0, also if it cannot tell. */
int file_room_error(const char *dir, uint64_t bytes);

/* Returns a number that a file keeps when it is renamed or changed, and that a copy does not have.
 * Returns 0 if the file is missing. */
uint64_t file_identity(const char *path);

/* Sets `is_there`. Returns 0, or ERR_IO if the system does not say. */
int file_exists(const char *path, bool *is_there, struct errmsg *errmsg);

/* Returns 0 to go on; anything else ends the listing. */
typedef int (*file_name_fn)(void *owner, const char *name);

/* Calls `on_name` for each name in a directory except "." and "..", in no particular order. Returns
 * 0, ERR_NOT_FOUND if there is no such directory, ERR_IO, or what `on_name` returned to stop. */
int file_list(const char *path, file_name_fn on_name, void *owner, struct errmsg *errmsg);

/* Waits until poll reports one of the events. Returns 0, ERR_TIMEOUT, or ERR_IO with errno. */
int file_wait(int fd, short events, uint64_t deadline_ms);
