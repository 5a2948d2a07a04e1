#include "offline/repeat_access.h"

#include "base/clock.h"
#include "chat/rescue/overruling.h"
#include "chat/rescue/rescue.h"
#include "store/read_all.h"

struct reading {
    struct event_reader *reader;
    int rv; /* the last error other than ERR_NOT_FOUND */
};

/* ---- the lines ---- */

static const char *const credential_words[] = {[CREDENTIAL_TOKEN] = "the token",
                                               [CREDENTIAL_SESSION] = "a session",
                                               [CREDENTIAL_INVITATION] = "an invitation",
                                               [CREDENTIAL_RESET_LINK] = "a reset link",
                                               [CREDENTIAL_NAMED_TOKEN] = "a named token"};

static const char *login_of(const struct account *account)
{
    if (account->role == ROLE_OPERATOR) return "the operator";
    return account->login[0] != '\0' ? account->login : "a person without a login";
}

static void describe_in_room(struct buf *out, const struct chat *chat,
                             const struct command *command)
{
    struct event event = {.kind = command->kind, .room = command->room, .body = command->text};
    struct sender_id id = target_of(&event, 0).who;
    if (command->kind == EVENT_MEMBER_REMOVED)
        buf_printf(out, "remove %s from ", login_of(accounts_find(chat->accounts, &id)));
    else if (command->kind == EVENT_MANAGER_SET)
        buf_printf(out, "dismiss %s as a manager of ",
                   login_of(accounts_find(chat->accounts, &id)));
    else
        buf_printf(out, command->kind == EVENT_ROOM_ARCHIVED ? "archive "
                                                             : "let only managers post in ");
    repeating_add_title(out, chat, command->room);
}

static void describe(struct buf *out, const struct chat *chat, const struct command *command)
{
    const struct account *account = accounts_find(chat->accounts, &command->account);
    const char *login = account == NULL ? "" : login_of(account);
    struct account_body body;
    (void)account_body_read(&body, command->kind, command->text);
    switch ((int)general_kind(command->kind)) {
    case EVENT_ROOM_ARCHIVED:
    case EVENT_ROOM_ANNOUNCEMENT_SET:
    case EVENT_MEMBER_REMOVED:
    case EVENT_MANAGER_SET: describe_in_room(out, chat, command); break;
    case EVENT_ACCOUNTS_ENABLED: buf_printf(out, "switch accounts on"); break;
    case EVENT_ACCOUNT_DEACTIVATED:
        buf_printf(out, "%s %s", account_is_bot(account) ? "remove the bot" : "deactivate", login);
        break;
    case EVENT_ACCOUNT_ACTIVATED: buf_printf(out, "activate %s", login); break;
    case EVENT_ACCOUNT_ERASED: buf_printf(out, "erase %s", login); break;
    case EVENT_ROLE_SET:
        buf_printf(out, "make %s %s %s", login, body.role == ROLE_ADMIN ? "an" : "a",
                   role_names[body.role]);
        break;
    case EVENT_SIGN_IN_RULE_SET:
        buf_printf(out, "set the rule for signing in to %s", rule_names[body.rule]);
        break;
    case EVENT_PASSWORD_SET: buf_printf(out, "give %s their later password", login); break;
    case EVENT_IDENTITY_LINKED: buf_printf(out, "link %s to their provider", login); break;
    case EVENT_FACTOR_SET: buf_printf(out, "give %s their later second factor", login); break;
    case EVENT_EMAIL_SET: buf_printf(out, "change the email address of %s", login); break;
    case EVENT_RESET_LINK_MADE:
        buf_printf(out, "lock out %s until they have a new password", login);
        break;
    case EVENT_CREDENTIAL_ENDED:
        buf_printf(out, "revoke %s of %s",
                   credential_words[account_credential(account, body.number)->kind], login);
        break;
    default: buf_printf(out, "repeat %s for %s", event_kinds[command->kind].type.at, login);
    }
}

/* ---- the steps ---- */

static int checked(struct reading *reading, int rv)
{
    if (rv != 0 && rv != ERR_NOT_FOUND) reading->rv = rv;
    return rv;
}

static int find_id(void *owner, const struct command_id *id, uint64_t *number)
{
    struct reading *reading = owner;
    return checked(reading, event_reader_command(reading->reader, id, number));
}

/* The planner gets no event about a message, so it needs none of their changes. */
static int get_event(void *owner, uint64_t number, struct event *event)
{
    struct reading *reading = owner;
    return checked(reading, event_reader_get(reading->reader, number, event, NULL));
}

static int plan_next(struct repeating *repeating, struct rescue *rescue, struct rescue_step *step,
                     enum rescue_result *result)
{
    struct reading reading = {.rv = 0};
    int rv = repeating_flush(repeating);
    if (rv != 0) return rv;
    reading.rv = event_reader_once(&reading.reader, repeating->store, NULL);
    if (reading.rv == 0) {
        const struct chat *chat = fresh_dir_chat(repeating->dir);
        struct rescue_present present = {.chat = chat,
                                         .now_ms = clock_wall_ms(),
                                         .stored = chat->number,
                                         .find = find_id,
                                         .get = get_event,
                                         .owner = &reading};
        *result = rescue_next(rescue, &present, step);
        event_reader_close(reading.reader);
    }
    return repeating_check(repeating, reading.rv);
}

static int apply(struct repeating *repeating, struct command *command, int64_t at_ms,
                 enum chat_rejection *rejection)
{
    LOCAL_BUF(line, 1024);
    describe(&line, fresh_dir_chat(repeating->dir), command);
    int rv = repeating_apply(repeating, command, at_ms, rejection);
    if (*rejection == CHAT_ACCEPTED)
        repeating_print(repeating, "%.*s", (int)line.len, line.at);
    else
        cli_report(repeating->cli, "restore", 0, "cannot %.*s. %s", (int)line.len, line.at,
                   chat_rejection_message(*rejection));
    return rv;
}

static bool sets_secret(enum event_kind kind)
{
    return kind == EVENT_PASSWORD_SET || kind == EVENT_IDENTITY_LINKED ||
           kind == EVENT_FACTOR_SET || kind == EVENT_EMAIL_SET;
}

static int repeat_planned(struct repeating *repeating)
{
    const struct later_history *later = repeating->later;
    struct rescue *rescue =
        rescue_new(later->events, later->count, later->fork, RESCUE_FOR_RESTORE);
    struct rescue_step step;
    enum rescue_result result = RESCUE_WAIT;
    int rv = 0;
    while (rv == 0 && result != RESCUE_END) {
        enum chat_rejection rejection;
        rv = plan_next(repeating, rescue, &step, &result);
        if (rv != 0 || result != RESCUE_SEND) continue;
        rv = apply(repeating, &step.command, step.event->at_ms, &rejection);
        repeating->has_secret |= sets_secret(step.command.kind);
        if (rejection != CHAT_ACCEPTED) rescue_refuse(rescue, rejection);
    }
    rescue_free(rescue);
    return rv;
}

/* ---- changes that were taken back ---- */

static bool narrows(const struct event *event, const struct account *person)
{
    struct account_body body;
    if (event->kind == EVENT_ACCOUNT_DEACTIVATED) return person->is_active;
    if (event->kind == EVENT_GUEST_ROLE_SET) return person->role != ROLE_GUEST;
    return event->kind == EVENT_ROLE_SET && person->role == ROLE_ADMIN &&
           account_body_read(&body, event->kind, event->body) && body.role != ROLE_ADMIN;
}

/* The planner skips a deactivation or a lower role that was taken back. But that has ended some
 * rights for good, such as the reading of the person's bots. So this repeats both steps. */
static int repeat_taken_back(struct repeating *repeating, const struct event *event)
{
    const struct account *person =
        accounts_find(fresh_dir_chat(repeating->dir)->accounts, &event->account);
    if (!account_is_person(person) || person->is_erased || !narrows(event, person) ||
        repeating_has(repeating, event))
        return 0;
    bool is_role = event->kind != EVENT_ACCOUNT_DEACTIVATED;
    struct command away = repeating_command(event);
    struct command back = repeating_new_command(is_role ? EVENT_ROLE_SET : EVENT_ACCOUNT_ACTIVATED);
    enum chat_rejection rejection;
    back.account = event->account;
    if (is_role) back.text = slice_from(role_names[person->role]);
    repeating_send_as_operator(&away);
    int rv = apply(repeating, &away, event->at_ms, &rejection);
    if (rv != 0 || rejection != CHAT_ACCEPTED) return rv;
    return apply(repeating, &back, event->at_ms, &rejection);
}

int repeat_access(struct repeating *repeating)
{
    int rv = repeat_planned(repeating);
    for (size_t i = 0; i < repeating->later->count && rv == 0; i++) {
        struct event event;
        if (event_decode(&event, shared_slice(repeating->later->events[i]), NULL) == 0)
            rv = repeat_taken_back(repeating, &event);
    }
    return rv;
}
