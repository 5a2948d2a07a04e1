/* Sends the scheduled messages whose time has come, through submit. chat/errand.h plans the steps.
 *
 * A courier works through one person's schedules, so that their messages keep their order. It ends
 * after a failure that may pass, such as the rate limit, and the next report starts another one.
 */
#pragma once
#include <stddef.h>

struct courier;
struct web_thread;

struct couriers {
    struct web_thread *thread;
    struct courier *list;
    size_t count;
    size_t place; /* in the table of accounts: the next one to look at */
};

void couriers_look(struct couriers *couriers);
