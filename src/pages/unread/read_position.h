/* How far a reader has read, in the open room and the others.
 *
 * It follows from the read markers (store/read_markers.h), so it is the same on every node and
 * after a reload. The node's table of positions is up to a second late. Until then the page uses
 * its own positions for the last few rooms, which struct reader has. That struct survives a change
 * of rooms (live->reader).
 */
#pragma once
#include "pages/page.h"
#include "projections/summary.h"

struct my_summary { /* all pages of a person on one web thread share it */
    struct inbox_reader reader;
    struct summary counts;
    uint64_t list_version; /* rises when their list of rooms may have changed; 0 = unknown */
};

void recent_remember(struct recent_positions *recent, const struct room_key *room,
                     uint64_t position);
/* Returns the remembered position if it is above `known`, else `known`. */
uint64_t recent_position(const struct recent_positions *recent, const struct room_key *room,
                         uint64_t known);

/* Is the newest message of the open room in sight? Then new messages there count as read. */
bool reader_looks(const struct live *live);
void reader_set_looks(struct live *live, bool looks);

/* The reader has opened this live's room. */
void reader_enter(struct live *live);
/* The reader has seen this live's room up to message `seq`; 0 = the room is empty. */
void reader_saw(struct live *live, uint64_t seq);
/* Marks the open room as unread from message `seq` on. It stays so until it is opened again. */
void reader_mark_unread(struct live *live, uint64_t seq);
/* Moves any marker past `seq`. */
void reader_mark_read(const struct live *live, const struct room_key *room, uint64_t seq);
/* Moves any marker but marker_of_all back to `seq`. */
void reader_go_back(const struct live *live, const struct room_key *marker, uint64_t seq);

/* The room's first message from this seq on that would count as unread. */
uint64_t reader_next_line(const struct live *live, const struct room_key *room, uint64_t seq);
/* The reader's position in a room. 0 = never opened. */
uint64_t reader_position(const struct live *live, const struct room_key *room);

/* Asks the projections with these positions. Valid for this turn of the loop. */
struct inbox_reader reader_inbox(const struct live *live);
/* Lets mentions wait for a browser with a name, from event `number` on, unless they do already.
 * Does nothing for an account, whose mentions wait from its creation on. */
void reader_begin(const struct live *live, uint64_t number);
/* The open room, as the projections know it. */
uint64_t reader_room(const struct live *live);

/* The reader has seen a thread up to the message with this number. */
void reader_saw_thread(struct live *live, uint64_t thread, uint64_t number);
/* Marks a thread as unread from this reply on. */
void reader_mark_thread_unread(struct live *live, uint64_t thread, uint64_t number);
uint64_t reader_thread_position(const struct live *live, uint64_t thread);
