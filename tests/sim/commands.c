/* Commands at a simulated computer: as src/node/worker/submit.c, it searches the store for each,
 * secures its files, and answers after the events of an entry are shown. */
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "chat/schedules/schedules.h"
#include "checker_files.h"
#include "cluster/replicate/forward.h"
#include "simulation.h"
#include "store/about.h"
#include "store/read_all.h"
#include "users.h"

enum { SEARCH_AGAIN_MS = 100 };

struct taken {
    struct command_request request; /* first */
    struct computer *computer;
    uint64_t attempt, deadline_ms;
    struct about_text text;
    struct file_request securing;
    struct taken *next; /* answered in the same entry */
    struct command_response response;
    char bytes[];
};

static void deliver(struct taken *taken, const struct command_response *response)
{
    if (response->kind == RESPONSE_ACCEPTED)
        check_files_acknowledged(taken->computer, response->number);
    users_answered(taken->computer->simulation->users, taken->attempt, response);
    mem_free(taken);
}

/* ---- files ---- */

static struct taken *end_securing(struct file_request *request)
{
    struct taken *taken = (struct taken *)((char *)request - offsetof(struct taken, securing));
    users_secures(taken->computer->simulation->users, taken->attempt, false);
    return taken;
}

static void secure(struct taken *taken, void (*on_done)(struct file_request *request))
{
    const struct command *command = &taken->request.command;
    taken->securing = (struct file_request){.task = FILE_SECURE,
                                            .file.command = command->id,
                                            .list = command->files,
                                            .on_done = on_done};
    users_secures(taken->computer->simulation->users, taken->attempt, true);
    computer_tell_files(taken->computer);
    computer_request(taken->computer, &taken->securing);
}

static void send_soon(struct taken *taken);

static void on_secured(struct file_request *request)
{
    struct taken *taken = end_securing(request);
    int status = request->status;
    if (status == 0) {
        send_soon(taken);
        return;
    }
    struct command_response response = forward_not_taken(
        &taken->request.command, status == ERR_NO_LEADER ? CHAT_NO_LEADER : CHAT_BUSY);
    if (status == ERR_NOT_FOUND || status == ERR_FULL) {
        response = (struct command_response){.kind = RESPONSE_REJECTED,
                                             .rejection = status == ERR_FULL ? CHAT_FILES_FULL
                                                                             : CHAT_UPLOAD_GONE};
    }
    deliver(taken, &response);
}

static void on_secured_again(struct file_request *request)
{
    struct taken *taken = end_securing(request);
    if (request->status != 0) taken->response.kind = RESPONSE_UNKNOWN;
    deliver(taken, &taken->response);
}

/* Delivers the response of the leader or the store. The voters may have changed meanwhile. */
static void tell(struct taken *taken)
{
    if (taken->response.kind == RESPONSE_ACCEPTED && taken->request.command.files.len > 0)
        secure(taken, on_secured_again);
    else
        deliver(taken, &taken->response);
}

/* ---- the store and the node ---- */

/* Is it the event of this command? Two commands under one id have other senders. */
static bool is_same(const struct event *event, const struct command *command)
{
    if (event->is_unreadable) return slice_equal(event->room, command->room);
    if (is_schedule_kind(event->kind) || is_schedule_kind(command->kind)) /* they share turns */
        return event->kind == command->kind &&
               (event->is_erased || slice_equal(event->body, command->text));
    return memcmp(&event->sender_id, &command->sender_id, sizeof event->sender_id) == 0;
}

/* Searches the store, as src/node/worker/submit.c does. Returns ERR_NOT_FOUND with unseen_up_to
 * set, 0 with an answer, or ERR_BUSY if the store does not have the message that it is about,
 * or all of its thread, yet. */
static int search(struct taken *taken, struct command_response *response)
{
    struct computer *computer = taken->computer;
    struct command *command = &taken->request.command;
    bool is_operator = event_kinds[command->kind].author == BY_OPERATOR;
    const struct principal principal = {
        .kind = is_operator ? PRINCIPAL_OPERATOR : PRINCIPAL_VISITOR, .id = command->sender_id};
    struct event_meta meta;
    struct event event;
    uint64_t number = 0;
    enum chat_rejection rejection = CHAT_ACCEPTED;
    command->unseen_up_to = 0;
    if (event_reader_begin(computer->reader, &meta) != 0)
        return command_is_plain(command) ? ERR_NOT_FOUND : ERR_BUSY;
    about_find_thread(computer->reader, command);
    uint64_t named = command->about > command->thread ? command->about : command->thread;
    if (command->kind == EVENT_MESSAGES_EXPIRED) named = 0; /* the sweeper has read the message */
    uint32_t format =
        command->thread != 0 || command->kind == EVENT_MESSAGE_PINNED || command->files.len > 0 ? 3
                                                                                                : 2;
    if (command->kind == EVENT_GUEST_ROLE_SET) format = FORMAT_GUESTS;
    int rv = event_reader_command(computer->reader, &command->id, &number);
    if (rv == ERR_NOT_FOUND) command->unseen_up_to = meta.number;
    if (rv == 0) rv = event_reader_get(computer->reader, number, &event, NULL);
    if (rv == 0) {
        rejection = is_same(&event, command) ? CHAT_ACCEPTED : CHAT_ID_USED;
        /* They were removed, or this is a repeat with new uploads, which nobody needs. */
        if (!slice_equal(event.files, command->files)) command->files.len = 0;
    } else if (rv == ERR_UNREADABLE) {
        rv = ERR_BUSY;
    } else if (computer->dir.format < format && !command_is_plain(command)) {
        rejection = CHAT_NOT_YET;
    } else if (named > meta.number ||
               (named != 0 && about_check(computer->reader, NULL, &principal, command, &taken->text,
                                          &rejection) != 0)) {
        rejection = CHAT_ACCEPTED;
        rv = ERR_BUSY;
    }
    if (about_is_premature(computer->reader, command, rejection)) {
        rejection = CHAT_ACCEPTED;
        rv = ERR_BUSY;
    }
    event_reader_end(computer->reader);
    *response = (struct command_response){.kind = RESPONSE_ACCEPTED, .number = number};
    if (rejection == CHAT_ACCEPTED) return rv;
    *response = (struct command_response){.kind = RESPONSE_REJECTED, .rejection = rejection};
    return 0;
}

static void send_command(void *argument)
{
    struct taken *taken = argument;
    if (!taken->computer->is_stopping) {
        node_send(taken->computer->node, &taken->request);
        return;
    }
    struct command_response response = forward_not_taken(&taken->request.command, CHAT_NO_LEADER);
    taken->request.on_response(&taken->request, &response);
}

static void send_soon(struct taken *taken)
{
    struct simulation *simulation = taken->computer->simulation;
    process_call(&taken->computer->process, draw(&simulation->schedule, simulation->lookup_ms + 1),
                 send_command, taken);
}

static void look(void *argument);

/* Returns false if it is too late for that. */
static bool look_again(struct taken *taken)
{
    if (clock_ms() >= taken->deadline_ms) return false;
    users_asks_again(taken->computer->simulation->users, taken->attempt);
    process_call(&taken->computer->process, SEARCH_AGAIN_MS, look, taken);
    return true;
}

static void look(void *argument)
{
    struct taken *taken = argument;
    struct computer *computer = taken->computer;
    struct simulation *simulation = computer->simulation;
    struct command_response response;
    int rv = search(taken, &response);
    if (rv == ERR_BUSY && look_again(taken)) return;
    if (rv == ERR_BUSY) response = (struct command_response){.kind = RESPONSE_UNKNOWN};
    if (rv != ERR_NOT_FOUND) {
        simulation->found += response.kind == RESPONSE_ACCEPTED;
        taken->response = response;
        tell(taken);
        return;
    }
    if (taken->request.command.files.len > 0)
        secure(taken, on_secured);
    else
        send_soon(taken);
}

static void on_response(struct command_request *request, const struct command_response *response)
{
    struct taken *taken = (struct taken *)request;
    struct computer *computer = taken->computer;
    struct command_response given = *response;
    if (given.kind == RESPONSE_SEARCH_AGAIN && look_again(taken)) {
        computer->simulation->searched_again++;
        request->command.retried = true;
        return;
    }
    if (given.kind == RESPONSE_SEARCH_AGAIN) given.kind = RESPONSE_UNKNOWN;
    taken->response = given;
    if (!computer->is_in_entry) {
        tell(taken);
        return;
    }
    taken->next = NULL;
    *computer->answered_last = taken;
    computer->answered_last = &taken->next;
}

void computer_take(struct computer *computer, const struct command *command, uint64_t attempt)
{
    struct taken *taken = mem_new(sizeof *taken + command_texts_len(command));
    taken->computer = computer;
    taken->attempt = attempt;
    taken->deadline_ms = clock_ms() + FORWARD_DEADLINE_MS;
    taken->request.on_response = on_response;
    command_copy(&taken->request.command, command, taken->bytes);
    look(taken);
}

void computer_answer(struct computer *computer)
{
    struct taken *responded = computer->responded;
    computer->is_in_entry = false;
    computer->responded = NULL;
    computer->answered_last = &computer->responded;
    while (responded != NULL) {
        struct taken *next = responded->next;
        tell(responded);
        responded = next;
    }
}
