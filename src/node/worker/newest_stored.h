/* Caches the number of the newest stored event. Requests that wait for new events check it again
 * and again. However many there are, a web thread reads the store only once in NEWEST_STORED_MS.
 */
#pragma once
#include "store/event_store.h"

enum { NEWEST_STORED_MS = 25 };

struct newest_stored {
    struct event_reader *reader; /* borrowed */
    uint64_t number;
    uint64_t looked_ms;
    bool has_looked;
};

/* Sets `number` to that of the newest stored event, at most NEWEST_STORED_MS ago. Returns 0 or an
 * error of event_reader_begin. */
int newest_stored(struct newest_stored *look, uint64_t now_ms, uint64_t *number);
