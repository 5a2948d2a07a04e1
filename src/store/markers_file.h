/* The file of read markers: `reads` in the data directory.
 *
 * A log of records (read_markers.h). Positions that have risen are appended about once a second,
 * without a sync. When the log has become more than twice as large as the table, it is written
 * anew. The order of records does not matter, and a position may be there several times: loading
 * merges them.
 *
 * This file never keeps a node from starting. Damaged records are left out. A file that belongs to
 * another cluster or a newer release is ignored and replaced. The other nodes have the same
 * positions and send what is missing (cluster/gossip/marker_sync.h).
 *
 *   head      "LTEAREAD" | version u32 = 1 | cluster 16 | 8 zeros | CRC-32C of the 36 bytes
 *   records   40 bytes each
 */
#pragma once
#include "base/err.h"
#include "store/read_markers.h"

struct markers_file {
    char path[512];
    uint64_t size;     /* bytes in the file; 0 = there is no file yet */
    bool must_rewrite; /* it is damaged, or lacks positions */
    /* between markers_file_begin and markers_file_write */
    struct buf waiting;
    bool is_whole; /* `waiting` replaces the file; else it is appended */
};

/* Merges the file into the table. Returns 0, also if there is no file. Returns ERR_DATA or ERR_IO
 * if it could not use everything; the node goes on without that. */
int markers_file_load(struct markers_file *file, const char *path, const uint8_t cluster[16],
                      struct read_markers *markers, struct errmsg *errmsg);
void markers_file_close(struct markers_file *file);

/* Collects the positions that the file lacks. Returns false if there are none. Otherwise call
 * markers_file_write next, on any thread. */
bool markers_file_begin(struct markers_file *file, struct read_markers *markers,
                        const uint8_t cluster[16]);
/* Returns 0 or ERR_IO. After an error the next call writes the whole table. */
int markers_file_write(struct markers_file *file, struct errmsg *errmsg);
