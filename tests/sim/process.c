#include "process.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>
#include <uv.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/log.h"
#include "base/mem.h"
#include "faulty_io.h"

static struct process *running;
static struct schedule *current; /* of the simulation that runs */

struct process *process_now(void)
{
    return running;
}

struct process *process_leave(void)
{
    struct process *process = running;
    running = NULL;
    faulty_disarm();
    return process;
}

void process_return(struct process *process)
{
    running = process;
    if (process != NULL && process->has_faulty_files) faulty_resume();
}

/* ---- memory ---- */

struct block { /* before each allocation */
    struct block *next, **place;
    struct process *owner;
    size_t size;
};

static_assert(sizeof(struct block) % 16 == 0, "what follows is aligned");

static void link_block(struct block *block, struct process *owner)
{
    block->owner = owner;
    if (owner == NULL) return;
    block->next = owner->memory;
    block->place = &owner->memory;
    if (block->next != NULL) block->next->place = &block->next;
    owner->memory = block;
}

static void unlink_block(struct block *block)
{
    if (block->owner == NULL) return;
    *block->place = block->next;
    if (block->next != NULL) block->next->place = block->place;
}

static void *allocate(struct process *owner, size_t size)
{
    if (owner != NULL && owner->allocations_left > 0 && --owner->allocations_left == 0)
        mem_exhausted(size);
    struct block *block = malloc(sizeof *block + size);
    if (block == NULL) abort();
    block->size = size;
    link_block(block, owner);
    return block + 1;
}

static void *grow(struct process *owner, void *at, size_t size)
{
    if (at == NULL) return allocate(owner, size);
    struct block *block = (struct block *)at - 1;
    unlink_block(block);
    block = realloc(block, sizeof *block + size);
    if (block == NULL) abort();
    block->size = size;
    link_block(block, block->owner);
    return block + 1;
}

void *outside_new(size_t size)
{
    return memset(allocate(NULL, size), 0, size);
}

void *outside_grow(void *at, size_t size)
{
    return grow(NULL, at, size);
}

void *outside_copy(const void *at, size_t size)
{
    void *copy = allocate(NULL, size);
    if (size > 0) memcpy(copy, at, size);
    return copy;
}

/* As at the end of a process without memory, which aborts. */
void mem_exhausted(size_t size)
{
    char error_message[64];
    snprintf(error_message, sizeof error_message, "out of memory: %zu bytes", size);
    process_exit(OUT_OF_MEMORY, error_message);
}

void *mem_new(size_t size)
{
    return memset(allocate(running, size), 0, size);
}

void *mem_new_array(size_t count, size_t size)
{
    return mem_new(count * size);
}

void *mem_grow(void *at, size_t size)
{
    return grow(running, at, size);
}

void *mem_copy(const void *at, size_t size)
{
    void *copy = allocate(running, size);
    if (size > 0) memcpy(copy, at, size);
    return copy;
}

char *mem_string(const char *at, size_t len)
{
    char *copy = allocate(running, len + 1);
    if (len > 0) memcpy(copy, at, len);
    copy[len] = '\0';
    return copy;
}

void *mem_aligned(size_t alignment, size_t size)
{
    assert(alignment <= 16);
    return allocate(running, size);
}

void mem_free(void *at)
{
    if (at == NULL) return;
    struct block *block = (struct block *)at - 1;
    unlink_block(block);
    free(block);
}

/* ---- libcrypto's contexts, which have memory of its own ---- */

struct cipher {
    struct cipher *next;
    EVP_CIPHER_CTX *context;
};

WRAP(EVP_CIPHER_CTX *, EVP_CIPHER_CTX_new, void);
WRAP(void, EVP_CIPHER_CTX_free, EVP_CIPHER_CTX *context);

EVP_CIPHER_CTX *__wrap_EVP_CIPHER_CTX_new(void)
{
    struct cipher *cipher = outside_new(sizeof *cipher);
    cipher->context = __real_EVP_CIPHER_CTX_new();
    cipher->next = running->ciphers;
    running->ciphers = cipher;
    return cipher->context;
}

void __wrap_EVP_CIPHER_CTX_free(EVP_CIPHER_CTX *context)
{
    struct cipher **place = &running->ciphers;
    while ((*place)->context != context)
        place = &(*place)->next;
    struct cipher *cipher = *place;
    *place = cipher->next;
    mem_free(cipher);
    __real_EVP_CIPHER_CTX_free(context);
}

/* ---- time, chance and the log ---- */

uint64_t __wrap_clock_ns(void);
uint64_t __wrap_clock_ms(void);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming) */
uint64_t __wrap_clock_boot_ms(void);
int64_t __wrap_clock_wall_ms(void);
void __wrap_crypto_random(void *out, size_t len);
bool __wrap_log_enabled(enum log_level level);
__attribute__((format(printf, 3, 4))) void __wrap_log_line(enum log_level level, const char *words,
                                                           const char *format, ...);

enum { BOOTED_MS = 100 * 1000 };       /* clocks are not 0 when a simulation begins */
#define WALL_MS INT64_C(1700000000000) /* 2023 */

uint64_t process_time(const struct schedule *schedule)
{
    bool is_blocked = running != NULL && running->blocked_ms > schedule->now_ms;
    return is_blocked ? running->blocked_ms : schedule->now_ms;
}

uint64_t __wrap_clock_ms(void)
{
    return BOOTED_MS + process_time(current);
}

uint64_t __wrap_clock_ns(void)
{
    return __wrap_clock_ms() * 1000000;
}

uint64_t __wrap_clock_boot_ms(void)
{
    return __wrap_clock_ms();
}

int64_t __wrap_clock_wall_ms(void)
{
    return WALL_MS + (int64_t)current->now_ms + (running == NULL ? 0 : running->clock_wrong_ms);
}

void __wrap_crypto_random(void *out, size_t len)
{
    for (uint8_t *at = out; len > 0; len--)
        *at++ = (uint8_t)draw(current, 256);
}

/* Nodes call it only for the seed of raft's timeouts. */
/* NOLINTNEXTLINE(readability-function-size): libuv's parameters */
int uv_random(uv_loop_t *loop, uv_random_t *req, void *buf, size_t buflen, unsigned flags,
              uv_random_cb cb)
{
    assert(buflen == sizeof(unsigned) && cb == NULL);
    *(unsigned *)buf = (unsigned)draw(current, INT32_MAX);
    return 0;
}

bool __wrap_log_enabled(enum log_level level)
{
    return current->traces && level <= LOG_INFO;
}

void __wrap_log_line(enum log_level level, const char *words, const char *format, ...)
{
    static const char *const levels[] = {"error", "warn", "info", "debug"};
    char line[1024];
    va_list arguments;
    if (!current->traces) return;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    trace(current, "%s %s: %s %s", running == NULL ? "-" : running->name, levels[level], words,
          line);
}

/* ---- running ---- */

/* libcrypto and crypto.c keep some memory for all time: it must belong to no process. */
static void warm_up(void)
{
    static bool is_warm;
    uint8_t out[SHA256_SIZE];
    if (is_warm) return;
    is_warm = true;
    crypto_hmac(out, slice_of("key"), NULL, 0);
    crypto_sha256(out, NULL, 0);
}

void process_init(struct process *process, struct schedule *schedule, const char *name)
{
    warm_up();
    current = schedule;
    *process = (struct process){.schedule = schedule, .name = name};
    process->deferred_last = &process->deferred;
}

void process_begin(struct process *process)
{
    assert(!process->is_running && process->memory == NULL);
    process->is_running = true;
    process->life++;
}

static void release_deferred(struct process *process)
{
    struct process_event *event = process->deferred;
    process->deferred = NULL;
    process->deferred_last = &process->deferred;
    while (event != NULL) {
        struct process_event *next = event->next;
        schedule_add(process->schedule, 0, &event->event);
        event = next;
    }
}

void process_end(struct process *process)
{
    assert(running != process);
    if (process->is_paused) process->paused_ms = process->schedule->now_ms;
    process->is_running = process->is_paused = false;
    process->blocked_ms = 0;
    release_deferred(process); /* to be dropped */
    while (process->memory != NULL)
        mem_free(process->memory + 1);
    while (process->ciphers != NULL) {
        struct cipher *cipher = process->ciphers;
        process->ciphers = cipher->next;
        __real_EVP_CIPHER_CTX_free(cipher->context);
        mem_free(cipher);
    }
}

void process_pause(struct process *process)
{
    process->is_paused = process->is_running;
}

void process_resume(struct process *process)
{
    if (process->is_paused) process->paused_ms = process->schedule->now_ms;
    process->is_paused = false;
    release_deferred(process);
}

bool process_run(struct process *process, void (*what)(void *argument), void *argument)
{
    assert(running == NULL && process->is_running);
    running = process;
    if (process->has_faulty_files) faulty_resume();
    if (setjmp(process->exit) == 0) {
        what(argument);
        process->on_turn(process);
        faulty_disarm();
        running = NULL;
        return true;
    }
    faulty_disarm();
    running = NULL;
    trace(process->schedule, "%s exits %d: %s", process->name, process->exit_code,
          process->error_message);
    process->on_exit(process, process->exit_code, process->error_message);
    return false;
}

void process_exit(int exit_code, const char *error_message)
{
    struct process *process = running;
    if (process == NULL) {
        fprintf(stderr, "the simulation ends: %s\n", error_message);
        abort();
    }
    process->exit_code = exit_code;
    snprintf(process->error_message, sizeof process->error_message, "%s", error_message);
    longjmp(process->exit, 1);
}

static void run_event(void *argument)
{
    struct process_event *event = argument;
    event->on_due(event, false);
}

static void on_due(struct event_due *at, bool is_over)
{
    struct process_event *event = (struct process_event *)at;
    struct process *process = event->process;
    if (is_over || !process->is_running || process->life != event->life) {
        event->on_due(event, true);
    } else if (process->is_paused || process->blocked_ms != 0) {
        event->next = NULL;
        *process->deferred_last = event;
        process->deferred_last = &event->next;
    } else {
        process_run(process, run_event, event);
    }
}

void process_later(struct process *process, uint64_t in_ms, struct process_event *event)
{
    event->process = process;
    event->life = process->life;
    event->event.on_due = on_due;
    schedule_add(process->schedule, in_ms, &event->event);
}

/* Runs the events that have waited before any newer one, so that bytes keep their order. */
static void on_unblocked(struct event_due *at, bool is_over)
{
    struct process *process = ((struct process_event *)at)->process;
    mem_free(at);
    if (is_over || process->blocked_ms != process->schedule->now_ms) return;
    struct process_event *event = process->deferred;
    process->blocked_ms = 0;
    process->deferred = NULL;
    process->deferred_last = &process->deferred;
    while (event != NULL) {
        struct process_event *next = event->next;
        on_due(&event->event, false);
        event = next;
    }
}

void process_block(uint64_t for_ms)
{
    if (for_ms == 0) return;
    struct schedule *schedule = running->schedule;
    struct process_event *end = outside_new(sizeof *end);
    *end = (struct process_event){.event.on_due = on_unblocked, .process = running};
    running->blocked_ms = process_time(schedule) + for_ms;
    schedule_add(schedule, running->blocked_ms - schedule->now_ms, &end->event);
}

struct call {
    struct process_event event;
    void (*what)(void *argument);
    void *argument;
};

static void on_call(struct process_event *event, bool is_dropped)
{
    struct call call = *(struct call *)event;
    mem_free(event);
    if (!is_dropped) call.what(call.argument);
}

void process_call(struct process *process, uint64_t in_ms, void (*what)(void *argument),
                  void *argument)
{
    struct call *call = outside_new(sizeof *call);
    *call = (struct call){.event.on_due = on_call, .what = what, .argument = argument};
    process_later(process, in_ms, &call->event);
}
