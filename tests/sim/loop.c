#include "loop.h"

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "sockets.h"

enum { HANDLES_MAX = 8, POOL_MS = 4 };

struct loop { /* in the process's memory */
    struct process *process;
    uv_prepare_t *prepares[HANDLES_MAX]; /* the newest last */
    uv_check_t *checks[HANDLES_MAX];
    size_t prepares_count, checks_count;
    uv_handle_t *closing;
};

static struct loop *loop_of(const uv_loop_t *loop)
{
    return loop->data;
}

struct process *loop_process(const uv_loop_t *loop)
{
    return loop_of(loop)->process;
}

void loop_begin(struct process *process)
{
    struct loop *loop = mem_new(sizeof *loop);
    memset(&process->loop, 0, sizeof process->loop);
    loop->process = process;
    process->loop.data = loop;
}

/* ---- handles ---- */

static void init(uv_handle_t *handle, uv_loop_t *loop, uv_handle_type type)
{
    handle->loop = loop;
    handle->type = type;
    handle->flags = 0;
    handle->close_cb = NULL;
    handle->next_closing = NULL;
    memset(handle->u.reserved, 0, sizeof handle->u.reserved);
}

enum { IS_CLOSING = 1, IS_ACTIVE = 2 };

int uv_is_closing(const uv_handle_t *handle)
{
    return (handle->flags & IS_CLOSING) != 0;
}

int uv_is_active(const uv_handle_t *handle)
{
    if (handle->type == UV_TIMER) return handle->u.reserved[0] != NULL;
    return (handle->flags & IS_ACTIVE) != 0;
}

static void remove_handle(void **handles, size_t *count, const void *handle)
{
    for (size_t i = 0; i < *count; i++) {
        if (handles[i] != handle) continue;
        memmove(handles + i, handles + i + 1, (*count - i - 1) * sizeof *handles);
        (*count)--;
        return;
    }
}

void uv_close(uv_handle_t *handle, uv_close_cb on_closed)
{
    struct loop *loop = loop_of(handle->loop);
    assert(!uv_is_closing(handle));
    if (handle->type == UV_TIMER) uv_timer_stop((uv_timer_t *)handle);
    if (handle->type == UV_TCP) socket_close_handle((uv_tcp_t *)handle);
    if (handle->type == UV_PREPARE)
        remove_handle((void **)loop->prepares, &loop->prepares_count, handle);
    if (handle->type == UV_CHECK) remove_handle((void **)loop->checks, &loop->checks_count, handle);
    handle->flags |= IS_CLOSING;
    handle->close_cb = on_closed;
    handle->next_closing = loop->closing;
    loop->closing = handle;
}

int uv_tcp_init(uv_loop_t *loop, uv_tcp_t *tcp)
{
    init((uv_handle_t *)tcp, loop, UV_TCP);
    return 0;
}

int uv_prepare_init(uv_loop_t *loop, uv_prepare_t *prepare)
{
    init((uv_handle_t *)prepare, loop, UV_PREPARE);
    return 0;
}

int uv_prepare_start(uv_prepare_t *prepare, uv_prepare_cb on_prepare)
{
    struct loop *loop = loop_of(prepare->loop);
    assert(loop->prepares_count < HANDLES_MAX);
    prepare->prepare_cb = on_prepare;
    loop->prepares[loop->prepares_count++] = prepare;
    return 0;
}

int uv_check_init(uv_loop_t *loop, uv_check_t *check)
{
    init((uv_handle_t *)check, loop, UV_CHECK);
    return 0;
}

int uv_check_start(uv_check_t *check, uv_check_cb on_check)
{
    struct loop *loop = loop_of(check->loop);
    assert(loop->checks_count < HANDLES_MAX);
    check->check_cb = on_check;
    loop->checks[loop->checks_count++] = check;
    return 0;
}

/* ---- the end of a turn ---- */

static void close_handles(struct loop *loop)
{
    uv_handle_t *handle = loop->closing;
    loop->closing = NULL;
    while (handle != NULL) {
        uv_handle_t *next = handle->next_closing;
        if (handle->type == UV_TCP) socket_cancel_requests((uv_tcp_t *)handle);
        if (handle->close_cb != NULL) handle->close_cb(handle);
        handle = next;
    }
}

/* libuv calls the newest handles first. It does not wait while handles are closing. */
void loop_turn(struct process *process)
{
    struct loop *loop = loop_of(&process->loop);
    do {
        for (size_t i = loop->checks_count; i > 0; i--)
            loop->checks[i - 1]->check_cb(loop->checks[i - 1]);
        close_handles(loop);
        for (size_t i = loop->prepares_count; i > 0; i--)
            loop->prepares[i - 1]->prepare_cb(loop->prepares[i - 1]);
    } while (loop->closing != NULL);
}

/* ---- timers ---- */

struct timer_event {
    struct process_event event;
    uv_timer_t *timer; /* NULL: it was stopped */
};

static void on_timer(struct process_event *event, bool is_dropped)
{
    uv_timer_t *timer = ((struct timer_event *)event)->timer;
    mem_free(event);
    if (is_dropped || timer == NULL) return;
    timer->u.reserved[0] = NULL;
    if (timer->repeat > 0) uv_timer_start(timer, timer->timer_cb, timer->repeat, timer->repeat);
    timer->timer_cb(timer);
}

uint64_t uv_now(const uv_loop_t *loop)
{
    return clock_ms();
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *timer)
{
    init((uv_handle_t *)timer, loop, UV_TIMER);
    timer->repeat = 0;
    return 0;
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb on_due, uint64_t in_ms, uint64_t repeat_ms)
{
    if (uv_is_closing((uv_handle_t *)timer)) return UV_EINVAL;
    uv_timer_stop(timer);
    struct timer_event *event = outside_new(sizeof *event);
    event->event.on_due = on_timer;
    event->timer = timer;
    timer->timer_cb = on_due;
    timer->repeat = repeat_ms;
    timer->u.reserved[0] = event;
    process_later(loop_process(timer->loop), in_ms, &event->event);
    return 0;
}

int uv_timer_stop(uv_timer_t *timer)
{
    struct timer_event *event = timer->u.reserved[0];
    if (event != NULL) event->timer = NULL;
    timer->u.reserved[0] = NULL;
    return 0;
}

/* ---- work for the pool ---- */

static void end_work(void *argument)
{
    uv_work_t *work = argument;
    work->after_work_cb(work, 0);
}

/* The work happens at one moment, and the loop learns of it at a later one. */
static void do_work(void *argument)
{
    uv_work_t *work = argument;
    struct process *process = loop_process(work->loop);
    process_call(process, draw(process->schedule, POOL_MS), end_work, work);
    work->work_cb(work);
}

int uv_queue_work(uv_loop_t *loop, uv_work_t *work, uv_work_cb on_work, uv_after_work_cb on_done)
{
    struct process *process = loop_process(loop);
    work->loop = loop;
    work->work_cb = on_work;
    work->after_work_cb = on_done;
    process_call(process, draw(process->schedule, POOL_MS), do_work, work);
    return 0;
}

/* As for work that has begun: it goes on, and its callback comes. */
int uv_cancel(uv_req_t *request)
{
    return UV_EBUSY;
}
