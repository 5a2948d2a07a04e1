/* A manifest is raft's snapshot of this node. It does not contain the history, only how far it
 * reaches, because the event store keeps all events.
 *
 *   "LTEAMAN1" | version u32 | length u32 | cluster 16 | index u64 | number u64 | at_ms u64
 *   | digest 16 | format u32 | CRC-32C of all before u32                             = 80 bytes
 *   | the list of bots of data format 2 (chat/accounts/bots.h), or nothing
 *   | from format 3 on, the webhooks' cursors (store/webhook_cursors.h), or nothing
 *
 * `index` is the last entry that the snapshot covers. `number`, `at_ms` and `digest` are those of
 * the last event up to there. The length includes both lists. All numbers are little-endian.
 *
 * In a cluster that uses data format 1 (formats.h) the version is 1, and `format` is 0. Otherwise
 * the version is 2. Version 1 may have a list, too: a node that had missed the switch to format 2
 * wrote one.
 *
 * Later versions must keep the checksum in its place, or older nodes take them for damage.
 *
 * Pure.
 */
#pragma once
#include "base/err.h"
#include "base/slice.h"
#include "store/webhook_cursors.h"

enum { MANIFEST_SIZE = 80, MANIFEST_VERSION = 2 };

struct manifest {
    uint8_t cluster[16];
    uint64_t index, number;
    int64_t at_ms;
    struct digest digest;
    uint32_t format;     /* of the cluster's data */
    uint32_t lists_size; /* bytes of the lists that follow */
};

/* Writes the first MANIFEST_SIZE bytes. The caller appends the lists. */
void manifest_encode(char out[MANIFEST_SIZE], const struct manifest *manifest);
/* Returns 0, ERR_FORMAT if the manifest is damaged or something else, or ERR_TOO_LARGE if a newer
 * release made it. */
int manifest_decode(struct manifest *manifest, struct slice bytes, struct errmsg *errmsg);
/* These return a list of a valid manifest. It may be empty. */
static inline struct slice manifest_bots(struct slice bytes)
{
    return bots_prefix(slice_skip(bytes, MANIFEST_SIZE));
}

static inline struct slice manifest_cursors(struct slice bytes)
{
    return slice_skip(bytes, MANIFEST_SIZE + manifest_bots(bytes).len);
}
