/* The target of an event is what it sets: a person's role, one member of a room, the text of a
 * message. A later event overrules an earlier one with the same target. A rescue uses this to see
 * what the lost part has taken back, and what the chat has changed since. Pure.
 */
#pragma once
#include "chat/event.h"

struct target {    /* a key without padding; members that the kind does not use are 0 */
    uint64_t kind; /* see struct rescue_rule */
    struct room_id room;
    uint64_t birth;       /* tells rooms with the same key apart: see struct lost_event */
    uint64_t about;       /* a message or a description */
    struct sender_id who; /* an account, a member or a sender */
    uint64_t detail;      /* the hash of an emoji or a mark */
};

/* `who` is not set for members_added, which has a target for each of its people. */
struct target target_of(const struct event *event, uint64_t birth);

struct targets { /* the number of the last event for each target; begins as zeros */
    struct target_row *rows;
};

void targets_set(struct targets *targets, struct target target, uint64_t number);
/* Sets all targets of the event. A message has none. */
void targets_add(struct targets *targets, const struct event *event, uint64_t birth);
/* Returns 0 if no event has the target. */
uint64_t targets_last(const struct targets *targets, struct target target);
void targets_close(struct targets *targets);
