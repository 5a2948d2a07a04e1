/* The date by which a node deletes things, so that a wrong clock alone destroys nothing.
 *
 * It is the wall clock, except after that has jumped ahead by more than a day. Then it continues
 * from the date before the jump. The jump is unconfirmed until the new date has lasted a day. From
 * then on, the trusted date gains one extra day each day, until it meets the clock or the clock
 * returns. So a clock that is wrong for three days deletes two days early, however wrong it is.
 *
 * A node cannot tell a jump from a long pause, so the same holds after it was stopped for over a
 * day. A sleep that the boot-time clock shows is not a jump. Nor is the return from a date before
 * 2020, which comes from a dead battery.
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
    int64_t offset_ms; /* wall clock minus boot-time clock, at the last update */
    int64_t ahead_ms;  /* how far it lagged after the last jump; 0 = it has met the clock */
    int64_t until_ms;  /* wall clock at which that jump is confirmed; 0 = none */
    int64_t jump_ms;   /* the part of ahead_ms that until_ms confirms; all of it after a start */
    int64_t left_ms;   /* wall clock just before that jump; 0 = a stop may explain the jump */
};

/* Notices a jump, or the end of the lag. Returns the trusted time. `now_ms` is from
 * clock_boot_ms. Pure. */
int64_t trusted_date_update(struct trusted_date *date, int64_t wall_ms, uint64_t now_ms);
/* Returns the trusted time now, since 1970. */
int64_t trusted_date_now(struct trusted_date date);
/* Returns the wall clock at which the trusted date meets it, or 0 if it has. Pure. */
int64_t trusted_date_meets_ms(struct trusted_date date);
/* Has the clock jumped ahead by over a day, and not kept its new date for a day yet? For work that
 * must not happen early, but cannot wait until the trusted date has caught up. */
bool trusted_date_is_unconfirmed(struct trusted_date date);
/* Is the jump unconfirmed, and also longer than a usual outage? */
bool trusted_date_is_implausible(struct trusted_date date);
/* For work that cannot be undone, but is useless a day late. It must wait if the event that ordered
 * it has a time before the result, and so is older than the jump. Returns 0 after a usual outage,
 * or if the others outvote this clock. `agreed_ms` is the time that the nodes agree on. */
int64_t trusted_date_holds_before(struct trusted_date date, int64_t agreed_ms);

/* Reads the file, and updates the result. If the file is missing or damaged, `last_ms` counts as
 * the last date that was seen; 0 trusts the clock. Blocks. */
struct trusted_date trusted_date_load(const char *data_dir, int64_t last_ms);
/* Adds the content of the file. Without a jump, it changes only every ten minutes. */
void trusted_date_add(struct buf *out, struct trusted_date date);
