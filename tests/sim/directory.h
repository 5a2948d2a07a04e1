/* What people do to the data directory of a node that is off: empty it, or put back an older copy.
 * A directory is its files and the simulated disk with raft's log. */
#pragma once
#include "disk_log.h"

struct directory_copy {
    char path[200]; /* empty: there is none */
    struct disk_log log;
    bool is_image;
    bool is_before_move; /* it may have an earlier address of its computer */
    raft_id lost_id;     /* see struct computer */
};

/* `is_image`: as a snapshot of the whole log, whose files look the same when they are back. The
 * node may be running. */
void directory_save(struct directory_copy *copy, const char *path, const struct disk_log *log,
                    bool is_image);
void directory_put_back(struct directory_copy *copy, const char *path, struct disk_log *log);
void directory_copy_free(struct directory_copy *copy);
void directory_remove(const char *path);
void directory_empty(const char *path, struct disk_log *log);
