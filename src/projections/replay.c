#include "projections/replay.h"

#include "store/read_all.h"

struct run {
    const struct replay *replay;
    int status;
};

static int read_fact(struct fact *fact, struct event_reader *reader)
{
    const struct event *event = fact->event, *message = event;
    uint64_t ended;
    int rv = 0;
    if (event->kind == EVENT_CREDENTIAL_ENDED && slice_to_u64(event->body, &ended) && ended > 0 &&
        ended < event->number)
        return event_reader_get(reader, ended, &fact->about, NULL);
    if (event->kind == EVENT_MESSAGE_EDITED || event->kind == EVENT_MESSAGE_REMOVED ||
        event->kind == EVENT_MESSAGES_EXPIRED || event->kind == EVENT_LATER_SET) {
        rv = event_reader_get(reader, event->about, &fact->about, NULL);
        message = &fact->about;
    }
    if (rv == 0 && is_message(message) && message->about != 0)
        rv = event_reader_get(reader, message->about, &fact->quoted, NULL);
    if (rv == 0 && is_message(event) && event->thread != 0)
        rv = event_reader_get(reader, event->thread, &fact->first, NULL);
    return rv;
}

static bool on_event(void *owner, const struct event *event, struct slice bytes)
{
    struct run *run = owner;
    const struct replay *replay = run->replay;
    struct fact fact = {.event = event};
    run->status = read_fact(&fact, replay->reader);
    if (run->status != 0) return false;
    projections_apply(replay->projections, &fact, replay->news);
    return replay->on_event == NULL || replay->on_event(replay->owner, event, bytes);
}

int replay_events(struct replay *replay, size_t limit)
{
    struct run run = {.replay = replay};
    int rv =
        event_reader_from(replay->reader, replay->projections->number + 1, limit, on_event, &run);
    return rv != 0 ? rv : run.status;
}

bool replay_fits(const struct projections *projections, struct event_reader *reader)
{
    struct event last;
    return projections->number == 0 ||
           (event_reader_get(reader, projections->number, &last, NULL) == 0 &&
            memcmp(&last.digest, &projections->digest, sizeof last.digest) == 0);
}
