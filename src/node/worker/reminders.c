#include "node/worker/reminders.h"

#include <inttypes.h>

#include "node/worker/submit.h"

enum { ROUND_MAX = 128 }; /* commands that wait for a response together */

/* A node cannot tell an outage from a jump of its clock (store/trusted_date.h). A late reminder is
 * worse than an early one, so only a jump of more than this must first become trusted. */
#define OUTAGE_MAX_MS (30 * DAY_IN_MS)

static struct tree_range all_timers(const struct web_thread *thread)
{
    return tree_range(&thread->projections.tables[TABLE_TIMERS], &(struct timer_row){0}, 0);
}

/* Returns the next timer if this node should end it now, or NULL. */
static const struct timer_row *next_ripe(const struct web_thread *thread, struct tree_range *timers)
{
    const struct cluster_status *cluster = &thread->report->cluster;
    const struct timer_row *timer = tree_next(timers);
    if (timer == NULL || !cluster->is_leader || !cluster->is_ready || thread->is_draining)
        return NULL;
    int64_t now_ms = cluster->time_ms, trusted_ms = trusted_date_now(cluster->date);
    if (cluster->date.ahead_ms > OUTAGE_MAX_MS && trusted_ms < now_ms) now_ms = trusted_ms;
    return (int64_t)timer->due_ms <= now_ms ? timer : NULL;
}

/* After a failure, the next report begins the next round. */
static void on_outcome(void *owner, const struct command *command, const struct outcome *outcome)
{
    struct web_thread *thread = owner;
    struct reminders *reminders = &thread->reminders;
    (void)command;
    reminders->has_failed |= outcome->status != 0 || outcome->at_ms < reminders->latest_ms;
    reminders->is_busy = --reminders->open > 0;
    if (!reminders->has_failed) reminders_look(thread);
}

static void send_due(struct web_thread *thread, const struct timer_row *timer)
{
    const struct projections *projections = &thread->projections;
    struct principal principal = principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME));
    struct later_row key = {.person = timer->person, .room = timer->room, .number = timer->number};
    const struct later_row *item = tree_find(&projections->tables[TABLE_LATER], &key);
    const struct room_card *card =
        catalog_find_id(thread->catalog, &projections_room(projections, item->room)->id);
    if (card == NULL) return; /* it was deleted a moment ago */
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    buf_add_hex(&body, &item->owner, sizeof item->owner);
    buf_printf(&body, " %" PRIu64, item->due_ms);
    struct command due = {.kind = EVENT_LATER_DUE,
                          .room = card->key,
                          .about = item->number,
                          .text = buf_slice(&body)};
    thread->reminders.open++;
    thread->reminders.latest_ms = (int64_t)item->due_ms;
    submit(thread, &principal, NULL,
           &(struct submission){.command = due, .on_outcome = on_outcome, .owner = thread});
}

/* The projections now have the last round, and whatever an earlier leader has sent. */
static void on_projected(void *owner, int status)
{
    struct web_thread *thread = owner;
    struct tree_range timers = all_timers(thread);
    const struct timer_row *timer;
    while (status == 0 && thread->reminders.open < ROUND_MAX &&
           (timer = next_ripe(thread, &timers)) != NULL)
        send_due(thread, timer);
    thread->reminders.is_busy = thread->reminders.open > 0;
}

void reminders_look(struct web_thread *thread)
{
    struct tree_range timers = all_timers(thread);
    if (thread->reminders.is_busy || next_ripe(thread, &timers) == NULL) return;
    thread->reminders = (struct reminders){.is_busy = true};
    web_thread_await_projections(thread, on_projected, thread);
}
