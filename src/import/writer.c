/* Sends the commands of an import to the chat, and stores their events.
 *
 * The chat's rules are made for the present. So a bot is active, and a former member is in a
 * private room, only for as long as the import needs it.
 */
#include "base/mem.h"
#include "chat/markup/people.h"
#include "chat/permissions.h"
#include "import/import.h"
#include "offline/fresh_dir.h"

bool writer_send(struct import *import, const struct person *sender, struct command *command,
                 struct event *event)
{
    struct chat *chat = import->chat;
    struct event unused;
    uint8_t random[10];
    if (import->failure != 0) return false;
    if (event == NULL) event = &unused;
    if (sender == NULL) {
        command->sender = slice_of(OPERATOR_NAME);
        sender_id_of_api(&command->sender_id, command->sender);
    } else {
        command->sender = slice_from(sender->role == ROLE_BOT ? sender->login : NULL);
        command->sender_id = sender->id;
    }
    command->at_ms = import->at_ms;
    command->unseen_up_to = chat->number;
    command->format = DATA_FORMAT_NEWEST;
    command->salt.is_set = true;
    crypto_random(command->salt.bytes, sizeof command->salt.bytes);
    /* For a message in a room that exists, chat_apply checks all that chat_judge would. */
    if (command->kind != EVENT_MESSAGE_SENT) {
        crypto_random(random, sizeof random);
        command_id_make(&command->id, command->at_ms, random);
        if (chat_judge(chat, command) != CHAT_ACCEPTED) return false;
    }
    LOCAL_BUF(mentions, MENTION_LIST_MAX);
    if (command_may_mention(command))
        mentions_resolve(&mentions, command, chat->accounts, slice_of(""));
    struct command resolved = *command;
    resolved.mentions = buf_slice(&mentions);
    if (chat_apply(chat, &resolved, chat->number + 1, event) != CHAT_APPLIED) return false;
    struct shared *bytes = import->dir == NULL ? NULL : event_encode(event);
    event->mentions = slice_of(""); /* the list ends with this call */
    if (bytes != NULL) import->failure = fresh_dir_add(import->dir, bytes, &import->errmsg);
    shared_unref(bytes);
    return import->failure == 0;
}

bool writer_in_room(struct import *import, const struct person *sender, const struct room *room,
                    enum event_kind kind, struct slice text)
{
    struct command command = {.kind = kind, .room = slice_from(room->key), .text = text};
    return writer_send(import, sender, &command, NULL);
}

bool writer_about(struct import *import, const struct person *account, enum event_kind kind,
                  struct slice text)
{
    struct command command = {.kind = kind, .text = text};
    if (account == NULL)
        sender_id_of_api(&command.account, slice_of(OPERATOR_NAME));
    else
        command.account = account->id;
    return writer_send(import, NULL, &command, NULL);
}

bool writer_member(struct import *import, const struct room *room, enum event_kind kind,
                   const struct person *person)
{
    LOCAL_BUF(id, 2 * sizeof person->id);
    buf_add_hex(&id, &person->id, sizeof person->id);
    return writer_in_room(import, room->creator, room, kind, buf_slice(&id));
}

/* ---- bots ---- */

/* An import keeps at most BOTS_MAX active, so the one that has been silent longest gives way. */
static size_t free_bot_place(struct import *import)
{
    size_t oldest = 0;
    if (import->bots_count < BOTS_MAX) return import->bots_count++;
    for (size_t i = 1; i < BOTS_MAX; i++) {
        if (import->bots[i]->last_number < import->bots[oldest]->last_number) oldest = i;
    }
    import->bots[oldest]->is_active = false;
    (void)writer_about(import, import->bots[oldest], EVENT_ACCOUNT_DEACTIVATED, slice_of(""));
    return oldest;
}

bool writer_activate_bot(struct import *import, struct person *bot)
{
    bot->last_number = import->chat->number;
    if (bot->is_active) return true;
    import->bots[free_bot_place(import)] = bot;
    LOCAL_BUF(body, ACCOUNT_BODY_MAX);
    account_body_add(&body, EVENT_ACCOUNT_CREATED,
                     &(struct account_body){.role = ROLE_BOT,
                                            .created_ms = import->at_ms,
                                            .text = slice_from(bot->login)});
    bot->is_active = writer_about(import, bot, EVENT_ACCOUNT_CREATED, buf_slice(&body));
    return bot->is_active;
}

/* ---- visits ---- */

/* Slackbot may have written in more rooms than an account can be in. */
static bool end_a_visit(struct import *import, const struct person *person)
{
    for (size_t i = 0; i < import->visits_count; i++) {
        struct visit visit = import->visits[i];
        if (visit.person != person) continue;
        import->visits[i] = import->visits[--import->visits_count];
        return writer_member(import, visit.room, EVENT_MEMBER_REMOVED, person);
    }
    return false;
}

bool writer_admit(struct import *import, struct person *person, const struct room *room)
{
    if (person->role == ROLE_BOT && !writer_activate_bot(import, person)) return false;
    if (room->kind == ROOM_PUBLIC ||
        account_membership(accounts_find(import->chat->accounts, &person->id), &room->id) != NULL)
        return true;
    if (room->kind == ROOM_DIRECT) return false;
    if (!writer_member(import, room, EVENT_MEMBERS_ADDED, person) &&
        !(end_a_visit(import, person) && writer_member(import, room, EVENT_MEMBERS_ADDED, person)))
        return false;
    if (import->visits_count % 1024 == 0)
        import->visits =
            mem_grow(import->visits, (import->visits_count + 1024) * sizeof *import->visits);
    import->visits[import->visits_count++] = (struct visit){person, room};
    return true;
}

void writer_dismiss_all(struct import *import)
{
    for (size_t i = 0; i < import->visits_count && import->failure == 0; i++) {
        const struct visit *visit = &import->visits[i];
        (void)writer_member(import, visit->room, EVENT_MEMBER_REMOVED, visit->person);
        if (import->failure != 0 ||
            account_membership(accounts_find(import->chat->accounts, &visit->person->id),
                               &visit->room->id) == NULL)
            continue;
        import->failure = errmsg_fail(&import->errmsg, ERR_DATA,
                                      "cannot remove %s from a private room", visit->person->login);
    }
    for (size_t i = 0; i < import->bots_count; i++)
        (void)writer_about(import, import->bots[i], EVENT_ACCOUNT_DEACTIVATED, slice_of(""));
}
