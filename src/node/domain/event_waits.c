#include "node/domain/event_waits.h"

#include <utlist.h>

#include "base/mem.h"

static_assert(sizeof(struct waiting_view) == sizeof(void *) + sizeof(uint64_t),
              "a hash key must not contain padding");

static void put(struct event_waits *reach, size_t place, struct event_wait *msg)
{
    reach->by_number[place] = msg;
    msg->place = place;
}

/* Moves `msg` up while the entry above has a greater number. */
static void rise(struct event_waits *reach, size_t place, struct event_wait *msg)
{
    while (place > 0) {
        struct event_wait *above = reach->by_number[(place - 1) / 2];
        if (above->number <= msg->number) break;
        put(reach, place, above);
        place = (place - 1) / 2;
    }
    put(reach, place, msg);
}

/* Moves `msg` down while an entry below has a smaller number. */
static void sink(struct event_waits *reach, size_t place, struct event_wait *msg)
{
    for (;;) {
        size_t below = 2 * place + 1;
        if (below >= reach->count) break;
        if (below + 1 < reach->count &&
            reach->by_number[below + 1]->number < reach->by_number[below]->number)
            below++;
        if (reach->by_number[below]->number >= msg->number) break;
        put(reach, place, reach->by_number[below]);
        place = below;
    }
    put(reach, place, msg);
}

static struct event_wait *take_out(struct event_waits *reach, struct event_wait *msg, bool reached)
{
    size_t place = msg->place;
    struct event_wait *last = reach->by_number[--reach->count];
    DL_DELETE2(reach->waiting, msg, prev_waiting, next_waiting);
    HASH_DEL(reach->by_who, msg);
    if (last != msg) {
        sink(reach, place, last);
        rise(reach, last->place, last);
    }
    msg->reached = reached;
    return msg;
}

void event_waits_add(struct event_waits *reach, struct event_wait *msg, uint64_t now_ms)
{
    reach->by_number =
        mem_room(reach->by_number, reach->count, &reach->size, sizeof *reach->by_number);
    /* At the limit, a new wait gets the deadline 0, so event_waits_next returns it next. */
    bool is_one_too_many = reach->count >= REACH_WAITING_MAX;
    msg->deadline_ms = is_one_too_many ? 0 : now_ms + SEEN_HOLD_MS;
    if (is_one_too_many)
        DL_PREPEND2(reach->waiting, msg, prev_waiting, next_waiting);
    else
        DL_APPEND2(reach->waiting, msg, prev_waiting, next_waiting);
    HASH_ADD(hh, reach->by_who, view, sizeof msg->view, msg);
    rise(reach, reach->count++, msg);
}

void event_waits_drop(struct event_waits *reach, const struct waiting_view *view)
{
    struct event_wait *msg;
    HASH_FIND(hh, reach->by_who, view, sizeof *view, msg);
    if (msg != NULL) mem_free(take_out(reach, msg, false));
}

struct event_wait *event_waits_next(struct event_waits *reach, uint64_t number, uint64_t now_ms)
{
    if (reach->count == 0) return NULL;
    struct event_wait *least = reach->by_number[0], *oldest = reach->waiting;
    if (least->number <= number) return take_out(reach, least, true);
    if (oldest->deadline_ms <= now_ms) return take_out(reach, oldest, false);
    return NULL;
}

void event_waits_close(struct event_waits *reach)
{
    struct event_wait *msg, *next;
    HASH_CLEAR(hh, reach->by_who);
    DL_FOREACH_SAFE2(reach->waiting, msg, next, next_waiting)
    mem_free(msg);
    mem_free(reach->by_number);
}
