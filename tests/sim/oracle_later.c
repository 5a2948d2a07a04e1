/* The oracle's model of Later. Each query goes through all events that may affect it. */
#include <stdlib.h>

#include "oracle.h"

struct oracle_step oracle_step_of(const struct event *event)
{
    struct oracle_step step = {.kind = event->kind,
                               .person = event->sender_id,
                               .number = event->number,
                               .about = event->about,
                               .at_ms = (uint64_t)event->at_ms};
    struct slice body = event->body;
    if (is_due_kind(event->kind) && !event->is_erased &&
        !slice_to_bytes(slice_cut(&body, ' '), &step.person, sizeof step.person))
        abort();
    step.is_done = !slice_to_u64(body, &step.due_ms);
    return step;
}

static void make_due(struct oracle_item *item, const struct oracle_step *step)
{
    bool holds = step->kind == EVENT_LATER_HELD;
    if (item->due_ms == 0 || (item->is_held ? holds : item->due_since != 0)) return;
    item->due_since = step->number;
    item->is_held = holds;
}

/* Returns the number of the last event that has dropped the person's item, or 0. */
static uint64_t lost_by(const struct oracle_room *room, const struct oracle_person *person,
                        const struct oracle_message *message)
{
    uint64_t lost = room->is_private ? person->in[message->room].left : 0;
    if (message->removed_by > lost) lost = message->removed_by;
    if (message->number <= room->swept_number && room->swept_by > lost) lost = room->swept_by;
    return lost;
}

struct oracle_item oracle_item_of(const struct oracle *oracle, const struct oracle_person *person,
                                  const struct oracle_message *message)
{
    struct oracle_item item = {.is_saved = false};
    const struct oracle_room *room = &oracle->rooms[message->room];
    uint64_t lost = lost_by(room, person, message);
    bool is_gone = message->number <= room->gone_number;
    if (!person->has_account || (message->is_removed && !is_gone)) return item;
    for (size_t i = 0; i < oracle->steps_count; i++) {
        const struct oracle_step *step = &oracle->steps[i];
        bool is_early = step->at_ms < item.due_ms;
        if (step->kind == EVENT_TIME_SET_BACK && is_early)
            item = (struct oracle_item){item.is_saved, .due_ms = item.due_ms};
        if (step->about != message->number || step->number < lost ||
            !sender_id_equal(&step->person, &person->id))
            continue;
        bool is_same = item.is_saved && step->due_ms == item.due_ms;
        if (is_due_kind(step->kind)) {
            if (is_same && !is_early) make_due(&item, step);
        } else if (step->is_done) {
            item = (struct oracle_item){.is_saved = false};
        } else if (!is_same) {
            item = (struct oracle_item){.is_saved = true, .due_ms = step->due_ms};
        }
    }
    return is_gone && item.due_ms == 0 ? (struct oracle_item){.is_saved = false} : item;
}
