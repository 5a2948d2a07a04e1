/* Plans the commands that bring a lost part of the history back into the present chat.
 *
 * The two histories are the same up to the event `fork`. The result is that of the lost part in its
 * own order, but whatever narrows access applies first. rescue_kinds.c says what happens to each
 * kind. The commands are marked as rescued (command.h), which needs FORMAT_RESCUE.
 *
 * - A command has the id of its lost event, or one that follows from it. The planner skips the ids
 *   that the chat has, so after a kill it can begin again with the same events.
 * - An event that is not sent because a later one has undone it gets a trace: a rescue_skipped with
 *   its id. Another node may have a shorter part, which lacks the later event, and then skips it,
 *   too. If that node has sent it already, this planner takes it back.
 * - A room whose name is taken becomes "NAME-2". A reply whose thread is gone goes to the room.
 * - A stream becomes one message. Only mentions of single people stay.
 * - A replaced password, second factor or mail address is replaced again. A revocation ends only
 *   credentials from before the fork.
 * - A scheduled message that was cancelled or sent ends. One that was set comes back paused.
 *
 * The driver's loop, with one command under way at a time:
 *
 *     rescue_scrub(events, count);                       then save the events
 *     struct rescue *rescue = rescue_new(events, count, fork, RESCUE_ALL);
 *     for (;;) {
 *         switch (rescue_next(rescue, &present, &step)) {
 *         case RESCUE_SEND:
 *             send step.command, and wait for the outcome
 *             if (it is rejected for good) rescue_refuse(rescue, rejection);
 *             break;
 *         case RESCUE_LEAVE: remember step.event and step.why; break;
 *         case RESCUE_WAIT: go on in a later turn of the loop; break;
 *         case RESCUE_END: rescue_free(rescue); return;
 *         }
 *     }
 *
 * Send the command straight to the leader: it is complete, apart from what the leader sets, and
 * needs neither may_send nor about_check. After any other outcome (applied, known, busy, not_yet,
 * no leader, a timeout, search again), just call rescue_next. It goes on if the chat has the
 * command's id, and otherwise plans the command anew.
 *
 * At the end, keep only the events that were left, and never plan this part again: a second run
 * would remove a member whom somebody has added since.
 *
 * Each lost part needs a planner of its own. If the history has gone back again since a part was
 * saved, pass the lower of the two forks. Pure; for the thread that has the chat.
 */
#pragma once
#include "chat/chat.h"

/* Replaces events by their erased form if a later one has removed, purged or erased their text.
 * `events` are encoded and intact, and have rising numbers. Call it before saving them. */
void rescue_scrub(struct shared **events, size_t count);

enum rescue_scope {
    RESCUE_ALL,
    /* Only what a restore repeats. It needs the events of restore_needs_kind (rescue_kinds.h), and
     * leaves an event only after rescue_refuse. */
    RESCUE_FOR_RESTORE
};

struct rescue;

/* Keeps its own references to the events, which are as for rescue_scrub and later than `fork`. */
struct rescue *rescue_new(struct shared *const *events, size_t count, uint64_t fork,
                          enum rescue_scope scope);
/* Accepts NULL. */
void rescue_free(struct rescue *rescue);

/* The present chat, and one read of its event store, which may be behind it. The functions return 0
 * or ERR_NOT_FOUND. Any other error gives RESCUE_WAIT. */
struct rescue_present {
    const struct chat *chat;
    int64_t now_ms;  /* wall clock */
    uint64_t stored; /* the number of the last event in this read */
    /* Like event_reader_command. */
    int (*find)(void *owner, const struct command_id *id, uint64_t *number);
    /* Like event_reader_message for a message, and else like event_reader_get. The event's slices
     * must stay valid until rescue_next returns. */
    int (*get)(void *owner, uint64_t number, struct event *event);
    void *owner;
};

enum rescue_result {
    RESCUE_SEND,
    RESCUE_LEAVE, /* the event cannot come back. Each is reported once */
    RESCUE_WAIT,  /* the store is behind the chat, or the planner has done enough for one turn */
    RESCUE_END
};

struct rescue_step {           /* valid until the next call */
    const struct event *event; /* the lost one */
    struct shared *bytes;      /* the same, encoded */
    /* For RESCUE_SEND. Its files are those of `event`, in the same order. But a file that is too
     * old to be sent (files.h) has a new id, so store the files as the command names them. */
    struct command command;
    const char *why; /* for RESCUE_LEAVE: an English sentence; static */
};

enum rescue_result rescue_next(struct rescue *rescue, const struct rescue_present *present,
                               struct rescue_step *step);

/* Gives up the last command. The next step leaves its event, with the rejection's message. */
void rescue_refuse(struct rescue *rescue, enum chat_rejection rejection);
