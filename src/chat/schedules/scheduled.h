/* A message that its owner has scheduled, as their account keeps it. schedules.h has the rules. */
#pragma once
#include "base/limits.h"
#include "chat/ids.h"

enum { SCHEDULES_MAX = 50 }; /* of one person */
enum { CLUSTER_TAG_SIZE = 8 };

#define SCHEDULE_ID_MAX ((UINT64_C(1) << 48) - 1) /* JavaScript's numbers can hold it */

struct scheduled {
    /* ---- from the body of schedule_set ---- */
    uint64_t id;      /* random; it stays the same through edits, rescues and merges */
    uint64_t request; /* a hash of the form's key, by which a repeated edit is known; 0 = none */
    /* Only this cluster sends it. It is zeros after a rescue, and schedules_pause replaces it with
     * the number of its event. Paused schedules with the same value share one note. */
    uint8_t cluster[CLUSTER_TAG_SIZE];
    struct room_id room;
    uint64_t thread;          /* 0 = none */
    int64_t due_ms;           /* the next time. In the body, 0 means at once */
    uint32_t days, minute;    /* as in struct weekly; without days it is sent once */
    char zone[ZONE_NAME_MAX]; /* of a repeat; else empty */

    /* ---- from that event ---- */
    uint64_t number;
    struct command_id origin; /* its command id */
    bool is_now;              /* due_ms is its time, so no clock needs to reach that */
    bool was_member;          /* the owner was in the room */

    /* ---- from schedule_done and schedules_pause ---- */
    int64_t passed_ms; /* the last time that was sent or skipped, or 0 */
    uint32_t failure;  /* an enum chat_rejection, perhaps of a newer release; 0 = none */
    bool is_told;      /* the owner has got the note about schedule_failure */
};

/* What a schedule_done records. */
enum schedule_result { SCHEDULE_ENDED, SCHEDULE_MOVED, SCHEDULE_FAILED, SCHEDULE_TOLD };
