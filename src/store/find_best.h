/* Finds the best matches of a search, with the scan of find.h and the score of
 * chat/search/search.h.
 *
 * The first pass takes the words and their other forms. If the whole history has no such message
 * that the reader may read, a second pass also allows typos and a missing word. A search that runs
 * out of time gives the best of the part that it has read, and a number that continues it in the
 * same pass.
 */
#pragma once
#include "chat/read_model.h"
#include "store/find.h"

enum {
    BEST_MAX = 100,       /* messages that one search can keep */
    BEST_COMPARED = 5000, /* matches by people; then the search ends early */
    BEST_WAIT_MS = 800    /* unless the caller says otherwise, so that results come in a second */
};

struct best {
    struct message messages[BEST_MAX]; /* the best first; with the same score, the newest */
    size_t count;
    bool has_more; /* the part that was read has matches that got no place */
    /* ---- private ---- */
    unsigned scores[BEST_MAX];
    size_t places;
    struct finding *finding;
    struct search *search;
    bool is_from_newest; /* this pass has found nothing in the newer part, or there is none */
    size_t bots_count;
    struct {
        struct sender_id id;
        unsigned matches;
    } bots[ID_LIST_MAX];
    struct id_list skipped; /* the bots that have had enough matches */
    struct buf scratch;
};

/* Takes over `finding`. Its `limit` is the number of places, and its `before` may be a result of
 * best_next. `search` is its search, after search_widen. Both must outlive `best`. */
void best_init(struct best *best, struct finding *finding, struct search *search);
void best_close(struct best *best);

/* Like event_reader_find_slice, but the call that ends the first pass may take twice as long. */
int best_find_slice(struct best *best, struct event_reader *reader);

/* The `before` that continues the search, or 0 if it is complete. It is below 2^53, and need not be
 * the number of an event. */
uint64_t best_next(const struct best *best);
