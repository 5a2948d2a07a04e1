/* Barriers let a node find out when it has applied everything that any node had accepted before.
 * The API uses one before a backup, so that the backup contains every accepted message. A read
 * after a barrier is linearizable.
 *
 * The node asks the leader (RPC_BARRIER). The leader waits until all commands that it had queued
 * are in the log, and appends a raft barrier. When that is committed, the leader responds with its
 * last index, and the node waits until it has applied that much. A leader that was replaced
 * without noticing cannot commit the barrier, so it never answers.
 *
 * One question serves all requests that wait at a node, and one raft barrier all questions that
 * wait at the leader.
 *
 * A question is repeated after 1.5 election timeouts, and when the leader changes. After
 * BARRIER_DEADLINE_MS the request gets ERR_TIMEOUT, or ERR_NO_LEADER if there is none.
 *
 * Does not depend on raft or libuv. For the domain thread.
 */
#pragma once
#include "cluster/requests.h"

struct barrier;

struct barrier_handler {
    void *owner;
    /* Calls barrier_asked on the leader, which may be this node. */
    void (*ask)(void *owner, uint64_t id);
    /* Calls barrier_replied on the node `to`, which may be this one. */
    void (*reply)(void *owner, uint64_t to, uint64_t id);
    /* Appends a raft barrier, and calls barrier_committed later. Returns false if this node does
     * not lead. */
    bool (*append)(void *owner);
};

/* Questions are numbered from `last_id` + 1. Each run of a node begins with another number, so
 * that answers to an earlier run match none. */
struct barrier *barrier_new(unsigned election_timeout_ms, uint64_t last_id,
                            const struct barrier_handler *handler);
/* Answers all waiting requests with ERR_CLOSED. */
void barrier_free(struct barrier *barrier);

/* ---- on every node ---- */

void barrier_add(struct barrier *barrier, struct barrier_request *request, uint64_t now_ms);
/* Sends the questions that are due. Call it at the end of each turn of the loop. */
void barrier_flush(struct barrier *barrier, bool has_leader, uint64_t now_ms);
/* Answers the requests whose time is up. Call it about every 50 ms. */
void barrier_tick(struct barrier *barrier, bool has_leader, uint64_t now_ms);
/* Asks again, with the next barrier_flush. */
void barrier_leader_changed(struct barrier *barrier);
/* The leader answers question `id`, and so all earlier ones: this node must apply everything up to
 * `index`. It has applied everything up to `applied`. */
void barrier_replied(struct barrier *barrier, uint64_t id, uint64_t index, uint64_t applied);
/* This node has applied everything up to `applied`. */
void barrier_applied(struct barrier *barrier, uint64_t applied);

/* ---- on the leader ---- */

/* Takes a question. `mark` is its place in the queue of commands (propose_mark). Drops it if
 * BARRIERS_WAITING_MAX are waiting; the node then asks again. */
void barrier_asked(struct barrier *barrier, uint64_t from, uint64_t id, uint64_t mark);
/* Appends a raft barrier for the questions whose mark has passed. Call it after commands have left
 * the queue. */
void barrier_pump(struct barrier *barrier, bool (*passed)(void *owner, uint64_t mark), void *owner);
/* The raft barrier was applied, or, if not `is_ok`, this node has stopped leading. */
void barrier_committed(struct barrier *barrier, bool is_ok);
