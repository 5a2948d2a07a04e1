/* The folder with the uploaded files of backups and exports.
 *
 *   ID.DIGEST   a file's plain bytes (chat/files), both parts in hex. It is complete and synced
 *   partial     the file that is being written
 *
 * A name never gets other bytes, so any number of backups can share a folder.
 *
 * A backup "in place" has copies of only those files that a node's folder lacks. Its mark,
 * FILE.in-place, holds the absolute path of that folder. In format 5 the mark is empty. Pure.
 */
#pragma once
#include <stdio.h>

#include "chat/files/files.h"

#define BACKUP_MARK_ENDING ".in-place"

enum { BACKUP_FILES_DIR_SIZE = 1040, BACKUP_FILE_PATH_SIZE = BACKUP_FILES_DIR_SIZE + 66 };

struct backup_file { /* what a name says */
    struct file_id id;
    struct digest digest;
};

static inline const char *backup_file_path(char out[BACKUP_FILE_PATH_SIZE], const char *dir,
                                           const struct file_info *file)
{
    struct buf name;
    buf_init(&name, BACKUP_FILE_PATH_SIZE);
    buf_add_hex(&name, &file->id, sizeof file->id);
    buf_add_char(&name, '.');
    buf_add_hex(&name, &file->digest, sizeof file->digest);
    snprintf(out, BACKUP_FILE_PATH_SIZE, "%s/%.*s", dir, (int)name.len, name.at);
    buf_close(&name);
    return out;
}

/* Returns false if the name is not one of ours. */
static inline bool backup_file_read_name(struct backup_file *file, struct slice name)
{
    return slice_to_bytes(slice_cut(&name, '.'), &file->id, sizeof file->id) &&
           slice_to_bytes(name, &file->digest, sizeof file->digest);
}
