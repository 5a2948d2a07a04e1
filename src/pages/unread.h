/* Counts a reader's unread messages, in the open room and the others.
 *
 * The counts are computed from the read markers (store/read_markers.h) and the rooms' removed
 * messages (chat/removals.h), so they are the same on every node and after a reload. Only a node
 * that has restarted may count removed messages in rooms where nobody had written for long. A room
 * that the person has never opened has no count, until somebody mentions them there.
 *
 * The node's table of positions is up to a second late. Until then the page uses its own positions
 * for the last few rooms, which struct reader has. That struct survives a change of rooms
 * (live->reader).
 */
#pragma once
#include "live/live.h"
#include "pages/sidebar.h"

/* Is the newest message of the open room in sight? Then new messages there count as read. */
bool reader_looks(const struct live *live);
void reader_set_looks(struct live *live, bool looks);

/* The reader has seen this live's room up to message `seq`; 0 = the room is empty. */
void reader_saw(struct live *live, uint64_t seq);
/* Returns the seq of the first message in a room that the reader has not seen. 0 = never opened. */
uint64_t reader_unseen_from(const struct live *live, const struct room_key *room);

uint64_t reader_unread(const struct live *live, const struct sidebar_room *room);
/* Counts the messages in all rooms of the sidebar. */
uint64_t reader_unread_total(const struct live *live, const struct sidebar *sidebar);
/* Adds CSS that shows the counts: bold room names, and badges with the numbers. */
void reader_add_css(struct buf *out, const struct live *live, const struct sidebar *sidebar);
