#include "node/loop.h"

#include <assert.h>
#include <sys/resource.h>

/* About a tenth of a core that messages keep busy. With 19, a node on a busy machine waits many
 * seconds for such a thread when it stops. */
enum { BACKGROUND_NICE = 10 };

static void run_normal(void *loop)
{
    uv_run(loop, UV_RUN_DEFAULT);
}

static void run_background(void *loop)
{
    (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICE); /* on Linux, of this thread */
    uv_run(loop, UV_RUN_DEFAULT);
}

int loop_start(uv_thread_t *thread, uv_loop_t *loop, enum loop_priority priority, const char *name,
               struct errmsg *errmsg)
{
    int rv = uv_thread_create(thread, priority == LOOP_NORMAL ? run_normal : run_background, loop);
    return rv == 0 ? 0 : errmsg_fail(errmsg, ERR_IO, "%s thread: %s", name, uv_strerror(rv));
}

void loop_queue(uv_loop_t *loop, uv_work_t *work, void *owner, uv_work_cb run,
                uv_after_work_cb done)
{
    work->data = owner;
    int rv = uv_queue_work(loop, work, run, done);
    assert(rv == 0);
}
