#include "pages/room/prefetch.h"

bool opening_has_message(const struct live *live, uint64_t number)
{
    const struct room_shared *shared = live->topic->shared;
    struct message message;
    if (number <= shared->state.gone_number || !divider_find(live, number, &message)) return false;
    message_drop(&message);
    return true;
}

/* Has the reader come from another address, without a page load? */
static bool has_navigated(const struct live *live)
{
    return live->state == LIVE_MOUNTED || live->is_patch || live->is_redirect;
}

/* Returns the message that the log will scroll to, or 0. The panel shows a reply. */
static uint64_t goal_of(const struct live *live)
{
    uint64_t goal = live->reader->goal;
    if (goal != 0 && !opening_has_message(live, goal)) goal = 0; /* as from the page before */
    if (goal == 0 && has_navigated(live)) goal = live->route->number;
    return goal == live->route->number && live->reader->thread != 0 ? 0 : goal;
}

static enum opening find_goal(const struct live *live, uint64_t goal, struct page_place *place)
{
    const struct room_shared *shared = live->topic->shared;
    bool came_with_get = goal == live->route->number && !has_navigated(live) && !live->is_rejoin;
    if (came_with_get) return OPENING_COMPLETE;
    if (!opening_has_message(live, goal)) return OPENING_WRONG_NUMBER;
    if (shared->lines_count > 0 && goal >= shared->lines[0].number) return OPENING_COMPLETE;
    *place = (struct page_place){.number = goal, .ahead = AROUND_AHEAD};
    return OPENING_INCOMPLETE;
}

enum opening prefetch_find(const struct live *live, const struct divider *divider, bool is_at_start,
                           struct page_place *place)
{
    const struct room_shared *shared = live->topic->shared;
    bool is_new = live->state == LIVE_OPENING;
    /* Replies have displaced the newest lines. The script needs some before any older ones. */
    bool is_short = is_new && !is_at_start && shared->lines_count < PAGE_MESSAGES;
    *place = (struct page_place){.number = 0};
    if (is_short && shared->lines_count == 0) return OPENING_INCOMPLETE;

    uint64_t goal = goal_of(live);
    if (goal != 0) return find_goal(live, goal, place);
    /* After a lost connection, only a reader at the end goes on to what they have missed. */
    bool seeks_unread = is_new && (live->is_patch || !live->is_rejoin || live->reader->read > 0);
    if (seeks_unread && divider->from != 0 && divider->at == 0) {
        *place = (struct page_place){.seq = divider->from, .ahead = AROUND_AHEAD};
        return OPENING_INCOMPLETE;
    }
    return is_short ? OPENING_INCOMPLETE : OPENING_COMPLETE;
}
