/* For tests that lead simulated nodes step by step. Nothing fails unless the test makes it fail. */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/node_state.h"
#include "promise.h"
#include "simulation.h"

extern struct simulation cluster; /* of the test that runs */

/* Makes founders tea-1 to tea-COUNT, and starts none. */
void nodes_prepare(unsigned count, unsigned keep_log);
/* Starts all that are off, and waits until all are ready. */
void nodes_start_all(void);
/* Both. */
void nodes_begin(unsigned count, unsigned keep_log);
/* Begins three that keep a long log. A setup: `state` may be NULL. */
int nodes_three(void **state);
/* Begins nodes with cluster.heal and this cluster.boot_wait. Other tests run without both. */
void nodes_begin_healing(unsigned count, unsigned keep_log, uint32_t boot_wait_ms);
/* Adds a computer that joins under this name. Returns its place. */
unsigned nodes_add(const char *name);
void nodes_start(unsigned place);
/* In good order. */
void nodes_stop(unsigned place);
/* Waits until a node has ended by itself. Returns its exit code. */
int nodes_exit(unsigned place);
/* Stops all, and frees everything. A teardown: `state` may be NULL. */
int nodes_end(void **state);

/* Takes an image of a computer's disk. Its node may be running. */
void nodes_take_image(unsigned place);
/* Each of these cuts a computer's power, and starts its node again. */
void nodes_boot(unsigned place);
void nodes_boot_image(unsigned place); /* uses up the image */
void nodes_boot_empty(unsigned place);
void nodes_boot_moved(unsigned place);

/* The leader, if it is ready; or NULL. */
struct computer *nodes_leader(void);
struct cluster_status nodes_status(unsigned place);
/* The place of one that runs and does not lead. */
unsigned nodes_follower(void);
/* Does another node than this one lead, and is it ready? */
bool nodes_others_lead(const struct computer *not_this);

/* Runs until the condition is true. If it is not after a minute, the test fails, and prints what
 * the nodes know. */
#define WAIT_FOR(condition)                                          \
    for (uint64_t begun_ms = cluster.schedule.now_ms; !(condition);) \
    nodes_turn(begun_ms, #condition)

/* Runs for a millisecond. For WAIT_FOR. */
void nodes_turn(uint64_t begun_ms, const char *condition);
/* Is every running node ready, and does it see all voters up? */
bool nodes_are_ready(void);
/* simulation_is_level */
bool nodes_are_level(void);
/* Waits until every running node has applied the event with this number. */
void nodes_reach(uint64_t number);
/* Waits until all running nodes have the same events. */
void nodes_agree(void);

struct message {                    /* that somebody writes */
    struct command_request request; /* first */
    struct command_response response;
    bool has_response;
};

void message_init(struct message *message, const char *text);
/* Sends it to a node and waits for the answer. */
void message_send(struct message *message, unsigned place);
/* It was sent to that node: repeats it until the answer is final. */
void message_settle(struct message *message, unsigned place);
/* Writes another message there. */
struct command_response nodes_write(unsigned place, const char *text);
/* Writes messages one after another, which must be accepted. Returns the number of the last one. */
uint64_t nodes_write_many(unsigned place, unsigned count, const char *text);

/* As the node's functions, called in its process. */
void nodes_send(struct computer *computer, struct command_request *request);
void nodes_ask_barrier(struct computer *computer, struct barrier_request *request);
void nodes_change(struct computer *computer, struct change_request *request);
void nodes_disk(struct computer *computer, uint64_t free_bytes);

struct raft *nodes_raft(unsigned place);
/* Gives a node's raft a message as if the node with this id had sent it. If that ends the node, the
 * test fails. */
void nodes_hear(unsigned place, uint64_t from, struct raft_message *message);

/* Gives a founder that was never started a history, as `livetea restore` does. */
void nodes_fill(unsigned place, uint64_t events);
/* Checks the event store of a node that is off: it is whole, and ends with this event. */
void nodes_verify(unsigned place, uint64_t number);
