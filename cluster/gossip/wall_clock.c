#include "cluster/gossip/wall_clock.h"

#include <assert.h>
#include <stdlib.h>

static int by_time(const void *a, const void *b)
{
    int64_t first = *(const int64_t *)a, second = *(const int64_t *)b;
    return (first > second) - (first < second);
}

static uint64_t distance(int64_t a, int64_t b)
{
    return a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a;
}

/* The clock in the middle of all, this node's included. With an even number there are two of
 * them. */
static int64_t middle(const struct wall_clock_view *view)
{
    int64_t all[WALL_CLOCK_OTHERS_MAX + 1];
    size_t count = view->others_count + 1;
    assert(view->others_count <= WALL_CLOCK_OTHERS_MAX);
    all[0] = view->own_ms;
    for (size_t i = 0; i < view->others_count; i++)
        all[i + 1] = view->others_ms[i];
    qsort(all, count, sizeof *all, by_time);
    int64_t upper = all[count / 2], lower = all[(count - 1) / 2];
    if (distance(lower, upper) <= WALL_CLOCK_DIFFERS_MS) return lower;
    if (view->last_ms == 0) return view->own_ms;
    return distance(lower, view->last_ms) <= distance(upper, view->last_ms) ? lower : upper;
}

/* Nobody confirms this node's clock or contradicts it. */
static int64_t alone(struct wall_clock *wall, const struct wall_clock_view *view)
{
    int64_t expected = wall->offset + (int64_t)view->now_ms;
    if (!wall->is_known || distance(view->own_ms, expected) < WALL_CLOCK_JUMP_MS)
        return view->own_ms;
    if (wall->doubts_ms == 0) wall->doubts_ms = view->now_ms;
    return view->now_ms - wall->doubts_ms >= WALL_CLOCK_DOUBT_MS ? view->own_ms : expected;
}

int64_t wall_clock_choose(struct wall_clock *wall, const struct wall_clock_view *view)
{
    int64_t chosen;
    if (view->others_count == 0) {
        chosen = alone(wall, view);
    } else {
        chosen = middle(view);
        if (distance(chosen, view->own_ms) <= WALL_CLOCK_DIFFERS_MS) chosen = view->own_ms;
    }
    if (chosen == view->own_ms) wall->doubts_ms = 0;
    wall->offset = chosen - (int64_t)view->now_ms;
    wall->is_known = true;
    return chosen;
}
