/* Estimates whether this machine has room for its next backup: the history, and the files that have
 * come since this node's last backup.
 *
 * The node cannot read the backups. So the data directory's file `backup-files` keeps the bytes of
 * files that the last one had, in decimal. If that file is missing, all files count as new.
 */
#pragma once
#include "store/data_dir.h"

struct next_backup { /* begins as zeros */
    /* ---- the caller sets these before each next_backup_lack ---- */
    uint64_t history_bytes, files_bytes;
    bool is_made;        /* this node has given a backup since the last call */
    uint64_t made_bytes; /* with is_made: files_bytes at that moment */
    /* ---- private ---- */
    bool is_loaded;
    uint64_t copied_bytes; /* of files_bytes, those that the backups have */
    uint64_t files_before; /* files_bytes in the last call */
};

/* Returns the bytes that are lacking, or 0. Blocks. */
uint64_t next_backup_lack(struct next_backup *next, const struct data_dir *dir,
                          const char *backup_dir);
