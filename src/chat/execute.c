/* The leader accepts or rejects a command here, before it goes into the log. Read from the end.
 *
 * chat_execute accepts a SendMessage if it is not a duplicate, its session has not ended, it is
 * well formed (validate.c), its sender may write in the room (rooms/room_rules.h), and the sender's
 * rate limit allows it. Other commands take the same way, with the rules of their own subject.
 */
#include "base/text.h"
#include "chat/accounts/account_rules.h"
#include "chat/accounts/all_accounts.h"
#include "chat/body.h"
#include "chat/chat_internal.h"
#include "chat/messages/message_rules.h"
#include "chat/permissions.h"
#include "chat/rooms/room_rules.h"
#include "chat/schedules/schedules.h"

int64_t chat_time_of(const struct chat *chat, const struct command *command)
{
    if (command->kind == EVENT_TIME_SET_BACK)
        return command->at_ms < chat->at_ms ? command->at_ms : chat->at_ms;
    return command->at_ms > chat->at_ms ? command->at_ms : chat->at_ms;
}

/* The limit keeps the time of files within their ids. */
bool chat_may_set_back(const struct chat *chat, struct slice body, int64_t to_ms)
{
    uint64_t since_ms;
    return slice_to_u64(body, &since_ms) && since_ms > 0 && since_ms < (uint64_t)to_ms &&
           to_ms <= chat->at_ms && chat->set_back_ms + chat->at_ms - to_ms <= AT_MS_MAX;
}

static enum chat_rejection judge_set_back(const struct chat *chat, const struct command *command)
{
    const struct account *sender = accounts_find(chat->accounts, &command->sender_id);
    if (sender != NULL && sender->role != ROLE_OPERATOR) return CHAT_FORBIDDEN;
    return chat_may_set_back(chat, command->text, chat_time_of(chat, command)) ? CHAT_ACCEPTED
                                                                               : CHAT_FORBIDDEN;
}

enum chat_rejection chat_judge_state(const struct chat *chat, const struct command *command)
{
    int64_t at_ms = chat_time_of(chat, command);
    if (!file_list_is_in_time(command->files, at_ms + chat->set_back_ms)) return CHAT_UPLOAD_GONE;
    enum chat_rejection rejection = accounts_judge(chat->accounts, command);
    if (rejection != CHAT_ACCEPTED || is_account_kind(command->kind)) return rejection;
    if (command->kind == EVENT_TIME_SET_BACK) return judge_set_back(chat, command);
    if (command->kind == EVENT_SETTINGS_NAMED || command->kind == EVENT_RESCUE_SKIPPED)
        return CHAT_ACCEPTED;
    if (command->kind == EVENT_SETTINGS_SHARED) {
        struct slice body = command->text;
        uint64_t replaced = 0;
        (void)slice_to_u64(slice_cut(&body, ' '), &replaced);
        return replaced == chat->last_settings ? CHAT_ACCEPTED : CHAT_BUSY;
    }
    if (is_deletion_kind(command->kind))
        return deletion_judge(chat, chat_find_room(chat, command->room), command);
    rejection = room_judge(chat, command);
    if (rejection != CHAT_ACCEPTED) return rejection;
    if (message_is_closed(chat, command)) return CHAT_POLL_CLOSED;
    return message_has_too_many_pins(chat, command) ? CHAT_PINS_FULL : CHAT_ACCEPTED;
}

/* Not in chat_apply, because a replaced address is erased. */
static enum chat_rejection judge_address(const struct accounts *accounts,
                                         const struct sender_id *id, struct slice address)
{
    const struct account *account = accounts_find(accounts, id);
    const struct account *holder = accounts_find_address(accounts, address);
    /* A reset link has overtaken the command, which may be a thief's. */
    if (account->is_locked && account_has_password(account)) return CHAT_PROOF_REPLACED;
    return holder == NULL || holder == account ? CHAT_ACCEPTED : CHAT_ADDRESS_TAKEN;
}

/* Would the chat accept the scheduled message now? */
static enum chat_rejection judge_new_schedule(const struct chat *chat,
                                              const struct command *command,
                                              const struct account_body *body)
{
    const struct room_card *card = catalog_find_id(chat->catalog, &body->schedule.room);
    if (card == NULL) return CHAT_NO_ROOM;
    struct command message = {.kind = EVENT_MESSAGE_SENT,
                              .room = card->key,
                              .sender_id = command->sender_id,
                              .text = body->text,
                              .thread = body->schedule.thread,
                              .format = command->format};
    enum chat_rejection rejection = chat_check(&chat->limits, &message);
    return rejection == CHAT_ACCEPTED ? room_judge(chat, &message) : rejection;
}

/* Not in chat_apply: see schedules.h. */
static enum chat_rejection judge_schedule(const struct chat *chat, const struct command *command,
                                          const struct account_body *body)
{
    const struct account *owner = accounts_find(chat->accounts, &command->account);
    const struct scheduled *known = account_schedule(owner, body->schedule.id);
    if (command->kind == EVENT_SCHEDULE_SET) {
        if (known == NULL && owner->schedules_count >= SCHEDULES_MAX) return CHAT_SCHEDULES_FULL;
        return command->is_rescued ? CHAT_ACCEPTED : judge_new_schedule(chat, command, body);
    }
    if (known == NULL) return CHAT_NO_SCHEDULE;
    if (command->kind == EVENT_SCHEDULE_ENDED) return CHAT_ACCEPTED;
    /* A pause can come between a message and its record. */
    bool is_open = known->failure == 0 || body->result == SCHEDULE_TOLD ||
                   (known->failure == CHAT_RESTORED && body->result != SCHEDULE_FAILED);
    bool is_same =
        known->number == body->schedule.number && known->due_ms == body->schedule.due_ms && is_open;
    return is_same ? CHAT_ACCEPTED : CHAT_TOO_LATE;
}

static enum chat_rejection judge_account(const struct chat *chat, const struct command *command)
{
    struct account_body body;
    enum event_kind kind = command->kind;
    if (chat_has_bot_list(chat)) return CHAT_BUSY; /* the leader is about to convert it */
    enum chat_rejection rejection = chat_judge_state(chat, command);
    if (rejection != CHAT_ACCEPTED || !account_body_read(&body, kind, command->text))
        return rejection;
    /* Not in chat_apply: a node that has backfilled may lack an erased person's subscriptions and
     * named tokens. */
    const struct account *account = accounts_find(chat->accounts, &command->account);
    if ((kind == EVENT_PUSH_ENDED && account_subscriber(account, body.number) == NULL) ||
        (kind == EVENT_CREDENTIAL_ENDED && account_credential(account, body.number) == NULL))
        return CHAT_NO_CREDENTIAL;
    if (kind == EVENT_IDENTITY_LINKED && accounts_find_identity(chat->accounts, body.text) != NULL)
        return CHAT_ACCOUNT_EXISTS;
    if (is_schedule_kind(kind)) return judge_schedule(chat, command, &body);
    if (is_item_kind(kind)) return accounts_judge_item(chat->accounts, command);
    if (kind == EVENT_EMAIL_SET) return judge_address(chat->accounts, &command->account, body.text);
    if (general_kind(kind) == EVENT_LOGIN_SET || kind == EVENT_FORMER_LOGIN_SET)
        return accounts_judge_name(chat->accounts, &command->account, EVENT_LOGIN_SET, body.text);
    if (kind == EVENT_NAME_SET || body.role == ROLE_BOT)
        return accounts_judge_name(chat->accounts, &command->account, kind, body.text);
    return CHAT_ACCEPTED;
}

/* Did the node that took the command search all events that are older than the window? */
bool chat_is_decidable(const struct chat *chat, const struct command *command)
{
    return command->unseen_up_to >= chat->window.first - 1;
}

static bool is_in_force(const struct chat *chat, const struct credential_id *id)
{
    const struct account *account = accounts_find(chat->accounts, &id->account);
    return account_credential(account, id->number) != NULL ||
           account_runs_schedule(account, id->number);
}

/* Not in chat_apply: a node that has backfilled may lack an erased person's named tokens. Still, no
 * revocation gets between this check and the command's place in the log. The leader has applied all
 * earlier entries, and a command that ends a credential or pauses a schedule also ends its
 * batch. */
static enum chat_rejection judge_credential(const struct chat *chat, const struct command *command)
{
    const struct credential_id *id = &command->credential;
    if (id->number == 0 || is_in_force(chat, id)) return CHAT_ACCEPTED;
    /* The rejection is final, so it needs a leader that has the credential's event and knows that
     * no earlier copy of the command was stored. */
    return id->number <= chat->number && chat_is_decidable(chat, command) ? CHAT_SIGNED_OUT
                                                                          : CHAT_BUSY;
}

enum chat_rejection chat_judge(const struct chat *chat, const struct command *command)
{
    const struct known_command *known = dedup_find(&chat->window, &command->id);
    bool is_same = known != NULL && content_matches(known->content, command_content(command));
    if (is_same) return CHAT_DUPLICATE; /* even if it is older than the settings checked below */

    enum chat_rejection rejection = judge_credential(chat, command);
    if (rejection == CHAT_ACCEPTED) rejection = chat_check(&chat->limits, command);
    if (rejection != CHAT_ACCEPTED) return rejection;
    /* Data format 1 has rooms with invisible characters, and people still use them. */
    if (text_has_unseen(command->room) && chat_find_room(chat, command->room) == NULL)
        return CHAT_ROOM_INVALID;
    if (known != NULL) return CHAT_ID_USED;
    if (!message_has_room(chat, command)) return CHAT_NO_MESSAGE;
    if (message_is_removed(chat, command)) return CHAT_REMOVED;
    if (is_account_kind(command->kind)) return judge_account(chat, command);
    /* Checked last, because a message that is in the log may be older than the bot. */
    bool is_allowed = accounts_allow(chat_accounts(chat), command->sender, &command->sender_id) ||
                      (command->is_rescued && accounts_find(chat->accounts, &command->sender_id));
    return is_allowed ? chat_judge_state(chat, command) : CHAT_NAME_TAKEN;
}

/* The sender that the rate limit counts: the same name at another address is another sender. */
static struct sender_id payer_of(const struct command *command)
{
    struct sender_id payer = command->sender_id;
    for (size_t i = 0; i < sizeof command->address; i++)
        payer.bytes[i] ^= (uint8_t)(command->address >> (8 * i));
    return payer;
}

/* The first copy of a retried command may have used up the bucket, so this one can use the reserve.
 * It still needs a token, because a page can call any message retried. */
static uint32_t pay(struct rate *rate, const struct sender_id *payer, const struct command *command,
                    uint64_t now_ms)
{
    return command->retried ? rate_take_again(rate, payer, now_ms) : rate_take(rate, payer, now_ms);
}

/* Takes a token from both of a bot's buckets, or from neither. So the rejected messages of one room
 * cost the other rooms nothing, and a rejected message allocates no bucket. */
static uint32_t pay_as_bot(struct chat *chat, const struct command *command, uint64_t now_ms)
{
    struct sender_id in_room = command->sender_id;
    struct room_key room = room_key_of(command->room);
    for (size_t i = 0; i < sizeof room.bytes; i++)
        in_room.bytes[i] ^= room.bytes[i];
    uint32_t wait_ms = rate_wait(&chat->bot_rate, &command->sender_id, now_ms, command->retried);
    if (wait_ms == 0) wait_ms = pay(&chat->bot_room_rate, &in_room, command, now_ms);
    if (wait_ms == 0) wait_ms = pay(&chat->bot_rate, &command->sender_id, command, now_ms);
    return wait_ms;
}

static uint32_t pay_for(struct chat *chat, const struct command *command, uint64_t now_ms)
{
    const struct accounts *accounts = chat_accounts(chat);
    const struct account *sender = accounts_find(accounts, &command->sender_id);
    struct sender_id payer = payer_of(command);
    if (command_is_by_operator(command) || command->is_rescued) return 0;
    if (!is_conversation_kind(command->kind)) {
        bool is_free = command->sender.len > 0 || accounts_is_admin(accounts, &command->sender_id);
        return is_free ? 0 : pay(&chat->account_rate, &payer, command, now_ms);
    }
    if (sender != NULL && sender->role == ROLE_BOT) return pay_as_bot(chat, command, now_ms);
    return pay(&chat->rate, &payer, command, now_ms);
}

enum chat_rejection chat_execute(struct chat *chat, const struct command *command, uint64_t now_ms,
                                 uint32_t *wait_ms)
{
    enum chat_rejection rejection = chat_judge(chat, command);
    *wait_ms = rejection == CHAT_ACCEPTED ? pay_for(chat, command, now_ms) : 0;
    return *wait_ms == 0 ? rejection : CHAT_TOO_FAST;
}
