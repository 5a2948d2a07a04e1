/* Sends messages at a given rate through the HTTP API.
 *
 * Message k of a run is due at start + k / rate, even if the node cannot keep up. Messages that are
 * due wait for a free connection. Their text has the time when they were due, so that a reader can
 * tell their latency. With rate 0, each connection sends the next message after its answer.
 */
#pragma once
#include "bench/call.h"
#include "bench/figures.h"

struct sender {
    struct call *calls;
    size_t calls_count;
    size_t rooms;       /* message k goes to room k % rooms */
    size_t text_size;   /* bytes */
    const char *token;  /* with accounts; else NULL */
    char run[17];       /* part of the messages' ids, new for each sender */
    uint64_t next;      /* sequence of the next message, which continues in later runs */
    uint64_t *accepted; /* per room, in this run */
    uint64_t sent, accepted_count, failed; /* in this run */
    int last_failure;                      /* HTTP status */
    double rate;
    uint64_t start_us, end_us, started_at; /* started_at: sequence of the run's first message */
    struct figures late;                   /* from due until sent */
    struct figures answer;                 /* from due until 201 */
};

void sender_init(struct sender *sender, struct loop *loop, const struct place *places,
                 size_t places_count, size_t calls_count, size_t rooms, size_t text_size);
void sender_close(struct sender *sender);
/* Starts a run of this length. */
void sender_start(struct sender *sender, double rate, double seconds);
/* Sends messages that are due. Those that found no connection during the run are sent after its
 * end. Returns when to call it again, in clock_ns(). UINT64_MAX: after the next turn of the
 * loop. */
uint64_t sender_turn(struct sender *sender);
/* The number of messages that were due in this run and are not sent yet. */
uint64_t sender_unsent(const struct sender *sender);
/* Drops those. */
void sender_stop(struct sender *sender);
/* Returns true when all messages are answered or dropped. */
bool sender_is_done(const struct sender *sender);
