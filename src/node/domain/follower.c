#include "node/domain/follower.h"

#include "node/loop.h"

static void on_pool(uv_work_t *work)
{
    struct follower *follower = work->data;
    struct event_reader *reader;
    if (event_reader_once(&reader, follower->store, NULL) != 0) return;
    follower->reached = follower->step(follower->owner, reader);
    event_reader_close(reader);
}

static void on_step(uv_work_t *work, int status)
{
    struct follower *follower = work->data;
    (void)status;
    follower->is_running = false;
    if (follower->reached == follower->number) return; /* an error; the next call tries again */
    follower->number = follower->reached;
    if (follower->on_step != NULL) follower->on_step(follower->owner);
    follower_follow(follower, follower->stored);
}

void follower_follow(struct follower *follower, uint64_t stored)
{
    follower->stored = stored;
    if (follower->is_running || follower->is_stopped || follower->number >= stored) return;
    follower->is_running = true;
    loop_queue(follower->loop, &follower->work, follower, on_pool, on_step);
}
