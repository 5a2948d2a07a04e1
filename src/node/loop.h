/* Runs an event loop on a thread of its own, and blocking work on libuv's pool. */
#pragma once

#include <uv.h>

#include "base/err.h"

enum loop_priority { LOOP_NORMAL, LOOP_BACKGROUND /* yields the processor to the others */ };

/* The thread runs the loop until that ends or is stopped. Returns 0 or ERR_IO. */
int loop_start(uv_thread_t *thread, uv_loop_t *loop, enum loop_priority priority, const char *name,
               struct errmsg *errmsg);
/* Calls `run` on the pool, then `done` in the loop. Both find `owner` in work->data. */
void loop_queue(uv_loop_t *loop, uv_work_t *work, void *owner, uv_work_cb run,
                uv_after_work_cb done);
