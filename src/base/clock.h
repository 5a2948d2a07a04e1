/* The current time, and calendar dates. Nothing else asks the system for the time.
 *
 * Use the monotonic clock for deadlines, rates and expiry. The wall clock is for the times of new
 * messages and for logs only. Any thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct buf;

uint64_t clock_ns(void);     /* monotonic */
uint64_t clock_ms(void);     /* monotonic */
int64_t clock_wall_ms(void); /* since 1970, UTC */
/* Monotonic, but it also counts the time in which the machine was suspended. Compare the wall clock
 * with this one to find its jumps. */
uint64_t clock_boot_ms(void);

/* Appends a time in RFC 3339, UTC: "2026-11-23T08:32:51.204Z", or without the milliseconds. */
void clock_add_rfc3339(struct buf *buf, int64_t wall_ms, int with_ms);

/* Reads exactly that form, with or without milliseconds, from 1970 on. Pure. */
struct slice;
bool clock_parse_rfc3339(struct slice text, int64_t *wall_ms);
/* Also reads an offset from UTC, any fraction, and "t" and "z", but no leap second. Pure. */
bool clock_parse_any_rfc3339(struct slice text, int64_t *wall_ms);

/* A date and time of the Gregorian calendar, without a time zone. */
struct civil {
    int year, month, day;     /* month 1..12, day 1..31 */
    int hour, minute, second; /* of the day */
    int weekday;              /* 0 = Sunday */
    int64_t days;             /* since 1970-01-01 */
};

/* `ms` counts from 1970 and already includes the reader's offset from UTC. Pure. */
struct civil clock_civil(int64_t ms);

/* Days from 1970 to a date from year 1 on. Month 13 is the next January. Pure. */
int64_t clock_days(int year, int month, int day);
