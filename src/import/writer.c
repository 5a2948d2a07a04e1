/* Writes the events of an import.
 *
 * The chat's rules about rooms are made for the present: a former member could not write, and an
 * archived room would take no message. So only commands about accounts are judged. The chat checks
 * all others as it checks a backup, and the callers keep to its limits.
 */
#include "chat/markup/people.h"
#include "chat/messages/slack_ts.h"
#include "chat/permissions.h"
#include "import/import.h"
#include "offline/fresh_dir.h"

bool writer_append(struct import *import, struct event *event)
{
    struct chat *chat = import->chat;
    const struct chat_room *room = chat_find_room(chat, event->room);
    if (import->failure != 0) return false;
    event->number = chat->number + 1;
    if (!is_change(event)) event->seq = (room == NULL ? 0 : room->seq) + is_message(event);
    chat_place(chat, event);
    if (!event->is_erased || !event->is_plain) event_digest(&event->digest, &chat->digest, event);
    if (chat_take(chat, event, &import->errmsg) != 0) return false;
    bool is_past = chat == &import->past.chat;
    if (!is_past && import->dir == NULL) return true;
    struct shared *bytes = event_encode(event);
    if (is_past)
        past_add(&import->past, shared_slice(bytes));
    else
        import->failure = fresh_dir_add(import->dir, bytes, &import->errmsg);
    shared_unref(bytes);
    return import->failure == 0;
}

static bool is_accepted(const struct chat *chat, const struct command *command)
{
    if (command_begins_stream(command)) return false; /* a bot's message without words */
    if (is_account_kind(command->kind) || command->kind == EVENT_ROOM_DEFAULT_SET)
        return chat_judge(chat, command) == CHAT_ACCEPTED;
    return chat_check(&chat->limits, command) == CHAT_ACCEPTED;
}

bool writer_send(struct import *import, const struct person *sender, struct command *command,
                 struct event *event)
{
    struct event unused;
    uint8_t random[10];
    if (event == NULL) event = &unused;
    if (sender == NULL) {
        command->sender = slice_of(OPERATOR_NAME);
        sender_id_of_api(&command->sender_id, command->sender);
    } else {
        command->sender = slice_from(sender->role == ROLE_BOT ? sender->login : NULL);
        command->sender_id = sender->id;
    }
    command->at_ms = import->at_ms;
    command->format = DATA_FORMAT_NEWEST;
    if (command->kind != EVENT_MESSAGE_SENT) {
        crypto_random(random, sizeof random);
        command_id_make(&command->id, command->at_ms, random);
        if (!is_accepted(import->chat, command)) return false;
    }
    LOCAL_BUF(mentions, MENTION_LIST_MAX);
    if (mentions_are_lawful(command->mentions, command->kind, command->text))
        buf_add(&mentions, command->mentions);
    else if (command_may_mention(command) && accounts_enabled(import->chat->accounts))
        mentions_resolve(&mentions, command, import->past.chat.accounts, slice_of(""));
    *event = (struct event){.kind = command->kind,
                            .version = command->format,
                            .is_imported = true,
                            .seq = command->about_seq,
                            .about = command->about,
                            .thread = command->thread,
                            .is_broadcast = command->is_broadcast,
                            .account = command->account,
                            .room = command->room,
                            .sender = command->sender,
                            .sender_id = command->sender_id,
                            .id = command->id,
                            .at_ms = command->at_ms,
                            .body = command->text,
                            .files = command->files,
                            .mentions = buf_slice(&mentions),
                            .salt.is_set = true};
    ts_assign(event, is_message(event) ? import->ts_us : import->chat->next_ts_us);
    crypto_random(event->salt.bytes, sizeof event->salt.bytes);
    bool is_written = writer_append(import, event);
    event->mentions = slice_of(""); /* the list ends with this call */
    return is_written;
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

void writer_enable_accounts(struct import *import)
{
    if (!accounts_enabled(import->chat->accounts))
        (void)writer_about(import, NULL, EVENT_ACCOUNTS_ENABLED, slice_of(""));
}
