/* What the files of the planner (rescue.h) share. */
#pragma once
#include "chat/rescue/lost_part.h"
#include "chat/rescue/rescue.h"
#include "chat/rescue/rescue_kinds.h"

enum verdict {
    VERDICT_DONE, /* nothing more is needed */
    VERDICT_SEND,
    VERDICT_LIST, /* it is not sent by design */
    VERDICT_CHANGED,
    VERDICT_NO_ACCOUNT,
    VERDICT_ERASED,
    VERDICT_PURGED,
    VERDICT_NO_ROOM,
    VERDICT_DELETED,
    VERDICT_NO_MESSAGE,
    VERDICT_UNREADABLE
};

struct plan { /* for one lost event. A command of the same kind and body is prepared */
    const struct lost_part *part;
    const struct targets *since; /* of the chat's own events after the fork */
    uint64_t fork;
    enum rescue_scope scope;
    const struct rescue_present *present;
    const struct chat *chat;
    const struct lost_event *lost;
    const struct event *event; /* of `lost` */
    struct command *command;
    struct buf *room, *text; /* for the command */
    bool must_wait;          /* a read has failed, so the verdict does not count */
};

/* Returns the number of the chat's event with this id, or 0. */
uint64_t plan_find(struct plan *plan, const struct command_id *id);
/* Reads an event of the chat. Returns false if there is none. */
bool plan_get(struct plan *plan, uint64_t number, struct event *event);
/* Reads the chat's event that had this number in the lost history. */
bool plan_translate(struct plan *plan, uint64_t lost_number, struct event *event);
/* VERDICT_SEND, unless the chat has changed the command's target since the fork. */
enum verdict plan_unless_changed(struct plan *plan);
/* Replaces the command by one of the operator's, without a room or a body. */
void plan_as_operator(struct plan *plan, enum event_kind kind, struct command_id id);
/* One lost event may need several commands. Gives this one an id of its own, from its body. */
void plan_derive_id(struct plan *plan);

/* Has another rescue left a trace of this lost message, or of the message of this lost piece? */
bool plan_is_skipped(struct plan *plan);
/* Leaves a trace of a void message, or removes the copy that another rescue has sent. */
enum verdict plan_for_void_message(struct plan *plan);

/* These are not called for an event that is void and in order, or needless. */
enum verdict plan_for_account(struct plan *plan);
enum verdict plan_in_room(struct plan *plan);
/* For a message and the events about one. The command has its room already. */
enum verdict plan_for_message(struct plan *plan);
