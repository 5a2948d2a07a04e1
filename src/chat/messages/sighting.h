/* A message as a page has shown it. A page that connects again names its newest one. If the history
 * no longer has that message, the numbers that the page knows may belong to other messages.
 *
 * It has only what a message's line has (pages/message/line.c), so nothing is sent for it:
 *
 *   number '-' time, in seconds since 1970 '-' the last four bytes of the id, in hex
 *
 * Pure.
 */
#pragma once
#include "chat/event.h"

struct sighting {
    uint64_t number; /* 0 = none */
    uint64_t at_s;
    uint8_t id_end[4];
};

/* Returns zeros if the text is invalid. */
static inline struct sighting sighting_read(struct slice text)
{
    struct sighting sighting;
    bool is_valid = slice_to_u64(slice_cut(&text, '-'), &sighting.number) &&
                    slice_to_u64(slice_cut(&text, '-'), &sighting.at_s) &&
                    slice_to_bytes(text, sighting.id_end, sizeof sighting.id_end);
    return is_valid ? sighting : (struct sighting){.number = 0};
}

static inline bool sighting_is_of(const struct sighting *sighting, const struct event *event)
{
    const uint8_t *id_end = event->id.bytes + sizeof event->id.bytes - sizeof sighting->id_end;
    return sighting->at_s == (uint64_t)event->at_ms / 1000 &&
           memcmp(sighting->id_end, id_end, sizeof sighting->id_end) == 0;
}
