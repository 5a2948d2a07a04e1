#include "node/job_thread.h"

#include "base/mem.h"
#include "node/loop.h"

struct job_thread {
    uv_thread_t thread;
    uv_loop_t loop;
    struct mailbox mailbox;
    atomic_uint reserved;
    atomic_bool is_cancelled;
};

static void on_msg(void *owner, struct msg *msg)
{
    struct job_thread *jobs = owner;
    if (msg->kind == MSG_STOP) {
        mem_free(msg);
        uv_stop(&jobs->loop);
        return;
    }
    struct job_msg *job = (struct job_msg *)msg;
    if (!atomic_load(&jobs->is_cancelled)) job->run(job->trip.owner);
    if (job->trip.thread != NULL) {
        web_thread_return(&job->trip);
        return;
    }
    mem_free(job->trip.owner);
    mem_free(job);
}

int job_thread_start(struct job_thread **out, struct errmsg *errmsg)
{
    struct job_thread *jobs = *out = mem_new(sizeof *jobs);
    uv_loop_init(&jobs->loop);
    mailbox_init(&jobs->mailbox, &jobs->loop, on_msg, jobs);
    return loop_start(&jobs->thread, &jobs->loop, LOOP_BACKGROUND, "job", errmsg);
}

void job_thread_post(struct job_thread *jobs, void (*run)(void *owner), void *owner)
{
    struct job_msg job = {.trip = {.msg.kind = MSG_JOB, .owner = owner}, .run = run};
    mailbox_send(&jobs->mailbox, mem_copy(&job, sizeof job));
}

void job_thread_cancel(struct job_thread *jobs)
{
    atomic_store(&jobs->is_cancelled, true);
}

void job_thread_stop(struct job_thread *jobs)
{
    mailbox_signal(&jobs->mailbox, MSG_STOP);
    uv_thread_join(&jobs->thread);
    mailbox_close(&jobs->mailbox);
    uv_run(&jobs->loop, UV_RUN_DEFAULT);
    uv_loop_close(&jobs->loop);
    mem_free(jobs);
}

unsigned job_thread_load(const struct job_thread *jobs)
{
    return atomic_load(&jobs->reserved);
}

bool job_thread_reserve(struct job_thread *jobs, bool is_known)
{
    if (atomic_fetch_add(&jobs->reserved, 1) < (is_known ? JOBS_MAX + JOBS_SPARE : JOBS_MAX))
        return true;
    job_thread_release(jobs);
    return false;
}

void job_thread_release(struct job_thread *jobs)
{
    atomic_fetch_sub(&jobs->reserved, 1);
}

static void on_job(void *owner, const struct round_trip *trip)
{
    ((const struct job_msg *)trip)->on_end(owner);
}

void job_thread_run(struct job_thread *jobs, struct web_thread *thread, void (*run)(void *owner),
                    void (*done)(void *owner), void *owner)
{
    struct job_msg *job = mem_new(sizeof *job);
    *job = (struct job_msg){
        .trip = {.msg.kind = MSG_JOB, .done = on_job, .owner = owner}, .run = run, .on_end = done};
    web_thread_ask(thread, &jobs->mailbox, &job->trip);
}
