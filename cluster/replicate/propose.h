/* Brings commands into the log, on the leader. There is a queue, and at most one raft entry in
 * flight.
 *
 *   propose_add --> queue --> chat_execute --> a batch in one entry --> submit --> propose_done
 *                                 | no                                    | leadership lost
 *                              on_rejected                             on_dropped
 *
 * Commands that arrive while an entry is in flight form the next batch. chat_execute checks them
 * when the batch is made. Nothing is in flight then, so it knows every earlier decision.
 *
 * If a command with the same id is queued or in flight already, the second one joins it, because
 * both are answered when the id is applied. If the content differs, the second one is rejected
 * (id_used).
 *
 * A batch must be one entry with a length that is a multiple of 8. libraft keeps only the first
 * buffer of a request, and frees one of another length twice.
 *
 * Depends on raft only through `submit`. For the domain thread.
 */
#pragma once
#include "chat/chat.h"
#include "store/trusted_date.h"

struct propose;

struct proposal { /* a command with its own copy of the texts */
    struct command command;
    uint64_t origin; /* raft id of the node that took it from a client */
    uint64_t
        sending; /* that node's number for its latest copy (forward.h); a rejection returns it */
    uint64_t content;
    bool has_token; /* the sender's rate limit has let it pass, and must not count it again */
    struct proposal *next, *prev;
    UT_hash_handle hh;
    char bytes[];
};

enum submitted {
    SUBMITTED,    /* propose_done follows */
    SUBMIT_LATER, /* this node does not lead: the commands stay queued until propose_drop */
    SUBMIT_FULL   /* a majority is short of disk space: the commands are rejected (busy) */
};

struct propose_handler {
    void *owner;
    const struct trusted_date *date; /* the owner keeps it current */
    /* Draws the salt of a command's event. Either all commands of an entry get one, or, in data
     * format 1, none. */
    struct salt (*draw_salt)(void *owner);
    /* Gives an entry to raft. Copies the bytes. */
    enum submitted (*submit)(void *owner, struct slice entry);
    /* This proposal will not get into the log. */
    void (*on_rejected)(void *owner, const struct proposal *proposal, enum chat_rejection rejection,
                        uint32_t wait_ms);
    /* This node no longer leads. A proposal that was in flight may be in the log. */
    void (*on_dropped)(void *owner, const struct proposal *proposal, bool may_be_in_log);
};

struct propose *propose_new(struct chat *chat, size_t queue_max,
                            const struct propose_handler *handler);
void propose_free(struct propose *propose);

/* Copies the command. May call on_rejected at once. */
void propose_add(struct propose *propose, const struct command *command, uint64_t origin,
                 uint64_t sending);
/* The same for the leader's own command, which passes the queue. Does nothing while an entry is in
 * flight, or if the next command is of this kind. */
void propose_add_first(struct propose *propose, const struct command *command, uint64_t origin);

/* Submits a batch if commands are queued and nothing is in flight. Only for a leader that is
 * ready. */
void propose_pump(struct propose *propose, uint64_t now_ms, int64_t wall_ms);

/* Rejects all queued commands (busy), because nothing can be committed now. The entry in flight
 * stays. */
void propose_turn_away(struct propose *propose);

/* The entry in flight has been applied. */
void propose_done(struct propose *propose);
/* This node no longer leads. Drops all commands, queued or in flight. */
void propose_drop(struct propose *propose);

size_t propose_waiting(const struct propose *propose); /* queued and in flight */

/* For barriers: the present end of the queue, and whether everything before it has left the queue.
 */
uint64_t propose_mark(const struct propose *propose);
bool propose_passed(const struct propose *propose, uint64_t mark);
