/* Sends the scheduled messages whose time has come, through submit. chat/schedules/send_job.h plans
 * the steps.
 *
 * A runner works through one person's schedules, so that their messages keep their order. It ends
 * after a failure that may pass, such as the rate limit, and the next report starts another one.
 */
#pragma once
#include <stddef.h>

struct runner;
struct web_thread;

struct scheduler {
    struct web_thread *thread;
    struct runner *list;
    size_t count;
    size_t place; /* in the table of accounts: the next one to look at */
};

void scheduler_look(struct scheduler *scheduler);
