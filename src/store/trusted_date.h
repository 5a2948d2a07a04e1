/* The date by which a node deletes things, so that a wrong clock alone destroys nothing.
 *
 * It is the wall clock, except after that has jumped ahead by more than a day. Then it continues
 * from the date before the jump, until the new date has lasted a day or the clock returns. A node
 * cannot tell a jump from a long pause, so the same holds after it was stopped for over a day.
 * A date before 2020 comes from a dead battery, so the return from it is not a jump.
 *
 * Use it only to delete. Credentials are refused by the wall clock, which also dates new messages.
 *
 * The data directory's file `clock` keeps it across restarts. It has one line with three decimal
 * numbers: the wall clock when it was written, ahead_ms and until_ms.
 *
 * Other threads get copies. A copy notices a later jump by itself.
 */
#pragma once
#include "base/buf.h"

#define TRUSTED_DATE_FILE "clock"

struct trusted_date {  /* zeros trust whatever the clock shows first */
    int64_t offset_ms; /* wall clock minus monotonic clock, at the last update */
    int64_t ahead_ms;  /* the sum of the jumps that are not trusted yet; 0 = none */
    int64_t until_ms;  /* wall clock from which they are trusted; 0 = none */
};

/* Notices a jump, or the end of the wait. `now_ms` is monotonic. Returns the trusted time. Pure. */
int64_t trusted_date_update(struct trusted_date *date, int64_t wall_ms, uint64_t now_ms);
/* Returns the trusted time now, since 1970. */
int64_t trusted_date_now(struct trusted_date date);

/* Reads the file, and updates the result. If the file is missing or damaged, `last_ms` counts as
 * the last date that was seen; 0 trusts the clock. Blocks. */
struct trusted_date trusted_date_load(const char *data_dir, int64_t last_ms);
/* Adds the content of the file. Without a jump, it changes only every ten minutes. */
void trusted_date_add(struct buf *out, struct trusted_date date);
