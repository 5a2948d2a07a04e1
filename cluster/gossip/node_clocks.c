#include "cluster/gossip/node_clocks.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/node_state.h"

enum { LOG_EVERY_MS = 600 * 1000, FUTURE_MS = 60 * 1000 };

static bool clock_of(const struct neighbour *other, uint64_t now_ms, int64_t *wall_ms)
{
    if (!neighbour_is_up(other) || other->last.wall_ms == 0) return false;
    *wall_ms = other->last.wall_ms + (int64_t)(now_ms - other->heard_ms);
    return true;
}

bool node_clock_ahead(const struct node *node, uint64_t id, int64_t *ahead_ms)
{
    int64_t wall_ms;
    const struct neighbour *other = heartbeats_know(&node->heartbeats, id);
    if (other == NULL || !clock_of(other, clock_ms(), &wall_ms)) return false;
    *ahead_ms = wall_ms - clock_wall_ms();
    return true;
}

int64_t node_message_time(struct node *node, uint64_t now_ms)
{
    const struct chat *chat = node->options.chat;
    struct wall_clock_view view = {.own_ms = clock_wall_ms(),
                                   .now_ms = now_ms,
                                   .last_ms = chat->number == 0 ? 0 : chat->at_ms};
    for (size_t i = 0; i < node->heartbeats.count && view.others_count < WALL_CLOCK_OTHERS_MAX;
         i++) {
        if (clock_of(&node->heartbeats.neighbours[i], now_ms, &view.others_ms[view.others_count]))
            view.others_count++;
    }
    int64_t chosen = wall_clock_choose(&node->clocks.wall, &view);
    if (chosen == view.own_ms || !is_due(&node->clocks.disbelieved_log_ms, now_ms, LOG_EVERY_MS))
        return chosen;
    log_warn("this node's clock is not believed",
             "ahead_seconds=%" PRId64 " note=\"new messages get the time that %s\"",
             (view.own_ms - chosen) / 1000,
             view.others_count > 0 ? "the other nodes' clocks show" : "follows from the last one");
    return chosen;
}

/* Warns if the newest message is in the future. That cannot be undone: later messages get the same
 * time until the clocks have reached it. */
static void check_newest_message(struct node *node, int64_t time_ms, uint64_t now_ms)
{
    const struct chat *chat = node->options.chat;
    if (chat->number == 0 || !node_leads(node) || chat->at_ms - time_ms < FUTURE_MS) return;
    if (!is_due(&node->clocks.future_log_ms, now_ms, LOG_EVERY_MS)) return;
    log_warn("the newest message has a time in the future",
             "ahead_seconds=%" PRId64 " note=\"new messages get the same time until then\"",
             (chat->at_ms - time_ms) / 1000);
}

void node_check_clock(struct node *node, uint64_t now_ms)
{
    check_newest_message(node, node_message_time(node, now_ms), now_ms);
}
