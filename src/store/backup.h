/* The format of a backup file: the whole history, who the members were, and the read markers.
 *
 *   head     "LTEABAK1" | version u32: the cluster's data format | head's length u32 | cluster 16
 *            | number u64 | at_ms u64, when the backup was made | digest 16
 *            | node's name, cluster's name, members: each u16 length and text
 *            | CRC-32C of all before u32
 *   events   number 1, 2, 3...: length u32 | the event (chat/event.h)
 *   markers  from version 3 on, for each: length u32 = 0xfffffffe | the record (read_markers.h)
 *   end      length u32 = 0xffffffff | number u64 | digest 16 | CRC-32C of these 28 bytes u32
 *
 * Numbers are little-endian. `number` and `digest` are those of the last event. If the end is
 * missing, the file was cut off. The history only grows, so its first N events can be copied while
 * new ones arrive. Pure.
 */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/limits.h"
#include "chat/ids.h"

enum {
    BACKUP_HEAD_MAX = 16 * 1024,
    BACKUP_HEAD_FIXED = 16, /* bytes at the start that contain the head's length */
    BACKUP_END_SIZE = 32,
    BACKUP_MARKERS_VERSION = 3 /* the first version with read markers */
};

#define BACKUP_END    UINT32_C(0xffffffff) /* stands for an event's length at the end */
#define BACKUP_MARKER UINT32_C(0xfffffffe) /* the same before a read marker */

struct backup_head {
    uint32_t version; /* the cluster's data format */
    uint8_t cluster[16];
    uint64_t number;
    int64_t at_ms;
    struct digest digest;
    char node[NODE_NAME_MAX + 1];
    char cluster_name[64];
    char members[4096]; /* "tea-1=10.0.0.11:7000, ..." */
};

void backup_head_encode(struct buf *out, const struct backup_head *head);
/* Returns the head's size from its first BACKUP_HEAD_FIXED bytes, or 0 if this is not a backup or
 * a newer release made it. */
size_t backup_head_size(struct slice fixed, struct errmsg *errmsg);
/* These return 0 or ERR_FORMAT. */
int backup_head_decode(struct backup_head *head, struct slice bytes, struct errmsg *errmsg);
void backup_end_encode(char out[BACKUP_END_SIZE], const struct backup_head *head);
int backup_end_check(const struct backup_head *head, struct slice bytes, struct errmsg *errmsg);
