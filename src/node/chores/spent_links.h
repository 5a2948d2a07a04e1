/* Erases the address of a mailed link that was used or no longer works. No event does that by
 * itself: links expire silently, and a join that broke off needs its address and room again.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct web_thread;

struct spent_links {
    struct web_thread *thread;
    uint64_t next_ms; /* clock_ms of the next search */
    bool is_busy;     /* a command is on its way */
};

void spent_links_look(struct spent_links *state);
