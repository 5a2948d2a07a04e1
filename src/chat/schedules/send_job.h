/* A send job is the commands that send one person's next scheduled message (schedules.h).
 *
 *   a message that is due      the message; a reminder, if it is to the owner; then schedule_done
 *   one that is refused, or    a schedule_done that fails it. A repeat that is only late skips that
 *   more than an hour late     time instead
 *   a failed or paused one     a note in the owner's own conversation, with a reminder; then
 *                              schedule_done
 *
 * All that lasts is in the list, and no step does anything twice. So a driver may stop anywhere,
 * and any number of nodes may begin again:
 *
 *     while (send_job_begin(&job, &view, owner)) {
 *         while (job.step != SEND_JOB_DONE) {
 *             send send_job_command(...), and wait. Stop if the failure may pass.
 *             send_job_advance(&job, rejection, number);
 *         }
 *         wait until the owner's account shows the result
 *     }
 *
 * Pure.
 */
#pragma once
#include "chat/accounts/credentials.h"
#include "chat/schedules/schedules.h"

enum { SEND_JOB_LATE_MS = 60 * 60 * 1000 };

struct send_job_view {
    struct directory directory; /* its time is the one that the nodes agree on */
    const struct catalog *catalog;
    const struct zones *zones;
    /* Schedules up to this event are older than a jump of the date that is still unconfirmed
     * (store/trusted_date.h), so their time has not come. 0 = there is no such jump. */
    uint64_t held_number;
    uint32_t format; /* the cluster's data format */
};

enum send_job_step {
    SEND_JOB_MESSAGE,
    SEND_JOB_REFUSAL, /* takes the turn instead of the message */
    SEND_JOB_OWN_ROOM,
    SEND_JOB_NOTE,
    SEND_JOB_REMINDER,
    SEND_JOB_RECORD,
    SEND_JOB_DONE
};

struct send_job {
    enum send_job_step step;
    struct sender_id owner;
    struct scheduled schedule;   /* as it was at the beginning */
    enum chat_rejection failure; /* of a refusal or a note */
    bool is_note;
    bool names_schedule;  /* as the message's credential; a leader of format 7 would reject that */
    struct command_id id; /* of the message or the note */
    uint64_t number;      /* of the same, once it is sent */
    int64_t begun_ms;
    int64_t next_ms;         /* of a repeat; else 0 */
    char room[ROOM_MAX + 1]; /* the key of the room to write in */
};

/* Finds the owner's most urgent schedule. Returns false if none needs anything now. */
bool send_job_begin(struct send_job *job, const struct send_job_view *view,
                    const struct account *owner);

/* `text` has CHAT_TEXT_MAX bytes. For SEND_JOB_MESSAGE it must hold the schedule's text; otherwise
 * it is empty, and gets the body. The operator sends a schedule_done, and the owner all others. If
 * the command's id is zero, it needs a new one. */
struct command send_job_command(const struct send_job *job, const struct account *owner,
                                struct buf *text);
/* Takes the final outcome of that command. `number` is that of the event with its id. After
 * CHAT_ID_USED, look that up in the store, and pass 0 if it is not there. */
void send_job_advance(struct send_job *job, enum chat_rejection rejection, uint64_t number);
