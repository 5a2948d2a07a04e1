/* Feeds the projections from the event store. Any thread, within a read of the store. */
#pragma once
#include "projections/projections.h"
#include "store/event_store.h"

struct replay {
    struct projections *projections;
    struct event_reader *reader;
    struct projection_news *news; /* may be NULL */
    /* Called after each event was applied; returns false to stop. May be NULL. */
    event_fn on_event;
    void *owner;
};

/* Applies the next events, up to `limit`. Returns 0 or the reader's error. */
int replay_events(struct replay *replay, size_t limit);

/* Are these the projections of an event in the reader's history? After `recover`, or with a file
 * from elsewhere, they may not be. */
bool replay_fits(const struct projections *projections, struct event_reader *reader);
