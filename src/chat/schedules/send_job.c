#include "chat/schedules/send_job.h"

#include "base/crypto.h"
#include "base/text.h"
#include "base/zones.h"
#include "chat/permissions.h"

const struct room_card *schedule_card(const struct scheduled *schedule, const struct account *owner,
                                      const struct catalog *catalog)
{
    const struct room_card *card = catalog_find_id(catalog, &schedule->room);
    if (card == NULL || card->state.deleted_number > schedule->number) return NULL;
    return reader_sees_room(owner, card->key) ? card : NULL;
}

static struct command_id derive_id(struct slice purpose, struct slice from)
{
    struct command_id id;
    uint8_t hash[SHA256_SIZE];
    crypto_sha256(hash, (const struct slice[]){purpose, from}, 2);
    memcpy(&id, hash, sizeof id);
    return id;
}

static struct room_id own_room(const struct sender_id *owner)
{
    struct room_id room;
    room_id_of_direct(&room, owner, 1);
    return room;
}

/* ---- the beginning ---- */

/* A deactivated person gets their note when they return. */
static bool needs_something(const struct scheduled *schedule, const struct send_job_view *view,
                            const struct account *owner)
{
    if (schedule_failure(schedule, view->directory.cluster) != CHAT_ACCEPTED)
        return !schedule->is_told && owner->is_active;
    return schedule->is_now ||
           (schedule->number > view->held_number && schedule->due_ms <= view->directory.now_ms);
}

/* All schedules that one restore or one event has paused share one note. */
static struct command_id note_id(const struct send_job *job, const struct send_job_view *view)
{
    static const uint8_t rescued[CLUSTER_TAG_SIZE];
    const struct scheduled *schedule = &job->schedule;
    LOCAL_BUF(cause, 64);
    buf_append(&cause, schedule->cluster, sizeof schedule->cluster);
    if (job->failure == CHAT_RESTORED && memcmp(schedule->cluster, rescued, sizeof rescued) != 0) {
        buf_append(&cause, view->directory.cluster, CLUSTER_TAG_SIZE);
        buf_append(&cause, &job->owner, sizeof job->owner);
    } else {
        buf_append(&cause, &schedule->origin, sizeof schedule->origin);
    }
    return derive_id(slice_of("livetea schedule note\n"), buf_slice(&cause));
}

static void begin_note(struct send_job *job, const struct send_job_view *view)
{
    struct room_id room = own_room(&job->owner);
    LOCAL_BUF(key, ROOM_MAX);
    room_key_add_private(&key, &room);
    text_copy(job->room, sizeof job->room, buf_slice(&key));
    job->is_note = true;
    job->id = note_id(job, view);
    job->step = catalog_find_id(view->catalog, &room) == NULL ? SEND_JOB_OWN_ROOM : SEND_JOB_NOTE;
}

/* The rules that a message from the owner would not meet by itself. Anybody may write in a public
 * room, but somebody who was removed from it, or has left it, may have forgotten the schedule. */
static enum chat_rejection judge(const struct scheduled *schedule, const struct account *owner,
                                 const struct room_card *card, int64_t now_ms)
{
    if (!owner->is_active || owner->refusal_number != 0) return CHAT_DEACTIVATED;
    if (card == NULL || (schedule->was_member && account_membership(owner, &card->id) == NULL))
        return CHAT_NO_ROOM;
    return now_ms - schedule->due_ms > SEND_JOB_LATE_MS ? CHAT_LATE : CHAT_ACCEPTED;
}

static void begin_message(struct send_job *job, const struct send_job_view *view,
                          const struct account *owner)
{
    const struct scheduled *schedule = &job->schedule;
    const struct room_card *card = schedule_card(schedule, owner, view->catalog);
    if (card != NULL) text_copy(job->room, sizeof job->room, card->key);
    job->id = schedule_turn(schedule, view->directory.cluster);
    job->names_schedule = view->format >= FORMAT_PAUSED_SCHEDULES;
    job->failure = judge(schedule, owner, card, job->begun_ms);
    if (schedule->days != 0) {
        struct zone zone = {.rules = NULL};
        struct slice name = slice_from(schedule->zone);
        if (!slice_is(name, "UTC") && !zones_find(view->zones, name, &zone))
            job->failure = CHAT_NO_ZONE;
        /* Other zone files may have given this time, and ours may put it later in the same day. */
        int64_t after_ms = schedule->due_ms + (schedule->is_now ? 0 : DAY_IN_MS / 2);
        int64_t oldest_ms = job->begun_ms - SEND_JOB_LATE_MS;
        job->next_ms = zone_next_ms(zone, (struct weekly){schedule->days, schedule->minute},
                                    after_ms > oldest_ms ? after_ms : oldest_ms);
    }
    job->step = job->failure == CHAT_ACCEPTED ? SEND_JOB_MESSAGE : SEND_JOB_REFUSAL;
}

bool send_job_begin(struct send_job *job, const struct send_job_view *view,
                    const struct account *owner)
{
    const struct scheduled *first = NULL;
    for (size_t i = 0; i < owner->schedules_count; i++) {
        const struct scheduled *schedule = &owner->schedules[i];
        if (needs_something(schedule, view, owner) &&
            (first == NULL || schedule->due_ms < first->due_ms))
            first = schedule;
    }
    if (first == NULL) return false;
    *job = (struct send_job){.owner = owner->id,
                             .schedule = *first,
                             .failure = schedule_failure(first, view->directory.cluster),
                             .begun_ms = view->directory.now_ms};
    if (job->failure == CHAT_ACCEPTED)
        begin_message(job, view, owner);
    else
        begin_note(job, view);
    return true;
}

/* ---- the commands ---- */

static void add_note(struct buf *out, enum chat_rejection failure, uint8_t language)
{
    if (failure == CHAT_RESTORED) {
        buf_add(out, slice_from(tr(language,
                                   "Scheduled messages of yours are paused, because access to your "
                                   "account changed, your messages were deleted, or the chat was "
                                   "restored. Open Later, and confirm only those that you wrote "
                                   "and still want.")));
        return;
    }
    buf_printf(out, "%s\n%s",
               tr(language, "A scheduled message of yours was not sent. Its text is under Later."),
               tr(language, chat_rejection_message(failure)));
}

static enum schedule_result result_of(const struct send_job *job)
{
    bool repeats = job->next_ms != 0;
    if (job->is_note) return SCHEDULE_TOLD;
    if (job->step == SEND_JOB_RECORD) return repeats ? SCHEDULE_MOVED : SCHEDULE_ENDED;
    return repeats && job->failure == CHAT_LATE ? SCHEDULE_MOVED : SCHEDULE_FAILED;
}

static struct command done_command(const struct send_job *job, struct buf *text)
{
    struct command command = {.kind = EVENT_SCHEDULE_DONE, .account = job->owner};
    struct account_body body = {
        .schedule = job->schedule, .result = result_of(job), .next_ms = job->next_ms};
    if (job->step == SEND_JOB_REFUSAL) {
        command.id = job->id;
        body.schedule.failure = job->failure;
    }
    account_body_add(text, command.kind, &body);
    return command;
}

struct command send_job_command(const struct send_job *job, const struct account *owner,
                                struct buf *text)
{
    struct command command = {
        .kind = EVENT_MESSAGE_SENT, .room = slice_from(job->room), .id = job->id};
    uint8_t language = LANGUAGE_ENGLISH;
    switch ((int)job->step) {
    case SEND_JOB_MESSAGE:
        command.thread = job->schedule.thread;
        if (job->names_schedule)
            command.credential = (struct credential_id){job->owner, job->schedule.number};
        break;
    case SEND_JOB_OWN_ROOM:
        command = (struct command){.kind = EVENT_ROOM_CREATED, .room = command.room};
        buf_add_hex(text, &job->owner, sizeof job->owner);
        break;
    case SEND_JOB_NOTE:
        (void)language_find(slice_from(owner->browser_language), &language);
        add_note(text, job->failure, account_language(owner, language));
        break;
    case SEND_JOB_REMINDER:
        command.kind = EVENT_LATER_SET;
        command.about = job->number;
        command.id = derive_id(slice_of("livetea schedule reminder\n"),
                               slice_make(&job->id, sizeof job->id));
        buf_add_u64(text, (uint64_t)job->begun_ms);
        break;
    default: command = done_command(job, text);
    }
    command.text = buf_slice(text);
    return command;
}

/* ---- the outcomes ---- */

static bool is_to_owner(const struct send_job *job)
{
    struct room_id room = own_room(&job->owner);
    return id_compare(&room, &job->schedule.room) == 0;
}

/* If the turn is taken and the schedule is still the same, the message has taken it. The leader
 * rejects the record otherwise. A note that cannot be written is given up: the list still shows the
 * failure. */
static enum send_job_step step_after(const struct send_job *job, enum chat_rejection rejection)
{
    bool is_accepted = rejection == CHAT_ACCEPTED;
    switch ((int)job->step) {
    case SEND_JOB_MESSAGE:
        if (is_accepted) return is_to_owner(job) ? SEND_JOB_REMINDER : SEND_JOB_RECORD;
        if (rejection == CHAT_SIGNED_OUT) return SEND_JOB_DONE; /* the schedule no longer runs */
        return rejection == CHAT_ID_USED ? SEND_JOB_RECORD : SEND_JOB_REFUSAL;
    case SEND_JOB_OWN_ROOM: return SEND_JOB_NOTE;
    case SEND_JOB_NOTE: return is_accepted ? SEND_JOB_REMINDER : SEND_JOB_RECORD;
    case SEND_JOB_REMINDER: return SEND_JOB_RECORD;
    case SEND_JOB_REFUSAL: return rejection == CHAT_ID_USED ? SEND_JOB_RECORD : SEND_JOB_DONE;
    default: return SEND_JOB_DONE;
    }
}

void send_job_advance(struct send_job *job, enum chat_rejection rejection, uint64_t number)
{
    if (job->step == SEND_JOB_MESSAGE) job->failure = rejection;
    /* The leader also reports an id as used if the other command only waits, and may yet fail. */
    bool is_undecided = rejection == CHAT_ID_USED && number == 0;
    job->step = is_undecided ? SEND_JOB_DONE : step_after(job, rejection);
    job->number = number;
}
