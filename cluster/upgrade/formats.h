/* Data formats: what nodes write to disk and send each other, as a number. They let a cluster
 * upgrade one node at a time.
 *
 * A program reads all formats up to DATA_FORMAT_NEWEST, and writes the one that its cluster uses.
 * So the previous release can read everything until the cluster switches to the new format. If you
 * change what is written, raise DATA_FORMAT_NEWEST, and write the new form only if the cluster's
 * format allows it.
 *
 *   1   release 0.1.0 (commit 0628ad4)
 *   2   manifests name the format (manifest.h), VERSION has `format 2`, and the log may hold
 *       switches; a command id that was made from a
 *       text may be a sender's own (chat/ids.h); bots can have tokens (chat/accounts/bots.h);
 *       events have salts (chat/event.h), and backups are version 2 (store/backup.h)
 *   3   bots are accounts (accounts.h); there are more kinds of events (chat/kinds.h);
 *       replaced descriptions are erased (chat/rooms/room.h); the log has the cursors of webhooks
 *   4   batches and all events have version 4 (chat/command.h, chat/event.h). It selects the rules
 *       that docs/internals/formats.md lists
 *   5+  batches and all events have the format's number; chat/data_formats.h lists its features
 *
 * The leader switches the format with an entry in the log, either at `livetea finish-upgrade` or by
 * itself (upgrade/upgrade.h). This is allowed once every member has reported that it reads the new
 * format; for a member that is away, its last report counts (peer_progress.h). A cluster without
 * messages and bots switches by itself. Each node writes the format into VERSION when it applies
 * the entry, and older programs then reject the directory. A node that gets a snapshot instead of
 * the entry learns the format from that.
 *
 *   the entry   "LTEAFORM" | format u32 | zero u64 | CRC-32C of all before u32        = 24 bytes
 *
 * Pure.
 */
#pragma once
#include "chat/command.h"
#include "cluster/members/change.h"
#include "cluster/recovery/peer_progress.h"

enum { FORMAT_SWITCH_SIZE = 24 }; /* must be a multiple of 8 */

void format_switch_encode(char out[FORMAT_SWITCH_SIZE], uint32_t format);
/* Returns false if the entry is not a switch, or is damaged. */
bool format_switch_decode(uint32_t *format, struct slice entry);

/* Returns ERR_TOO_LARGE if only a newer release can read this entry of the log. Returns 0 for any
 * other entry, also for an invalid one. */
int formats_check_entry(uint64_t index, struct slice entry, struct errmsg *errmsg);

/* Returns the newest format that every member has reported to read. Sets `oldest` to the name of a
 * member that keeps it from being newer, or that has not reported yet. `self` is this node, which
 * reads DATA_FORMAT_NEWEST. */
uint32_t formats_common(const struct change_view *members, uint64_t self,
                        const struct peer_progress *progress, const char **oldest);
