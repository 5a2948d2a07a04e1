/* The `ts` of a message: its id in Slack's Web API, which looks like a time in microseconds. It is
 * unique in its room, and never changes. Pure.
 *
 * From FORMAT_TS on, it is the message's time plus its ts_offset. The chat chooses the offset so
 * that each ts is above all earlier ones, whatever the clock does (chat.next_ts_us). Other events
 * store the ts that a message would have got, so a starting node finds it in its newest events.
 *
 * An older message has the second of its time, and the last six digits of its first number. If an
 * import from Slack raises its number, ts_offset says by how much.
 */
#pragma once
#include "chat/event.h"

enum { TS_PER_SECOND = 1000 * 1000 };

static inline int64_t ts_of(const struct event *event)
{
    if (event->version >= FORMAT_TS) return event->at_ms * 1000 + (int64_t)event->ts_offset;
    return event->at_ms / 1000 * TS_PER_SECOND +
           (int64_t)((event->number - event->ts_offset) % TS_PER_SECOND);
}

/* The lowest ts for a message after this event. Older formats may use any ts of their second. */
static inline int64_t ts_after(const struct event *event)
{
    if (event->version < FORMAT_TS) return (event->at_ms / 1000 + 1) * TS_PER_SECOND;
    return ts_of(event) + is_message(event);
}

/* The lowest ts for an event at `at_ms`, if it was `next_us` after the last event, at `last_ms`.
 * While a wrong date keeps it ahead, it rises by one each millisecond. That leaves room for the
 * messages that a merge puts in between. */
static inline int64_t ts_lowest(int64_t next_us, int64_t last_ms, int64_t at_ms)
{
    bool is_ahead = next_us > at_ms * 1000 + TS_PER_SECOND;
    return is_ahead && at_ms > last_ms ? next_us + (at_ms - last_ms) : next_us;
}

/* Gives a new event the ts of its time, or `lowest_us` if that is higher. */
static inline void ts_assign(struct event *event, int64_t lowest_us)
{
    int64_t offset = lowest_us - event->at_ms * 1000;
    if (event->version >= FORMAT_TS && offset > 0) event->ts_offset = (uint64_t)offset;
}

/* Keeps the ts of an event that is about to get a higher number. */
static inline void ts_keep(struct event *event, uint64_t new_number)
{
    if (event->version < FORMAT_TS && is_message(event))
        event->ts_offset += new_number - event->number;
}

static inline bool ts_is_lawful(const struct event *event)
{
    if (event->version >= FORMAT_TS) return event->ts_offset <= (uint64_t)AT_MS_MAX * 1000;
    return event->ts_offset == 0 || (is_message(event) && event->ts_offset < event->number);
}
