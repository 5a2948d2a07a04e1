/* The events that a history has lost, without the texts that later ones among them have removed,
 * purged or erased. An event store erases some of those only with its next wipe. Pure.
 */
#pragma once
#include "chat/rescue/overruling.h"

struct lost_event {
    struct shared *bytes;
    struct event event; /* points into `bytes` */
    /* The number of the lost room_created or room_deleted with which its room began. 0 = the room
     * is older, or a message has made it. */
    uint64_t birth;
    bool is_void;   /* a later lost event has deleted it, or its message or room */
    bool is_undone; /* it is void, or a later lost event has overruled some of it */
};

struct lost_part {
    struct lost_event *events; /* by rising number */
    size_t count;
    struct targets targets;
};

/* `events` are encoded, and have rising numbers, perhaps with gaps. Leaves out damaged ones. */
void lost_part_init(struct lost_part *part, struct shared *const *events, size_t count);
void lost_part_close(struct lost_part *part);
/* Replaces the event by its form without a body. */
void lost_event_erase(struct lost_event *lost);

/* Returns NULL if the part has no event with this number. */
const struct lost_event *lost_part_find(const struct lost_part *part, uint64_t number);
/* Has a later lost event purged its text, or deleted its room? */
bool lost_part_deletes_in_bulk(const struct lost_part *part, const struct lost_event *lost);
/* Has no later lost event the same target? */
bool lost_part_ends_with(const struct lost_part *part, const struct lost_event *lost);
