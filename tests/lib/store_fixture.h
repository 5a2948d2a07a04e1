/* A cmocka fixture: an open event store in a directory of its own, and a chat whose events a test
 * writes to it.
 *
 *   say(fixture, "tea", "hello");    the chat applies a message, and its event is in `events`
 *   append(fixture, 1, 1);           the store writes it
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "promise.h"
#include "store/event_store.h"

enum { EVENTS_MAX = 2000 };

struct fixture {
    char dir[64], store_dir[80], file[96]; /* file: in store_dir, which is in dir */
    struct event_store *store;
    struct chat chat;
    struct shared *events[EVENTS_MAX]; /* number - 1 */
    size_t count;
};

extern const struct chat_limits store_limits;

int store_setup(void **state);
int store_teardown(void **state);
#define STORE_TEST(test)             cmocka_unit_test_setup_teardown(test, store_setup, store_teardown)
#define STORE_PROMISE(numbers, test) PROMISE_WITH(numbers, test, store_setup, store_teardown)

void open_store(struct fixture *fixture);
void reopen(struct fixture *fixture);

/* The id of the message with this number. */
struct command_id id_of(uint64_t number);
/* The chat applies a command; the store does not have its event yet. */
void apply(struct fixture *fixture, const struct command *command, uint64_t index);
void say(struct fixture *fixture, const char *room, const char *text);
/* `count` messages in three rooms, most of them in "tea". */
void say_many(struct fixture *fixture, size_t count);

/* Writes `count` events, the first of them with this number. */
void append(struct fixture *fixture, uint64_t first, size_t count);
/* The same, but returns errors. */
int append_from(struct fixture *fixture, uint64_t first, size_t count, struct errmsg *errmsg);
uint64_t last_number(struct fixture *fixture);

/* Verifies the store. */
void check_sound(struct fixture *fixture);
/* Reopens the store, then rebuilds it. Before and after each step, verifies it and calls `check`
 * with the chat that it restores. */
void check_through_restarts(struct fixture *fixture,
                            void (*check)(struct fixture *fixture, const struct chat *restored));

/* A reader of the events that the store has now. The caller closes it. */
struct event_reader *begin_reading(struct fixture *fixture);

struct page { /* what a reader returned */
    uint64_t numbers[EVENTS_MAX], seqs[EVENTS_MAX];
    size_t count, stop_after; /* stop_after: 0 = read all */
};
/* A callback for readers. `owner`: a struct page. */
bool collect(void *owner, const struct event *event, struct slice bytes);
