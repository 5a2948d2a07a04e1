/* The push thread: sends notifications to devices on which the chat is closed.
 *
 *   domain --MSG_PUSH_VIEW, MSG_MARKERS--> push --MSG_PUSH_STATUS--> domain
 *   web <----------MSG_PUSH_TEST---------> push
 *
 * On the leader it follows the history, push.delay behind, so that people have time to read. It
 * asks audience.h who gets each message, and push/sender.h sends it. Its cursor goes into the raft
 * log once a second, like that of a webhook. A new leader goes on from there, and so may repeat a
 * few pushes; browsers merge those by their tag. Pushes that were put off are lost with their
 * leader. Any node sends tests.
 */
#pragma once
#include "base/mailbox.h"
#include "base/zones.h"
#include "config/config.h"
#include "store/event_store.h"

/* Its name among the cursors (store/webhook_cursors.h). No webhook can have it. */
#define PUSH_CURSOR "(push)"

struct push_thread;

struct push_thread_options {
    const struct config *config;
    struct event_store *store;
    const struct zones *zones;
    struct mailbox *domain;
};

/* Returns 0, or another code with the reason. After an error the process must end. */
int push_thread_start(struct push_thread **out, const struct push_thread_options *options,
                      struct errmsg *errmsg);
struct mailbox *push_thread_mailbox(struct push_thread *thread);
/* Waits until the thread has ended, and frees it. Send MSG_QUIET and MSG_STOP first. */
void push_thread_join(struct push_thread *thread);
