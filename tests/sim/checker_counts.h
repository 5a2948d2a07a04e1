/* Compares the projections of nodes that have all events with the oracle (oracle.h):
 *
 *   - all have the same checksum, which a fresh replay of each store gives, too
 *   - no row is left of a message that is removed or deleted
 *   - each person has the oracle's counts in each room, and its lists of mentions and threads. So
 *     an outsider gets nothing of a private room
 *   - each person has the oracle's saved messages, and each reminder that is not due has a timer
 */
#pragma once
#include "oracle.h"
#include "projections/projections.h"
#include "store/event_store.h"
#include "store/read_markers.h"

struct counted_node {
    const char *name;
    const struct projections *projections;
    const struct accounts *accounts;
    const struct read_markers *markers;
    struct event_reader *reader;
};

struct counted { /* what the comparisons have met, for all people together */
    uint64_t readers, guests, messages, mentions, replies, read_items, saved, reminders;
};

/* Returns false at the first difference, and explains it. Adds to `counted`. */
bool counts_check(const struct oracle *oracle, const struct counted_node *nodes, size_t count,
                  struct counted *counted, struct errmsg *errmsg);

/* Applies the store's next events, up to `limit`. `news` may be NULL. Returns 0 or the store's
 * error. */
int counts_follow(struct projections *projections, struct event_reader *reader, size_t limit,
                  struct projection_news *news);
/* Fills empty projections as a node does at its start: from the checkpoint, if it fits. */
void counts_start(struct projections *projections, struct event_reader *reader, const char *path);

struct schedule;
/* Draws what somebody reads next, or marks as read or unread. Returns false if nobody does. */
bool counts_draw_marker(struct oracle_marker *marker, const struct oracle *oracle,
                        struct schedule *chance);
/* Raises the marker in a node's table, as its domain thread does. */
void counts_raise(struct read_markers *markers, bool has_accounts,
                  const struct oracle_marker *marker);
