#include "rescues.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "chat/rescue/overruling.h"
#include "cluster/node_state.h"
#include "data_faults.h"
#include "dates.h"
#include "faults.h"
#include "operator.h"
#include "store/read_all.h"
#include "users.h"

enum {
    FORKED_MS = 4000, /* at most, until the faults are repaired */
    RESCUE_MS = 200 * 1000,
    AFTER_MS = 5000, /* for a second copy, which must not come */
    STEP_MS = 500,
    INTERRUPTIONS = 3
};

struct applied_event {
    enum event_kind kind;
    uint64_t number, index;
    struct digest digest;
    struct command_id id, own_id; /* a rescue uses the second if another sender has the first */
    struct sender_id sender;
    struct room_id room;
    struct digest removed;   /* the message that it removes */
    struct sender_id purged; /* the sender whose messages it deletes */
    bool is_owed;            /* a member has applied it, and no fault has destroyed it */
};

void rescues_close(struct rescues *rescues)
{
    mem_free(rescues->events);
}

/* ---- what was applied ---- */

static bool is_same_digest(const struct digest *a, const struct digest *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static void note(struct rescues *rescues, const struct event *event, bool is_owed)
{
    if (rescues == NULL || event->is_unreadable) return;
    for (size_t i = rescues->count; i > 0; i--) {
        struct applied_event *known = &rescues->events[i - 1];
        if (known->number != event->number || !is_same_digest(&known->digest, &event->digest))
            continue;
        known->is_owed |= is_owed;
        return;
    }
    if (rescues->count == rescues->size) {
        rescues->size = 2 * rescues->size + 256;
        rescues->events = outside_grow(rescues->events, rescues->size * sizeof *rescues->events);
    }
    struct applied_event *added = &rescues->events[rescues->count++];
    *added = (struct applied_event){.kind = event->kind,
                                    .number = event->number,
                                    .index = event->index,
                                    .digest = event->digest,
                                    .id = event->id,
                                    .sender = event->sender_id,
                                    .room = room_id_of(event->room),
                                    .is_owed = is_owed};
    if (is_message(event))
        command_id_own(&added->own_id, &event->id, &event->sender_id, event->room);
    if (event->kind == EVENT_MESSAGE_REMOVED)
        (void)slice_to_bytes(event->body, &added->removed, sizeof added->removed);
    if (event->kind == EVENT_PURGE_BEGAN) added->purged = target_of(event, 0).who;
}

void rescues_event(const struct computer *computer, const struct event *event)
{
    note(computer->simulation->rescues, event, !computer->is_clone);
}

/* The end of a log may have deletions that no node has applied. */
WRAP(bool, rescue_file_add, struct rescue_file *file, struct saved_part part);
bool __wrap_rescue_file_add(struct rescue_file *file, struct saved_part part)
{
    const struct computer *computer = (const struct computer *)process_now();
    for (size_t i = 0; i < part.count; i++) {
        struct event event = saved_part_event(&part, i);
        if (!is_message(&event)) note(computer->simulation->rescues, &event, false);
    }
    return __real_rescue_file_add(file, part);
}

static void forget_destroyed(const struct simulation *simulation)
{
    const struct ledger *ledger = simulation->ledger;
    for (size_t i = 0; i < simulation->rescues->count && ledger->lost_from != 0; i++) {
        struct applied_event *event = &simulation->rescues->events[i];
        if (event->number <= ledger->events &&
            ledger->indexes[event->number - 1] >= ledger->lost_from)
            event->is_owed = false;
    }
}

/* Returns an event of any history that deletes the message, or NULL. */
static const struct applied_event *deletion_of(const struct rescues *rescues,
                                               const struct applied_event *message)
{
    for (size_t i = 0; i < rescues->count; i++) {
        const struct applied_event *event = &rescues->events[i];
        bool is_cut = event->kind == EVENT_ROOM_DELETED || event->kind == EVENT_MESSAGES_EXPIRED;
        if (event->number <= message->number) continue;
        if (is_same_digest(&event->removed, &message->digest) ||
            (event->kind == EVENT_PURGE_BEGAN &&
             sender_id_equal(&event->purged, &message->sender)) ||
            (is_cut && memcmp(&event->room, &message->room, sizeof event->room) == 0))
            return event;
    }
    return NULL;
}

/* ---- where a message is ---- */

struct presence_in_chat {
    unsigned copies;
    bool is_rescued; /* with its text */
};

static struct presence_in_chat look_in(struct event_reader *reader,
                                       const struct applied_event *message)
{
    struct presence_in_chat found = {.copies = 0};
    const struct command_id *ids[] = {&message->id, &message->own_id};
    for (size_t i = 0; i < 2; i++) {
        struct event event;
        uint64_t number;
        if (event_reader_command(reader, ids[i], &number) != 0) continue;
        bool is_read = event_reader_get(reader, number, &event, NULL) == 0 && !event.is_unreadable;
        if (is_read && !sender_id_equal(&event.sender_id, &message->sender)) continue;
        found.copies++;
        found.is_rescued |= is_read && event.is_rescued && !event.is_erased;
    }
    return found;
}

static bool is_listed(const struct simulation *simulation, const struct applied_event *event)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        struct rescue_leftover leftover;
        if (!computer->process.is_running) continue;
        for (size_t k = 0; node_rescue_leftover(computer->node, k, &leftover); k++)
            if (command_id_equal(&leftover.event.id, &event->id)) return true;
    }
    return false;
}

static bool is_on_disk(const struct computer *computer, const struct applied_event *message)
{
    const struct disk_log *log = &computer->disk.log;
    for (size_t i = 0; i < log->count; i++)
        if (memmem(log->entries[i].bytes, log->entries[i].len, &message->id, sizeof message->id))
            return true;
    struct rescue_file file = {.parts_count = 0};
    bool is_there = false;
    (void)rescue_file_load(&file, computer->path, NULL);
    for (size_t i = 0; i < file.parts_count; i++) {
        for (size_t k = 0; k < file.parts[i].count; k++) {
            struct event saved = saved_part_event(&file.parts[i], k);
            is_there |= command_id_equal(&saved.id, &message->id);
        }
    }
    rescue_file_close(&file);
    struct event_store *store = remains_open(computer);
    struct event_reader *reader = NULL;
    if (store != NULL && event_reader_once(&reader, store, NULL) == 0)
        is_there |= look_in(reader, message).copies > 0;
    event_reader_close(reader);
    event_store_close(store);
    return is_there;
}

/* ---- the rule ---- */

/* Returns the first message that breaks it, or NULL. Without a leader, the chat has nothing. */
static const struct applied_event *find_wrong(struct simulation *simulation, size_t from,
                                              const char **error)
{
    const struct rescues *rescues = simulation->rescues;
    const struct applied_event *wrong = NULL;
    unsigned leader = simulation_leader(simulation);
    struct event_reader *reader =
        leader == simulation->count ? NULL : simulation->computers[leader].reader;
    if (reader != NULL && event_reader_begin(reader, NULL) != 0) reader = NULL;
    for (size_t i = from; i < rescues->count && wrong == NULL; i++) {
        const struct applied_event *message = &rescues->events[i];
        struct presence_in_chat found = {.copies = 0};
        if (message->kind != EVENT_MESSAGE_SENT) continue;
        if (reader != NULL) found = look_in(reader, message);
        const struct applied_event *deletion =
            found.copies == 1 && !found.is_rescued ? NULL : deletion_of(rescues, message);
        bool is_removed =
            deletion != NULL && deletion->kind == EVENT_MESSAGE_REMOVED && deletion->is_owed;
        *error = NULL;
        if (found.copies > 1) *error = "DUPLICATE";
        if (found.is_rescued && is_removed) *error = "REMOVED_TEXT";
        if (found.copies == 0 && message->is_owed && deletion == NULL &&
            !is_listed(simulation, message))
            *error = "LOST";
        if (*error != NULL) wrong = message;
    }
    if (reader != NULL) event_reader_end(reader);
    return wrong;
}

/* Do the histories share no event? They then look like two chats with the same founders. */
static bool has_other_beginning(struct simulation *simulation)
{
    const struct rescues *rescues = simulation->rescues;
    unsigned leader = simulation_leader(simulation);
    size_t beginnings = leader < simulation->count && simulation->computers[leader].applied == 0;
    for (size_t i = 0; i < rescues->count; i++)
        beginnings += rescues->events[i].number == 1;
    return beginnings > 1;
}

/* The ledger would take voters that heal after the fork for lost ones, so it was asked before. */
static enum exception why_keeps(struct simulation *simulation, const struct computer *computer)
{
    bool is_running = computer->process.is_running;
    bool has_exited = !is_running && computer->exit_code == 3;
    bool is_out =
        !is_running || node_is_waiting(computer->node) || node_is_rejoining(computer->node);
    bool has_stopped =
        simulation->rescues->lacks_majority || ledger_why_stuck(simulation) == WAIT_UNANSWERED;
    if (has_exited && !simulation->may_heal) return KEPT_WITHOUT_HEALING;
    if (has_other_beginning(simulation)) return KEPT_FROM_BEGINNING;
    if (has_stopped) return KEPT_WHILE_STOPPED;
    bool is_stranger = is_out && (computer->has_moved || computer->is_dismissed);
    return is_stranger ? KEPT_BY_STRANGER : NO_EXCEPTION;
}

static enum exception why_kept(struct simulation *simulation, const struct applied_event *message)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        enum exception exception = why_keeps(simulation, computer);
        if (exception != NO_EXCEPTION && is_on_disk(computer, message)) return exception;
    }
    return NO_EXCEPTION;
}

static bool judge(struct simulation *simulation, struct errmsg *errmsg)
{
    const struct rescues *rescues = simulation->rescues;
    const struct applied_event *wrong;
    const char *error;
    for (size_t from = 0; (wrong = find_wrong(simulation, from, &error)) != NULL;
         from = (size_t)(wrong - rescues->events) + 1) {
        enum exception kept =
            strcmp(error, "LOST") == 0 ? why_kept(simulation, wrong) : NO_EXCEPTION;
        if (kept != NO_EXCEPTION) {
            simulation->exceptions[kept] = true;
            continue;
        }
        errmsg_set(errmsg, "%s: the message with number %" PRIu64 " of entry %" PRIu64, error,
                   wrong->number, wrong->index);
        return false;
    }
    return true;
}

/* ---- the rest of the run ---- */

/* Unlike operator_tend, this empties no directory. Returns false if a process has a fault. */
static bool run_and_start(struct simulation *simulation, uint64_t for_ms, struct errmsg *errmsg)
{
    simulation_run(simulation, for_ms);
    operator_look(simulation);
    for (unsigned i = 0; i < simulation->count; i++) {
        struct computer *computer = &simulation->computers[i];
        if (computer->process.is_running || computer->exit_code == 3 || computer->is_clone)
            continue;
        if (computer->exit_code == 99) {
            errmsg_set(errmsg, "%s exits: %s", computer->name, computer->last_words);
            return false;
        }
        if (computer->is_wanted || computer->is_listed) computer_start(computer);
    }
    return true;
}

static bool is_rescuing(const struct simulation *simulation)
{
    for (unsigned i = 0; i < simulation->count; i++) {
        const struct computer *computer = &simulation->computers[i];
        if (computer->process.is_running && computer->node->rescuing.file.parts_count > 0)
            return true;
    }
    return false;
}

bool rescues_follow(struct simulation *simulation, struct errmsg *errmsg)
{
    struct ledger *ledger = simulation->ledger;
    const char *error;
    trace(&simulation->schedule, "---- the run goes on for the rescue");
    forget_destroyed(simulation);
    simulation->rescues->lacks_majority =
        ledger_lacks_healers(simulation) || ledger_why_stuck(simulation) == MAJORITY_LOST;
    simulation->ledger = NULL;
    simulation->oracle = NULL;
    schedule_resume(&simulation->schedule);
    simulation_run(simulation, draw(&simulation->schedule, FORKED_MS));
    if (simulation->users != NULL) users_finish(simulation->users);
    data_faults_end_clone(simulation);
    dates_repair(simulation);
    faults_end(simulation);
    simulation->interruptions_left = INTERRUPTIONS;
    bool is_good = true;
    for (unsigned ms = 0; is_good && ms < RESCUE_MS; ms += STEP_MS) {
        is_good = run_and_start(simulation, STEP_MS, errmsg);
        if (is_rescuing(simulation) || find_wrong(simulation, 0, &error) != NULL) continue;
        is_good = is_good && run_and_start(simulation, AFTER_MS, errmsg);
        if (find_wrong(simulation, 0, &error) == NULL) break;
    }
    simulation->ledger = ledger;
    simulation->schedule.is_halted = true;
    return is_good && judge(simulation, errmsg);
}
