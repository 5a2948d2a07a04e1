/* A person's scheduled messages: the list in their account, and its three kinds of events.
 *
 *   kind             by         body
 *   schedule_set     owner      "ID REQUEST CLUSTER ROOM THREAD DUE_MS DAYS MINUTE ZONE TEXT". It
 *                               adds a schedule, or replaces the one with that id
 *   schedule_done    operator   "ID NUMBER DUE_MS RESULT NEXT_MS FAILURE": what became of that time
 *                               of the schedule_set NUMBER
 *   schedule_ended   owner      "ID". It cancels the schedule
 *
 * Each time of a schedule has one command id, its turn. The message, the schedule_done that fails
 * or skips that time, an edit and a cancellation all use this id. The chat executes an id only
 * once, so exactly one of them happens, whichever nodes send them. send_job.h sends the first two.
 *
 * schedule_done is batched, so that thousands of messages can be due at once. That is safe because
 * each command that could contradict it needs the same turn, or ends the batch.
 *
 * The text is only in its schedule_set, which has no room. That event is erased when the schedule
 * is replaced or ends, so a replay may never see a schedule. Only the leader may therefore judge by
 * the list, and chat_apply must not.
 *
 * Neither a restore nor a rescue can know of every later cancellation. So a schedule from another
 * cluster or from a rescue is paused, until its owner sets it again.
 *
 * A thief may have set a schedule. So from FORMAT_PAUSED_SCHEDULES on, whatever ends all of a
 * person's tokens also pauses their schedules, and so does a purge of their messages. Such an event
 * takes no turn. Instead, the message names its schedule_set as its credential, and the leader
 * rejects it unless that schedule still runs. Pure.
 */
#pragma once
#include "chat/chat.h"

static inline bool is_schedule_kind(enum event_kind kind)
{
    return kind == EVENT_SCHEDULE_SET || kind == EVENT_SCHEDULE_DONE ||
           kind == EVENT_SCHEDULE_ENDED;
}

/* Besides the kinds of changes_accounts, only such an event changes an account. */
static inline bool is_pausing_purge(const struct event *event)
{
    return event->kind == EVENT_PURGE_BEGAN && event->version >= FORMAT_PAUSED_SCHEDULES;
}

/* Returns NULL if the account is NULL, or has no such schedule. */
const struct scheduled *account_schedule(const struct account *account, uint64_t id);
/* Does the account have the schedule of this schedule_set, and has no event failed or paused it?
 * `account` may be NULL. */
bool account_runs_schedule(const struct account *account, uint64_t number);
/* Why it is not sent: CHAT_RESTORED if it is paused, and CHAT_ACCEPTED if it waits for its time.
 * `cluster` is that of struct directory. */
enum chat_rejection schedule_failure(const struct scheduled *schedule,
                                     const uint8_t cluster[CLUSTER_TAG_SIZE]);
struct command_id schedule_turn(const struct scheduled *schedule,
                                const uint8_t cluster[CLUSTER_TAG_SIZE]);
/* Returns NULL if the room is hidden from the owner or deleted, even if its name is taken again. It
 * is in send_job.c, because catalog.c calls this file. */
const struct room_card *schedule_card(const struct scheduled *schedule, const struct account *owner,
                                      const struct catalog *catalog);

/* Returns the id of the schedule that the event sets or ends. 0 = none, or its body is erased. */
uint64_t schedule_changed_by(const struct event *event);
/* For account_apply. The list must have space for one more schedule. */
void schedules_apply(struct account *owner, const struct event *event,
                     const struct account_body *body, struct account_erasures *erasures);
/* Pauses the schedules that no earlier event has failed or paused. */
void schedules_pause(struct account *owner, const struct event *event);
void schedules_erase(struct account *owner, struct account_erasures *erasures);
/* For a time_set_back. A repeat that has moved on under the wrong date finds its next time anew. */
void schedules_set_back(struct account *owner, int64_t now_ms);
