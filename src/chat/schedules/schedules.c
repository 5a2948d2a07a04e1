#include "chat/schedules/schedules.h"

#include "base/crypto.h"
#include "base/little_endian.h"
#include "chat/id_search.h"

static size_t place_of(const struct account *account, uint64_t id)
{
    size_t place = 0;
    while (place < account->schedules_count && account->schedules[place].id != id)
        place++;
    return place;
}

const struct scheduled *account_schedule(const struct account *account, uint64_t id)
{
    if (account == NULL) return NULL;
    size_t place = place_of(account, id);
    return place < account->schedules_count ? &account->schedules[place] : NULL;
}

bool account_runs_schedule(const struct account *account, uint64_t number)
{
    for (size_t i = 0; account != NULL && i < account->schedules_count; i++)
        if (account->schedules[i].number == number) return account->schedules[i].failure == 0;
    return false;
}

enum chat_rejection schedule_failure(const struct scheduled *schedule,
                                     const uint8_t cluster[CLUSTER_TAG_SIZE])
{
    if (schedule->failure >= CHAT_REJECTIONS) return CHAT_NOT_YET;
    if (schedule->failure != 0) return (enum chat_rejection)schedule->failure;
    return memcmp(schedule->cluster, cluster, CLUSTER_TAG_SIZE) == 0 ? CHAT_ACCEPTED
                                                                     : CHAT_RESTORED;
}

/* A failure has used the turn of its time, and so may a message from before a pause. The owner then
 * needs another one to edit or cancel. */
struct command_id schedule_turn(const struct scheduled *schedule,
                                const uint8_t cluster[CLUSTER_TAG_SIZE])
{
    struct command_id turn;
    uint8_t hash[SHA256_SIZE];
    char due[8];
    bool is_stopped = schedule_failure(schedule, cluster) != CHAT_ACCEPTED;
    little_store(due, (uint64_t)schedule->due_ms, sizeof due);
    const struct slice parts[] = {
        slice_from(is_stopped ? "livetea failed schedule\n" : "livetea schedule\n"),
        slice_make(&schedule->origin, sizeof schedule->origin), slice_make(due, sizeof due)};
    crypto_sha256(hash, parts, sizeof parts / sizeof *parts);
    command_id_make(&turn, schedule->due_ms, hash);
    return turn;
}

/* ---- events ---- */

static void erase_text(const struct scheduled *schedule, struct account_erasures *erasures)
{
    erasures->numbers[erasures->count++] = schedule->number;
    erasures->needs_wipe = true;
}

static void drop(struct account *owner, size_t place, struct account_erasures *erasures)
{
    struct scheduled *schedule = &owner->schedules[place];
    erase_text(schedule, erasures);
    memmove(schedule, schedule + 1, (--owner->schedules_count - place) * sizeof *schedule);
}

static void add(struct account *owner, const struct event *event, struct scheduled schedule)
{
    schedule.number = event->number;
    schedule.origin = event->id;
    schedule.was_member = id_find(&schedule.room, owner->memberships, owner->memberships_count,
                                  sizeof *owner->memberships) != NULL;
    schedule.is_now = schedule.due_ms == 0;
    if (schedule.is_now) schedule.due_ms = event->at_ms;
    if (event->is_rescued) memset(schedule.cluster, 0, sizeof schedule.cluster);
    owner->schedules[owner->schedules_count++] = schedule;
}

/* Two copies of a schedule_done can share a batch, and then change nothing the second time. */
static void record(struct scheduled *schedule, const struct account_body *body)
{
    if (body->result == SCHEDULE_TOLD) schedule->is_told = true;
    if (body->result == SCHEDULE_FAILED) schedule->failure = body->schedule.failure;
    if (body->result != SCHEDULE_MOVED) return;
    schedule->passed_ms = body->schedule.due_ms;
    schedule->due_ms = body->next_ms;
    schedule->is_now = false;
}

static bool sets_or_ends(enum event_kind kind, const struct account_body *body)
{
    return kind != EVENT_SCHEDULE_DONE || body->result == SCHEDULE_ENDED;
}

uint64_t schedule_changed_by(const struct event *event)
{
    struct account_body body;
    if (!is_schedule_kind(event->kind) || !account_body_read(&body, event->kind, event->body))
        return 0;
    return sets_or_ends(event->kind, &body) ? body.schedule.id : 0;
}

/* A node that has fetched an erased edit still has the older version. So only the id counts. */
void schedules_apply(struct account *owner, const struct event *event,
                     const struct account_body *body, struct account_erasures *erasures)
{
    if (event->is_erased) return;
    size_t place = place_of(owner, body->schedule.id);
    bool is_set = event->kind == EVENT_SCHEDULE_SET, is_known = place < owner->schedules_count;
    if (is_known && sets_or_ends(event->kind, body))
        drop(owner, place, erasures);
    else if (is_known)
        record(&owner->schedules[place], body);
    if (is_set && owner->schedules_count < SCHEDULES_MAX) add(owner, event, body->schedule);
}

void schedules_pause(struct account *owner, const struct event *event)
{
    for (size_t i = 0; i < owner->schedules_count; i++) {
        struct scheduled *schedule = &owner->schedules[i];
        if (schedule->failure != 0) continue;
        schedule->failure = CHAT_RESTORED;
        little_store((char *)schedule->cluster, event->number, sizeof schedule->cluster);
    }
}

void schedules_erase(struct account *owner, struct account_erasures *erasures)
{
    while (owner->schedules_count > 0)
        drop(owner, owner->schedules_count - 1, erasures);
}

/* The new time is so late that it is skipped. */
void schedules_set_back(struct account *owner, int64_t now_ms)
{
    for (size_t i = 0; i < owner->schedules_count; i++) {
        struct scheduled *schedule = &owner->schedules[i];
        if (schedule->passed_ms <= now_ms) continue;
        schedule->passed_ms = 0;
        schedule->due_ms = now_ms > DAY_IN_MS ? now_ms - DAY_IN_MS : 0;
    }
}
