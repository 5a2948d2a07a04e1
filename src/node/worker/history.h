/* How a web thread reads the history, and waits for it.
 *
 *     history_read(thread, &(struct history_query){.room = room, .before = number, .limit = 50},
 *                  &(struct history_asker){.principal = principal, .client = conn_client(conn),
 *                                          .done = on_page, .owner = owner});
 *
 * A room's newest messages are in its cache (rooms.h). Older ones are in the event store, which
 * lags slightly and is read on libuv's pool. history_read joins the two without a gap, and
 * history_search goes through the store. Both wait for what they need, keep to the limits of
 * background.h, and check again at the end that the principal may read what they have found.
 *
 * Call these functions in the thread's loop.
 */
#pragma once
#include "chat/files/files.h"
#include "chat/outcome.h"
#include "chat/read_model.h"
#include "node/worker/web_thread.h"

struct room;
struct search_report;

enum { HISTORY_STORE_MAX_MS = 2000 }; /* for the store to get an event that is applied here */

struct history_result { /* valid until `done` returns */
    struct outcome outcome;
    /* Oldest first with is_upwards, else newest first. There may be fewer than `limit` although
     * more exist. After a failure, these were read before it; after a loss of access, none. */
    const struct message *messages;
    size_t count;
    size_t bytes;            /* of a read: the size of these messages as they are stored */
    const struct room *room; /* of a read; NULL if the room could not be opened */
    bool reached_start;      /* of a read downwards: the room has no older messages */
    bool is_short;           /* of a read upwards: it ends before messages that are being written */
    uint64_t next;           /* of a search: the `before` that continues it; 0 = it is complete */
    const struct search_report *report; /* of a search */
    struct slice unknown_filter;        /* of a search that has found nothing: see struct search */
};

typedef void (*history_fn)(void *owner, const struct history_result *result);

struct history_asker { /* who reads. The calls copy the principal and the client */
    const struct principal *principal;
    struct slice client; /* whose limit the read counts against (conn_client) */
    /* Is the result still wanted? If not, a search or a long poll ends early. May be NULL. */
    bool (*is_there)(void *owner);
    history_fn done; /* called exactly once, in a later turn of the loop */
    void *owner;
    bool is_in_hurry; /* `done` may also come before the call returns */
};

struct history_place {    /* a message of the room; zeroed = none */
    uint64_t number, seq; /* one of the two; a seq that is too high means the newest stored */
    unsigned ahead;       /* how many messages to include from that one on; 0 = only older ones */
};

struct history_query {
    struct room_access *room;
    uint64_t after, before;      /* numbers that bound the range and are outside it; 0 = no bound */
    struct history_place around; /* the range ends there instead; 404 if there is no such message */
    size_t limit;                /* at least 1 */
    bool is_upwards;             /* reads the range from its start; else from its end */
    uint64_t thread;             /* only the thread that has this message; 404 if none has it */
    bool is_pinned;              /* only the pinned messages */
    /* Not the replies that only their thread shows. Above `around`, the last of consecutive removed
     * messages without replies may stand for all of them. */
    bool is_for_log;
    bool skips_removed; /* not removed messages, unless their threads have replies */
    bool includes_gone; /* also messages that retention has deleted, without their texts */
    /* An event that the client may know from another node. If this node lacks it, the read first
     * waits for all events that any node has accepted. */
    uint64_t at_least;
    uint32_t wait_ms; /* a long poll: how long to wait if the range has no message yet */
};

/* Reads messages of one room. The result has every message that this thread has heard of. */
void history_read(struct web_thread *thread, const struct history_query *query,
                  const struct history_asker *asker);

struct search_query {
    struct slice words; /* as typed (chat/search); if they are invalid, the status is 400 */
    struct zone zone;   /* of the days in `words`; zeroed = UTC */
    uint64_t before;    /* starts below this number; 0 = at the newest event */
    size_t limit;
    uint32_t wait_ms; /* it ends early after this time */
    bool wants_best;  /* see store/find_best.h; ignored if there are only filters */
    uint8_t language; /* of the reader's page; English = that of their account */
};

/* Searches the rooms that the principal may read, including every message that this node has
 * acknowledged. It reads for FIND_SLICE_MS at a time, so that others get their turn and no read of
 * the store stays open for long. */
void history_search(struct web_thread *thread, const struct search_query *query,
                    const struct history_asker *asker);

/* Finds the stored message that has this file. The result has no message if that one is removed, or
 * if the principal may not read it. */
void history_find_file(struct web_thread *thread, const struct file_id *id,
                       const struct history_asker *asker);

/* ---- single events, read in the loop. For a room's message, see rooms_read ---- */

/* The number of the newest stored event; 0 if the store cannot be read. */
uint64_t history_stored(const struct web_thread *thread);
/* Calls `run` in a later turn: once the store has event `number`, or else after `most_ms`. Returns
 * the timer, for background_cancel. */
struct later *history_await(struct web_thread *thread, uint64_t number, uint32_t most_ms,
                            void (*run)(void *owner), void *owner);
/* The same for all events that this thread knows of, or that unread counts already have. They
 * reach the store up to a second later unless somebody waits. */
void history_await_level(struct web_thread *thread, void (*run)(void *owner), void *owner);
/* How long a long poll may wait before it checks its client again; 0 = it must end. It began at
 * `begun_ms` of clock_ms, and may last `wait_ms`. */
uint32_t history_step_ms(const struct web_thread *thread, uint64_t begun_ms, uint32_t wait_ms);
/* The outcome of a read that has found nothing. A long poll at a stranded node fails, because the
 * cluster may have messages that this node does not get. */
struct outcome history_nothing(const struct web_thread *thread, uint32_t wait_ms);
/* Finds a stored event of any kind that the principal may read. The caller drops it. */
bool history_event(const struct web_thread *thread, const struct principal *principal,
                   uint64_t number, struct message *event);
/* The number of a stored message by its seq, or 0. */
uint64_t history_number(const struct web_thread *thread, const struct room_access *room,
                        uint64_t seq);
/* The same by its command id, or by its channel and time in Slack. It may be in any room. */
uint64_t history_with_id(const struct web_thread *thread, const struct command_id *id);
uint64_t history_imported(const struct web_thread *thread, struct slice channel, int64_t at_us);
/* Explains why this node may lack events. `status` is a barrier's (thread_messages.h), not 0. */
struct outcome history_outdated(int status);
/* The failures of a read on the pool: background_read has refused it, or the store has. */
struct outcome history_busy(void);
struct outcome history_unreadable(void);
