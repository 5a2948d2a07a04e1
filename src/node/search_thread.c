#include "node/search_thread.h"

#include "base/mailbox.h"
#include "base/mem.h"
#include "node/loop.h"

enum { IDLE_MS = 1000 };

struct search_thread {
    uv_thread_t thread;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_idle_t idle;         /* active while blocks lack their filter */
    struct mailbox mailbox; /* any thread message stops the thread */
    struct search_filter *filter;
    struct event_reader *reader;
};

static void on_idle(uv_idle_t *idle)
{
    struct search_thread *thread = idle->data;
    if (!search_filter_build(thread->filter, thread->reader)) uv_idle_stop(idle);
}

static void on_timer(uv_timer_t *timer)
{
    uv_idle_start(&((struct search_thread *)timer->data)->idle, on_idle);
}

static void on_msg(void *owner, struct msg *msg)
{
    struct search_thread *thread = owner;
    mem_free(msg);
    uv_close((uv_handle_t *)&thread->timer, NULL);
    uv_close((uv_handle_t *)&thread->idle, NULL);
    mailbox_close(&thread->mailbox);
}

int search_thread_start(struct search_thread **out, struct event_store *store, uint64_t bytes_max,
                        struct errmsg *errmsg)
{
    struct search_thread *thread = *out = mem_new(sizeof *thread);
    thread->filter = search_filter_new(bytes_max);
    int rv = event_reader_open(&thread->reader, store, errmsg);
    if (rv != 0) return rv;
    uv_loop_init(&thread->loop);
    mailbox_init(&thread->mailbox, &thread->loop, on_msg, thread);
    uv_idle_init(&thread->loop, &thread->idle);
    uv_timer_init(&thread->loop, &thread->timer);
    thread->timer.data = thread->idle.data = thread;
    uv_timer_start(&thread->timer, on_timer, 0, IDLE_MS);
    /* The filter may lag behind a burst of messages: searches scan the rest. */
    return loop_start(&thread->thread, &thread->loop, LOOP_BACKGROUND, "search", errmsg);
}

struct search_filter *search_thread_filter(const struct search_thread *thread)
{
    return thread->filter;
}

void search_thread_stop(struct search_thread *thread)
{
    mailbox_send(&thread->mailbox, mem_new(sizeof(struct msg)));
    uv_thread_join(&thread->thread);
    uv_loop_close(&thread->loop);
    event_reader_close(thread->reader);
    search_filter_free(thread->filter);
    mem_free(thread);
}
