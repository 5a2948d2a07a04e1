/* Overwrites what is left of erased texts in the event store's file.
 *
 * The store erases the text of a removed message from its tables at once. A cut
 * (chat/messages/deletions.h) can delete millions, so the wipe erases those first, with the traces
 * of erased people (traces.h). It goes in the order of the history, which writes each page once,
 * however many rooms share it. The old bytes stay in places that LMDB does not clear:
 *
 *   buffers   LMDB writes pages from buffers that it reuses, so an old text can get into the unused
 *             part of a new page, much later
 *   tails     the rest of a value's overflow pages, also in LMDB's lists of free pages
 *   pages     free pages, pages after the last one (from a commit that did not finish), and the
 *             middle of pages between their offsets and their nodes
 *
 * The work goes through the whole file, in this order and in small steps. A crash in between does
 * no harm: it changes only bytes that nobody reads, and the next start begins again.
 *
 * Fragments can stay. A node of odd size is padded with one old byte. LMDB copies up to 6 bytes
 * from each end of a page's middle with the page, so a commit between two steps can carry 12 bytes
 * into a part of the file that is done. Rarely, a short list of free pages has a few unused slots.
 *
 * For the thread that appends, because no transaction may write meanwhile.
 */
#pragma once
#include "store/event_store.h"

enum wipe_stage { WIPE_CUTS, WIPE_BUFFERS, WIPE_TAILS, WIPE_PAGES };

struct wipe { /* begins as zeros */
    enum wipe_stage stage;
    uint64_t removed; /* number of the newest removal when this wipe began */
    size_t number;    /* WIPE_CUTS: the last event that was read */
    size_t table;     /* WIPE_TAILS: how many tables are done */
    char key[ROOM_MAX + 1 + 8];
    size_t key_len;     /* WIPE_TAILS: the next row; 0 = the first */
    uint64_t page;      /* WIPE_PAGES: the next page */
    size_t transaction; /* WIPE_PAGES: older free pages must be overwritten */
};

/* The time from a removal until its text is overwritten: WIPE_AFTER_MS. Tests shorten it with the
 * environment variable TEA_TEST_WIPE_AFTER_MS. */
uint64_t wipe_after_ms(void);

/* Was a message removed since the last complete wipe? */
bool wipe_is_needed(const struct event_store *store);

/* Does the next step. Returns 0 after the last one, ERR_BUSY if there are more, ERR_FULL or
 * ERR_IO. */
int wipe_step(struct wipe *wipe, struct event_store *store, struct errmsg *errmsg);
