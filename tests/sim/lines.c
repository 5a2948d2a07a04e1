/* Events as the checker compares them, and what a node has made of them. */
#include <string.h>

#include "chat/changes.h"
#include "chat/room.h"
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

struct checker_line users_line(const struct event *event)
{
    static const enum checker_kind kinds[EVENT_KINDS] = {
        [EVENT_MESSAGE_SENT] = SAYS,        [EVENT_MESSAGE_EDITED] = EDITS,
        [EVENT_MESSAGE_REMOVED] = REMOVES,  [EVENT_REACTION_CHANGED] = REACTS,
        [EVENT_ROOM_DESCRIBED] = DESCRIBES, [EVENT_ACCOUNT_CREATED] = ADDS_BOT,
    };
    struct checker_line line = {
        .number = event->number, .kind = kinds[event->kind], .about = event->about};
    bool has_text = line.kind == SAYS || line.kind == EDITS || line.kind == DESCRIBES;
    if (has_text && !event->is_erased) line.text = hash_text(event->body);
    if (line.kind == REACTS) line.emoji = emoji_of(event->body);
    if (line.kind == REACTS && event->body.at[0] == '-') line.kind = TAKES_BACK;
    line.room = event->room.len == 0
                    ? event->account.bytes[0] % ROOMS
                    : (unsigned)(event->room.at[event->room.len - 1] - '0') % ROOMS;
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

/* The domain thread keeps the changes of each room's last message, too. */
static bool is_same_in_chat(const struct chat_room *room, const struct event *message)
{
    struct slice kept = {NULL, 0};
    if (room->last_number != message->number || room->last == NULL) return true;
    if (room->last_changes != NULL) kept = shared_slice(room->last_changes);
    return slice_equal(kept, message->changes);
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
        if (lines[i].kind == ADDS_BOT)
            lines[i].state = accounts_find(chat->accounts, &event.account) != NULL;
        if (lines[i].kind != SAYS) continue;
        if (event_reader_message(reader, lines[i].number, &event, NULL) == 0 &&
            is_same_in_chat(room, &event))
            lines[i].state = state_of(&event);
    }
}
