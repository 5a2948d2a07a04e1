/* Events as the checker compares them, and what a node has made of them. */
#include <string.h>

#include "chat/messages/changes.h"
#include "chat/rooms/room.h"
#include "store/read_all.h"
#include "users_inside.h"

static uint64_t hash_text(struct slice text)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */
    for (size_t i = 0; i < text.len; i++)
        hash = (hash ^ (uint8_t)text.at[i]) * UINT64_C(0x100000001b3);
    return hash;
}

/* The 32 emojis differ in their last byte. */
static unsigned emoji_of(struct slice emoji)
{
    return emoji.len == 0 ? 0 : (unsigned char)emoji.at[emoji.len - 1] % CHECKER_EMOJIS;
}

const enum event_kind deed_kinds[CHECKER_KINDS] = {
    [SAYS] = EVENT_MESSAGE_SENT,           [EDITS] = EVENT_MESSAGE_EDITED,
    [REMOVES] = EVENT_MESSAGE_REMOVED,     [REACTS] = EVENT_REACTION_CHANGED,
    [TAKES_BACK] = EVENT_REACTION_CHANGED, [DESCRIBES] = EVENT_ROOM_DESCRIBED,
    [PINS] = EVENT_MESSAGE_PINNED,         [UNPINS] = EVENT_MESSAGE_PINNED,
    [ADDS_BOT] = EVENT_ACCOUNT_CREATED,    [CREATES] = EVENT_ROOM_CREATED,
    [RENAMES] = EVENT_ROOM_RENAMED,        [ARCHIVES] = EVENT_ROOM_ARCHIVED,
    [ADDS_MEMBERS] = EVENT_MEMBERS_ADDED,  [REMOVES_MEMBER] = EVENT_MEMBER_REMOVED,
    [ENABLES] = EVENT_ACCOUNTS_ENABLED,    [JOINS] = EVENT_ACCOUNT_CREATED,
    [SETS_LOGIN] = EVENT_LOGIN_SET,        [SETS_NAME] = EVENT_NAME_SET,
    [SETS_PASSWORD] = EVENT_PASSWORD_SET,  [SIGNS_IN] = EVENT_SESSION_BEGAN,
    [REVOKES] = EVENT_CREDENTIAL_ENDED,    [INVITES] = EVENT_INVITATION_MADE,
    [SETS_ROLE] = EVENT_ROLE_SET,          [DEACTIVATES] = EVENT_ACCOUNT_DEACTIVATED,
    [ACTIVATES] = EVENT_ACCOUNT_ACTIVATED, [ERASES] = EVENT_ACCOUNT_ERASED,
};

static enum checker_kind kind_of(const struct event *event)
{
    if (event->kind == EVENT_ACCOUNT_CREATED && !slice_starts(event->body, slice_of("bot ")))
        return JOINS;
    for (int kind = 0; kind < CHECKER_KINDS; kind++)
        if (deed_kinds[kind] == general_kind(event->kind)) return (enum checker_kind)kind;
    return ADDS_BOT; /* its token */
}

static struct slice word_at(struct slice body, unsigned place)
{
    for (; place > 0; place--)
        slice_cut(&body, ' ');
    return slice_cut(&body, ' ');
}

static uint64_t number_at(struct slice body, unsigned place)
{
    uint64_t number = 0;
    return slice_to_u64(word_at(body, place), &number) ? number : 0;
}

/* Reads the body without account_body_read, which the checker must not trust. */
static void read_body(struct checker_line *line, const struct event *event)
{
    struct slice body = event->body;
    memcpy(&line->account, event->account.bytes, sizeof line->account);
    line->is_admin = slice_is(word_at(body, line->kind == INVITES ? 4 : 0), "admin");
    if (line->kind == INVITES) line->uses = (unsigned)number_at(body, 3);
    if (line->kind == JOINS) line->link = number_at(body, 2);
    if (line->kind == SIGNS_IN) line->link = number_at(body, 3);
    if (line->kind == REVOKES) line->link = number_at(body, 0);
    if (sets_text(line->kind) && !event->is_erased)
        line->text = hash_text(word_at(body, line->kind == SETS_PASSWORD));
}

static uint64_t read_people(struct slice body)
{
    struct sender_id id;
    uint64_t people = 0;
    for (; slice_to_bytes(slice_first(body, 2 * sizeof id), &id, sizeof id);
         body = slice_skip(body, 2 * sizeof id))
        people |= checker_bit(client_of_id(&id));
    return people;
}

static bool is_of_tour(const struct event *event)
{
    uint64_t id;
    memcpy(&id, event->id.bytes, sizeof id);
    return id >= id_of(TOURIST, 0) && id < id_of(TOURIST + 1, 0);
}

/* The checker follows only its id and its place in the history. No page shows its room. */
static struct checker_line tour_line(const struct event *event)
{
    struct checker_line line = {
        .number = event->number, .kind = TOURS, .room = ROOMS, .client = OPERATOR};
    line.is_of_leader = !is_of_tour(event);
    memcpy(&line.id, event->id.bytes, sizeof line.id);
    memcpy(&line.digest, event->digest.bytes, sizeof line.digest);
    return line;
}

struct checker_line users_line(const struct event *event)
{
    bool is_of_node = event->kind == EVENT_TIME_SET_BACK || event->kind == EVENT_RESCUE_SKIPPED;
    /* A restore gives each room in the bin its full time again. */
    bool is_of_restore = event->kind == EVENT_ROOM_BINNED && event->index == 0;
    if (is_of_tour(event) || is_of_node || is_of_restore) return tour_line(event);
    struct checker_line line = {.number = event->number,
                                .kind = kind_of(event),
                                .about = event->about,
                                .thread = event->thread,
                                .is_broadcast = event->is_broadcast,
                                .is_rescued = event->is_rescued};
    if (is_about_person(line.kind)) read_body(&line, event);
    if (names_people(line.kind)) line.people = read_people(event->body);
    bool has_text =
        line.kind == SAYS || line.kind == EDITS || line.kind == DESCRIBES || line.kind == RENAMES;
    if (has_text && !event->is_erased) line.text = hash_text(event->body);
    if (line.kind == REACTS) line.emoji = emoji_of(event->body);
    if (line.kind == REACTS && event->body.at[0] == '-') line.kind = TAKES_BACK;
    if (line.kind == PINS && !slice_is(event->body, "yes")) line.kind = UNPINS;
    line.room = event->room.len == 0 ? event->account.bytes[0] % ROOMS : rooms_number(event->room);
    memcpy(&line.client, event->sender_id.bytes, sizeof line.client);
    memcpy(&line.id, event->id.bytes, sizeof line.id);
    memcpy(&line.digest, event->digest.bytes, sizeof line.digest);
    if (line.client >= OTHERS) line.id |= OTHER_MESSAGE;
    return line;
}

static uint64_t state_of(const struct event *message)
{
    struct changes changes;
    if (!changes_read(&changes, message->changes)) return 0;
    if (changes.is_removed) return checker_removed;
    uint64_t state = hash_text(changes_text(&changes, message));
    for (size_t i = 0; i < changes.reactions_count; i++) {
        const struct reaction *reaction = &changes.reactions[i];
        for (uint32_t person = 0; person < reaction->people; person++) {
            unsigned client;
            memcpy(&client, reaction->ids + person * sizeof(struct sender_id), sizeof client);
            state += checker_reaction(emoji_of(reaction->emoji), client);
        }
    }
    return state;
}

static void add_thread(struct checker_line *line, const struct chat_room *room,
                       const struct event *message)
{
    struct changes changes;
    struct room_state state = room_state_read(shared_slice_or_empty(room->state));
    if (!changes_read(&changes, message->changes)) return;
    line->pins = (changes.is_pinned ? CHECKER_MARKED : 0u) |
                 (room_state_has_pin(&state, message->number) ? CHECKER_LISTED : 0u);
    for (uint32_t i = 0; i < changes.replies_count; i++) {
        struct thread_reply reply = changes_reply(&changes, i);
        line->replies =
            checker_replies(line->replies, reply.number, client_of_id(&reply.sender_id));
    }
}

/* The domain thread keeps the changes of each room's last message, too. */
static bool is_same_in_chat(const struct chat_room *room, const struct event *message)
{
    struct slice kept = shared_slice_or_empty(room->last_changes);
    struct changes of_chat, of_store;
    if (room->last_number != message->number || room->last == NULL) return true;
    if (!is_only_in_thread(message)) return slice_equal(kept, message->changes);
    /* Only the store's value has a flag for that. */
    struct event in_chat = *message;
    in_chat.changes = kept;
    return changes_read(&of_chat, kept) && changes_read(&of_store, message->changes) &&
           of_chat.is_pinned == of_store.is_pinned && state_of(&in_chat) == state_of(message);
}

static uint64_t account_state(const struct chat *chat, const struct event *event)
{
    const struct account *account = accounts_find(chat->accounts, &event->account);
    const struct credential *credential = account_credential(account, event->number);
    if (account == NULL) return 0;
    if (event->is_erased) return checker_removed;
    switch ((int)event->kind) {
    case EVENT_LOGIN_SET: return hash_text(slice_from(account->login));
    case EVENT_NAME_SET: return hash_text(slice_from(account->name));
    case EVENT_PASSWORD_SET: return hash_text(slice_from(account->proof));
    case EVENT_SESSION_BEGAN: return credential != NULL;
    case EVENT_INVITATION_MADE:
        return credential == NULL ? 0 : checker_invitation(credential->uses_left);
    default:
        return checker_person(account->is_active, account->is_erased,
                              account->role != ROLE_MEMBER && account->role != ROLE_GUEST);
    }
}

void users_add_states(const struct chat *chat, struct event_reader *reader,
                      struct checker_line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct event event;
        if (event_reader_get(reader, lines[i].number, &event, NULL) != 0) continue;
        const struct chat_room *room = chat_find_room(chat, event.room);
        if (lines[i].kind == DESCRIBES && room->state != NULL)
            lines[i].state = hash_text(room_state_read(shared_slice(room->state)).description);
        if (lines[i].kind == RENAMES) {
            struct room_state state = room_state_read(shared_slice_or_empty(room->state));
            lines[i].state =
                event.is_erased ? checker_removed : hash_text(room_state_name(&state, event.room));
        }
        if (lines[i].kind == ADDS_BOT)
            lines[i].state = accounts_find(chat->accounts, &event.account) != NULL;
        if (is_about_person(lines[i].kind)) lines[i].state = account_state(chat, &event);
        if (lines[i].kind != SAYS) continue;
        if (event_reader_message(reader, lines[i].number, &event, NULL) != 0) continue;
        if (is_same_in_chat(room, &event)) lines[i].state = state_of(&event);
        add_thread(&lines[i], room, &event);
    }
}
