/* Searches the messages of the whole history, the newest first.
 *
 * It reads the events themselves, so there is no index that takes disk space or slows down writing.
 * It skips the events that a filter in memory rules out (search_filter.h). An edited message is
 * found by its newest text, and a removed one not at all. A search with dates reads the events of
 * those dates, and later edits.
 */
#pragma once
#include "chat/files/files.h"
#include "store/search_filter.h"

enum {
    FIND_SLICE_MS = 100, /* one read of the store, so that others get their turn */
    FIND_WAIT_MS = 1000  /* a whole search, unless the caller says otherwise */
};

struct finding {
    const struct principal *principal; /* other rooms are skipped before any word is compared */
    const struct search *search;
    struct search_filter *filter; /* may be NULL */
    uint64_t before;              /* starts below this number; 0 = at the newest event */
    size_t limit;                 /* messages to find; only those for which on_found returns true */
    uint64_t deadline_ns;         /* clock_ns; then it stops early */
    event_fn on_found;
    void *owner;
    const struct id_list *skipped; /* senders whose messages it may pass over; may be NULL */
    int64_t reached_ms; /* a slice sets it: the time of the oldest text compared; 0 = none */
};

/* Searches for at most FIND_SLICE_MS. Then changes `finding` so that another call continues, or
 * sets its `before` to 0 if no older event can match. Any thread, between event_reader_begin and
 * event_reader_end. Returns 0 or ERR_DATA. */
int event_reader_find_slice(struct event_reader *reader, struct finding *finding);
/* After a slice: has it reached the first event, the limit or the deadline? */
bool finding_is_over(const struct finding *finding);

/* Finds the message that has this file, or returns ERR_NOT_FOUND. It skips removed messages and the
 * rooms that `account` may not read. A file's id has the time of its upload, so this reads only the
 * events within a day of that time. It may take as long as a slice of a search. */
int event_reader_find_file(struct event_reader *reader, const struct account *account,
                           const struct file_id *id, struct event *message, struct slice *bytes);
