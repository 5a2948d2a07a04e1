#include "node/commands.h"

#include "base/clock.h"
#include "base/mem.h"
#include "cluster/forward.h"
#include "node/rooms.h"
#include "store/about.h"

/* While the store is too far behind to decide about a command, it is tried again at this interval.
 * Each try may cost a log entry that makes no event. */
enum { RETRY_MAX_MS = FORWARD_DEADLINE_MS, RETRY_EVERY_MS = 100 };
/* A command may be about a message that this node's store does not have yet. After this time the
 * leader is asked. */
enum { ABOUT_MAX_MS = 500 };

struct command_mail *command_mail_new(struct web_thread *thread, const struct send_message *command)
{
    struct command_mail *mail = mem_new(sizeof *mail + command_texts_len(command));
    mail->thread = thread;
    mail->started_ns = clock_ns();
    mail->deadline_ms = clock_ms() + RETRY_MAX_MS;
    mail->applied = thread->applied;
    command_copy(&mail->request.command, command, mail->text);
    return mail;
}

static void deliver(struct web_thread *thread, struct command_mail *mail)
{
    histogram_add(&thread->counters.command_duration, (clock_ns() - mail->started_ns) / 1000);
    mail->on_answer(mail->owner, mail);
    mem_free(mail);
}

static void deliver_later(void *owner)
{
    struct command_mail *mail = owner;
    deliver(mail->thread, mail);
}

static int find(struct event_reader *reader, const struct command_id *id, struct event *event)
{
    uint64_t number;
    int rv = event_reader_command(reader, id, &number);
    if (rv != 0) return rv;
    return event_reader_get(reader, number, event, NULL) == 0 ? 0 : ERR_DATA;
}

/* Is the cluster's data format at least 2? Before that, commands have no ids of their own, and only
 * messages can be sent. */
static bool has_format_2(const struct web_thread *thread)
{
    const struct report *report = thread->report;
    return report != NULL && report->cluster.format >= 2;
}

static bool is_equal(const struct sender_id *a, const struct sender_id *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* A program's name has one sender id with a token and another without. Sets `other` to the one that
 * the command does not use. Returns false for a command from a page. */
static bool find_other_sender(struct sender_id *other, const struct send_message *command)
{
    struct sender_id with_token, without;
    sender_id_of_program(&with_token, command->sender);
    sender_id_of_api(&without, command->sender);
    bool has_token = is_equal(&command->sender_id, &with_token);
    *other = has_token ? without : with_token;
    return has_token || is_equal(&command->sender_id, &without);
}

static bool is_same_message(const struct event *event, const struct send_message *command)
{
    struct sender_id other;
    /* An erased text cannot be compared, so then the id decides. */
    bool has_same_text = event->is_erased || slice_equal(event->body, command->text) ||
                         event->kind == EVENT_MESSAGE_REMOVED;
    if (event->kind != command->kind || event->about != command->about) return false;
    if (!slice_equal(event->room, command->room) || !has_same_text) return false;
    return is_equal(&event->sender_id, &command->sender_id) ||
           (find_other_sender(&other, command) && is_equal(&event->sender_id, &other));
}

static bool is_of_another(const struct event *event, const struct send_message *command)
{
    return (!is_equal(&event->sender_id, &command->sender_id) ||
            !slice_equal(event->room, command->room)) &&
           !is_same_message(event, command);
}

/* Searches for the same message under the own id that its sender had before the name got or lost a
 * token. */
static bool find_before(struct event_reader *reader, const struct send_message *command,
                        struct event *event)
{
    struct sender_id other;
    struct command_id id;
    struct event found;
    if (!find_other_sender(&other, command)) return false;
    command_id_own(&id, &command->id, &other, command->room);
    if (find(reader, &id, &found) != 0 || !is_same_message(&found, command)) return false;
    *event = found;
    return true;
}

/* Searches for the event with the command's id. If it is from another sender or room, gives the
 * command an id of its own. Returns ERR_BUSY if the store needs the events up to mail->applied to
 * decide. */
static int find_or_rename(struct command_mail *mail, const struct event_meta *meta,
                          struct event *event)
{
    const struct web_thread *thread = mail->thread;
    struct event_reader *reader = mail->thread->reader;
    struct send_message *command = &mail->request.command;
    struct sender_id other;
    int rv = find(reader, &command->id, event);
    if (rv != 0 || !command->id_is_text || !is_of_another(event, command)) return rv;

    struct command_id own;
    struct event own_event;
    command_id_own(&own, &command->id, &command->sender_id, command->room);
    rv = find(reader, &own, &own_event);
    if (rv == ERR_NOT_FOUND && find_before(reader, command, event)) return 0;
    if (rv == ERR_NOT_FOUND && meta->number < mail->applied && find_other_sender(&other, command))
        return ERR_BUSY;
    if (rv != 0 && !has_format_2(thread)) return 0;
    if (rv == 0) *event = own_event;
    command->id = own;
    command->id_is_text = false;
    command->retried = false; /* no copy under this id has been sent */
    return rv;
}

/* Checks the message that a command is about, and completes the command with what is known of it.
 * Returns 0 with `refusal` set, or an error if the store cannot tell yet. */
static int check_about(struct command_mail *mail, const struct event_meta *meta,
                       enum chat_refusal *refusal)
{
    struct send_message *command = &mail->request.command;
    if (command_is_plain(command)) return 0;
    *refusal = CHAT_NOT_YET;
    if (!has_format_2(mail->thread)) return 0;
    *refusal = CHAT_ACCEPTED;
    if (event_kinds[command->kind].subject == SUBJECT_ROOM) return 0;

    if (command->about > meta->number && !mail->has_all) return ERR_BUSY;
    return about_check(mail->thread->reader, command, mail->is_by_admin, &mail->digest, refusal);
}

/* Searches the store for the command. Returns 0 with the answer filled in, ERR_NOT_FOUND with
 * unseen_up_to set, or ERR_BUSY if the store cannot decide yet. If the store cannot be read, a
 * plain message gets ERR_NOT_FOUND with unseen_up_to 0: the chat then decides without the store, or
 * answers ANSWER_SEARCH_AGAIN. */
static int look_in_store(struct web_thread *thread, struct command_mail *mail)
{
    struct send_message *command = &mail->request.command;
    struct event_reader *reader = thread->reader;
    struct event_meta meta;
    struct event event;

    command->unseen_up_to = 0;
    int rv = event_reader_begin(reader, &meta);
    if (rv != 0) return command_is_plain(command) ? ERR_NOT_FOUND : ERR_BUSY;
    rv = find_or_rename(mail, &meta, &event);
    if (rv == ERR_NOT_FOUND) {
        enum chat_refusal refusal = CHAT_ACCEPTED;
        command->unseen_up_to = meta.number;
        if (check_about(mail, &meta, &refusal) != 0) rv = ERR_BUSY;
        if (rv != ERR_BUSY && refusal != CHAT_ACCEPTED) {
            mail->is_of_store = true;
            mail->answer = (struct answer){.kind = ANSWER_REFUSED, .refusal = refusal};
            event_reader_end(reader);
            return 0;
        }
    }
    if (rv == 0) {
        bool is_same = is_same_message(&event, command);
        mail->is_of_store = true;
        mail->answer = (struct answer){.kind = is_same ? ANSWER_ACCEPTED : ANSWER_REFUSED,
                                       .refusal = is_same ? CHAT_ACCEPTED : CHAT_ID_USED,
                                       .number = event.number,
                                       .index = event.index,
                                       .at_ms = event.at_ms};
    }
    event_reader_end(reader);
    return rv;
}

static void send_checked(struct web_thread *thread, struct command_mail *mail);

static void send_again(void *owner)
{
    struct command_mail *mail = owner;
    send_checked(mail->thread, mail);
}

static void on_barrier(void *owner, int status)
{
    struct command_mail *mail = owner;
    mail->has_all = status == 0;
    if (mail->has_all) {
        send_checked(mail->thread, mail);
        return;
    }
    mail->answer =
        forward_not_taken(&mail->request.command, status == ERR_BUSY ? CHAT_BUSY : CHAT_NO_LEADER);
    web_thread_mail_answer(mail->thread, &mail->mail);
}

/* Tries again when the store has more events. If it still lacks the message, waits until it has all
 * events that any node had accepted. Then it can tell that there is no such message. */
static void wait_for_store(struct web_thread *thread, struct command_mail *mail)
{
    bool is_late = clock_ms() + RETRY_MAX_MS >= mail->deadline_ms + ABOUT_MAX_MS;
    if (!is_late || mail->has_all || mail->request.command.about == 0) {
        background_later(thread->background, RETRY_EVERY_MS, send_again, mail);
        return;
    }
    web_thread_mail_barrier(thread, on_barrier, mail);
}

static void send_checked(struct web_thread *thread, struct command_mail *mail)
{
    int rv = look_in_store(thread, mail);
    if (rv == ERR_BUSY && clock_ms() < mail->deadline_ms) {
        wait_for_store(thread, mail);
        return;
    }
    if (rv == ERR_BUSY) mail->answer = (struct answer){.kind = ANSWER_UNKNOWN};
    /* The event is on its way to this thread, or here already. A mail to this thread arrives after
     * it. */
    if (rv == 0 || rv == ERR_BUSY) {
        web_thread_mail_answer(thread, &mail->mail);
        return;
    }
    mail->mail.kind = MAIL_COMMAND;
    web_thread_mail_domain(thread, &mail->mail);
}

/* Checks all that does not depend on the store. A leader takes a forwarded command that exceeds the
 * limits for a damaged frame and closes the link, so no command may skip this. */
static enum chat_refusal check(struct send_message command)
{
    /* The leader applies chat.message_max, because it knows whether the message was sent before. */
    const struct chat_limits limits = {.text_code_points_max = CHAT_TEXT_CODE_POINTS_MAX};
    /* Placeholders for what about_check fills in: the seq, and a removed message's digest. */
    if (command.about != 0) command.about_seq = 1;
    if (command.kind == EVENT_MESSAGE_REMOVED)
        command.text = slice_of("00000000000000000000000000000000");
    return chat_check(&limits, &command);
}

void commands_send(struct web_thread *thread, struct command_mail *mail, const struct conn *from)
{
    struct send_message *command = &mail->request.command;
    uint32_t wait_ms = 0;
    if (command->kind == EVENT_MESSAGE_REMOVED) command->text.len = 0; /* not the client's */
    enum chat_refusal refusal = check(*command);
    if (refusal == CHAT_ACCEPTED && from != NULL)
        wait_ms = web_thread_rate_address(thread, conn_address(from));
    if (wait_ms > 0) refusal = CHAT_TOO_FAST;
    if (refusal == CHAT_ACCEPTED) {
        send_checked(thread, mail);
        return;
    }
    mail->answer = (struct answer){.kind = ANSWER_REFUSED, .refusal = refusal, .wait_ms = wait_ms};
    background_later(thread->background, 0, deliver_later, mail);
}

const char *commands_explain(struct errmsg *out, const struct command_mail *mail)
{
    const struct answer *answer = &mail->answer;
    if (answer->refusal == CHAT_TOO_FAST && answer->wait_ms > 0) {
        errmsg_set(out, "Slow down a little: try again in %u s.",
                   (unsigned)((answer->wait_ms + 999) / 1000));
    } else if (answer->refusal == CHAT_TEXT_TOO_LONG) {
        chat_explain_length(out, mail->request.command.text,
                            mail->thread->config->chat.message_max);
    } else {
        errmsg_set(out, "%s", chat_refusal_sentence(answer->refusal));
    }
    return out->text;
}

/* Has the leader refused the id as used, though the earlier message may be the same one, or from
 * another sender? Only the store can tell, and it may not have that message yet. */
static bool is_undecided(const struct command_mail *mail)
{
    const struct send_message *command = &mail->request.command;
    struct sender_id other;
    return !mail->is_of_store && mail->answer.kind == ANSWER_REFUSED &&
           mail->answer.refusal == CHAT_ID_USED &&
           (command->id_is_text || find_other_sender(&other, command));
}

static void tell(struct web_thread *thread, struct command_mail *mail)
{
    bool is_taken = is_undecided(mail);
    if (mail->answer.kind != ANSWER_SEARCH_AGAIN && !is_taken) {
        deliver(thread, mail);
        return;
    }
    if (clock_ms() < mail->deadline_ms) {
        /* The first copy may still reach the log, unless the leader refused it. So without a
         * leader the answer is now UNKNOWN, not REFUSED. */
        if (!is_taken) mail->request.command.retried = true;
        background_later(thread->background, RETRY_EVERY_MS, send_again, mail);
        return;
    }
    mail->answer.kind = ANSWER_UNKNOWN;
    deliver(thread, mail);
}

void answers_add(struct answers *answers, struct command_mail *mail)
{
    mail->mail.next = NULL;
    if (answers->first == NULL)
        answers->first = &mail->mail;
    else
        answers->last->next = &mail->mail;
    answers->last = &mail->mail;
}

static bool has_to_wait(struct web_thread *thread, const struct command_mail *mail)
{
    return mail->is_for_page && rooms_is_resting(thread->rooms, mail->request.command.room);
}

size_t answers_tell(struct web_thread *thread, struct answers *answers, bool all)
{
    struct mail *next = answers->first;
    size_t count = 0;
    *answers = (struct answers){.first = NULL};
    while (next != NULL) {
        struct command_mail *mail = (struct command_mail *)next;
        next = next->next;
        if (!all && has_to_wait(thread, mail)) {
            answers_add(answers, mail);
            continue;
        }
        tell(thread, mail);
        count++;
    }
    return count;
}
