/* Commands from pages, and the answers to them. */
#include "chat/changes.h"
#include "node/commands.h"
#include "node/viewers_inside.h"

static void on_answer(void *owner, struct command_mail *mail)
{
    struct viewers *viewers = owner;
    static const enum live_outcome of_answer[] = {[ANSWER_ACCEPTED] = LIVE_ACCEPTED,
                                                  [ANSWER_REFUSED] = LIVE_REFUSED,
                                                  [ANSWER_UNKNOWN] = LIVE_UNKNOWN,
                                                  [ANSWER_SEARCH_AGAIN] = LIVE_UNKNOWN};
    struct viewer *viewer = viewers_find(viewers, mail->viewer);
    if (viewer == NULL) return; /* the page has gone */
    struct errmsg sentence;
    struct live_info info = {.kind = LIVE_ANSWERED,
                             .id = mail->request.command.id,
                             .text = mail->request.command.text,
                             .outcome = of_answer[mail->answer.kind],
                             .refusal = mail->answer.refusal,
                             .number = mail->answer.number};
    if (info.outcome == LIVE_REFUSED) info.sentence = slice_from(commands_explain(&sentence, mail));
    live_inform(viewer->live, mail->ref.len == 0 ? NULL : &mail->ref, &info);
}

void viewers_dispatch(void *owner, struct live *live, const struct live_ref *ref,
                      const struct send_message *command)
{
    struct viewers *viewers = owner;
    const struct viewer *viewer = live->host_data;
    struct command_mail *mail = command_mail_new(viewers->thread, command);
    mail->on_answer = on_answer;
    mail->owner = viewers;
    mail->viewer = viewer->id;
    mail->is_for_page = true;
    mail->ref = *ref;
    commands_send(viewers->thread, mail, live->channel->connection);
}

static void on_said(void *owner, struct command_mail *mail)
{
    const struct answer *answer = &mail->answer;
    struct errmsg sentence;
    struct say_answer said = {.wait_ms = SAY_AGAIN_MS};
    bool is_refused = answer->kind == ANSWER_REFUSED;
    if (answer->kind == ANSWER_ACCEPTED) said.number = answer->number;
    if (is_refused && answer->refusal == CHAT_TOO_FAST) said.wait_ms = answer->wait_ms;
    bool may_pass = answer->refusal == CHAT_TOO_FAST || answer->refusal == CHAT_BUSY ||
                    answer->refusal == CHAT_NO_LEADER;
    if (is_refused && !may_pass) said.refused = commands_explain(&sentence, mail);
    say_answered(owner, &said);
}

void viewers_say(void *owner, void *connection, struct saying *saying,
                 const struct send_message *command)
{
    struct viewers *viewers = owner;
    struct command_mail *mail = command_mail_new(viewers->thread, command);
    mail->is_for_page = true;
    mail->on_answer = on_said;
    mail->owner = saying;
    commands_send(viewers->thread, mail, connection);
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
