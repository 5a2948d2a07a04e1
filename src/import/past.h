/* The history that Slack's messages are merged into: the events of a backup, if there is one, and
 * after them those with which the import adds accounts and rooms.
 *
 * Times never go back, so its events are copied between Slack's messages, and get new numbers. The
 * backup is read twice. Memory has only a small row for each event. Here a number is an old one,
 * unless a comment says otherwise.
 */
#pragma once
#include "chat/accounts/name_index.h"
#include "import/table.h"
#include "offline/backup_reader.h"

struct import;

struct past_row {
    int64_t at_ms;   /* its time, or that of a later event if that is earlier */
    uint64_t offset; /* of the event in the backup, or in `added` */
    uint32_t len;
    uint32_t replies; /* that a message has ever had */
    uint64_t change;  /* a message's last change; of a change: the one before it. 0 = none */
    /* ---- in the new history; 0 until the event is copied ---- */
    uint64_t number, seq;
    struct digest digest;
};

struct past_message {
    struct command_id id;
    struct room_key room;
    uint64_t number;
};

struct past_ts {
    int64_t ts_us; /* must be first */
    uint64_t number;
};

struct past {
    struct backup_reader backup; /* its head's number is 0 without a backup */
    struct chat chat;            /* the state after all events */
    struct name_index names;     /* of its accounts, and of import.logins */
    struct buf added;            /* the events after the backup's */
    struct past_row *rows;       /* by number; the row 0 is all zeros */
    size_t rows_size;
    struct past_message *messages; /* sorted by id, until unread.c sorts them by room */
    size_t messages_count, messages_size;
    struct past_ts *used_ts; /* of each message, sorted */
    size_t used_ts_size;
    uint64_t copied;    /* number of the last event that is in the new history */
    uint64_t first_new; /* the first one whose number has changed, or 0 */
    bool had_accounts;  /* the backup's chat */
};

/* Reads the backup of the options, if there is one. past_close is needed after an error, too. */
int past_open(struct import *import);
void past_close(struct past *past);
/* Copies the events up to this time into the new history. */
void past_copy(struct import *import, int64_t until_ms);

/* ---- past_rows.c ---- */

/* Adds the row of the event that past.chat has just taken. */
struct past_row *past_add_row(struct past *past, uint64_t offset, size_t len);
/* The same for an event that the backup lacks. Keeps a copy of its bytes. */
void past_add(struct past *past, struct slice bytes);

/* Returns the number of the message with this id or ts, or 0. */
uint64_t past_find(const struct past *past, const struct command_id *id);
uint64_t past_find_ts(const struct past *past, int64_t ts_us);
/* Reads an event as it was, into `bytes`. After an error it sets import->failure, and returns
 * false. */
bool past_get(struct import *import, uint64_t number, struct event *event, struct buf *bytes);

/* The new number of an event that is copied. Other numbers stay. */
static inline uint64_t past_new_number(const struct past *past, uint64_t number)
{
    return number <= past->copied ? past->rows[number].number : number;
}
