/* Commands from pages, and the responses to them. */
#include "chat/changes.h"
#include "node/worker/submit.h"
#include "node/worker/viewers_internal.h"

static void on_response(void *owner, struct command_msg *msg)
{
    struct viewers *viewers = owner;
    static const enum live_outcome of_response[] = {[RESPONSE_ACCEPTED] = LIVE_ACCEPTED,
                                                    [RESPONSE_REJECTED] = LIVE_REJECTED,
                                                    [RESPONSE_UNKNOWN] = LIVE_UNKNOWN,
                                                    [RESPONSE_SEARCH_AGAIN] = LIVE_UNKNOWN};
    struct viewer *viewer = viewers_find(viewers, msg->viewer);
    if (viewer == NULL) return; /* the page has gone */
    struct errmsg error_message;
    struct live_info info = {.kind = LIVE_RESPONDED,
                             .id = msg->request.command.id,
                             .text = msg->request.command.text,
                             .outcome = of_response[msg->response.kind],
                             .rejection = msg->response.rejection,
                             .number = msg->response.number};
    if (info.outcome == LIVE_REJECTED)
        info.error_message = slice_from(commands_explain(&error_message, msg));
    live_inform(viewer->live, msg->ref.len == 0 ? NULL : &msg->ref, &info);
}

void viewers_dispatch(void *owner, struct live *live, const struct live_ref *ref,
                      const struct command *command)
{
    struct viewers *viewers = owner;
    const struct viewer *viewer = live->host_data;
    struct command_msg *msg = command_msg_new(viewers->thread, command);
    msg->on_response = on_response;
    msg->owner = viewers;
    msg->viewer = viewer->id;
    msg->is_for_page = true;
    msg->ref = *ref;
    commands_send(viewers->thread, msg, live->channel->connection);
}

static void on_said(void *owner, struct command_msg *msg)
{
    const struct command_response *response = &msg->response;
    struct errmsg error_message;
    struct say_response said = {.wait_ms = SAY_AGAIN_MS};
    bool is_rejected = response->kind == RESPONSE_REJECTED;
    if (response->kind == RESPONSE_ACCEPTED) said.number = response->number;
    if (is_rejected && response->rejection == CHAT_TOO_FAST) said.wait_ms = response->wait_ms;
    bool may_pass = response->rejection == CHAT_TOO_FAST || response->rejection == CHAT_BUSY ||
                    response->rejection == CHAT_NO_LEADER;
    if (is_rejected && !may_pass) said.rejected = commands_explain(&error_message, msg);
    say_responded(owner, &said);
}

void viewers_say(void *owner, void *connection, struct saying *saying,
                 const struct command *command)
{
    struct viewers *viewers = owner;
    struct command_msg *msg = command_msg_new(viewers->thread, command);
    msg->is_for_page = true;
    msg->on_response = on_said;
    msg->owner = saying;
    commands_send(viewers->thread, msg, connection);
}

bool viewers_source(void *owner, struct slice room, uint64_t number, struct buf *out)
{
    const struct viewers *viewers = owner;
    struct message message;
    struct changes changes;
    if (!rooms_read(viewers->thread->rooms, room, number, &message)) return false;
    bool has_text = changes_read(&changes, message.event.changes) && !changes.is_removed;
    if (has_text) buf_add(out, changes_text(&changes, &message.event));
    message_drop(&message);
    return has_text;
}
