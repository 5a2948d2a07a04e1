#include "cluster/replicate/forward.h"

#include <utlist.h>

#include "base/mem.h"
#include "chat/messages/slack_ts.h"
#include "cluster/replicate/backlog.h"

/* A command that is still held after this time would hardly get its answer before the deadline. */
enum { HELD_MAX_MS = FORWARD_DEADLINE_MS - 2000 };

enum request_state {
    REQUEST_NEW,    /* never sent */
    REQUEST_SENT,   /* sent once */
    REQUEST_RETRIED /* sent before, here or by an earlier request; copies are marked as retried */
};

enum { RESULT_COMMITTED, RESULT_REJECTED, RESULT_NO_LEADER, RESULT_UNKNOWN, RESULT_DUPLICATE };

struct forward {
    struct chat *chat;
    struct forward_handler handler;
    unsigned election_timeout_ms;
    struct command_request *by_id; /* the first with each id; its `same` lists the others */
    struct command_request *all;   /* the first ones again, oldest first */
    struct command_request *due, **due_last;
    struct backlog backlog;
    uint64_t last_sending;
    size_t waiting;
    bool has_leader; /* as forward_flush was last told */
    uint64_t results[5];
};

static struct command_request *find(const struct forward *forward, const struct command_id *id)
{
    struct command_request *found;
    HASH_FIND(hh, forward->by_id, id, sizeof *id, found);
    return found;
}

static void make_due(struct forward *forward, struct command_request *request)
{
    if (request->is_due) return;
    request->is_due = true;
    request->next_due = NULL;
    *forward->due_last = request;
    forward->due_last = &request->next_due;
}

static void not_due(struct forward *forward, struct command_request *request)
{
    if (!request->is_due) return;
    struct command_request **at = &forward->due;
    request->is_due = false;
    while (*at != NULL && *at != request)
        at = &(*at)->next_due;
    if (*at == NULL) return; /* forward_flush is sending it */
    *at = request->next_due;
    if (*at == NULL) forward->due_last = at;
}

static void count(struct forward *forward, const struct command_response *response,
                  bool is_duplicate)
{
    size_t result = RESULT_UNKNOWN;
    if (response->kind == RESPONSE_ACCEPTED)
        result = is_duplicate ? RESULT_DUPLICATE : RESULT_COMMITTED;
    if (response->kind == RESPONSE_REJECTED) {
        result = response->rejection == CHAT_NO_LEADER ? RESULT_NO_LEADER : RESULT_REJECTED;
    }
    /* After RESPONSE_SEARCH_AGAIN the client sends it again, so the result comes later. */
    if (response->kind != RESPONSE_SEARCH_AGAIN) forward->results[result]++;
}

/* Answers the request and all that have joined it. */
static void respond(struct forward *forward, struct command_request *request,
                    const struct command_response *given, bool is_duplicate)
{
    bool is_given_up = given->kind == RESPONSE_UNKNOWN ||
                       (given->kind == RESPONSE_REJECTED && given->rejection == CHAT_NO_LEADER);
    backlog_remove(&forward->backlog, request, !is_given_up);
    not_due(forward, request);
    HASH_DEL(forward->by_id, request);
    DL_DELETE(forward->all, request);
    while (request != NULL) {
        struct command_request *next = request->same;
        forward->waiting--;
        count(forward, given, is_duplicate);
        request->on_response(request, given); /* may free it */
        request = next;
    }
}

static void reject(struct forward *forward, struct command_request *request,
                   enum chat_rejection rejection, uint32_t wait_ms)
{
    respond(forward, request,
            &(struct command_response){
                .kind = RESPONSE_REJECTED, .rejection = rejection, .wait_ms = wait_ms},
            false);
}

struct command_response forward_not_taken(const struct command *command,
                                          enum chat_rejection rejection)
{
    if (command->retried) return (struct command_response){.kind = RESPONSE_UNKNOWN};
    return (struct command_response){.kind = RESPONSE_REJECTED, .rejection = rejection};
}

static void respond_at_once(struct forward *forward, struct command_request *request,
                            enum chat_rejection rejection)
{
    struct command_response given = forward_not_taken(&request->command, rejection);
    count(forward, &given, false);
    request->on_response(request, &given);
}

struct forward *forward_new(struct chat *chat, unsigned election_timeout_ms, uint64_t random_start,
                            const struct forward_handler *handler)
{
    struct forward *forward = mem_new(sizeof *forward);
    *forward = (struct forward){.chat = chat,
                                .handler = *handler,
                                .election_timeout_ms = election_timeout_ms,
                                .last_sending = random_start};
    forward->due_last = &forward->due;
    backlog_init(&forward->backlog, election_timeout_ms);
    return forward;
}

static void give_up(struct forward *forward, struct command_request *request)
{
    if (request->state == REQUEST_NEW) {
        reject(forward, request, CHAT_NO_LEADER, 0);
    } else {
        respond(forward, request, &(struct command_response){.kind = RESPONSE_UNKNOWN}, false);
    }
}

void forward_free(struct forward *forward)
{
    while (forward->all != NULL)
        give_up(forward, forward->all);
    mem_free(forward);
}

static uint64_t leader_patience(const struct forward *forward)
{
    uint64_t patience_ms = 2 * (uint64_t)forward->election_timeout_ms + 1000;
    return patience_ms < NO_LEADER_WAIT_MAX_MS ? patience_ms : NO_LEADER_WAIT_MAX_MS;
}

void forward_add(struct forward *forward, struct command_request *request, uint64_t now_ms)
{
    const struct command *command = &request->command;
    request->content = command_content(command);
    request->state = command->retried ? REQUEST_RETRIED : REQUEST_NEW;
    request->same = NULL;
    request->is_due = false;
    request->deadline_ms = now_ms + FORWARD_DEADLINE_MS;
    request->again_ms = 0;
    request->sending = 0;
    request->lane = NULL;
    request->sent_bytes = 0;
    request->was_held_for_leader = false;
    backlog_set_time(&forward->backlog, now_ms);

    struct command_request *known = find(forward, &command->id);
    if (known != NULL && known->content != request->content) {
        respond_at_once(forward, request, CHAT_ID_USED);
        return;
    }
    if (known == NULL && backlog_refuses(&forward->backlog, request, forward->waiting)) {
        respond_at_once(forward, request, CHAT_BUSY);
        return;
    }
    forward->waiting++;
    if (known != NULL) {
        request->same = known->same;
        known->same = request;
        return;
    }
    HASH_ADD(hh, forward->by_id, command.id, sizeof command->id, request);
    DL_APPEND(forward->all, request);
    if (backlog_pass(&forward->backlog, request)) make_due(forward, request);
}

static void send_one(struct forward *forward, struct command_request *request, uint64_t now_ms)
{
    request->is_due = false;
    request->command.retried = request->state == REQUEST_RETRIED;
    if (request->state == REQUEST_NEW) request->state = REQUEST_SENT;
    request->again_ms = now_ms + forward->election_timeout_ms * 3 / 2;
    request->sending = forward->last_sending;
    forward->handler.send(forward->handler.owner, &request->command, request->sending);
}

void forward_flush(struct forward *forward, bool has_leader, uint64_t now_ms)
{
    struct command_request *request;
    forward->has_leader = has_leader;
    backlog_set_time(&forward->backlog, now_ms);
    if (!has_leader) return;
    while ((request = backlog_next(&forward->backlog)) != NULL)
        make_due(forward, request);
    request = forward->due;
    if (request == NULL) return;
    forward->last_sending++;
    forward->due = NULL;
    forward->due_last = &forward->due;
    while (request != NULL) {
        /* Read this first: the request may be rejected at once, and freed. Others stay, because
         * each has an id of its own. */
        struct command_request *next = request->next_due;
        send_one(forward, request, now_ms);
        request = next;
    }
    forward->handler.flush(forward->handler.owner);
}

/* Sends it again. A rejection of the first copy no longer counts. */
static void again(struct forward *forward, struct command_request *request)
{
    if (backlog_holds(request)) return;
    if (request->state == REQUEST_SENT) {
        request->state = REQUEST_RETRIED;
        request->sending = 0;
    }
    make_due(forward, request);
}

static uint64_t waited_ms(const struct command_request *request, uint64_t now_ms)
{
    return now_ms - (request->deadline_ms - FORWARD_DEADLINE_MS);
}

/* Has there been no leader for too long? Then answer before the deadline. */
static bool is_hopeless(const struct forward *forward, const struct command_request *request,
                        uint64_t now_ms)
{
    if (request->state == REQUEST_NEW && !request->was_held_for_leader)
        return waited_ms(request, now_ms) >= leader_patience(forward);
    return !forward->has_leader && waited_ms(request, now_ms) >= NO_LEADER_WAIT_MAX_MS;
}

void forward_tick(struct forward *forward, uint64_t now_ms)
{
    struct command_request *request, *next;
    DL_FOREACH_SAFE(forward->all, request, next) {
        bool never_sent = request->state == REQUEST_NEW;
        bool is_held = forward->has_leader && backlog_holds(request);
        request->was_held_for_leader |= is_held;
        if (is_held && waited_ms(request, now_ms) >= HELD_MAX_MS) {
            struct command_response busy = forward_not_taken(&request->command, CHAT_BUSY);
            respond(forward, request, &busy, false);
        } else if (now_ms >= request->deadline_ms || is_hopeless(forward, request, now_ms)) {
            give_up(forward, request);
        } else if (!never_sent && now_ms >= request->again_ms) {
            again(forward, request);
        }
    }
}

void forward_set_write_time(struct forward *forward, uint64_t write_ms)
{
    forward->backlog.write_ms = write_ms;
}

void forward_leader_changed(struct forward *forward)
{
    struct command_request *request;
    DL_FOREACH(forward->all, request) {
        if (request->state != REQUEST_NEW) again(forward, request);
    }
}

/* An event has the request's id. If its content is the same, accepts the request. Otherwise the id
 * belongs to another message. An erased event has no content, so the caller has to look into its
 * store, which knows the sender. */
static void compare(struct forward *forward, struct command_request *request, uint64_t content,
                    const struct command_response *accepted, bool is_duplicate)
{
    if (content == 0)
        respond(forward, request, &(struct command_response){.kind = RESPONSE_SEARCH_AGAIN}, false);
    else if (content == request->content)
        respond(forward, request, accepted, is_duplicate);
    else
        reject(forward, request, CHAT_ID_USED, 0);
}

/* Answers a request whose id was used before. The window has the latest events that were applied
 * here. Returns false if it does not have the id. */
static bool respond_as_duplicate(struct forward *forward, struct command_request *request)
{
    const struct known_command *known = dedup_find(&forward->chat->window, &request->command.id);
    if (known == NULL) return false;
    compare(forward, request, known->content,
            &(struct command_response){.kind = RESPONSE_ACCEPTED, .number = known->number}, true);
    return true;
}

void forward_applied(struct forward *forward, const struct command_id *id,
                     enum chat_outcome outcome, const struct event *event)
{
    if (forward->by_id == NULL) return;
    struct command_request *request = find(forward, id);
    if (request == NULL) return;
    struct command_response given = {.kind = RESPONSE_ACCEPTED,
                                     .number = event->number,
                                     .index = event->index,
                                     .at_ms = event->at_ms,
                                     .ts_us = ts_of(event)};
    switch (outcome) {
    case CHAT_APPLIED:
        /* Another client may have used the id for another message at the same time. */
        compare(forward, request, event_content(event), &given, false);
        break;
    case CHAT_KNOWN:
        if (!respond_as_duplicate(forward, request)) respond(forward, request, &given, true);
        break;
    case CHAT_USED: /* this is about the command in the log, which may differ from the request */
        if (!respond_as_duplicate(forward, request)) reject(forward, request, CHAT_ID_USED, 0);
        break;
    case CHAT_GONE: /* the command in the log, which may be another one under the same id */
        if (chat_judge(forward->chat, &request->command) == CHAT_REMOVED)
            reject(forward, request, CHAT_REMOVED, 0);
        else
            again(forward, request);
        break;
    case CHAT_SEARCH_AGAIN:
        respond(forward, request, &(struct command_response){.kind = RESPONSE_SEARCH_AGAIN}, false);
        break;
    case CHAT_INVALID: reject(forward, request, CHAT_TEXT_INVALID, 0); break;
    }
}

void forward_rejected(struct forward *forward, const struct command_id *id,
                      enum chat_rejection rejection, uint32_t wait_ms, uint64_t sending)
{
    struct command_request *request = find(forward, id);
    if (request == NULL || request->state == REQUEST_NEW) return;
    /* If the message is not applied here yet, the request is answered when it is. */
    if (rejection == CHAT_DUPLICATE) {
        (void)respond_as_duplicate(forward, request);
        return;
    }
    if (sending != request->sending) return; /* for an earlier copy */
    /* An earlier copy has the same credential, so it cannot be stored any more either. */
    bool is_revoked = rejection == CHAT_SIGNED_OUT && request->command.credential.number != 0;
    if (request->state == REQUEST_SENT || is_revoked) {
        reject(forward, request, rejection, wait_ms);
        return;
    }
    /* The leader may only have the other message in its queue, and an earlier copy of this request
     * may be in the log. So only what is applied here decides. */
    if (rejection == CHAT_ID_USED) {
        (void)respond_as_duplicate(forward, request);
        return;
    }
    /* These may pass, and forward_tick tries again. Meanwhile it must not keep others waiting. */
    if (rejection == CHAT_BUSY || rejection == CHAT_NO_LEADER || rejection == CHAT_TOO_FAST) {
        backlog_remove(&forward->backlog, request, true);
        return;
    }
    respond(forward, request, &(struct command_response){.kind = RESPONSE_UNKNOWN}, false);
}

void forward_dropped(struct forward *forward, const struct command_id *id, bool may_be_in_log)
{
    struct command_request *request = find(forward, id);
    if (request == NULL || backlog_holds(request)) return; /* the copy of an earlier request */
    if (may_be_in_log) {
        again(forward, request);
    } else {
        if (request->state == REQUEST_SENT) request->state = REQUEST_NEW;
        make_due(forward, request);
    }
}

size_t forward_waiting(const struct forward *forward)
{
    return forward->waiting;
}

void forward_results(const struct forward *forward, uint64_t results[5])
{
    for (size_t i = 0; i < 5; i++)
        results[i] = forward->results[i];
}
