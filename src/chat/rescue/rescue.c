#include "chat/rescue/rescue.h"

#include "base/crypto.h"
#include "base/mem.h"
#include "chat/permissions.h"
#include "chat/rescue/rescue_plan.h"
#include "chat/schedules/schedules.h"

enum {
    TURN_EVENTS = 1000, /* that one call looks at, in each history */
    HOUR_MS = 3600 * 1000
};

/* A new room has its creator as a member, and another rescue may get in before a trace. So whatever
 * narrows access gets a second pass. */
enum pass { PASS_FIRST, PASS_ROOMS, PASS_TRACES, PASS_FIRST_AGAIN, PASS_REST, PASSES };

struct rescue {
    struct lost_part part;
    uint64_t fork;
    enum rescue_scope scope;
    struct targets ids;   /* of the lost events */
    struct targets since; /* see struct plan */
    uint64_t scanned;     /* `since` has the chat's events up to this number */
    enum pass pass;
    size_t place;        /* in the part */
    bool *is_done;       /* for each place */
    const char *refusal; /* of the last command, or NULL */
    struct buf room, text, files, mentions;
};

static const char *const reasons[] = {
    [VERDICT_LIST] = "A rescue leaves such a change to you. Repeat it if you still want it.",
    [VERDICT_CHANGED] = "Somebody has changed this since.",
    [VERDICT_NO_ACCOUNT] = "The chat lacks this account.",
    [VERDICT_ERASED] = "Its sender's account is erased.",
    [VERDICT_PURGED] = "Its sender's messages were deleted since.",
    [VERDICT_NO_ROOM] = "The chat lacks its room, or has another room of that name.",
    [VERDICT_DELETED] = "Its room was deleted since.",
    [VERDICT_NO_MESSAGE] = "The chat lacks the message that it is about.",
    [VERDICT_UNREADABLE] = "It is damaged."};

void rescue_scrub(struct shared **events, size_t count)
{
    struct lost_part part;
    lost_part_init(&part, events, count);
    for (size_t i = 0; part.count == count && i < count; i++) {
        shared_unref(events[i]);
        events[i] = shared_ref(part.events[i].bytes);
    }
    lost_part_close(&part);
}

static struct target target_of_id(const struct command_id *id)
{
    struct target target = {.kind = 0};
    memcpy(&target.who, id, sizeof *id);
    return target;
}

struct rescue *rescue_new(struct shared *const *events, size_t count, uint64_t fork,
                          enum rescue_scope scope)
{
    struct rescue *rescue = mem_new(sizeof *rescue);
    *rescue = (struct rescue){.fork = fork,
                              .scope = scope,
                              .scanned = fork,
                              .is_done = mem_new_array(count + 1, sizeof(bool)),
                              .room.max = 2 * ROOM_MAX,
                              .text.max = CHAT_TEXT_MAX,
                              .files.max = FILE_LIST_MAX,
                              .mentions.max = MENTION_LIST_MAX};
    lost_part_init(&rescue->part, events, count);
    for (size_t i = 0; i < rescue->part.count; i++) {
        const struct event *event = &rescue->part.events[i].event;
        targets_set(&rescue->ids, target_of_id(&event->id), event->number);
    }
    return rescue;
}

void rescue_free(struct rescue *rescue)
{
    if (rescue == NULL) return;
    lost_part_close(&rescue->part);
    targets_close(&rescue->ids);
    targets_close(&rescue->since);
    buf_close(&rescue->room);
    buf_close(&rescue->text);
    buf_close(&rescue->files);
    buf_close(&rescue->mentions);
    mem_free(rescue->is_done);
    mem_free(rescue);
}

/* ---- reading the chat ---- */

static bool is_found(struct plan *plan, int rv)
{
    if (rv != 0 && rv != ERR_NOT_FOUND) plan->must_wait = true;
    return rv == 0;
}

uint64_t plan_find(struct plan *plan, const struct command_id *id)
{
    const struct rescue_present *present = plan->present;
    const struct known_command *known = dedup_find(&plan->chat->window, id);
    uint64_t number = 0;
    if (known != NULL && known->number > present->stored) plan->must_wait = true;
    if (known != NULL) return known->number;
    return is_found(plan, present->find(present->owner, id, &number)) ? number : 0;
}

bool plan_get(struct plan *plan, uint64_t number, struct event *event)
{
    return number != 0 && is_found(plan, plan->present->get(plan->present->owner, number, event));
}

bool plan_translate(struct plan *plan, uint64_t lost_number, struct event *event)
{
    if (lost_number <= plan->fork) return plan_get(plan, lost_number, event);
    const struct lost_event *lost = lost_part_find(plan->part, lost_number);
    /* An id that was made from a text may belong to somebody else's message now. */
    return lost != NULL && plan_get(plan, plan_find(plan, &lost->event.id), event) &&
           event->kind == lost->event.kind &&
           (!is_message(event) || sender_id_equal(&event->sender_id, &lost->event.sender_id));
}

enum verdict plan_unless_changed(struct plan *plan)
{
    struct event now = *plan->event, later;
    now.room = plan->command->room;
    now.about = plan->command->about;
    if (!plan_get(plan, targets_last(plan->since, target_of(&now, 0)), &later)) return VERDICT_SEND;
    bool is_same = later.kind == now.kind && slice_equal(later.body, now.body) &&
                   file_list_content(later.files) == file_list_content(now.files);
    return is_same ? VERDICT_DONE : VERDICT_CHANGED;
}

/* Returns false while `since` lacks some stored events. */
static bool scan(struct rescue *rescue, const struct rescue_present *present)
{
    for (size_t i = 0; i < TURN_EVENTS && rescue->scanned < present->stored; i++) {
        struct event event;
        if (present->get(present->owner, rescue->scanned + 1, &event) != 0) return false;
        /* Different changes of a schedule can have the same turn as their id. */
        bool is_own_change = is_schedule_kind(event.kind) && !event.is_rescued;
        if (is_own_change || targets_last(&rescue->ids, target_of_id(&event.id)) == 0)
            targets_add(&rescue->since, &event, 0);
        rescue->scanned++;
    }
    return rescue->scanned == present->stored;
}

/* ---- completing a command ---- */

void plan_as_operator(struct plan *plan, enum event_kind kind, struct command_id id)
{
    *plan->command = (struct command){.kind = kind,
                                      .is_rescued = true,
                                      .id = id,
                                      .sender = slice_of(OPERATOR_NAME),
                                      .format = FORMAT_RESCUE,
                                      .unseen_up_to = plan->present->stored};
    sender_id_of_api(&plan->command->sender_id, plan->command->sender);
}

void plan_derive_id(struct plan *plan)
{
    struct command *command = plan->command;
    uint8_t hash[SHA256_SIZE];
    const struct slice parts[] = {slice_of("livetea rescue\n"),
                                  slice_make(&command->id, sizeof command->id), command->text};
    crypto_sha256(hash, parts, sizeof parts / sizeof *parts);
    memcpy(&command->id, hash, sizeof command->id);
}

/* Is it a person's own word or choice, which nobody else can send for them? */
static bool is_personal(const struct event *event)
{
    enum event_kind kind = event->kind;
    if (rescue_way_of(event) == RESCUE_FIRST) return false;
    if (kind == EVENT_ROOM_CREATED) return event->body.len > 0;
    return is_message(event) || is_change(event) || kind == EVENT_ROOM_MARKED ||
           kind == EVENT_THREAD_FOLLOWED || kind == EVENT_LATER_SET;
}

/* The operator stands in for a sender whose account is missing or erased. */
static enum verdict choose_sender(const struct plan *plan)
{
    const struct event *event = plan->event;
    const struct account *sender = accounts_find(plan->chat->accounts, &event->sender_id);
    if (sender == NULL ? event->sender.len > 0 : !sender->is_erased) return VERDICT_SEND;
    if (!is_personal(event)) {
        plan->command->sender = slice_of(OPERATOR_NAME);
        sender_id_of_api(&plan->command->sender_id, plan->command->sender);
        return VERDICT_SEND;
    }
    /* The listed creation of a direct conversation says who its people are. */
    if (event->kind == EVENT_ROOM_CREATED)
        return sender != NULL ? VERDICT_SEND : VERDICT_NO_ACCOUNT;
    if (!is_message(event) && !is_edit_kind(event->kind)) return VERDICT_DONE;
    return sender == NULL ? VERDICT_NO_ACCOUNT : VERDICT_ERASED;
}

/* The new time is rounded, so that a command which is planned again names the same files. */
static struct slice renew_files(struct buf *out, struct slice list, const struct plan *plan)
{
    const struct chat *chat = plan->chat;
    int64_t wall_ms = plan->present->now_ms;
    int64_t now_ms = (wall_ms > chat->at_ms ? wall_ms : chat->at_ms) + chat->set_back_ms;
    for (struct file_info file; file_list_next(&list, &file);) {
        struct file_id old = file.id;
        if (now_ms > file_id_time(&old) + FILE_SEND_MAX_MS / 2)
            file_id_make(&file.id, now_ms - now_ms % HOUR_MS, old.bytes + sizeof old.bytes - 10);
        file_list_add(out, &file);
    }
    return buf_slice(out);
}

static struct slice keep_people(struct buf *out, struct slice list, const struct accounts *accounts)
{
    for (struct mention one; mentions_next(&list, &one);) {
        if (one.kind != MENTION_PERSON || accounts_find(accounts, (const void *)one.ids.at) == NULL)
            one = (struct mention){.at = one.at, .len = one.len, .kind = MENTION_NOBODY};
        mentions_add(out, &one);
    }
    return buf_slice(out);
}

/* ---- the passes ---- */

static enum verdict judge(struct plan *plan)
{
    const struct event *event = plan->event;
    enum rescue_way way = rescue_way_of(event);
    if (way == RESCUE_NEEDLESS || (way != RESCUE_FIRST && plan->lost->is_void)) return VERDICT_DONE;
    if (plan_is_skipped(plan)) return VERDICT_DONE;
    if (awaits_copy(event)) return VERDICT_UNREADABLE;
    if (is_account_kind(event->kind)) return plan_for_account(plan);
    if (!is_message(event) && plan_find(plan, &event->id) != 0) return VERDICT_DONE;
    if (!is_roomless_kind(event->kind)) return plan_in_room(plan);
    return event->is_erased ? VERDICT_DONE : VERDICT_LIST;
}

/* For an event that needs no command. The trace of a lost stream stands for its pieces. */
static enum verdict plan_trace(struct plan *plan)
{
    const struct event *event = plan->event;
    if (!plan->lost->is_undone || plan->scope != RESCUE_ALL || event->is_unreadable ||
        rescue_way_of(event) == RESCUE_NEEDLESS ||
        (event->kind == EVENT_TEXT_APPENDED && event->about > plan->fork))
        return VERDICT_DONE;
    /* No node sends this kind, and the next change of that login needs its id. */
    if (event->kind == EVENT_LOGIN_CHANGED) return VERDICT_DONE;
    if (is_message(event)) return plan_for_void_message(plan);
    if (plan_find(plan, &event->id) != 0) return VERDICT_DONE;
    plan_as_operator(plan, EVENT_RESCUE_SKIPPED, event->id);
    return VERDICT_SEND;
}

static enum verdict plan_step(struct rescue *rescue, struct plan *plan)
{
    const struct event *event = plan->event;
    struct command *command = plan->command;
    *command = (struct command){.kind = event->kind,
                                .is_rescued = true,
                                .id = event->id,
                                .room = event->room,
                                .sender = event->sender,
                                .sender_id = event->sender_id,
                                .account = event->account,
                                .text = event->body,
                                .files = event->files,
                                .mentions = event->mentions,
                                .format = FORMAT_RESCUE,
                                .unseen_up_to = plan->present->stored};
    buf_reset(&rescue->room);
    buf_reset(&rescue->text);
    buf_reset(&rescue->files);
    buf_reset(&rescue->mentions);
    enum verdict verdict = judge(plan);
    if (verdict != VERDICT_SEND) return verdict;
    command->files = renew_files(&rescue->files, command->files, plan);
    command->mentions = keep_people(&rescue->mentions, command->mentions, plan->chat->accounts);
    return choose_sender(plan);
}

static bool is_in_pass(const struct rescue *rescue, const struct lost_event *lost)
{
    const struct event *event = &lost->event;
    bool is_first = rescue_way_of(event) == RESCUE_FIRST;
    if (rescue->scope == RESCUE_FOR_RESTORE)
        return rescue->pass == PASS_FIRST && is_first && rescue_rules[event->kind].is_restored;
    if (rescue->pass == PASS_ROOMS) return event->kind == EVENT_ROOM_CREATED;
    if (rescue->pass == PASS_TRACES)
        return lost->is_void || (lost->is_undone && event->kind == EVENT_MEMBERS_ADDED);
    return is_first || rescue->pass == PASS_REST;
}

/* Does an event that narrows access get another verdict in a later pass? That may have made its
 * room, and another rescue may have sent what it removes. Its trace also waits until then. */
static bool is_put_off(const struct rescue *rescue, const struct lost_event *lost,
                       enum verdict verdict)
{
    if (rescue_way_of(&lost->event) != RESCUE_FIRST) return false;
    if (verdict == VERDICT_NO_ROOM || verdict == VERDICT_DELETED) return true;
    return verdict == VERDICT_DONE && rescue->pass != PASS_REST &&
           (lost->is_undone || !is_roomless_kind(lost->event.kind));
}

/* Finds the next event that needs a verdict. Returns false if there is none. */
static bool advance(struct rescue *rescue)
{
    for (; rescue->pass < PASSES; rescue->pass++, rescue->place = 0) {
        for (; rescue->place < rescue->part.count; rescue->place++) {
            const struct lost_event *lost = &rescue->part.events[rescue->place];
            if (!rescue->is_done[rescue->place] && is_in_pass(rescue, lost)) return true;
        }
    }
    return false;
}

/* The driver keeps the event, where the owner of a schedule could not cancel its text. */
static enum rescue_result leave(struct rescue *rescue, const struct chat *chat,
                                struct rescue_step *step)
{
    struct lost_event *lost = &rescue->part.events[rescue->place];
    if (lost->event.kind == EVENT_SCHEDULE_SET &&
        accounts_find(chat->accounts, &lost->event.account) != NULL)
        lost_event_erase(lost);
    step->bytes = lost->bytes;
    return RESCUE_LEAVE;
}

enum rescue_result rescue_next(struct rescue *rescue, const struct rescue_present *present,
                               struct rescue_step *step)
{
    for (size_t i = 0; advance(rescue); i++) {
        const struct lost_event *lost = &rescue->part.events[rescue->place];
        *step = (struct rescue_step){
            .event = &lost->event, .bytes = lost->bytes, .why = rescue->refusal};
        if (rescue->refusal != NULL) {
            rescue->refusal = NULL;
            rescue->is_done[rescue->place] = true;
            return leave(rescue, present->chat, step);
        }
        if (i == TURN_EVENTS || !scan(rescue, present)) return RESCUE_WAIT;
        struct plan plan = {.part = &rescue->part,
                            .since = &rescue->since,
                            .fork = rescue->fork,
                            .scope = rescue->scope,
                            .present = present,
                            .chat = present->chat,
                            .lost = lost,
                            .event = &lost->event,
                            .command = &step->command,
                            .room = &rescue->room,
                            .text = &rescue->text};
        enum verdict verdict = plan_step(rescue, &plan);
        bool is_open = is_put_off(rescue, lost, verdict);
        if (verdict == VERDICT_DONE && !is_open) verdict = plan_trace(&plan);
        if (plan.must_wait) return RESCUE_WAIT;
        if (verdict == VERDICT_SEND) return RESCUE_SEND;
        if (is_open) {
            rescue->place++;
            continue;
        }
        rescue->is_done[rescue->place] = true;
        step->why = reasons[verdict];
        if (verdict != VERDICT_DONE && rescue->scope == RESCUE_ALL)
            return leave(rescue, present->chat, step);
    }
    return RESCUE_END;
}

void rescue_refuse(struct rescue *rescue, enum chat_rejection rejection)
{
    /* The messages of these two are meant for a sender, and would mislead here. */
    if (rejection == CHAT_UPLOAD_GONE)
        rescue->refusal = "This node lacks its file. Old data that was moved aside may have it.";
    else if (rejection == CHAT_NAME_TAKEN)
        rescue->refusal = reasons[VERDICT_NO_ACCOUNT];
    else
        rescue->refusal = chat_rejection_message(rejection);
}
