/* Finds what must be deleted next, and counts what a deletion would take
 * (chat/messages/deletions.h).
 *
 * Call these between event_reader_begin and event_reader_end, on any thread. They read all rooms,
 * but return no text.
 */
#pragma once
#include "store/event_store.h"

enum { SWEEP_COMMANDS_MAX = 1024 };

struct sweep_command { /* a command for the operator to send */
    enum event_kind kind;
    uint64_t about;
    char room[ROOM_MAX + 1], text[48];
};

struct sweep {           /* begins as zeros */
    uint64_t last_order; /* as in struct deletions */
    uint32_t shortest_s; /* of all retention times */
    uint64_t purge;      /* number of the purge that is being read, or 0 */
    uint64_t next;       /* the first event that this purge has not read */
    bool has_more;       /* call again as soon as the commands are done */
    size_t count;
    struct sweep_command commands[SWEEP_COMMANDS_MAX];
};

/* These replace the commands: the first by cuts for rooms with expired messages and by the deletion
 * of those whose time in the bin is over, the second by the next removals of the oldest purge, or
 * its end. They return 0 or an error of the reader. */
int sweep_expired(struct sweep *sweep, struct event_reader *reader, int64_t now_ms);
int sweep_purge(struct sweep *sweep, struct event_reader *reader);

/* Release 0.3.0 ends a purge without removing the messages that have only files. A purge also
 * misses a message that was unreadable at the time (mend.h). A review reads the history backwards,
 * so it meets each purge before the messages that the purge covers. */
struct review {      /* begins as zeros */
    uint64_t done;   /* purges up to this event have missed nothing that is not a command yet */
    uint64_t from;   /* the newest event of the review that is under way; 0 = none is */
    uint64_t before; /* the last event that this review has read */
    struct purge *purges; /* those after `done` that it has met, newest first */
    size_t purges_count;
};

/* Replaces the commands by the next removals that purges have missed. It spares a message that its
 * sender has edited since the purge. Returns like sweep_purge. */
int sweep_missed(struct sweep *sweep, struct review *review, struct event_reader *reader);
/* Frees its memory. The next sweep_missed reads everything again. */
void review_reset(struct review *review);

/* Counts the deleted messages whose content the store still has: those that wait for the wipe, and
 * those that sweep_missed finds. It may read the whole history, so it is for a stopped node. */
int sweep_count_leftovers(struct event_reader *reader, uint64_t *count);

struct tally {
    /* ---- the deletion ---- */
    enum event_kind kind;
    struct slice room;
    uint32_t retention_s;
    struct sender_id sender_id;
    /* ---- the result; begins as zeros ---- */
    uint64_t messages;         /* for a cut, including those that were removed before */
    uint32_t of_room, of_chat; /* the retention times before the deletion */
    uint64_t next;             /* the first event that is not read */
};

/* Returns 0, ERR_BUSY if it must be called again, ERR_NOT_FOUND if the room does not exist, or an
 * error of the reader. */
int tally_count(struct tally *tally, struct event_reader *reader, int64_t now_ms);
