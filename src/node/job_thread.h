/* A thread for slow work of the web threads: hashing passwords, or waiting for an OpenID provider.
 * libuv's pool cannot do that, because it also writes raft's log.
 *
 * Jobs run one at a time, at a low priority. A caller first reserves one of JOBS_MAX places, so a
 * flood costs a bounded amount of memory and waiting.
 */
#pragma once
#include "node/worker/web_thread.h"

enum { JOBS_MAX = 32, JOBS_SPARE = 8 };

struct job_thread;

/* Returns 0 or ERR_IO. */
int job_thread_start(struct job_thread **out, struct errmsg *errmsg);
/* Calls `run` on the job thread, before all later jobs, and frees `owner`. It needs no place. */
void job_thread_post(struct job_thread *jobs, void (*run)(void *owner), void *owner);
/* From now on, jobs get their `done` without having run. */
void job_thread_cancel(struct job_thread *jobs);
/* Call it after the web threads have ended. */
void job_thread_stop(struct job_thread *jobs);

/* ---- for web threads ---- */

/* The number of places that are taken. */
unsigned job_thread_load(const struct job_thread *jobs);
/* Returns false if all places are taken. JOBS_SPARE more are kept for callers who are known. */
bool job_thread_reserve(struct job_thread *jobs, bool is_known);
void job_thread_release(struct job_thread *jobs);
/* Calls `run` on the job thread, and then `done` in the loop of `thread`. */
void job_thread_run(struct job_thread *jobs, struct web_thread *thread, void (*run)(void *owner),
                    void (*done)(void *owner), void *owner);
