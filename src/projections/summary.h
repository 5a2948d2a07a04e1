/* One person's unread counts in all rooms (inbox.h).
 *
 * A summary is loaded once, and then follows the changes of the projections and of the person's
 * read markers. A change recomputes a row instead of adding to it, so it may come twice or late.
 * Load the summary again when the account or anybody's name has changed, or a marker has fallen.
 *
 * In an open cluster only `mentions` and `replies` are complete: see inbox_rooms. Pure.
 */
#pragma once
#include "projections/inbox.h"

struct summary_row {
    uint64_t room; /* first, for compare_u64 */
    struct unread unread;
};

enum { SUMMARY_FILTER_BITS = 512 };

struct summary {
    struct summary_row *rows; /* by room; only those with something unread */
    size_t count;
    struct unread total;
    uint64_t filter[SUMMARY_FILTER_BITS / 64]; /* a Bloom filter of their inbox_rooms */
};

void summary_load(struct summary *summary, const struct inbox_reader *reader);
void summary_close(struct summary *summary);
struct unread summary_of(const struct summary *summary, uint64_t room);
/* The same with `messages` counted again, which is cheap. Also right in an open cluster. */
struct unread summary_recount(const struct summary *summary, const struct inbox_reader *reader,
                              uint64_t room);

/* False if nothing in the room concerns the person. Most rooms do not, and this is fast. */
bool summary_may_have(const struct summary *summary, uint64_t room);
/* May the change affect this person's counts or items? */
bool summary_concerns(const struct summary *summary, const struct inbox_reader *reader,
                      const struct projection_change *change);
/* These return true if a count has changed. */
bool summary_follow(struct summary *summary, const struct inbox_reader *reader,
                    const struct projection_change *change);
bool summary_follow_marker(struct summary *summary, const struct inbox_reader *reader,
                           const struct room_key *risen);
