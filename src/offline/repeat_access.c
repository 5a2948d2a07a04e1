#include "offline/repeat_access.h"

#include "base/clock.h"
#include "base/crypto.h"
#include "chat/rescue/overruling.h"
#include "chat/rescue/rescue.h"
#include "offline/progress.h"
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
    const char *login = login_of(accounts_find(chat->accounts, &id));
    if (command->kind == EVENT_MEMBER_REMOVED)
        buf_printf(out, "remove %s from ", login);
    else
        buf_printf(out, "dismiss %s as a manager of ", login);
    const struct account *reader = accounts_operator(chat->accounts);
    card_add_title(out, catalog_find_for(chat->catalog, reader, command->room), chat->accounts,
                   &reader->id, 0);
}

static void describe(struct buf *out, const struct chat *chat, const struct command *command)
{
    const struct account *account = accounts_find(chat->accounts, &command->account);
    const char *login = account == NULL ? "" : login_of(account);
    struct account_body body;
    (void)account_body_read(&body, command->kind, command->text);
    switch ((int)general_kind(command->kind)) {
    case EVENT_MEMBER_REMOVED:
    case EVENT_MANAGER_SET: describe_in_room(out, chat, command); break;
    case EVENT_ACCOUNTS_ENABLED: buf_printf(out, "switch accounts on"); break;
    case EVENT_ACCOUNT_DEACTIVATED:
        buf_printf(out, "%s %s", account_is_bot(account) ? "remove the bot" : "deactivate", login);
        break;
    case EVENT_ACCOUNT_ERASED: buf_printf(out, "erase %s", login); break;
    case EVENT_ROLE_SET: buf_printf(out, "make %s a %s", login, role_names[body.role]); break;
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

/* A restore plans nothing about messages, so it needs none of their changes. */
static int get_event(void *owner, uint64_t number, struct event *event)
{
    struct reading *reading = owner;
    return checked(reading, event_reader_get(reading->reader, number, event, NULL));
}

static int plan_next(struct fresh_dir *dir, struct rescue *rescue, struct rescue_step *step,
                     enum rescue_result *result, struct errmsg *errmsg)
{
    struct event_store *store;
    struct reading reading = {.rv = 0};
    int rv = fresh_dir_store(dir, &store, errmsg);
    if (rv != 0) return rv;
    reading.rv = event_reader_once(&reading.reader, store, NULL);
    if (reading.rv == 0) {
        const struct chat *chat = fresh_dir_chat(dir);
        struct rescue_present present = {.chat = chat,
                                         .now_ms = clock_wall_ms(),
                                         .stored = chat->number,
                                         .find = find_id,
                                         .get = get_event,
                                         .owner = &reading};
        *result = rescue_next(rescue, &present, step);
        event_reader_close(reading.reader);
    }
    /* cppcheck-suppress duplicateCondition; find_id and get_event may have set it */
    if (reading.rv == 0) return 0;
    return errmsg_fail(errmsg, ERR_IO, "cannot read the restored history: %s",
                       err_words(reading.rv));
}

/* The event keeps its time, unless that is a wrong date in the future. */
static int apply(const struct cli *cli, struct fresh_dir *dir, struct rescue *rescue,
                 struct rescue_step *step, struct errmsg *errmsg)
{
    struct chat *chat = fresh_dir_chat(dir);
    struct command *command = &step->command;
    struct event event;
    int64_t now_ms = clock_wall_ms();
    LOCAL_BUF(line, 1024);
    describe(&line, chat, command);
    command->format = DATA_FORMAT_NEWEST;
    command->at_ms = step->event->at_ms < now_ms ? step->event->at_ms : now_ms;
    command->salt.is_set = true;
    crypto_random(command->salt.bytes, sizeof command->salt.bytes);
    enum chat_rejection rejection = chat_judge(chat, command);
    if (rejection != CHAT_ACCEPTED || chat_apply(chat, command, 0, &event) != CHAT_APPLIED) {
        cli_report(cli, "restore", 0, "cannot %.*s. %s", (int)line.len, line.at,
                   chat_rejection_message(rejection));
        rescue_refuse(rescue, rejection);
        return 0;
    }
    fprintf(cli->out, "    %.*s\n", (int)line.len, line.at);
    struct shared *bytes = event_encode(&event);
    int rv = fresh_dir_add(dir, bytes, errmsg);
    shared_unref(bytes);
    return rv;
}

int repeat_access(const struct cli *cli, struct fresh_dir *dir, uint64_t fork,
                  const struct later_backup *later, struct errmsg *errmsg)
{
    struct rescue *rescue = rescue_new(later->events, later->count, fork, RESCUE_FOR_RESTORE);
    struct rescue_step step;
    enum rescue_result result = RESCUE_WAIT;
    char number[GROUPED_SIZE];
    size_t count = 0;
    int rv = 0;
    fprintf(cli->out, "%s continues this history up to event %s. ", later->path,
            progress_grouped(number, later->number));
    while (rv == 0 && result != RESCUE_END) {
        rv = plan_next(dir, rescue, &step, &result, errmsg);
        if (rv != 0 || result != RESCUE_SEND) continue;
        if (count++ == 0) fputs("The restore repeats from it:\n", cli->out);
        rv = apply(cli, dir, rescue, &step, errmsg);
    }
    fputs(count == 0 ? "It has no revocation to repeat.\n"
                     : "To leave those out, restore again with --as-it-was.\n",
          cli->out);
    rescue_free(rescue);
    return rv;
}
