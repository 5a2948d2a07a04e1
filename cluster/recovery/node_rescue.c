#include "cluster/recovery/node_rescue.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/node_state.h"
#include "cluster/recovery/node_leftovers.h"
#include "store/read_all.h"

enum { AGAIN_MS = 500, SAVE_AGAIN_MS = 1000, TICK_STEPS = 100 };

/* ---- the file ---- */

void node_rescue_start(struct node *node)
{
    struct rescuing *rescuing = &node->rescuing;
    struct errmsg errmsg;
    char path[512];
    snprintf(path, sizeof path, "%s/RESCUE.new", node_data_path(node));
    (void)unlink(path); /* a crash may have left it, with texts */
    int rv = rescue_file_load(&rescuing->file, node_data_path(node), &errmsg);
    if (rv == ERR_IO) node_fatal(node, 1, "%s", errmsg.text);
    if (rv != 0) rescuing->flaw = "is damaged";
    bool has_lost_markers = rv != 0;
    for (size_t i = 0; i < rescuing->file.parts_count; i++)
        has_lost_markers |= !rescuing->file.parts[i].is_compared;
    if (has_lost_markers) markers_clear(node->options.markers);
}

static void end_part(struct rescuing *rescuing)
{
    rescue_free(rescuing->planner);
    rescuing->planner = NULL;
    rescuing->goal = 0;
    leftovers_close(&rescuing->left);
}

void node_rescue_close(struct node *node)
{
    end_part(&node->rescuing);
    rescue_file_close(&node->rescuing.file);
}

/* ---- comparing ---- */

static bool agrees_with(struct node *node, const struct neighbour *other)
{
    struct digest own;
    uint64_t number = other->last.number;
    if (!neighbour_is_up(other) || number < node->options.meta.number) return false;
    return number == 0 || (fsm_digest(&node->fsm, number, &own) == 0 &&
                           memcmp(&own, &other->last.digest, sizeof own) == 0);
}

/* Is the history that this node started with the leader's? A leader asks any other voter. */
static bool has_chats_history(struct node *node)
{
    for (size_t i = 0; i < node->heartbeats.count; i++) {
        const struct neighbour *other = &node->heartbeats.neighbours[i];
        bool counts =
            node_leads(node) ? node_votes(node, other->id) : other->id == node->leadership.leader;
        if (counts && agrees_with(node, other)) return true;
    }
    return node_is_only_voter(node);
}

/* Returns how many of the part's first events the chat has. Digests form a chain. */
static size_t count_common(const struct node *node, const struct saved_part *part)
{
    size_t common = 0;
    for (size_t end = part->count; common < end;) {
        size_t middle = common + (end - common) / 2;
        struct event saved = saved_part_event(part, middle), own;
        if (node_event_at(node, saved.number, &own) == 0 && !saved.is_unreadable &&
            memcmp(&own.digest, &saved.digest, sizeof own.digest) == 0)
            common = middle + 1;
        else
            end = middle;
    }
    return common;
}

/* Does the chat have the part's first event, or the one before it? Any chat could go on with an
 * event number 1, so that counts only from a node that had stored no event (node_fork.c). */
static bool continues_chat(const struct node *node, const struct saved_part *part)
{
    struct event first = saved_part_event(part, 0), before;
    if (count_common(node, part) > 0) return true;
    if (first.number == 1) return part->is_compared;
    return node_event_at(node, first.number - 1, &before) == 0 &&
           event_follows(&first, &before.digest);
}

/* One part suffices, because an earlier part may continue a later one. */
static bool is_of_this_chat(const struct node *node)
{
    const struct rescue_file *file = &node->rescuing.file;
    for (size_t i = 0; i < file->parts_count; i++)
        if (continues_chat(node, &file->parts[i])) return true;
    return false;
}

/* Whatever was saved earlier may rest on numbers that this part has lost, too. */
static void lower_forks(struct rescue_file *file, size_t place)
{
    uint64_t fork = file->parts[place].fork;
    for (size_t i = 0; i < place; i++)
        if (file->parts[i].fork > fork) file->parts[i].fork = fork;
    for (size_t i = 0; i < file->left.count; i++)
        if (file->left.all[i].fork > fork) file->left.all[i].fork = fork;
}

/* A part that the chat has as a whole keeps its last event, which the planner finds there. */
static void compare_parts(struct node *node)
{
    struct rescue_file *file = &node->rescuing.file;
    for (size_t i = 0; i < file->parts_count; i++) {
        struct saved_part *part = &file->parts[i];
        if (part->is_compared && saved_part_event(part, 0).number > 1) continue;
        size_t common = count_common(node, part);
        if (common > 0) part->fork = saved_part_event(part, common - 1).number;
        if (common < part->count) lower_forks(file, i);
        if (common == part->count) common--;
        shared_unref_all(part->events, common);
        part->count -= common;
        memmove(part->events, part->events + common, part->count * sizeof(struct shared *));
        part->is_compared = node->rescuing.is_unsaved = true;
        node->rescuing.swept = 0;
    }
}

static int by_number(const void *left, const void *right)
{
    const struct leftover *a = left, *b = right;
    return (a->event.number > b->event.number) - (a->event.number < b->event.number);
}

static void finish_part(struct rescuing *rescuing)
{
    if (rescuing->left.count > 0) /* the planner has left them in the order of its passes */
        qsort(rescuing->left.all, rescuing->left.count, sizeof *rescuing->left.all, by_number);
    for (size_t i = 0; i < rescuing->left.count; i++)
        leftovers_add(&rescuing->file.left, rescuing->left.all[i]);
    rescuing->left.count = 0;
    end_part(rescuing);
    rescue_file_drop_oldest(&rescuing->file);
    rescuing->is_unsaved = true;
    rescuing->saved_ms = rescuing->swept = rescuing->aged_ms = 0;
}

static void begin_part(struct node *node)
{
    struct rescuing *rescuing = &node->rescuing;
    if (rescuing->goal == 0 && has_chats_history(node))
        rescuing->goal = node->options.chat->number + 1;
    if (rescuing->goal == 0 || node->guard.durable + 1 < rescuing->goal) return;
    if (!is_of_this_chat(node)) {
        node_rescue_close(node);
        rescuing->is_unsaved = false;
        rescuing->flaw = "does not continue this chat's history, so nothing in it is sent";
        return;
    }
    compare_parts(node);
    const struct saved_part *part = &rescuing->file.parts[0];
    if (saved_part_event(part, part->count - 1).number <= part->fork)
        finish_part(rescuing);
    else if (!node_is_migrating(node))
        rescuing->planner = rescue_new(part->events, part->count, part->fork, RESCUE_ALL);
}

/* ---- sending ---- */

static struct leftover aim_of(const struct rescue_step *step)
{
    return (struct leftover){.room = room_id_of(step->command.room),
                             .subject = is_change(step->event) ? step->command.about : 0};
}

static void refuse(struct rescuing *rescuing, enum chat_rejection rejection)
{
    rescuing->refused = aim_of(&rescuing->step);
    rescue_refuse(rescuing->planner, rejection);
}

static void leave(struct rescuing *rescuing)
{
    const struct rescue_step *step = &rescuing->step;
    struct leftover leftover = step->command.is_rescued ? aim_of(step) : rescuing->refused;
    leftover.fork = rescuing->file.parts[0].fork;
    leftover.why = mem_string(step->why, strlen(step->why));
    leftover.bytes = shared_ref(step->bytes);
    leftovers_add(&rescuing->left, leftover);
}

static void on_barrier(struct barrier_request *request, int status)
{
    struct node *node = CONTAINER_OF(request, struct node, rescuing.barrier);
    node->rescuing.stage = RESCUE_PLANS;
    node->rescuing.goal = node->options.chat->number + 1;
    if (status == 0) node->rescuing.doubted = node->rescuing.request.command.id;
}

static bool may_pass(enum chat_rejection rejection)
{
    return chat_rejection_status(rejection) == 503 || rejection == CHAT_TOO_FAST ||
           rejection == CHAT_NOT_YET || rejection == CHAT_DUPLICATE;
}

/* The leader may know more than the planner did, for example of another node's rescue. So a
 * rejection is final only if it is repeated after this node has caught up. */
static void on_response(struct command_request *request, const struct command_response *response)
{
    struct node *node = CONTAINER_OF(request, struct node, rescuing.request);
    struct rescuing *rescuing = &node->rescuing;
    bool is_rejected = response->kind == RESPONSE_REJECTED && !may_pass(response->rejection);
    rescuing->stage = RESCUE_PLANS;
    if (response->kind == RESPONSE_ACCEPTED) {
        if (request->command.kind != EVENT_RESCUE_SKIPPED) rescuing->sent++;
    } else if (!is_rejected) {
        rescuing->again_ms = clock_ms() + AGAIN_MS;
    } else if (command_id_equal(&rescuing->doubted, &request->command.id)) {
        refuse(rescuing, response->rejection);
    } else if (node->phase == NODE_RUNNING) {
        rescuing->stage = RESCUE_AWAITS_ANSWER;
        rescuing->barrier.on_barrier = on_barrier;
        node_barrier(node, &rescuing->barrier);
    }
}

/* Asks for the next file of the step, or sends its command if a majority has all. */
static void send_step(struct node *node)
{
    struct rescuing *rescuing = &node->rescuing;
    const struct rescue_step *step = &rescuing->step;
    struct file_info lost, file;
    if (file_list_next(&rescuing->lost_files, &lost) &&
        file_list_next(&rescuing->new_files, &file)) {
        rescuing->wanted = (struct rescued_file){.request = rescuing->wanted.request + 1,
                                                 .lost = file_ref_of(&lost, &step->event->id),
                                                 .file = file_ref_of(&file, &step->command.id)};
        rescuing->stage = RESCUE_AWAITS_FILE;
        return;
    }
    rescuing->request =
        (struct command_request){.command = step->command, .on_response = on_response};
    rescuing->stage = RESCUE_AWAITS_ANSWER;
    node_send(node, &rescuing->request);
}

static void follow_file(struct node *node, uint64_t now_ms)
{
    struct rescuing *rescuing = &node->rescuing;
    int status = node->files.own.rescued_status;
    if (node->files.own.rescued != rescuing->wanted.request) return;
    rescuing->stage = RESCUE_PLANS;
    if (status == 0)
        send_step(node);
    else if (status == ERR_NOT_FOUND || status == ERR_FULL)
        refuse(rescuing, status == ERR_FULL ? CHAT_FILES_FULL : CHAT_UPLOAD_GONE);
    else
        rescuing->again_ms = now_ms + AGAIN_MS;
}

static int find_id(void *reader, const struct command_id *id, uint64_t *number)
{
    return event_reader_command(reader, id, number);
}

static int get_event(void *reader, uint64_t number, struct event *event)
{
    int rv = event_reader_get(reader, number, event, NULL);
    return rv == 0 && is_message(event) ? event_reader_message(reader, number, event, NULL) : rv;
}

static void plan(struct node *node)
{
    struct rescuing *rescuing = &node->rescuing;
    struct event_reader *reader;
    struct event_meta meta;
    if (event_reader_once(&reader, node->options.store, &meta) != 0) return;
    const struct rescue_present present = {.chat = node->options.chat,
                                           .now_ms = clock_wall_ms(),
                                           .stored = meta.number,
                                           .find = find_id,
                                           .get = get_event,
                                           .owner = reader};
    enum rescue_result result = meta.number + 1 < rescuing->goal ? RESCUE_WAIT : RESCUE_LEAVE;
    for (int i = 0; i < TICK_STEPS && result == RESCUE_LEAVE; i++) {
        result = rescue_next(rescuing->planner, &present, &rescuing->step);
        if (result == RESCUE_LEAVE) leave(rescuing);
    }
    event_reader_close(reader);
    if (result == RESCUE_END) finish_part(rescuing);
    if (result != RESCUE_SEND) return;
    rescuing->lost_files = rescuing->step.event->files;
    rescuing->new_files = rescuing->step.command.files;
    send_step(node);
}

/* ---- time ---- */

static void report(struct node *node)
{
    const struct rescuing *rescuing = &node->rescuing;
    const struct rescue_file *file = &rescuing->file;
    if (rescuing->flaw != NULL) {
        node_healing(node, HEALING_RESCUE, HEALING_STUCK,
                     "%s/RESCUE %s. Keep a copy. To delete it, run livetea rescue --dismiss on %s.",
                     node_data_path(node), rescuing->flaw, node->options.name);
    } else if (rescuing->planner != NULL) {
        node_healing(node, HEALING_RESCUE, HEALING_REPAIRS,
                     "It brings them back. Lost events: %zu. Sent so far: %" PRIu64 ".",
                     file->parts[0].count, rescuing->sent);
    } else if (file->parts_count > 0) {
        node_healing(node, HEALING_RESCUE, HEALING_WAITS,
                     "It has saved them, and brings them back when it has caught up.");
    } else if (file->left.count > 0) {
        node_healing(node, HEALING_RESCUE, HEALING_STUCK,
                     "Changes that it could not bring back: %zu. Run livetea rescue on %s.",
                     node_leftovers_count(node), node->options.name);
    } else if (node->healings.of[HEALING_RESCUE].step != HEALING_NONE) {
        node_healing(node, HEALING_RESCUE, HEALING_DONE,
                     "Changes that it has brought back: %" PRIu64 ". Nothing is left.",
                     rescuing->sent);
    }
}

static bool is_ready_to_send(const struct node *node)
{
    return node->phase == NODE_RUNNING && node_is_ready(node) && !node_is_waiting(node) &&
           !node_is_rejoining(node) && !node->members.is_removed;
}

void node_rescue_tick(struct node *node, uint64_t now_ms)
{
    struct rescuing *rescuing = &node->rescuing;
    struct errmsg errmsg;
    if (rescuing->stage == RESCUE_AWAITS_FILE) follow_file(node, now_ms);
    if (rescuing->file.parts_count > 0 && rescuing->stage == RESCUE_PLANS &&
        is_ready_to_send(node) && now_ms >= rescuing->again_ms) {
        if (rescuing->planner == NULL) begin_part(node);
        if (rescuing->planner != NULL) plan(node);
    }
    if (node->raft_is_open) node_leftovers_tick(node, now_ms);
    if (rescuing->is_unsaved && is_due(&rescuing->saved_ms, now_ms, SAVE_AGAIN_MS)) {
        rescuing->is_unsaved =
            rescue_file_save(&rescuing->file, node_data_path(node), &errmsg) != 0;
        if (rescuing->is_unsaved) log_warn("cannot write a file", "reason=\"%s\"", errmsg.text);
    }
    report(node);
}
