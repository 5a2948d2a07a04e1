/* The rooms of a cluster with accounts: clients create and manage them, and write in them.
 *
 * A client does not notice that it was removed. So its commands race the removal, and continue
 * after it. checker.h has the numbers of the rooms.
 */
#include <stdio.h>

#include "chat/accounts/all_accounts.h"
#include "chat/permissions.h"
#include "chat/rooms/room.h"
#include "users_inside.h"

enum { OUTSIDER_PERCENT = 15 }; /* of clients who were never in a room try it anyway */

/* ---- keys and commands ---- */

static void list_people(struct id_list *list, uint64_t people)
{
    list->count = 0;
    for (unsigned client = 1; client < CHECKER_PEOPLE; client++) {
        struct sender_id id = id_of_client(client);
        if ((people & checker_bit(client)) != 0) id_list_put(list, &id);
    }
}

/* Each direct conversation belongs to two clients with consecutive names. */
static uint64_t pair_of(unsigned room)
{
    return room < FIRST_DIRECT ? 0 : UINT64_C(6) << (room - FIRST_DIRECT);
}

struct slice rooms_key(unsigned room)
{
    static char keys[CHECKER_ROOMS][2 + 2 * sizeof(struct room_id)];
    char *key = keys[room];
    if (key[0] != '\0') return slice_from(key);
    struct room_id id = {{(uint8_t)room}};
    struct id_list people;
    list_people(&people, pair_of(room));
    if (people.count > 0) room_id_of_direct(&id, people.ids, people.count);
    snprintf(key, sizeof *keys, is_private_room(room) ? "~" : "tea%u", room);
    for (size_t i = 0; is_private_room(room) && i < sizeof id.bytes; i++)
        snprintf(key + 1 + 2 * i, 3, "%02x", id.bytes[i]);
    return slice_from(key);
}

unsigned rooms_number(struct slice key)
{
    if (!room_is_private(key)) return (unsigned)(key.at[key.len - 1] - '0') % FIRST_PRIVATE;
    unsigned room = FIRST_PRIVATE;
    while (room + 1 < CHECKER_ROOMS && !slice_equal(rooms_key(room), key))
        room++;
    return room;
}

void rooms_command(const struct deed *deed, struct command *command, struct buf *text)
{
    struct id_list people;
    if (deed->kind == ARCHIVES) command->text = slice_from(deed->is_archived ? "yes" : "no");
    if (!names_people(deed->kind)) return;
    list_people(&people, deed->people);
    id_list_add(text, &people);
    command->text = buf_slice(text);
}

/* ---- choosing ---- */

static uint64_t anybody(const struct users *users)
{
    return checker_bit(
        users->clients[draw(&users->simulation->schedule, users->options.clients)].name);
}

static void manage(const struct client *client, struct deed *deed)
{
    static const enum checker_kind kinds[] = {ADDS_MEMBERS,   ADDS_MEMBERS,   REMOVES_MEMBER,
                                              REMOVES_MEMBER, REMOVES_MEMBER, REMOVES_MEMBER,
                                              RENAMES,        RENAMES,        ARCHIVES};
    const struct team *team = &client->users->team;
    const struct known_room *room = &team->rooms[deed->room];
    struct schedule *schedule = &client->users->simulation->schedule;
    deed->kind = kinds[draw(schedule, sizeof kinds / sizeof *kinds)];
    if (__builtin_popcountll(team->people & ~room->added) > 1 || room->added == 0)
        deed->kind = ADDS_MEMBERS;
    if (room->is_archived) deed->kind = ARCHIVES;
    deed->is_archived = !room->is_archived;
    if (deed->kind == REMOVES_MEMBER) deed->people = anybody(client->users);
    if (deed->kind == ADDS_MEMBERS)
        deed->people = (team->people & ~anybody(client->users)) | checker_bit(client->name);
}

bool rooms_choose(const struct client *client, struct deed *deed)
{
    static const unsigned rooms[] = {FIRST_PRIVATE, FIRST_PRIVATE,     FIRST_PRIVATE, FIRST_PRIVATE,
                                     FIRST_PRIVATE, FIRST_PRIVATE + 1, ROOMS,         FIRST_DIRECT};
    struct schedule *schedule = &client->users->simulation->schedule;
    unsigned place = rooms[draw(schedule, sizeof rooms / sizeof *rooms)];
    if (place == FIRST_DIRECT)
        place += client->name - 1 - (client->name > 1 && draw_chance(schedule, 50));
    /* The founder of a room adds people next. */
    if (client->deed.kind == CREATES && client->deed.room >= ROOMS) place = client->deed.room;
    if (place >= CHECKER_ROOMS) return false;
    const struct known_room *room = &client->users->team.rooms[place];
    bool is_founder = (room->founders & checker_bit(client->name)) != 0;
    bool is_known = is_founder || (room->added & checker_bit(client->name)) != 0;
    if (room->exists && !is_known && !draw_chance(schedule, OUTSIDER_PERCENT)) return false;
    /* A founder is a member, and the checker cannot tell these clients apart. */
    if (!room->exists && client->name >= CHECKER_PEOPLE) return false;
    deed->room = place;
    if (!room->exists) {
        deed->kind = CREATES;
        deed->people = pair_of(place);
    } else if (place < FIRST_DIRECT && draw_chance(schedule, is_founder ? 85 : 25)) {
        manage(client, deed);
    }
    return deed->kind != SAYS;
}

/* ---- answers ---- */

static enum room_fact fact_of(const struct client *client)
{
    const struct deed *deed = &client->deed;
    if (!is_private_room(deed->room)) return deed->kind == CREATES ? PUBLIC_ROOMS : ROOM_FACTS;
    switch ((int)deed->kind) {
    case CREATES: return deed->people == 0 ? PRIVATE_ROOMS : DIRECT_ROOMS;
    case SAYS: return deed->room < FIRST_DIRECT ? PRIVATE_MESSAGES : DIRECT_MESSAGES;
    case RENAMES: return TITLES;
    case ARCHIVES: return ARCHIVINGS;
    case ADDS_MEMBERS: return ADDITIONS;
    case REMOVES_MEMBER: return deed->people == checker_bit(client->name) ? LEAVINGS : REMOVALS;
    default: return ROOM_FACTS;
    }
}

void rooms_accepted(const struct client *client)
{
    const struct deed *deed = &client->deed;
    struct known_room *room = &client->users->team.rooms[deed->room];
    uint64_t *facts = client->users->simulation->room_facts;
    if (fact_of(client) != ROOM_FACTS) facts[fact_of(client)]++;
    facts[PUBLIC_MESSAGES] +=
        deed->kind == SAYS && deed->room < ROOMS && deed->has_account && !deed->is_by_operator;
    room->exists |= deed->kind == SAYS || deed->kind == CREATES;
    if (deed->kind == CREATES) room->founders = deed->people | checker_bit(client->name);
    if (deed->kind == ARCHIVES) room->is_archived = deed->is_archived;
    if (deed->kind == ADDS_MEMBERS) room->added |= deed->people;
    if (deed->kind != REMOVES_MEMBER) return;
    room->removed = deed->people;
    room->removed_ms = client->users->simulation->schedule.now_ms;
}

void rooms_rejected(const struct client *client, enum chat_rejection rejection)
{
    struct known_room *room = &client->users->team.rooms[client->deed.room];
    room->exists |= rejection == CHAT_ROOM_EXISTS;
    if (rejection != CHAT_NO_ROOM || room->removed != checker_bit(client->name)) return;
    client->users->simulation
        ->room_facts[client->began_ms <= room->removed_ms ? RACES : SHUT_OUT]++;
}

/* ---- what a node lets people read ---- */

void users_tell_readers(struct computer *computer)
{
    const struct chat *chat = &computer->chat;
    struct checker_readers readers = {{0}};
    if (!accounts_enabled(chat->accounts)) return;
    struct process *process = process_leave();
    for (const struct chat_room *room = chat->newest; room != NULL; room = room->older) {
        struct slice key = chat_room_name(room);
        if (!room_is_private(key)) continue;
        uint64_t *people = &readers.of[rooms_number(key)];
        for (size_t i = 0; i < accounts_count(chat->accounts); i++) {
            if (accounts_at(chat->accounts, i)->role == ROLE_OPERATOR) continue; /* reads all */
            struct principal principal = principal_of(accounts_at(chat->accounts, i));
            if (may_read_room(chat->accounts, &principal, key))
                *people |= checker_bit(client_of_id(&principal.id));
        }
    }
    checker_access(computer->simulation->checker, computer->place, computer->applied, &readers);
    process_return(process);
}
