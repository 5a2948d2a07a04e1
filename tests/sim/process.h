/* A simulated process: it can be killed at any moment, paused, and started again.
 *
 * All simulated processes share one real one. What runs for a process runs in process_run, so that
 * the simulation knows whose memory is allocated, whose clock is read and who ends. When a process
 * ends, all memory that it allocated through base/mem.h is freed, wherever it was in its work.
 *
 * process.c replaces base/mem.h, and wraps the functions for time, random numbers, the log and
 * libcrypto's contexts. Outside of any process these functions serve the simulation itself.
 */
#pragma once
#include <setjmp.h>

#include <uv.h>

#include "schedule.h"

enum { OUT_OF_MEMORY = 134 }; /* the exit code: base/mem.h aborts */

/* Declares a function of the program that the linker replaces by __wrap_NAME. */
#define WRAP(type, name, ...)        \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

struct block;

struct process {
    struct schedule *schedule;
    const char *name;
    bool is_running, is_paused;
    uint64_t paused_ms;     /* when its last pause ended */
    uint64_t blocked_ms;    /* until then it is inside a blocking call; 0: it is not */
    uint64_t life;          /* how often it was started */
    int64_t clock_wrong_ms; /* of the computer's wall clock */
    struct block *memory;
    struct cipher *ciphers;
    struct process_event *deferred, **deferred_last; /* due while it was paused */
    /* Called at the end of each turn of its loop. */
    void (*on_turn)(struct process *process);
    /* Called after process_exit, outside of the process. Must call process_end. */
    void (*on_exit)(struct process *process, int exit_code, const char *error_message);
    uv_loop_t loop;
    struct raft_disk *disk; /* of its computer */
    jmp_buf exit;
    uint64_t allocations_left; /* until one fails, which ends the process; 0: none does */
    bool has_faulty_files;     /* faulty_io.h counts its calls */
    int exit_code;
    char error_message[1024];
};

struct process_event { /* first member of its maker's struct, which on_due frees */
    struct event_due event;
    struct process *process;
    uint64_t life;
    /* Runs in the process. `is_dropped`: the process has ended, and this runs outside. */
    void (*on_due)(struct process_event *event, bool is_dropped);
    struct process_event *next;
};

void process_init(struct process *process, struct schedule *schedule, const char *name);
void process_begin(struct process *process);
/* Frees its memory. Close its files first. */
void process_end(struct process *process);
void process_pause(struct process *process);
void process_resume(struct process *process);
/* The running process makes a blocking call. Its clock jumps ahead, what it sends afterwards leaves
 * that much later, and its events wait. */
void process_block(uint64_t for_ms);
/* The schedule's time as the running process sees it. */
uint64_t process_time(const struct schedule *schedule);

/* Runs `what` in the process, then ends the turn of its loop. Returns false if the process has
 * exited. */
bool process_run(struct process *process, void (*what)(void *argument), void *argument);
/* Ends the process that is running. */
_Noreturn void process_exit(int exit_code, const char *error_message);
/* The process that is running; NULL outside. */
struct process *process_now(void);
/* Code of the simulation that a process calls runs between these two. */
struct process *process_leave(void);
void process_return(struct process *process);

/* The event belongs to this run of the process, and is dropped with it. */
void process_later(struct process *process, uint64_t in_ms, struct process_event *event);
/* The same for an event that only calls a function: nothing happens if it is dropped. */
void process_call(struct process *process, uint64_t in_ms, void (*what)(void *argument),
                  void *argument);

/* Memory of the simulation, which stays when a process ends. Free it with mem_free. */
void *outside_new(size_t size);
void *outside_grow(void *at, size_t size);
void *outside_copy(const void *at, size_t size);
