/* The push subscription of a session, as the API and live pages report and test it.
 *
 * For one web thread.
 */
#pragma once
#include "actions/task.h"
#include "node/worker/web_thread.h"

/* Appends the JSON members of GET /api/me/push. `number` is that of the caller's credential. */
void devices_add_state(struct buf *out, const struct web_thread *thread,
                       const struct sender_id *account, uint64_t number);

/* Call this when a browser loads a page. Its person's pushes and mails may follow its language
 * (actions/language.c). */
void devices_note_language(struct web_thread *thread, const struct principal *person,
                           uint64_t number, uint8_t language);

/* Sends a test push, after a task of action_test_push has succeeded.
 * If the result is a failure, `done` is not called. */
struct outcome devices_test(struct web_thread *thread, const struct task *task, round_trip_fn done,
                            void *owner);
/* Reads the result that `done` gets. */
struct outcome devices_test_outcome(const struct round_trip *trip, uint8_t language);

/* Ends subscriptions that their push services no longer know. */
void devices_end_subscriptions(struct web_thread *thread, const struct push_gone *gone);
