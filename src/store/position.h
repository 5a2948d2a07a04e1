/* A program's position in the history. Unlike a number, it shows when the history has gone back,
 * after a restore or from an old disk, and has given its numbers to other events.
 *
 * A position has the number and time of an event, and checks of the events 0, 1, 3, 7, 15... before
 * it. A check is the first two bytes of an event's digest, which covers all earlier events:
 *
 *   number '-' time, in ms since 1970 '-' the checks, in hex, newest first
 *
 * So without any stored state or clock, a node finds an event that both histories share, at most
 * twice as far back as the last such event. A restore's exact point is usually known, too.
 *
 * Any reader may get checks: without an event's salt, its digest confirms no guess. Events of
 * version 1 have no salt, so they have no check. A position also shows its event's time. So hand
 * out only that of an event which the reader has got, or of the newest one.
 *
 * Call the functions with a reader between event_reader_begin and event_reader_end, on any thread.
 */
#pragma once
#include "chat/messages/sighting.h"
#include "store/event_store.h"

enum { POSITION_CHECKS_MAX = 20 };

struct position {
    uint64_t number;
    int64_t at_ms;
    size_t count;                         /* of checks; 0 = it is only a number */
    uint16_t checks[POSITION_CHECKS_MAX]; /* 0 = unknown */
};

/* Also accepts a number. Returns false if the text is invalid. */
bool position_read(struct position *position, struct slice text);
void position_add(struct buf *out, const struct position *position);

/* The position after this event, which need not be stored yet. */
struct position position_of(struct event_reader *reader, const struct event *event);
/* The same by number. It is only a number if the store lacks that event. */
struct position position_at(struct event_reader *reader, uint64_t number);

/* Does the store have the event that a position with checks was made of? */
bool position_is_stored(struct event_reader *reader, const struct position *position);
/* The same for a message that a page has shown. */
bool sighting_is_stored(struct event_reader *reader, const struct sighting *sighting);

/* For a position of another history: returns a number up to which both histories are equal. */
uint64_t position_shared(struct event_reader *reader, const struct event_meta *meta,
                         const struct position *position);
