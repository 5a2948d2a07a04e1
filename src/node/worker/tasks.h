/* Carries out a task (actions/task.h), for a live page, a form or the API alike:
 *
 *   1. checks who may do it and its fields, and counts an attempt at a password or link
 *      (auth/guesses.h)
 *   2. waits until this node has all events that any node had accepted, except for tasks_run
 *   3. lets the action plan its commands
 *   4. checks and hashes passwords on the job thread, or counts what the action would delete
 *   5. submits the commands one after the other, and stops at the first that fails
 *
 * For one web thread.
 */
#pragma once
#include "actions/task.h"
#include "node/worker/web_thread.h"

struct caller;
struct sign_in_services;

struct task_client { /* of an HTTP request; the pointers must stay valid until the task is done */
    const struct caller *caller; /* may lose access while the task waits */
    struct conn *const *conn;    /* points to NULL after the client has left */
    const char *address;         /* stays after that */
    struct sign_in_services *services;
    struct slice known; /* the cookie of a browser that has signed in before; read at the start */
    const char *needs_tls; /* why its connection may not carry passwords, or NULL */
};

/* Gets the task with its outcome, in a later turn of the loop. The task is freed afterwards. */
typedef void task_done(const struct task *task);

/* Takes over the task, which may have failed already. */
void tasks_start(struct web_thread *thread, struct task *task, const struct task_client *client,
                 task_done *on_done);
/* Makes and starts a task for a live page. Sets task->owner. A page acts on what it shows, so the
 * task does not wait for newer events. The action must not take a password or count messages. */
void tasks_run(struct web_thread *thread, const struct principal *principal,
               const struct action_request *request, task_done *on_done, void *owner);
