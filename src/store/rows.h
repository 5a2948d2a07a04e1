/* Rows of the derived tables: streams, commands, rooms and accounts. They are collected during a
 * transaction and written at its end, in the order of their keys.
 *
 * Each event has a row in `commands`, and each message one in `streams`. The keys of these tables
 * are in another order than the events. Writing the rows one by one would search a whole tree for
 * each. In order, the messages of a room are next to each other, a room is written once, and most
 * command ids go to the end of their table, because browsers and nodes make ids that rise. With a
 * hundred thousand events, that saves two thirds of the time.
 *
 * Events that are not messages are applied last.
 *
 * The texts of the events must stay valid until rows_put. For the thread of the transaction.
 */
#pragma once
#include "store/event_store_internal.h"

struct rows_room { /* a room after the events that were added */
    struct slice name;
    uint64_t seq, last_number;
    int64_t last_at_ms;
    struct sender_id last_sender_id;
    uint32_t run;
    struct shared *state; /* see chat/rooms/room.h */
    size_t first, last;   /* its first and last message in `rows`; ROWS_NONE = none was added */
    bool has_new_state;
};

struct row { /* one event */
    struct command_id id;
    uint64_t number, seq;
    size_t next; /* index of the room's next event, or ROWS_NONE */
    bool is_erased, is_only_in_thread;
};

struct rows_change { /* an event that is not a message, or a reply in a thread */
    struct event event;
    uint64_t replaced; /* see room_state_apply */
};

struct rows {
    struct row *rows;
    size_t count, max;
    struct rows_change *changes; /* in order */
    size_t changes_count, changes_size;
    uint64_t
        last_erasure; /* number of the last event that erases a text, after rows_put; 0 = none */
    struct rows_room *rooms;
    size_t rooms_count, rooms_size;
    uint32_t *places;   /* a hash table by name: index in `rooms` + 1; 0 = free */
    size_t places_size; /* a power of two, at least twice the rooms */
};

#define ROWS_NONE SIZE_MAX

/* `max`: the number of events that can be added. */
void rows_init(struct rows *rows, size_t max);
void rows_close(struct rows *rows);

/* Finds a room as it is after the stored and the added events; seq 0 = it has no messages. `room`
 * is valid until the next call. Returns 0, or ERR_DATA if the stored room is damaged. */
int rows_room(struct rows *rows, const struct event_store *store, MDB_txn *txn, struct slice name,
              struct rows_room **room);
/* Adds the next event. `room` comes from rows_room. */
void rows_add(struct rows *rows, struct rows_room *room, const struct event *event);

/* Writes all rows. Returns 0 or LMDB's code. If two events have the same command id, returns
 * MDB_KEYEXIST and sets `twice` to the number of the later one. */
int rows_put(struct rows *rows, const struct event_store *store, MDB_txn *txn, uint64_t *twice);
