/* How far each outgoing webhook has delivered the history, and how far pushes are sent.
 *
 * Cursors cannot be events, because each such event would need another delivery. So from data
 * format 3 on they are entries of the raft log, and part of its snapshots. Numbers are
 * little-endian:
 *
 *   "LTEAHOOK" | count u32 | for each endpoint: name 32, padded with zeros; cursor u64
 *   | CRC-32C of all before u32                                          = 16 + 40 * count bytes
 *
 * Cursors only rise, so entries can be applied again. Pure.
 */
#pragma once
#include "base/buf.h"
#include "chat/accounts/bots.h"

enum { WEBHOOK_CURSORS_MAX = 128, WEBHOOK_CURSORS_SIZE_MAX = 16 + 40 * WEBHOOK_CURSORS_MAX };

struct webhook_cursors {
    size_t count;
    struct webhook_cursor {
        char name[BOT_NAME_MAX + 1];
        uint64_t next; /* number of the first event that is not delivered */
    } all[WEBHOOK_CURSORS_MAX];
};

/* Returns 0 for an unknown endpoint. */
uint64_t webhook_cursor(const struct webhook_cursors *cursors, const char *name);
/* In a full table, a new endpoint replaces the one with the lowest cursor. */
void webhook_cursors_raise(struct webhook_cursors *cursors, const char *name, uint64_t next);

void webhook_cursors_encode(struct buf *out, const struct webhook_cursors *cursors);
bool webhook_cursors_valid(struct slice bytes);
/* Raises the cursors to those in `bytes`, which is empty or valid. */
void webhook_cursors_merge(struct webhook_cursors *cursors, struct slice bytes);
